// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import GatewayAPI
import Intent
import Logging
import PaymentEngine
import PaymentJournal
import SignerAPI
import Synchronization
import Timing

/// Lets the engine and the `sign` calls of each address of a chain take turns at the gateway.
///
/// Each signature with an ID outdates the position before it. So a `sign` call continues from the last one that this
/// journal has got, and reads the audit log only after a signature of someone else. The engine keeps its own
/// positions, because it must read the log after a `sign` call, to learn which nonce that has used.
final class SigningTurns: Sendable {
    private struct Queue {
        var isTaken = false
        var waiters: [CheckedContinuation<Void, Never>] = []
        /// In which the journal had all that the positions cover.
        var term: Term?
        var standing = LogStanding(isRestored: false)
    }

    private let queues = Mutex<[Address: Queue]>([:])
    private let priorities = Mutex<[Address: EnginePriority]>([:])

    /// For a `sign` call, which gives way to an engine that keeps losing to such calls.
    func withTurnOfCall<Value>(
        for address: Address, in term: Term?, on clock: any SignerClock,
        _ work: (inout LogStanding) async throws -> Value
    ) async throws -> Value {
        while true {
            var pause = Duration.zero
            let value = try await withTurn(of: address, in: term) { standing -> Value? in
                let delay = withPriority(of: address) { $0.admitCall(at: clock.instant) }
                guard let delay else { return try await work(&standing) }
                pause = delay
                return nil
            }
            if let value { return value }
            try await clock.pause(for: pause)
        }
    }

    fileprivate func withPriority<Value: Sendable>(
        of address: Address, _ change: (inout EnginePriority) -> Value
    ) -> Value {
        priorities.withLock { change(&$0[address, default: EnginePriority()]) }
    }

    /// Runs the work after that of all earlier callers for the address. It gets the positions that they have left.
    fileprivate func withTurn<Value>(
        of address: Address, in term: Term?, _ work: (inout LogStanding) async throws -> Value
    ) async throws -> Value {
        await withCheckedContinuation { (waiter: CheckedContinuation<Void, Never>) in
            let isFree = queues.withLock { queues in
                guard exchange(&queues[address, default: Queue()].isTaken, with: true) else { return true }
                queues[address]?.waiters.append(waiter)
                return false
            }
            if isFree { waiter.resume() }
        }
        var standing = queues.withLock { queues in
            guard let queue = queues[address], queue.term == term else { return LogStanding(isRestored: false) }
            return queue.standing
        }
        defer { endTurn(of: address, in: term, leaving: standing) }
        return try await work(&standing)
    }

    private func endTurn(of address: Address, in term: Term?, leaving standing: LogStanding) {
        let next: CheckedContinuation<Void, Never>? = queues.withLock { queues in
            let waiters = queues[address]?.waiters ?? []
            queues[address] = Queue(
                isTaken: !waiters.isEmpty, waiters: Array(waiters.dropFirst()), term: term, standing: standing)
            return waiters.first
        }
        next?.resume()
    }
}

extension ChainContext {
    /// For an engine's request, which leaves the position from its response to the `sign` calls.
    func inTurn<Value>(
        of payer: Payer, under claim: LogClaim?, _ request: () async throws -> (Value, String?)
    ) async throws -> Value {
        guard claim != nil else { return try await request().0 }
        return try await turns.withTurn(of: payer.address, in: journal.term) { standing in
            do {
                let (value, position) = try await request()
                if let position { standing.advance(to: position) }
                turns.withPriority(of: payer.address) { $0.recordAdmission() }
                return value
            } catch let error as SignerError where error.reason == Reason.logUnread.rawValue {
                turns.withPriority(of: payer.address) { $0.recordRefusal(at: clock.instant) }
                throw error
            }
        }
    }

    /// - Parameter isUnfenced: whether a signature has come without a position, although its request named some.
    func record(isUnfenced: Bool) {
        guard readings.record(isUnfenced: isUnfenced), let cause = readings.trouble else { return }
        monitor.logger.warning("only the journal keeps IDs from paying twice", metadata: ["cause": "\(cause)"])
    }
}
