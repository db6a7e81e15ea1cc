// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// Decides when a long step reports its progress, and estimates the time left. Times are in milliseconds.
struct ReadingProgress {
    private static let interval: Int64 = 10_000

    private var last: (step: String, done: Int, time: Int64)?

    /// The estimate uses the speed since the last line, because a resumed run passes its saved slices at once.
    mutating func line(_ step: String, _ done: Int, of total: Int, at time: Int64) -> String? {
        guard let last, last.step == step, last.done <= done else {
            self.last = (step, done, time)
            return nil
        }
        guard time - last.time >= Self.interval, done > last.done, done < total else { return nil }
        self.last = (step, done, time)
        let left = Double(time - last.time) * Double(total - done) / Double(done - last.done)
        let minutes = Int((left / 60_000).rounded(.up))
        let words = minutes < 120 ? "\(minutes) min" : "\(minutes / 60) hours"
        return "Reading \(step), \(100 * done / total)% done, about \(words) left."
    }
}
