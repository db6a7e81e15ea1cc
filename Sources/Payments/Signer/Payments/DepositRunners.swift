// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import Contract
import Intent
import LocalServer
import NodeAccess
import PaymentJournal
import SignerAPI
import Synchronization
import Timing

/// The runners of one chain's deposit addresses. Each has its engine, and its lock in the journal, only while someone
/// holds it, so their number doesn't grow with the number of deposits.
final class DepositRunners<Service: ChainService>: Sendable {
    private struct Entry {
        let runner: AccountRunner<Service>
        /// 0 while it's stopping.
        var holders: Int
    }

    private let service: Service
    private let entries = Mutex<[Address: Entry]>([:])
    private let arrivals = AsyncStream.makeStream(of: (Address, AccountRunner<Service>).self)
    private let releases = Atomic(0)

    init(_ service: Service) { self.service = service }

    var releaseCount: Int { releases.load(ordering: .relaxed) }

    /// nil unless someone holds the address.
    func runner(of address: Address) -> AccountRunner<Service>? {
        guard let entry = entries.withLock({ $0[address] }), entry.holders > 0 else { return nil }
        return entry.runner
    }

    /// An account never has two engines, so it waits for one that is stopping.
    func hold(_ payer: Payer) async throws {
        while try !tryToHold(payer) { try await service.context.clock.pause(for: .milliseconds(2)) }
    }

    private func tryToHold(_ payer: Payer) throws -> Bool {
        try entries.withLock { entries in
            if let entry = entries[payer.address] {
                guard entry.holders > 0 else { return false }
                entries[payer.address]?.holders += 1
                return true
            }
            let runner = AccountRunner(payer, service: service)
            if case .terminated = arrivals.continuation.yield((payer.address, runner)) {
                throw SignerError(.failed, .busy, "The signer is shutting down.", hint: "try again")
            }
            entries[payer.address] = Entry(runner: runner, holders: 1)
            return true
        }
    }

    func release(_ payer: Payer) {
        entries.withLock { entries in
            entries[payer.address]?.holders -= 1
            if let entry = entries[payer.address], entry.holders == 0 { entry.runner.stop() }
        }
        releases.add(1, ordering: .relaxed)
    }

    func tick() {
        for entry in entries.withLock({ Array($0.values) }) { entry.runner.tick() }
    }

    /// Runs until its task is cancelled.
    func run() async {
        await withDiscardingTaskGroup { group in
            for await (address, runner) in arrivals.stream {
                group.addTask(executorPreference: nextEventLoopExecutor()) {
                    await runner.run()
                    self.forget(address)
                }
            }
        }
    }

    private func forget(_ address: Address) {
        if let chain = service.context.nodes.expectedChain { service.context.journal.release(address, on: chain) }
        entries.withLock { $0[address] = nil }
    }
}
