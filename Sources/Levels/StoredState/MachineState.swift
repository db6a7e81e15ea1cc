// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import AuditLog
import Contract
import EnclaveCore
import Logging
import Protocol
import Quorum
import TextFormats

/// All that a server knows about its state, under the one lock of ``ServerStore``.
struct MachineState: Sendable {
    static let suspension =
        "The machine was suspended for more than an hour, or its clock jumped, so the enclave dropped the "
        + "grant. Check the clock. Then, unless another enclave holds a grant, ask the members to run renclave "
        + "budget grant."
    /// The author of the freeze that stands for those in a damaged state.
    static let damagedState = "the damaged state file"
    private static let removal =
        """
        The members have removed this machine. Stop it, then erase its state by running renclave server forget as \
        root.
        """

    /// This machine's certificate.
    let root: [UInt8]
    let level: ServerLevel
    let cipher: StateCipher
    let logger: Logger
    var writer: StateWriter
    /// nil while the enclave is locked.
    var keeper: GrantKeeper?
    var startedAt = Uptime(milliseconds: 0)
    var droppedGrantAt: Uptime?
    var awaitsFloor = false
    var hasUnlockedItself = false
    var obstacle: UnlockObstacle?

    // MARK: While the enclave is locked

    /// Marks a state that is too old or from the future, for good. A run with the key has a fresh one.
    mutating func judgeAge(_ now: Clocks) {
        guard keeper == nil, writer.holdings != nil, writer.counts.flaw == nil else { return }
        if now.wall > writer.counts.freshUntil || now.uptime - startedAt > .freshState {
            writer.counts.invalidate(for: .tooOld)
        } else if writer.counts.time > now.wall + .clockSkew {
            writer.counts.invalidate(for: .fromFuture)
        }
    }

    func admit(_ manifest: CheckedManifest?) throws(EnclaveError) {
        guard let record = writer.holdings else { return }
        guard let manifest, (try? manifest.demandKey(of: record.present.checked)) != nil else {
            throw EnclaveError(.stateOfOtherKey)
        }
        guard record.lists(root) else { throw EnclaveError(.removedMachine) }
    }

    /// The key is loaded also if nothing can be written: shares always work.
    mutating func restore(into holdings: inout Holdings, _ grant: inout Grant?, _ now: Clocks) throws(EnclaveError) {
        guard let manifest = holdings.manifest else { throw EnclaveError(.internalFailure) }
        try admit(manifest.checked)
        judgeAge(now)
        if hasLostFreezes, holdings.wasUnlockedByMembers, let run = holdings.bootKeys?.live.publicKey.run {
            let time = max(0, now.wall.milliseconds)
            holdings.learn(FreezeLog(open: [Freeze(identifier: run, author: Self.damagedState, time: time)]))
        }
        let record = writer.holdings ?? HoldingsRecord(booted: manifest)
        writer.holdings = record
        record.restore(into: &holdings)
        keeper = GrantKeeper(restoring: writer.counts, above: record.floor, into: &grant, now)
        follow(holdings)
        try? store(grant, now)
    }

    /// A record that can't be read may have had a freeze that the unlocking members don't know of. A peer that forwards
    /// the key has stored the same freezes.
    private var hasLostFreezes: Bool {
        guard writer.holdings == nil, let flaw = writer.counts.flaw else { return false }
        return flaw != .foreign
    }

    var isRemoved: Bool { writer.holdings.map { !$0.lists(root) } ?? false }

    // MARK: Storing

    mutating func store(_ holdings: Holdings) throws(EnclaveError) {
        follow(holdings)
        try writer.flush()
    }

    mutating func store(_ grant: Grant?, _ now: Clocks) throws(EnclaveError) {
        if grant != nil { droppedGrantAt = nil }
        try keeper?.write(grant, now, with: &writer)
    }

    private mutating func follow(_ holdings: Holdings) {
        guard var record = writer.holdings else { return }
        if holdings.key != nil { record.follow(holdings) }
        if !mayStoreKey(in: record, of: holdings) {
            record.sealedKey = nil
        } else if record.sealedKey == nil, let key = holdings.key {
            record.sealedKey = try? cipher.seal(key.pair)
        }
        writer.holdings = record
    }

    private func mayStoreKey(in record: HoldingsRecord, of holdings: Holdings) -> Bool {
        guard level == .unlocksItself, record.approvesAutoUnlock, record.lists(root) else { return false }
        guard holdings.key != nil else { return writer.counts.flaw == nil }
        // A run that unlocked itself would know only the proven floor.
        return record.claimedVersion == nil && holdings.floor != nil
    }

    // MARK: The status

    func status(of holdings: Holdings, _ now: Clocks) -> MachineStatus {
        var status = MachineStatus(time: max(0, now.wall.milliseconds))
        if holdings.key != nil { status.run = holdings.bootKeys?.live.publicKey.run }
        if writer.mayHaveWrittenGrant || writer.counts.grant != nil { status.grant = keeper == nil ? .stored : .held }
        if let record = writer.writtenHoldings {
            var stored = MachineStatus.Stored(
                quorumKey: record.present.checked.quorumKey.fingerprint, manifestHash: record.newest.checked.hash,
                manifestNonce: record.newest.nonce)
            stored.rulesVersion = Int64(clamping: record.floor.version)
            stored.rulesHash = record.rules?.hash
            stored.freezes = record.freezes
            stored.freshUntil = writer.counts.flaw == nil ? writer.counts.freshUntil.milliseconds : nil
            status.stored = stored
        }
        status.autoUnlock = level == .unlocksItself
        status.hasUnlockedItself = hasUnlockedItself
        status.awaitsFloor = awaitsFloor
        status.isWritable = writer.failure == nil
        status.isRemoved = isRemoved
        status.problem = problem(now)
        return status
    }

    func problem(_ now: Clocks) -> String? {
        if let failure = writer.failure { return failure.words }
        if isRemoved { return Self.removal }
        if let flaw = writer.counts.flaw { return flaw.words }
        guard keeper != nil else { return obstacle?.words }
        // In a fleet, the next grant may go to a peer, so the notice ends by itself.
        guard let droppedGrantAt, now.uptime - droppedGrantAt < .freshState else { return nil }
        return Self.suspension
    }
}
