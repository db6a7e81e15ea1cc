// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

extension Collection where Element: Sendable {
    /// Like `map`, for work that waits for a node: a few elements run at a time, and each that ends starts the next.
    ///
    /// Every call still passes through its node's queue, which keeps to the provider's rate. After a failure, no more
    /// work begins. The work that is under way isn't cancelled, because that would look like a failure of its node.
    ///
    /// - Parameter progress: gets how many elements are done, after each of them.
    /// - Throws: the error of the earliest element that has failed.
    package func concurrentMap<Value: Sendable, Failure>(
        width: Int = 16, progress: (_ done: Int) -> Void = { _ in },
        _ transform: @escaping @Sendable (Element) async throws(Failure) -> Value
    ) async throws(Failure) -> [Value] {
        let results = await results(width: width, progress: progress) { element -> Result<Value, Failure> in
            do throws(Failure) {
                return .success(try await transform(element))
            } catch {
                return .failure(error)
            }
        }
        var values: [Value] = []
        values.reserveCapacity(results.count)
        for result in results { values.append(try result.get()) }
        return values
    }

    /// In the order of the elements, for those that have begun.
    private func results<Value: Sendable, Failure: Error>(
        width: Int, progress: (Int) -> Void, _ work: @escaping @Sendable (Element) async -> Result<Value, Failure>
    ) async -> [Result<Value, Failure>] {
        // A single payment must not pay for a task.
        if count == 1, let first {
            defer { progress(1) }
            return [await work(first)]
        }
        return await withTaskGroup(of: (place: Int, result: Result<Value, Failure>).self) { group in
            var results: [Result<Value, Failure>?] = []
            var (waiting, done, hasFailed) = (self[...], 0, false)
            while true {
                while !hasFailed, results.count - done < Swift.max(1, width), let element = waiting.popFirst() {
                    let place = results.count
                    results.append(nil)
                    group.addTask { (place: place, result: await work(element)) }
                }
                guard let ended = await group.next() else { return results.compactMap { $0 } }
                results[ended.place] = ended.result
                if case .failure = ended.result { hasFailed = true }
                done += 1
                progress(done)
            }
        }
    }
}
