// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import SignerAPI
import Synchronization
package import TextFormats

/// A ``NodeView`` with its clock and its lock.
package final class SharedView: Sendable {
    /// How old the entries that a quote uses may be.
    package struct Ages {
        package let chain: Duration
        package let account: Duration
    }

    /// What a reader does about a fact.
    private enum Turn<Value: Sendable>: Sendable {
        case use(Value)
        case ask
        /// The stream ends with another reader's call, and has its failure.
        case wait(AsyncStream<SignerError>)
    }

    /// No transaction that expires is built from an older anchor.
    package static let oldestAnchor = Duration.seconds(5)

    private let view = Mutex(NodeView())
    /// The facts that a reader is asking for, and the other readers that wait for them.
    private let waiters = Mutex<[NodeView.Fact: [AsyncStream<SignerError>.Continuation]]>([:])
    private let clock: @Sendable () -> Moment

    package init(clock: @escaping @Sendable () -> Moment) { self.clock = clock }

    package var now: Moment { clock() }

    /// nil if it's missing or too old.
    package func known<Value: Sendable>(_ fact: NodeView.Fact, youngerThan age: Duration) -> Value? {
        view.withLock { $0.value(of: fact, youngerThan: age, at: now) }
    }

    /// Remembers what the node has just said.
    package func record(_ value: some Sendable, as fact: NodeView.Fact) {
        view.withLock { $0.record(value, as: fact, at: now) }
    }

    /// Asks the node, unless the view has the fact. Readers that miss it together make one call, and share its failure.
    ///
    /// - Parameters:
    ///   - age: counted back from now, however long the reader waits. With zero, it always makes its own call.
    ///   - isUsable: whether another reader's response will do.
    package func read<Value: Sendable>(
        _ fact: NodeView.Fact, youngerThan age: Duration, where isUsable: (Value) -> Bool = { _ in true },
        _ ask: () async throws(SignerError) -> Value
    ) async throws(SignerError) -> Value {
        let start = now
        while age > .zero, !Task.isCancelled {
            switch turn(for: fact, youngerThan: age + max(.zero, now.time(since: start)), where: isUsable) {
            case .use(let value): return value
            case .ask: return try await askForAll(fact, ask)
            case .wait(let failures):
                for await failure in failures { throw failure }
            }
        }
        return try await askAndRecord(fact, ask)
    }

    private func turn<Value: Sendable>(
        for fact: NodeView.Fact, youngerThan age: Duration, where isUsable: (Value) -> Bool
    ) -> Turn<Value> {
        // Under this lock, no call can end between the look at the view and the wait.
        waiters.withLock { all -> Turn<Value> in
            if let value: Value = known(fact, youngerThan: age), isUsable(value) { return .use(value) }
            guard all[fact] != nil else {
                all[fact] = []
                return .ask
            }
            let (failures, waiter) = AsyncStream.makeStream(of: SignerError.self)
            all[fact]?.append(waiter)
            return .wait(failures)
        }
    }

    private func askForAll<Value: Sendable>(
        _ fact: NodeView.Fact, _ ask: () async throws(SignerError) -> Value
    ) async throws(SignerError) -> Value {
        do throws(SignerError) {
            let value = try await askAndRecord(fact, ask)
            wakeReaders(of: fact, with: nil)
            return value
        } catch {
            // A cancelled call says nothing about the node, so the next reader asks again.
            wakeReaders(of: fact, with: Task.isCancelled ? nil : error)
            throw error
        }
    }

    private func askAndRecord<Value: Sendable>(
        _ fact: NodeView.Fact, _ ask: () async throws(SignerError) -> Value
    ) async throws(SignerError) -> Value {
        let start = now
        let value = try await ask()
        view.withLock { $0.record(value, as: fact, at: start) }
        return value
    }

    private func wakeReaders(of fact: NodeView.Fact, with failure: SignerError?) {
        let readers = waiters.withLock { $0.removeValue(forKey: fact) }
        for reader in readers ?? [] {
            if let failure { reader.yield(failure) }
            reader.finish()
        }
    }

    /// Like `read`, for what never changes once the node has it.
    package func readOnce<Value: Sendable>(
        _ fact: NodeView.Fact, _ ask: () async throws(SignerError) -> Value?
    ) async throws(SignerError) -> Value? {
        if let value: Value = known(fact, youngerThan: .settled) { return value }
        guard let value = try await ask() else { return nil }
        record(value, as: fact)
        return value
    }

    /// Call ``endQuote(of:)`` afterwards.
    package func beginQuote(of payer: [UInt8]) -> Ages {
        view.withLock { view in
            Ages(
                chain: view.begin(.allQuotes, at: now) ? Self.oldestAnchor : .zero,
                account: view.begin(.quotes(of: payer), at: now) ? .seconds(10) : .zero)
        }
    }

    /// Ends what `beginQuote` has begun.
    package func endQuote(of payer: [UInt8]) {
        view.withLock { view in
            view.end(.allQuotes, at: now)
            view.end(.quotes(of: payer), at: now)
        }
    }

    /// Whether quotes have been following each other closely.
    package var hasManyQuotes: Bool { view.withLock { $0.isInBurst(.allQuotes, at: now) } }

    /// Notes that an address is being surveyed.
    ///
    /// - Returns: whether it's one of a crowd, as in a sweep.
    package func beginSurvey(of address: [UInt8], lookingFor ids: [[UInt8]] = []) -> Bool {
        view.withLock { $0.beginSurvey(of: address, lookingFor: ids, at: now) }
    }

    /// The transactions that the surveys of the last seconds have looked for, and will probably look for again.
    package var soughtIDs: [[UInt8]] { view.withLock { $0.soughtIDs(since: now.adding(.seconds(-5))) } }

    /// The next quotes read afresh if the chain has outrun the shared anchor, as when a node catches up.
    package func checkAnchor<Anchor: Sendable>(isOutrun: (Anchor) -> Bool) {
        guard let anchor: Anchor = known(.anchor, youngerThan: Self.oldestAnchor), isOutrun(anchor) else { return }
        view.withLock { $0.endBurst(of: .allQuotes) }
    }

    /// A client that reads a thousand payments must not cost a thousand calls.
    package func headForReport(_ ask: () async throws(SignerError) -> Int64) async throws(SignerError) -> Int64 {
        let isInBurst = view.withLock { $0.begin(.reports, at: now) }
        return try await read(.reportedHead, youngerThan: isInBurst ? .seconds(1) : .zero, ask)
    }
}

/// A node whose responses go into a view.
package protocol ViewedNode {
    var shared: SharedView { get }
}
