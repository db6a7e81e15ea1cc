// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Testing
import TextFormats

@testable import NodeCache
@testable import SignerAPI

@Suite("Readers that need the same fact from a node")
struct SharedViewTests {
    /// How the first reader's call ends.
    enum Ending: Sendable {
        case response, failure, cancellation
    }

    @Test("they share a call that is under way")
    func response() async {
        #expect(await secondReading(ifFirstEndsWith: .response) == 1)
    }

    @Test("they share its failure")
    func failure() async {
        #expect(await secondReading(ifFirstEndsWith: .failure) == nil)
    }

    @Test("the next one asks again if the first is cancelled")
    func cancellation() async {
        #expect(await secondReading(ifFirstEndsWith: .cancellation) == 2)
    }

    /// The first reader's call returns 1, and the second's 2. It ends only after the second reader has missed the fact.
    private func secondReading(ifFirstEndsWith ending: Ending) async -> Int? {
        let view = SharedView { Moment(milliseconds: 0) }
        let (calls, called) = AsyncStream.makeStream(of: Void.self)
        let (misses, missed) = AsyncStream.makeStream(of: Void.self)
        view.record(0, as: .head)
        return await withTaskGroup(of: Void.self, returning: Int?.self) { group in
            group.addTask {
                _ = try? await view.read(.head, youngerThan: .settled, where: { (known: Int) in known > 0 }) {
                    () throws(SignerError) -> Int in
                    called.finish()
                    // This task ends with the stream, which a cancellation of the reader would end too early.
                    await Task { for await _ in misses {} }.value
                    guard ending == .response else { throw SignerError.nodeIsDown }
                    return 1
                }
            }
            for await _ in calls {}
            if ending == .cancellation { group.cancelAll() }
            let isNew = { (known: Int) -> Bool in
                missed.finish()
                return known > 0
            }
            return try? await view.read(.head, youngerThan: .settled, where: isNew) { () throws(SignerError) -> Int in 2
            }
        }
    }
}
