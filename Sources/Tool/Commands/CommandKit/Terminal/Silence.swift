// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// What a command is doing.
package enum Activity: Equatable, Sendable {
    case working
    /// With words such as "checking rows". A step that is complete counts as ``working``.
    case step(String, done: Int, total: Int)
    /// For a machine. The words follow "Still waiting".
    case waiting(String)
    /// That can take days, so the words are said only once.
    case waitingForPeople(String?)
}

/// Decides when a command that has written nothing says what it's doing. Its times count from the command's start.
struct Silence: Sendable {
    static let longest = Duration.seconds(8)

    private var start = Duration.zero
    /// Reads and writes that are under way. A prompt or a pager can hold one for any time.
    private var transfers = 0
    private var activity = Activity.working
    private var hasToldActivity = false
    /// Where the step was at its last line. An older speed would mislead, because a resumed run begins quickly.
    private var mark = (done: 0, time: Duration.zero)

    mutating func beginTransfer() { transfers += 1 }

    mutating func endTransfer(at now: Duration) {
        transfers -= 1
        start = now
    }

    mutating func record(_ new: Activity, at now: Duration) {
        guard new != activity else { return }
        switch (activity, new) {
        case (.step(let old, let before, _), .step(let name, let done, _)) where old == name && before <= done: break
        case (_, .step(_, let done, _)): mark = (done, now)
        default: break
        }
        if case .waitingForPeople = activity { start = now }
        activity = new
        hasToldActivity = false
    }

    /// nil unless a line is due.
    mutating func line(at now: Duration) -> String? {
        guard transfers == 0, now - start >= Self.longest else { return nil }
        start = now
        defer { hasToldActivity = true }
        switch activity {
        case .step(let name, let done, let total) where done < total:
            defer { mark = (done, now) }
            return "Still working: \(name), \(100 * done / total)% done\(estimate(done, of: total, at: now))."
        case .working, .step: return "Still working."
        case .waiting(let words): return "Still waiting \(words)."
        case .waitingForPeople(let words): return hasToldActivity ? nil : words.map { "Still waiting \($0)." }
        }
    }

    private func estimate(_ done: Int, of total: Int, at now: Duration) -> String {
        guard done > mark.done else { return "" }
        let minutes = (now - mark.time) / .seconds(60) * Double(total - done) / Double(done - mark.done)
        guard minutes > 1 else { return "" }
        return minutes < 120 ? ", about \(Int(minutes.rounded())) min left" : ", about \(Int(minutes / 60)) hours left"
    }
}
