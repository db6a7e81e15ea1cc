// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import TextFormats

/// A place where the audit log has lost entries, or may have. A reading that continues beyond it doesn't find it again.
///
/// A run is named in hexadecimal, and times are in milliseconds since 1970.
package enum LogGap: MissingPart, Equatable {
    /// What came before a run's earliest known entry.
    case start(run: String, firstTime: Int64)
    /// Entries within a run.
    case entries(run: String, firstNumber: Int64)
    /// What may follow a run's last known entry, because its file is gone.
    case end(run: String, lastTime: Int64)
    /// What may follow the last entry of a copy, because its original is gone.
    case endOfCopy(peer: String, lastTime: Int64)
    /// A line that no signature covers. `file` is the file's head; `source` and `flaw` are only for people.
    case line(number: Int64, file: String, source: String, flaw: String)
    /// Journals of the formats 31 and 32 kept only a description.
    case described(String)

    /// Follows from its kind and its place.
    package var id: GapID {
        switch self {
        case .start(let run, let time): GapID("start", .string(run), .number(time))
        case .entries(let run, let number): GapID("entries", .string(run), .number(number))
        case .end(let run, let time): GapID("end", .string(run), .number(time))
        case .endOfCopy(let peer, let time): GapID("end_of_copy", .string(peer), .number(time))
        case .line(let number, let file, _, _): GapID("line", .string(file), .number(number))
        case .described(let text): GapID("described", .string(text))
        }
    }

    /// For people.
    package var sentence: String {
        switch self {
        case .start(_, let time):
            "An audit log begins at \(Moment(milliseconds: time).text). Earlier entries are missing."
        case .entries(let run, let number): "The audit log is missing entries from \(run.prefix(8))/\(number)."
        case .end(_, let time):
            "An audit log that reached \(Moment(milliseconds: time).text) is no longer available. Its most recent "
                + "entries may be missing."
        case .endOfCopy(let peer, let time):
            "An audit log from \(peer) is only available as a copy, which ends at "
                + "\(Moment(milliseconds: time).text). Its most recent entries may be missing."
        case .line(let number, _, let source, let flaw): "Line \(number) of \(source) \(flaw)."
        case .described(let text): text
        }
    }
}

// MARK: As JSON

extension LogGap {
    /// As a signer's journal stores it.
    package var json: JSONValue {
        switch self {
        case .start(let run, let time):
            .fields(["kind": .string("start"), "run": .string(run), "time_ms": .number(time)])
        case .entries(let run, let number):
            .fields(["kind": .string("entries"), "run": .string(run), "number": .number(number)])
        case .end(let run, let time): .fields(["kind": .string("end"), "run": .string(run), "time_ms": .number(time)])
        case .endOfCopy(let peer, let time):
            .fields(["kind": .string("end_of_copy"), "peer": .string(peer), "time_ms": .number(time)])
        case .line(let number, let file, let source, let flaw):
            .fields([
                "kind": .string("line"), "number": .number(number), "file": .string(file), "source": .string(source),
                "flaw": .string(flaw),
            ])
        case .described(let text): .fields(["kind": .string("described"), "text": .string(text)])
        }
    }

    /// nil if it's damaged, or of an unknown kind.
    package init?(_ json: JSONValue) {
        func integer(_ name: String) -> Int64? {
            guard case .integer(let value) = json.member(name) else { return nil }
            return Int64(clamping: value.magnitude)
        }
        switch json.text("kind") {
        case "start":
            guard let run = json.text("run"), let time = integer("time_ms") else { return nil }
            self = .start(run: run, firstTime: time)
        case "entries":
            guard let run = json.text("run"), let number = integer("number") else { return nil }
            self = .entries(run: run, firstNumber: number)
        case "end":
            guard let run = json.text("run"), let time = integer("time_ms") else { return nil }
            self = .end(run: run, lastTime: time)
        case "end_of_copy":
            guard let peer = json.text("peer"), let time = integer("time_ms") else { return nil }
            self = .endOfCopy(peer: peer, lastTime: time)
        case "line":
            guard let number = integer("number"), let file = json.text("file"), let source = json.text("source"),
                let flaw = json.text("flaw")
            else { return nil }
            self = .line(number: number, file: file, source: source, flaw: flaw)
        case "described":
            guard let text = json.text("text") else { return nil }
            self = .described(text)
        default: return nil
        }
    }
}
