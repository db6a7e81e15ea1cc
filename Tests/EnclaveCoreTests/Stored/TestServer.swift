// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Intent
import Logging
import Protocol
import Quorum
import Rules
import SecretMemory
import Synchronization
import Testing
import TextFormats

@testable import EnclaveCore
@testable import StoredState

/// A disk that can lose its power in the middle of a write.
final class TornDisk: StateDisk {
    struct Content {
        var copies = [[UInt8]](repeating: [], count: 4)
        /// How many writes still succeed, and how many percent of the next one reach the disk.
        var cut: (after: Int, percent: Int)?
        var hasFailed = false
        var failsToRead = false
        var writes = 0
        /// A planted fault: of the two writes of the counts, only one happens.
        var takesTurns = false
        var turn = 0
    }

    let content = Mutex(Content())
    let wasCut = false

    var copies: [[UInt8]] {
        get { content.withLock { $0.copies } }
        set { content.withLock { $0.copies = newValue } }
    }
    var hasFailed: Bool { content.withLock { $0.hasFailed } }
    var writes: Int { content.withLock { $0.writes } }

    func fail(after writes: Int = 0, percent: Int = 0) { content.withLock { $0.cut = (writes, percent) } }

    func mend() {
        content.withLock {
            $0.cut = nil
            $0.hasFailed = false
        }
    }

    func read(_ count: Int, at offset: Int) -> [UInt8]? {
        guard !content.withLock({ $0.failsToRead }) else { return nil }
        let bytes = copies[offset / StateRecords.copyBytes].dropFirst(offset % StateRecords.copyBytes).prefix(count)
        return Array(bytes) + [UInt8](repeating: 0, count: count - bytes.count)
    }

    func write(_ bytes: [UInt8], at offset: Int) throws(WriteFailure) {
        content.withLock { disk in
            guard !disk.hasFailed else { return }
            var place = offset / StateRecords.copyBytes
            if disk.takesTurns, place % 2 == 0 {
                place = disk.turn / 2 % 2 * 2
                disk.turn += 1
            }
            disk.hasFailed = disk.cut?.after == 0
            let count = disk.hasFailed ? bytes.count * (disk.cut?.percent ?? 0) / 100 : bytes.count
            disk.copies[place] = Array(bytes.prefix(count)) + disk.copies[place].dropFirst(count)
            disk.cut?.after -= 1
            disk.writes += 1
        }
        if hasFailed { throw WriteFailure(cause: "Input/output error") }
    }
}

/// A machine with a disk, whose budget is 1000 wei in any four hours.
final class TestServer {
    static let minute: Int64 = 60_000
    static let hour = 60 * minute
    static let budget = Budget.Identity(name: "small", symbol: "ETH", window: 4 * hour)
    static let root = Samples.measurements.rootCertificate

    let world: BudgetWorld
    let disk = TornDisk()
    var level: ServerLevel
    var build = Samples.applicationHash
    private let cipher: StateCipher
    private(set) var running: (run: TestEnclave, store: ServerStore)?
    private var nonce = 0

    init(in world: BudgetWorld, _ level: ServerLevel = .unlocksItself) throws {
        self.world = world
        self.level = level
        cipher = StateCipher(key: try SecretBytes(guardedCount: 32))
        try start()
        try unlock()
        try load(version: 1)
    }

    var enclave: Enclave {
        get throws {
            guard let running else { throw EnclaveError(.wrongState) }
            return running.run.enclave
        }
    }
    var hasKey: Bool { running?.run.enclave.holdings.key != nil }
    var hasGrant: Bool { (try? enclave.tamper { custody, _ in custody.grant != nil }) == true }
    var status: MachineStatus { get throws { try ask(.status) } }
    var quorum: KnownQuorum { get throws { try world.quorum.changed { $0.enclave.pcr3 = level.pcr3 } } }

    /// Starts a new run. The one before it has crashed, unless it was stopped.
    func start(resuming: Bool = true) throws {
        disk.mend()
        let store = ServerStore(
            on: disk, cipher: cipher, root: Self.root, level: level,
            logger: Logger(label: "", factory: { _ in SwiftLogNoOpLogHandler() }))
        let measurements = Array(Samples.measurements.registers.prefix(3)) + [level.pcr3]
        let run = try TestEnclave(
            module: RecordingModule(measurements), applicationHash: build, wall: world.wall, store: store)
        running = (run, store)
        try store.open(in: run.enclave)
        if resuming { try ask(.resume) }
    }

    func crash() { running = nil }

    func stop() throws {
        try running?.store.end(with: enclave)
        running = nil
    }

    /// Lets its own clock advance. The world's clock is the caller's part.
    func tick(after milliseconds: Int64 = 0) {
        guard let running else { return }
        running.run.uptime.advance(by: milliseconds)
        running.store.tick(in: running.run.enclave)
    }

    func pass(_ milliseconds: Int64) {
        world.pass(milliseconds)
        tick(after: milliseconds)
    }

    /// - Parameter version: of the rules, as the first share names it.
    func unlock(claiming version: UInt64 = 0) throws {
        let scene = try quorum.scene(on: running?.run, approvals: 2, commitments: quorum.commitments())
        let first = try scene.sealed(0) { sealed in
            let message = ShareApproval.message(
                manifestHash: scene.manifestHash, ephemeralKey: scene.setupKey, sealedShare: sealed,
                rulesVersion: version)
            return ApprovalOfShare(signature: try scene.members[0].key.sign(message), rulesVersion: version).bytes
        }
        _ = try enclave.injectShares(namespace: scene.namespace, [first, scene.approved(1)])
    }

    func load(version: Int) throws { _ = try enclave.loadRules(world.rules(version: version, window: "4h")) }

    func grant(spent: GrantTerms.Loss = .none) throws {
        _ = try enclave.perform(world.grant(to: enclave, spent: spent))
    }

    /// What an audit log with these payments says.
    func logged(_ payments: [(wei: Int, time: Int64)]) -> GrantTerms.Loss {
        .logged(
            payments.map { wei, time in
                let charge = Charge(WholeUnits(Amount(UInt64(wei)), decimals: 18), to: Self.budget)
                return SignedCharge(charge, signedAt: Moment(milliseconds: time))
            })
    }

    /// In wei; nil without the grant.
    var spent: UInt64? {
        get throws {
            let count = try enclave.tamper { $0.grant?.ledger.count(of: Self.budget, at: $1.uptime) }
            return count??.spent.amount(decimals: 18).low
        }
    }

    func pay(_ wei: Int, nonce given: Int? = nil) throws {
        nonce += 1
        try world.pay(BudgetWorld.payment(wei, nonce: given ?? nonce), at: enclave)
    }

    @discardableResult
    func ask(_ task: MachineRequest.Task, _ json: [UInt8] = []) throws -> MachineStatus {
        try MachineStatus(text: AttestedText(json: enclave.perform(MachineRequest(task, json: json)).answer).text)
    }

    /// For the faults that tests plant.
    func editCounts(_ change: (inout CountsRecord) -> Void) throws {
        disk.mend()
        var records = StateRecords(on: disk, cipher: cipher, root: Self.root)
        guard case .text(let text) = records.read(.counts) else { return }
        var record = try CountsRecord(text: text)
        change(&record)
        try records.write(record.text, as: .counts)
    }
}
