// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import TextFormats

@testable import PaymentEngine
@testable import SignerAPI

// Cases that random runs have found. `test_payment_engine.py` plants the fault of each, and checks that it is caught.

extension Script where World == SimulatedEVM {
    /// A backup shows an ID as cancelled, and the chain makes that final. But a later journal has paid the ID.
    func restoreBackupWithOutdatedCancellation() async throws {
        let (cancelled, rival) = (invoice(of: 1, continues: false), invoice(of: 2))
        gateway.hidesStops = true
        gateway.isLocked = true
        try await pay(cancelled)
        gateway.isLocked = false
        try await ask(.cancel(payment(cancelled)))
        try await pay(rival)
        try await reach("the cancellation waits for another payment to use its nonce", within: 0) {
            try payment(cancelled).state.name == .cancelled && !payment(cancelled).isFinal && chain.pool[0] != nil
        }
        try signer.takeBackup()

        // The audit log doesn't show the cancellation, so a repeated list pays the ID.
        try replaceDisk(withBackup: false)
        makesBlocks = true
        try await beginRecovery()
        try await finishRecovery()
        try await pay(cancelled)
        try await reach("the ID is paid") { simulation.invoices.settled[cancelled] == .mined }

        try replaceDisk(withBackup: true)
        try await reach("the backup's cancellation has ended") {
            try payment(cancelled).state.name == .cancelled && payment(cancelled).isFinal
        }
        try await expect("no final event for an ID that the backup shows as cancelled") {
            try finalEvents(of: cancelled).isEmpty
        }
        try await beginRecovery()
        try await finishRecovery()
        try await expect("the ID's only final event is mined", within: 60) {
            try finalEvents(of: cancelled) == [.mined]
        }
        try simulation.invoices.checkTotals(on: chain)
    }

    /// A reorg undoes a transaction that the signer never identified, and a refused payment then asks for its nonce.
    func freeNonceUnderNewerAttempt() async throws {
        let (unknown, later, refused) = (invoice(of: 1), invoice(of: 2), invoice(of: 4, continues: false))
        gateway.logState = .hidden
        try await mineWithoutSigner(unknown)
        try await reach("nonce 0 is unexplained") { try payment(unknown).state.name == .outcomeUnknown }
        try await ask(.confirm(nil))
        try await pay(later)

        chain.reorganize(depth: 1, returnsToPool: false)
        gateway.rulings[refused] = .rejected
        try await pay(refused)
        try await reach("the free nonce 0 has an unexplained and a newer attempt, and holds up nonce 1", within: 0) {
            let attempts = try payment(unknown).attempts + payment(refused).attempts
            return attempts.map(\.status) == [.unexplained, .open]
                && attempts.allSatisfy { $0.slot == 0 && $0.id == nil }
                && chain.head.count == 0 && Array(chain.pool.keys) == [1]
        }

        makesBlocks = true
        try await expect("the payment with the freed nonce waits again", within: 60) {
            try payment(unknown).state.name == .waiting
        }
        try await pay(unknown)
        try await expect("it is mined, and so is the one behind it", within: 60) {
            simulation.invoices.settled == [unknown: .mined, later: .mined]
        }
        try simulation.invoices.checkTotals(on: chain)
    }

    /// The signer crashes before it gets the signature, and the gateway has the transaction mined.
    private func mineWithoutSigner(_ id: String) async throws {
        let usual = simulation.latency
        // Longer than a tick, so that the crash can come between the request and its response.
        simulation.latency = 1000
        try request(id)
        try await reach("the enclave has signed \(id)") { gateway.hasSigned(id) }
        simulation.crash()
        simulation.latency = usual
        chain.mine(atMost: 1, direct: Array(chain.signed.values))
        try simulation.startSigner()
    }

    /// A lost journal's transaction takes the nonce of a new payment. A reorg undoes it before its receipt is seen, and
    /// also an earlier one, which must be signed again.
    func freeLoggedSuspect() async throws {
        let (first, second, other) = (invoice(of: 1), invoice(of: 2, continues: false), invoice(of: 5))
        try await freeSuspectNonce(afterLosing: [first, second])
        for id in [second, other] { try await pay(id) }
        try await expect("the IDs that weren't signed for a lower nonce are refused") {
            try payment(other).refusal?.reason == "needs_confirmation" && gateway.log.count == 3
        }
        try await pay(first)
        try await expect("the suspicion ends without a confirmation", within: 120) {
            simulation.unsettled == [second] && signer.engine?.family.stored.suspects.isEmpty == true
        }
        try await pay(second)
        try await expect("the ID that has lost its nonce is paid too", within: 60) { simulation.unsettled.isEmpty }
        try simulation.invoices.checkTotals(on: chain)
    }

    /// The audit log has no other transaction for the suspect nonce, so the one that was undone may pay any ID.
    func freeUnloggedSuspect() async throws {
        let first = invoice(of: 1)
        try await freeSuspectNonce(afterLosing: [first])
        try await pay(first)
        try await wait(seconds: 120)
        try await expect("the lower nonce isn't signed again") {
            try payment(first).refusal?.reason == "needs_confirmation" && gateway.log.count == 2
        }
    }

    /// Loses the journal that has sent these, and makes a new payment with nonce 1.
    private func freeSuspectNonce(afterLosing ids: [String]) async throws {
        for id in ids { try await pay(id) }
        let (lost, new) = (Array(chain.signed.values), invoice(of: 4))
        try replaceDisk(withBackup: false)
        chain.pool[1] = nil
        try await beginRecovery()
        try await finishRecovery()
        try await wait(seconds: 20)

        // The block comes between the signature and the broadcast, and the node has no receipts for it.
        simulation.node.faults.indexLag = 100
        simulation.node.beforeCall = { [gateway, chain] in
            guard gateway.hasSigned(new), chain.head.count == 0 else { return }
            chain.mine(atMost: .max, direct: lost + chain.signed.values)
        }
        try await pay(new)
        simulation.node.beforeCall = {}
        chain.reorganize(depth: 1, returnsToPool: false)
        simulation.node.faults.indexLag = 0
        makesBlocks = true
        try await wait(seconds: 120)
        try await reach("the free nonce 1 is still suspect, and nonce 0 needs a new signature", within: 0) {
            signer.engine?.family.stored.suspects == [1] && chain.head.count == 0 && chain.pool[0] == nil
        }
    }

    /// After a recovery, each payment of a row waits for the nonce before its own, and the first is repeated late.
    func resumeRecoveredRow() async throws {
        let row = (1...40).map { invoice(of: $0) }
        for id in row { try await pay(id) }
        try replaceDisk(withBackup: false)
        chain.pool = [:]
        try await beginRecovery()
        try await finishRecovery()

        for id in row.dropFirst() { try await pay(id) }
        try await reach("the payments are bound to their nonces, and continue by themselves", within: 0) {
            try row.enumerated().dropFirst().allSatisfy { nonce, id in
                try payment(id).permittedSlots == .only(Slot(nonce)) && payment(id).continues(as: "payouts")
            }
        }
        let earlyCalls = try await nodeCalls(inSeconds: 60)
        try await wait(seconds: 900)
        let lateCalls = try await nodeCalls(inSeconds: 60)
        try await reach("they have backed off, and none is sent", within: 0) {
            lateCalls < earlyCalls / 2 && chain.pool.isEmpty
        }

        try await pay(row[0])
        try await expect("the whole row follows its first payment", within: 10) { chain.pool.count == row.count }
        makesBlocks = true
        try await expect("the whole row is mined", within: 60) { simulation.unsettled.isEmpty }
        try simulation.invoices.checkTotals(on: chain)
    }

    private func nodeCalls(inSeconds seconds: Int) async throws -> Int {
        let before = simulation.node.callCount
        try await wait(seconds: seconds)
        return simulation.node.callCount - before
    }
}

extension Script where World == SimulatedTron {
    /// A backup is taken while a recovery withholds a failure. No later change of that payment announces it.
    func restoreBackupTakenDuringRecovery() async throws {
        let id = invoice(of: 1)
        gateway.results[1] = .reverted
        makesBlocks = true
        try await pay(id)
        try await reach("the payment is signed") { gateway.hasSigned(id) }
        try replaceDisk(withBackup: false)
        try await beginRecovery()
        try await reach("the recovery withholds the failure") {
            try payment(id).state.name == .failed && simulation.invoices.withheld == [id]
        }
        try signer.takeBackup()

        try replaceDisk(withBackup: true)
        try await beginRecovery()
        try await expect("no final event before the second recovery is complete") {
            try finalEvents(of: id).isEmpty
        }
        try await finishRecovery()
        try await expect("one final event for the failure") { try finalEvents(of: id) == [.failed] }
        try await expect("the client takes the failure as final") {
            simulation.invoices.settled == [id: .failed]
        }
    }
}
