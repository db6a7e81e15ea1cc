// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import NodeAccess
import Synchronization
import Testing

@Suite struct OverlapTests {
    private struct Fault: Error, Equatable {
        let place: Int
    }

    /// Holds one element until another opens it.
    private struct Latch {
        private let pair = AsyncStream.makeStream(of: Void.self)

        func open() { pair.continuation.finish() }
        func wait() async { for await _ in pair.stream {} }
    }

    @Test("A slow element holds up no other, and the results keep their order")
    func slowElement() async {
        let latch = Latch()
        var counts: [Int] = []
        let values = await (0..<20).concurrentMap(
            width: 2, progress: { counts.append($0) },
            { place -> Int in
                if place == 0 { await latch.wait() }
                if place == 19 { latch.open() }
                return place * 2
            })
        #expect(values == (0..<20).map { $0 * 2 })
        #expect(counts == Array(1...20))
    }

    @Test("After a failure nothing begins or is cancelled, and the earliest element's error is thrown")
    func failure() async {
        let (latches, ended) = ([Latch(), Latch()], Log())
        await #expect(throws: Fault(place: 0)) {
            _ = try await (0..<20).concurrentMap(
                width: 3, progress: { _ in for latch in latches { latch.open() } },
                { place -> Int in
                    if place < 2 { await latches[place].wait() }
                    if !Task.isCancelled { ended.places.withLock { $0.append(place) } }
                    guard place == 1 else { throw Fault(place: place) }
                    return place
                })
        }
        let places = ended.places.withLock { $0.sorted() }
        #expect(places == [0, 1, 2])
    }

    private final class Log: Sendable {
        let places = Mutex<[Int]>([])
    }
}
