// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// All that an enclave, a gateway or a member knows about freezes. Logs only gain facts, so they merge in any order.
///
/// `Models/freeze.pml` is its model, and `docs/decisions/0053-a-freeze-is-a-record.md` gives the reasons.
package struct FreezeLog: Equatable, Sendable {
    /// How many open freezes by one author are accepted as orders.
    package static let mostOpen = 16
    /// How many open freezes one share can name.
    package static let mostInShare = 32
    /// Every end within this time of the last one is remembered, in milliseconds. If ends were forgotten while an older
    /// status is still around, that status would freeze again after each resumption.
    package static let recentEnds: Int64 = 30 * 86_400_000
    /// Older ends are remembered up to this number of ends for each author, and for all together.
    package static let mostEnded = (byAuthor: 32, inAll: 1024)

    /// The oldest is first.
    package private(set) var open: [Freeze] = []
    /// With the time at which each ended, in milliseconds since 1970.
    package private(set) var ended: [Freeze: Int64] = [:]
    /// An enclave that learns that a freeze has ended accepts no rules older than these.
    package private(set) var resumedUnder = RulesMark.noRules
    /// The highest version that a freeze in the released form has voided. Such a freeze has no ID.
    package private(set) var voidedVersion: UInt64?

    /// A log that knows only that these freezes are open.
    package init(open: [Freeze] = [], voidedVersion: UInt64? = nil) {
        self.open = Set(open).sorted()
        self.voidedVersion = voidedVersion
    }

    /// Whether no payment may be signed.
    package var isFrozen: Bool { !open.isEmpty || openVoidedVersion != nil }

    /// Whether there has never been a freeze.
    package var isEmpty: Bool { self == FreezeLog() }

    /// The same as ``voidedVersion``, unless newer rules have ended that freeze.
    package var openVoidedVersion: UInt64? {
        guard let voidedVersion, voidedVersion >= resumedUnder.version else { return nil }
        return voidedVersion
    }

    /// The lowest version of the rules that the freezes permit.
    package var lowestVersion: UInt64 {
        guard let openVoidedVersion else { return resumedUnder.version }
        return openVoidedVersion + 1
    }

    /// Whether a freeze is in the log, open or ended.
    package func knows(_ freeze: Freeze) -> Bool { open.contains(freeze) || ended[freeze] != nil }

    /// Whether the other log has nothing to add.
    package func covers(_ other: FreezeLog) -> Bool { merging(other) == self }

    /// Completes "Signing is frozen …", with each author's first freeze.
    package var words: String {
        var authors: Set<String> = []
        let named = open.filter { authors.insert($0.author).inserted }.map(\.words)
        let voided = openVoidedVersion.map { "by an order that voids version \($0) of the rules" }
        return (named + [voided].compactMap(\.self)).joined(separator: ", and ")
    }
}

// MARK: Decisions

extension FreezeLog {
    /// Adds a verified order, unless its author has too many open freezes. No order removes another.
    ///
    /// - Returns: whether the log has it now.
    package mutating func accept(_ freeze: Freeze) -> Bool {
        guard !knows(freeze) else { return true }
        guard open.count(where: { $0.author == freeze.author }) < Self.mostOpen else { return false }
        merge(FreezeLog(open: [freeze]))
        return true
    }

    /// Adds what another enclave has signed, or what a member's share names.
    package mutating func merge(_ other: FreezeLog) {
        ended.merge(other.ended, uniquingKeysWith: max)
        open = Set(open + other.open).filter { ended[$0] == nil }.sorted()
        resumedUnder = resumedUnder.joined(with: other.resumedUnder)
        voidedVersion = [voidedVersion, other.voidedVersion].compactMap(\.self).max()
        forgetOldestEnded()
    }

    /// The same, as a new log.
    package func merging(_ other: FreezeLog) -> FreezeLog {
        var merged = self
        merged.merge(other)
        return merged
    }

    /// Ends each freeze that enough members name, counting only those whose rules the enclave holds.
    ///
    /// - Parameter resumptions: verified.
    /// - Returns: the freezes that have ended.
    package mutating func resume(
        by resumptions: [Resumption], threshold: Int, holding held: RulesMark, at time: Int64
    ) -> [Freeze] {
        let counted = resumptions.filter { held.isAtLeast($0.rules) }
        // The end is later than all before it, so it is the last to be forgotten even if the clock went back.
        let end = max(time, (ended.values.max() ?? 0) + 1)
        var news = FreezeLog()
        for freeze in Set(counted.flatMap(\.freezes)) where ended[freeze] == nil {
            let naming = counted.filter { $0.freezes.contains(freeze) }
            guard Set(naming.map(\.member)).count >= threshold else { continue }
            news.ended[freeze] = end
            for resumption in naming { news.resumedUnder = news.resumedUnder.joined(with: resumption.rules) }
        }
        merge(news)
        return news.ended.keys.sorted()
    }

    /// Ends a freeze in the released form, if rules above its version have been active.
    package mutating func endVoid(under active: RulesMark) {
        guard let openVoidedVersion, active.version > openVoidedVersion else { return }
        resumedUnder = active
    }

    /// Adds what runs have signed.
    package mutating func learn(from statuses: [RunStatus]) {
        for status in statuses { merge(status.freezes) }
        for status in statuses { endVoid(under: status.lastActive) }
    }

    private mutating func forgetOldestEnded() {
        for entries in Dictionary(grouping: ended, by: \.key.author).values {
            forget(entries, beyond: Self.mostEnded.byAuthor)
        }
        forget(Array(ended), beyond: Self.mostEnded.inAll)
    }

    private mutating func forget(_ entries: [(key: Freeze, value: Int64)], beyond count: Int) {
        let oldestFirst = entries.sorted { ($0.value, $0.key) < ($1.value, $1.key) }
        let recent = (ended.values.max() ?? 0) - Self.recentEnds
        for entry in oldestFirst.dropLast(count) where entry.value < recent { ended[entry.key] = nil }
    }
}

// MARK: As JSON

extension FreezeLog {
    /// Its fields.
    package struct Keys: FieldSet {
        /// The fields.
        package static let keys = Keys()

        let open = Field("open", Freeze.list, "The freezes that are currently stopping all signing.")
        let ended = Field(
            "ended", List(Object(Fields(Fields(Freeze.Keys.keys).all + [FreezeLog.end]))),
            "The most recent freezes that members have ended.")
        let resumedUnder = Field(
            "resumed_under", Object(RulesMark.Keys.keys).optional, "The newest rules under which a freeze has ended.")
        let voidedVersion = Field(
            "voided_version", Whole<Int64>(0...(1 << 53)).optional,
            "The highest rules version voided by an order without an ID.")
    }

    private static let end = Field("ended_ms", Whole<Int64>(0...(1 << 53)), "When the freeze ended.")

    package init(_ body: JSONBody) throws(RequestError) {
        let keys = Keys.keys
        try self.init(open: body[keys.open].map(Freeze.init), voidedVersion: body[keys.voidedVersion].map(UInt64.init))
        for entry in try body[keys.ended] { ended[try Freeze(entry)] = try entry[Self.end] }
        if let rules = try body[keys.resumedUnder] { resumedUnder = try RulesMark(rules) }
    }

    /// Reads ``text``. A field that this build does not know could be a limit, so it is refused.
    package init(text: [UInt8]) throws(RequestError) { try self.init(JSONBody(text, Fields(Keys.keys))) }

    /// As an object. Equal logs have equal bytes.
    package var text: [UInt8] {
        var object = JSONObject()
        write(to: &object)
        return object.finished()
    }

    /// Writes its fields.
    package func write(to object: inout JSONObject) {
        let keys = Keys.keys
        object.write(keys.open, open) { $1.write(to: &$0) }
        object.write(keys.ended, ended.sorted { $0.key < $1.key }) { object, entry in
            entry.key.write(to: &object)
            object.write(Self.end, entry.value)
        }
        if resumedUnder != .noRules { object.write(keys.resumedUnder) { resumedUnder.write(to: &$0) } }
        object.write(keys.voidedVersion, voidedVersion.map(Int64.init(clamping:)))
    }
}

extension SignedText {
    /// The status that it claims. Only enclaves and members can verify it.
    package var status: RunStatus? { try? RunStatus(text: text) }
}

extension FreezeLog {
    /// The log after an enclave has accepted a status or an order. Nothing is verified.
    package func adding(unverified text: SignedText) -> FreezeLog {
        var log = self
        if let status = text.status {
            log.learn(from: [status])
        } else if let freeze = Freeze(order: text) {
            log.merge(FreezeLog(open: [freeze]))
        } else if let order = text.releasedFreezeOrder {
            log.merge(FreezeLog(voidedVersion: order.voidedVersion))
        }
        return log
    }
}
