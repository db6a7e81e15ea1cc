// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Protocol
import TextFormats

/// Which versions of the rules `AUDIT_FILE.rules` has, and where. Gateways that have the same ones list them in the
/// same order, however they arrived.
struct RulesIndex: Sendable {
    /// A line in the form of `GET /rules`.
    struct Version: LineSummary {
        static let mostBytes = 8 * Limits.rulesBytes

        let number: Int64
        /// Their names.
        let callers: [String]
        let keys: CallerAccess.Keys
        /// Of the whole line. A gateway can't verify approvals, so forged ones must not keep the real ones out.
        let hash: [UInt8]

        init?(line: [UInt8]) {
            guard !line.contains(UInt8(ascii: "\n")),
                let document = try? JSONBody(answer: line, RulesCalls.held)[RulesCalls.document],
                let body = try? JSONNode(parsing: Array(document.utf8)).object(),
                let number = try? body.required("version").number(in: 0...(1 << 53))
            else { return nil }
            self.number = Int64(number)
            // An enclave accepts no rules whose callers can't be read.
            let listed = (try? body.required("callers").elements(atMost: 256)) ?? []
            callers = listed.compactMap { try? $0.object().required("name").string() }.filter(\.isPlainName)
            var keys: CallerAccess.Keys = [:]
            for caller in listed {
                guard let name = try? caller.object().required("name").string(), name.isPlainName,
                    let point = try? caller.object().required("public_key").hex(), point.count > 32
                else { continue }
                keys[name] = Array(point[1...32])
            }
            self.keys = keys
            hash = line.sha256
        }

        fileprivate func precedes(_ other: Version) -> Bool {
            number == other.number ? hash.lexicographicallyPrecedes(other.hash) : number < other.number
        }
    }

    /// Half of what the tool reads, so versions that a peer invents can't hide those of this instance's enclave.
    static let copyLimit = 2048
    /// Over two years of daily changes to the largest document.
    private static let copyBytes = 256 << 20

    /// The lowest version first.
    private(set) var lines: [(version: Version, range: Range<Int>)] = []
    private(set) var hashes: Set<[UInt8]> = []
    private var byteCount = 0

    /// The versions of this instance's enclave have no quota.
    var hasRoomForCopies: Bool { lines.count < Self.copyLimit && byteCount < Self.copyBytes }

    mutating func add(_ version: Version, at range: Range<Int>) {
        guard hashes.insert(version.hash).inserted else { return }
        let previous = lines.lastIndex { $0.version.precedes(version) }
        lines.insert((version, range), at: previous.map { $0 + 1 } ?? 0)
        byteCount += range.count
    }

    /// The callers that earlier versions had, and this one doesn't.
    func removals(under rules: Version) -> CallerAccess.Removals {
        var removals: CallerAccess.Removals = [:]
        for (earlier, _) in lines where earlier.number < rules.number {
            for name in earlier.callers { removals[name] = earlier.number }
        }
        for name in rules.callers { removals[name] = nil }
        return removals
    }

    /// The same for the highest version.
    var latestRemovals: CallerAccess.Removals { lines.last.map { removals(under: $0.version) } ?? [:] }

    /// Those of the highest version.
    var latestKeys: CallerAccess.Keys { lines.last?.version.keys ?? [:] }

    /// The positions of the versions that only a peer has.
    func missing(among theirs: [[UInt8]]) -> [Int] { theirs.indices.filter { !hashes.contains(theirs[$0]) } }
}
