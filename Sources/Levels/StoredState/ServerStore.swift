// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Attestation
import AuditLog
package import Contract
package import EnclaveCore
import Glibc
package import Logging
import Primitives
package import Protocol
package import Quorum
package import Rules
import Synchronization

/// What lets a server outlive a reboot (`docs/decisions/0023-a-server-stores-its-state.md`).
///
/// Its lock is the innermost one: nothing of the enclave is called while it is held.
package final class ServerStore: StateStore {
    private let state: Mutex<MachineState>

    /// Reads the state.
    ///
    /// - Parameter root: this machine's certificate.
    package init(on disk: any StateDisk, cipher: StateCipher, root: [UInt8], level: ServerLevel, logger: Logger) {
        let records = StateRecords(on: disk, cipher: cipher, root: root)
        let writer = StateWriter(reading: records, wasCut: disk.wasCut, logger: logger)
        state = Mutex(MachineState(root: root, level: level, cipher: cipher, logger: logger, writer: writer))
    }

    // MARK: Start and end

    package func begin(with enclave: Enclave) throws {
        try open(in: enclave)
        try PlainThread.start("state") { [self] in
            while true {
                sleep(1)
                tick(in: enclave)
            }
        }
    }

    /// Judges the state, writes both copies again, and loads the key if it may.
    func open(in enclave: Enclave) throws {
        let now = enclave.clocks()
        state.withLock { state in
            state.startedAt = now.uptime
            state.awaitsFloor = state.writer.holdings?.rules != nil
        }
        tick(in: enclave)
        let start = state.withLock { $0 }
        if start.level == .unlocksItself, let record = start.writer.holdings {
            let obstacle = try Self.unlock(enclave, from: record, start.cipher)
            if obstacle == nil { start.logger.notice("the quorum key was loaded from the stored state") }
            state.withLock { state in
                state.obstacle = obstacle
                state.hasUnlockedItself = obstacle == nil
            }
        }
        if let problem = state.withLock({ $0.problem(now) }) {
            start.logger.warning("\(problem)")
            enclave.note("found at its start: \(problem)")
        }
    }

    /// Boots the newest stored manifest that is for this build.
    private static func unlock(
        _ enclave: Enclave, from record: HoldingsRecord, _ cipher: StateCipher
    ) throws -> UnlockObstacle? {
        if let obstacle = UnlockObstacle(in: record, for: enclave) { return obstacle }
        guard let pair = try record.sealedKey.flatMap(cipher.openKey) else { return .noStoredKey }
        for manifest in record.bootable {
            // No refusal may end the start, because shares must still work.
            guard (try? enclave.boot(manifest.message, with: pair)) != nil else { continue }
            enclave.note("unlocked itself with the stored key")
            return nil
        }
        return .unapprovedBuild
    }

    /// Keeps the state of a run fresh, ends that of a locked enclave, and repeats a write that has failed.
    func tick(in enclave: Enclave) {
        guard let custody = enclave.custodyWithKey else {
            try? enclave.changeHoldings { _ in
                let now = enclave.clocks()
                state.withLock { $0.judgeAge(now) }
            }
            return
        }
        custody.with(enclave.clocks) { custody, now in
            let isDue = state.withLock { $0.writer.failure != nil || $0.keeper?.isDue($0.writer.counts, now) == true }
            if isDue { try? store(custody.grant, now) }
        }
    }

    package func end(with enclave: Enclave) {
        try? enclave.custodyWithKey?.with(enclave.clocks) { try store($0.grant, $1) }
    }

    // MARK: The holdings

    package func admit(_ manifest: CheckedManifest?) throws(EnclaveError) {
        try state.withLock { state throws(EnclaveError) in try state.admit(manifest) }
    }

    package func restore(into holdings: inout Holdings, _ clocks: () -> Clocks) throws(EnclaveError) {
        let now = clocks()
        var grant: Grant?
        try state.withLock { state throws(EnclaveError) in try state.restore(into: &holdings, &grant, now) }
        holdings.bootKeys?.custody.with({ now }) { custody, _ in custody.grant = grant }
    }

    package var freezes: FreezeLog { state.withLock { $0.writer.holdings?.freezes } ?? FreezeLog() }

    package func learn(_ freezes: FreezeLog) {
        state.withLock { $0.writer.holdings?.learn(freezes) }
    }

    package var isRemoved: Bool { state.withLock { $0.isRemoved } }

    package func store(_ holdings: Holdings) throws(EnclaveError) {
        try state.withLock { state throws(EnclaveError) in try state.store(holdings) }
    }

    // MARK: The grant

    package func requireFitToSign() throws(RequestError) {
        let (failure, awaitsFloor, isRemoved) = state.withLock { ($0.writer.failure, $0.awaitsFloor, $0.isRemoved) }
        guard !isRemoved else {
            throw RequestError(
                .unlistedMachine,
                message: "The members have removed this machine, so it won't sign or export anything.",
                hint: "use another instance; stop this one, so that it hands over its grant")
        }
        if let failure { throw RequestError(.stateUnwritable, message: failure.sentence, hint: failure.wayOut) }
        guard !awaitsFloor else {
            throw RequestError(
                .floorUnknown,
                message: """
                    The enclave has restarted, and doesn't know yet whether its rules were frozen or replaced in the \
                    meantime.
                    """,
                hint:
                    "retry shortly; if none of this gateway's peers is running, ask the members to run renclave unlock")
        }
    }

    package func review(_ grant: inout Grant?, _ now: Clocks) {
        state.withLock { state in
            guard state.keeper?.dropIfSuspended(&grant, now) == true else { return }
            state.logger.warning("\(MachineState.suspension)")
            state.droppedGrantAt = now.uptime
            try? state.store(nil, now)
        }
    }

    package func applyLostCounts(to grant: inout Grant?, _ now: Clocks) {
        state.withLock { $0.keeper?.applyLostCounts(to: &grant, now) }
    }

    package func store(_ grant: Grant?, _ now: Clocks) throws(EnclaveError) {
        try state.withLock { state throws(EnclaveError) in try state.store(grant, now) }
    }

    package func cover(
        _ reservation: Ledger.Reservation, of budgets: [Budget], in grant: Grant?, _ now: Clocks
    )
        throws(EnclaveError)
    {
        try state.withLock { state throws(EnclaveError) in
            guard state.keeper != nil else { throw EnclaveError(.internalFailure) }
            try state.keeper?.cover(reservation, of: budgets, in: grant, now, with: &state.writer)
        }
    }

    // MARK: Requests

    package func status(of holdings: Holdings, _ now: Clocks) -> MachineStatus {
        state.withLock { $0.status(of: holdings, now) }
    }

    package func perform(_ request: MachineRequest, in enclave: Enclave) throws -> [UInt8] {
        let onlyNonce = Fields([BudgetCalls.nonce])
        switch request.task {
        case .storedManifest:
            return try newestManifest()
        case .status:
            return try signStatus(for: JSONBody(request.json, onlyNonce), in: enclave) { _, _ in }
        case .resume:
            return try signStatus(for: JSONBody(request.json, onlyNonce), in: enclave) { _, _ in
                state.withLock { $0.awaitsFloor = false }
            }
        case .manifest:
            let body = try JSONBody(request.json, MachineCalls.manifest.request)
            return try signStatus(for: body, in: enclave, after: learnManifest)
        case .freeze:
            return try signStatus(for: JSONBody(request.json, MachineCalls.freeze.request), in: enclave, after: freeze)
        }
    }

    /// The nonce is read first, so that a request with a bad one changes nothing.
    private func signStatus(
        for body: JSONBody, in enclave: Enclave, after task: (JSONBody, Enclave) throws -> Void
    ) throws -> [UInt8] {
        let nonce = try body[BudgetCalls.nonce]
        try task(body, enclave)
        let text = status(of: enclave.holdings, enclave.clocks()).text
        let document = try enclave.module.attest(
            userData: AttestedText.userData(ofDigest: SHA256.digest(text)), nonce: nonce, publicKey: nil)
        var response = JSONObject()
        AttestedText(text, document: document).write(to: &response)
        return response.finished()
    }

    private func newestManifest() throws(EnclaveError) -> [UInt8] {
        guard let newest = state.withLock({ $0.writer.holdings })?.newest.message else {
            throw EnclaveError(.noManifest)
        }
        return BootStandardRequest(manifestEnvelope: newest.manifestEnvelope, commitments: newest.commitments).json
    }

    private func learnManifest(_ body: JSONBody, in enclave: Enclave) throws {
        let offered = try AdoptedManifest(
            envelope: body[MachineCalls.envelope], commitments: body[MachineCalls.commitments])
        try enclave.changeHoldings { holdings in
            // The signatures are verified outside the lock that payments need.
            guard let before = state.withLock({ $0.writer.holdings }) else { return }
            var record = before
            try record.learn(offered)
            guard !record.isSame(as: before) else { return }
            // Only a start loads the stored key, because only then does the gateway ask its peers for freezes.
            let obstacle = UnlockObstacle(in: record, for: enclave) ?? .approvedAfterStart
            state.withLock { state in
                state.writer.holdings = record
                if state.obstacle != nil { state.obstacle = obstacle }
            }
            if holdings.key != nil, record.present.nonce > before.present.nonce { holdings.successor = record.present }
            enclave.note("took the approved manifest with the nonce \(offered.nonce)")
        }
    }

    private func freeze(_ body: JSONBody, in enclave: Enclave) throws {
        guard let record = state.withLock({ $0.writer.holdings }) else { return }
        let running = enclave.status(of: enclave.holdings)?.rulesVersion ?? 0
        try enclave.freeze(
            body, by: record.present.checked, knowing: max(Int64(clamping: record.floor.version), running))
    }
}

extension Enclave {
    /// nil while it is locked.
    fileprivate var custodyWithKey: LockedCustody? {
        let holdings = holdings
        return holdings.key == nil ? nil : holdings.bootKeys?.custody
    }
}
