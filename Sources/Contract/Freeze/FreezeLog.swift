// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// All that an enclave knows about freezes. A freeze that is open in a log ends only if the log's members, or their
/// successors, end it.
///
/// `Models/freeze.pml` is its model, and `docs/decisions/0053-a-freeze-is-a-record.md` gives the reasons.
package struct FreezeLog: Equatable, Sendable {
    /// Names a set of members by the hash of each manifest that changed them, oldest first. The first set is empty.
    /// A count would not do, because a rival line of members can be longer.
    package typealias Lineage = [[UInt8]]

    /// When a freeze ended, and who ended it.
    package struct End: Equatable, Sendable {
        /// Milliseconds since 1970.
        let time: Int64
        /// How many of the changes in ``FreezeLog/members`` led to the members who ended it.
        let epoch: Int
    }

    /// How many open freezes by one author are accepted as orders.
    package static let mostOpen = 16
    /// How many open freezes one share can name.
    package static let mostInShare = 32
    /// Every end within this time of the last one is remembered, in milliseconds. If ends were forgotten while an older
    /// status is still around, that status would freeze again after each resumption.
    package static let recentEnds: Int64 = 30 * 86_400_000
    /// Older ends are remembered up to this number of ends for each author, and for all together.
    package static let mostEnded = (byAuthor: 32, inAll: 1024)

    /// The members under whom the open freezes are held.
    package private(set) var members: Lineage = []
    /// The oldest is first.
    package private(set) var open: [Freeze] = []
    /// None of these is open.
    package private(set) var ended: [Freeze: End] = [:]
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
    package var isEmpty: Bool { open.isEmpty && ended.isEmpty && resumedUnder == .noRules && voidedVersion == nil }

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

    /// Whether the other log has nothing to add, here or under any other members.
    package func covers(_ other: FreezeLog) -> Bool {
        other.isEmpty || (members.starts(with: other.members) && merging(other) == self)
    }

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
    ///
    /// The other log speaks only for the changes of members that both share. So former or rival members end no freeze
    /// that is open here, and reopen none that these members have ended.
    package mutating func merge(_ other: FreezeLog) {
        let shared = zip(members, other.members).prefix { $0 == $1 }.count
        let theirs = other.ended.mapValues { End(time: $0.time, epoch: min($0.epoch, shared)) }
        ended.merge(theirs) { End(time: max($0.time, $1.time), epoch: max($0.epoch, $1.epoch)) }
        open = open.filter { !hasEnded($0, since: members.count) }
        keepOpen(other.open.filter { !hasEnded($0, since: shared) })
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

    /// Whether the members of this epoch, or later ones, have ended a freeze.
    package func hasEnded(_ freeze: Freeze, since epoch: Int) -> Bool {
        guard let end = ended[freeze] else { return false }
        return end.epoch >= epoch
    }

    /// Adds open freezes, and drops the ends of all that are open.
    package mutating func keepOpen(_ freezes: [Freeze]) {
        open = Set(open + freezes).sorted()
        for freeze in open { ended[freeze] = nil }
    }

    /// The log as other members hold it. The same freezes are open, and no end becomes theirs.
    package func under(_ lineage: Lineage) -> FreezeLog {
        guard lineage != members else { return self }
        var log = FreezeLog()
        log.members = lineage
        return log.merging(self)
    }

    /// A server's own stored log under its stored members. Earlier releases named none, and their ends stay valid.
    package func restored(under lineage: Lineage) -> FreezeLog {
        var log = under(lineage)
        if members.isEmpty { log.ended = ended.mapValues { End(time: $0.time, epoch: lineage.count) } }
        return log
    }

    /// Ends each freeze that enough members name, counting only those who name exactly the rules that are held.
    ///
    /// - Parameter resumptions: verified, by the log's members.
    /// - Returns: the freezes that have ended.
    package mutating func resume(
        by resumptions: [Resumption], threshold: Int, holding held: RulesMark, at time: Int64
    ) -> [Freeze] {
        let counted = resumptions.filter { $0.counts(under: held) }
        // The end is later than all before it, so it is the last to be forgotten even if the clock went back.
        let end = End(time: max(time, lastEnd + 1), epoch: members.count)
        var news = FreezeLog().under(members)
        for freeze in Set(counted.flatMap(\.freezes)) where !hasEnded(freeze, since: members.count) {
            let naming = counted.filter { $0.freezes.contains(freeze) }
            guard Set(naming.map(\.member)).count >= threshold else { continue }
            news.ended[freeze] = end
            news.resumedUnder = held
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
        // Ends come first. An old status would otherwise open a freeze that its own members can no longer end.
        for var ends in statuses.map(\.freezes) {
            ends.open = []
            merge(ends)
        }
        for status in statuses { merge(status.freezes) }
        for status in statuses { endVoid(under: status.lastActive) }
    }

    private var lastEnd: Int64 { ended.values.map(\.time).max() ?? 0 }

    private mutating func forgetOldestEnded() {
        for entries in Dictionary(grouping: ended, by: \.key.author).values {
            forget(entries, beyond: Self.mostEnded.byAuthor)
        }
        forget(Array(ended), beyond: Self.mostEnded.inAll)
    }

    private mutating func forget(_ entries: [(key: Freeze, value: End)], beyond count: Int) {
        let oldestFirst = entries.sorted { ($0.value.time, $0.key) < ($1.value.time, $1.key) }
        let recent = lastEnd - Self.recentEnds
        for entry in oldestFirst.dropLast(count) where entry.value.time < recent { ended[entry.key] = nil }
    }
}

// MARK: As JSON

extension FreezeLog {
    /// Its fields.
    package struct Keys: FieldSet {
        /// The fields.
        package static let keys = Keys()

        let members = Field(
            "members", List(Digits(32)).optional,
            "The hash of each manifest that changed the members, oldest first. Absent for the first members.")
        let open = Field("open", Freeze.list, "The freezes that are currently stopping all signing.")
        let ended = Field(
            "ended", List(Object(Fields(Fields(Freeze.Keys.keys).all + [FreezeLog.end, FreezeLog.epoch]))),
            "The most recent freezes that members have ended.")
        let resumedUnder = Field(
            "resumed_under", Object(RulesMark.Keys.keys).optional, "The newest rules under which a freeze has ended.")
        let voidedVersion = Field(
            "voided_version", Whole<Int64>(0...(1 << 53)).optional,
            "The highest rules version voided by an order without an ID.")
    }

    private static let end = Field("ended_ms", Whole<Int64>(0...(1 << 53)), "When the freeze ended.")
    private static let epoch = Field(
        "epoch", Whole<Int>(1...(1 << 32)).optional,
        "How many of the changes in `members` led to the members who ended it. Absent for none.")

    package init(_ body: JSONBody) throws(RequestError) {
        let keys = Keys.keys
        try self.init(open: body[keys.open].map(Freeze.init), voidedVersion: body[keys.voidedVersion].map(UInt64.init))
        members = try body[keys.members] ?? []
        for entry in try body[keys.ended] {
            ended[try Freeze(entry)] = try End(time: entry[Self.end], epoch: entry[Self.epoch] ?? 0)
        }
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

    /// Writes its fields. Under the first members, the bytes are those of earlier releases.
    package func write(to object: inout JSONObject) {
        let keys = Keys.keys
        object.write(keys.members, members.isEmpty ? nil : members)
        object.write(keys.open, open) { $1.write(to: &$0) }
        object.write(keys.ended, ended.sorted { $0.key < $1.key }) { object, entry in
            entry.key.write(to: &object)
            object.write(Self.end, entry.value.time)
            object.write(Self.epoch, entry.value.epoch == 0 ? nil : entry.value.epoch)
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
