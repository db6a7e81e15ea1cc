// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// The time limit ended before the work did.
package struct TimeLimitExceeded: Error {}

/// Runs work with a time limit. The work is cancelled at the limit, and must react to that.
///
/// - Parameter sleep: returns after a time, or throws if the task is cancelled.
/// - Throws: ``TimeLimitExceeded``, or what the work throws.
package func withTimeLimit<Value: Sendable>(
    _ limit: Duration,
    sleep: @escaping @Sendable (Duration) async throws -> Void = { try await Task.sleep(for: $0) },
    _ work: @escaping @Sendable () async throws -> Value
) async throws -> Value {
    try await withThrowingTaskGroup(of: Value.self) { group in
        group.addTask { try await work() }
        group.addTask {
            try await sleep(limit)
            throw TimeLimitExceeded()
        }
        defer { group.cancelAll() }
        guard let value = try await group.next() else { throw CancellationError() }
        return value
    }
}
