// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Protocol
import TextFormats

/// What a run says about its rules, its grant and its budgets. The quorum key signs it.
package struct RunStatus: Equatable, Sendable {
    /// A run's part in the grant.
    package enum Custody: String, CaseIterable, Sendable {
        case none
        /// A challenge is open, so a handover may be on its way.
        case expected
        case held
        /// It keeps the counts, and members can renew it.
        case ended
    }

    /// The rules of a run. Times are milliseconds since 1970.
    package enum Rules: Equatable, Sendable {
        /// It has none, and accepts none below this version.
        case missing(lowestVersion: UInt64)
        /// They are ``RunStatus/lastActive``. They may have expired, and signing may be frozen.
        case held(version: UInt64, validUntil: Int64)
        /// A freeze in the released form has voided this version. The run may keep older rules, to identify callers.
        case voided(version: UInt64, validUntil: Int64?)
    }

    /// The grant that a run holds.
    package struct Grant: Equatable, Sendable {
        /// The same after every renewal and handover.
        package let identifier: [UInt8]
        /// When a run first took it, in milliseconds since 1970.
        package let since: Int64
        package var validUntil: Int64

        package init(identifier: [UInt8], since: Int64, validUntil: Int64) {
            self.identifier = identifier
            self.since = since
            self.validUntil = validUntil
        }
    }

    /// One budget. Amounts have their symbol.
    package struct Budget: Equatable, Sendable {
        package let name: String
        package let limit: String
        package let window: String
        /// nil without the grant.
        package var left: String?
        /// The next amount that returns; nil if nothing is spent.
        package var returning: String?
        /// Milliseconds until then, and until everything is back.
        package var returnsIn: Int64?
        package var fullIn: Int64?

        package init(name: String, limit: String, window: String) {
            self.name = name
            self.limit = limit
            self.window = window
        }
    }

    /// As in the audit log.
    package let run: [UInt8]
    package var nonce: [UInt8]?
    /// Milliseconds since 1970.
    package let time: Int64
    package var rules = Rules.missing(lowestVersion: 0)
    /// The newest rules that it knows to have been active, here or elsewhere.
    package var lastActive = RulesMark.noRules
    package var freezes = FreezeLog()
    /// Names the next grant or handover that this run can take.
    package let ticket: [UInt8]
    package let custody: Custody
    package let grant: Grant?
    package var budgets: [Budget] = []

    package init(run: [UInt8], time: Int64, ticket: [UInt8], custody: Custody, grant: Grant?) {
        self.run = run
        self.time = time
        self.ticket = ticket
        self.custody = custody
        self.grant = grant
    }

    /// Whether a freeze has stopped all signing.
    package var isFrozen: Bool { freezes.isFrozen }

    /// The field `rules_version`. Decisions about rules use ``rules`` instead.
    package var rulesVersion: Int64 {
        switch rules {
        case .missing(let version), .held(let version, _), .voided(let version, _): Int64(clamping: version)
        }
    }

    /// When its rules expire; nil without any.
    package var rulesValidUntil: Int64? {
        switch rules {
        case .missing: nil
        case .held(_, let end): end
        case .voided(_, let end): end
        }
    }

    /// The lowest version that it accepts for new rules.
    package var nextVersion: UInt64 {
        switch rules {
        case .missing(let lowest): max(lowest, 1)
        case .held(let version, _), .voided(let version, _): version + 1
        }
    }

    /// The start of the run's name, for people.
    package var name: String { String(Hex.encode(run).prefix(8)) }
}

// MARK: As JSON

extension RunStatus {
    /// The fields of the text.
    package struct Keys: FieldSet {
        /// The fields.
        package static let keys = Keys()

        let run = Field(
            "run", Digits(16), "The run (an enclave process, from start to stop) that this status describes.")
        let nonce = BudgetCalls.nonce
        let time = Field("time_ms", Whole<Int64>(), "The enclave's current time.")
        let rulesVersion = Field("rules_version", Whole<Int64>(0...(1 << 54)), "The version of the enclave's rules.")
        let rulesValidUntil = Field("rules_valid_until_ms", Whole<Int64>().optional, "When the rules expire.")
        let isFrozen = Field("frozen", Truth(), "Whether a freeze has stopped all signing.")
        let lastActive = Field(
            "last_active", Object(RulesMark.Keys.keys).optional, "The most recently active rules.")
        let freezes = Field(
            "freeze_log", Object(FreezeLog.Keys.keys).optional, "Everything the enclave knows about freezes.")
        let ticket = Field("ticket", Digits(32), "Identifies the next grant or handover.")
        let custody = Field(
            "custody", Choice<Custody>(),
            "Whether this enclave process holds the grant, is expecting it, or has one that has expired.")
        let grant = Field("grant", Object(GrantKeys.keys).optional, "The grant. Absent if no enclave holds it.")
        let budgets = Field("budgets", List(Object(BudgetKeys.keys)), "The budgets in the active rules.")
    }

    struct GrantKeys: FieldSet {
        static let keys = GrantKeys()

        let identifier = Field("id", Digits(32), "The grant ID. It stays the same across renewals and handovers.")
        let run = Field("run", Digits(16), "The run (enclave process) that holds the grant.")
        let since = Field(
            "since_ms", Whole<Int64>(), "When an enclave first accepted the grant, in milliseconds since 1970.")
        let validUntil = Field("valid_until_ms", Whole<Int64>(), "When the grant expires.")
    }

    struct BudgetKeys: FieldSet {
        static let keys = BudgetKeys()

        let name = Field("name", Text(), "The budget's name in the rules.")
        let limit = Field("limit", Text(), "The budget's limit, such as `10 ETH`.")
        let window = Field("window", Text(), "The budget's period, such as `24h`.")
        let left = Field("left", Text().optional, "The amount that can be signed now. Absent without the grant.")
        let returning = Field(
            "next_return", Text().optional, "The next amount that becomes available again, if anything has been spent.")
        let returnsIn = Field(
            "next_return_in_ms", Whole<Int64>().optional, "Milliseconds until `next_return` becomes available.")
        let fullIn = Field(
            "full_in_ms", Whole<Int64>().optional, "Milliseconds until the full budget is available again.")
    }

    private static let fields = Fields(Keys.keys)

    /// Reads the text. Its signature is not verified.
    package init(text: [UInt8]) throws(RequestError) {
        let (body, keys) = (try JSONBody(answer: text, Self.fields), Keys.keys)
        let grant = try body[keys.grant].map { grant throws(RequestError) in
            let keys = GrantKeys.keys
            return try Grant(
                identifier: grant[keys.identifier], since: grant[keys.since], validUntil: grant[keys.validUntil])
        }
        try self.init(
            run: body[keys.run], time: body[keys.time], ticket: body[keys.ticket], custody: body[keys.custody],
            grant: grant)
        nonce = try body[keys.nonce]
        try readRules(body)
        budgets = try body[keys.budgets].map { body throws(RequestError) in
            let keys = BudgetKeys.keys
            var budget = try Budget(name: body[keys.name], limit: body[keys.limit], window: body[keys.window])
            budget.left = try body[keys.left]
            budget.returning = try body[keys.returning]
            budget.returnsIn = try body[keys.returnsIn]
            budget.fullIn = try body[keys.fullIn]
            return budget
        }
    }

    private mutating func readRules(_ body: JSONBody) throws(RequestError) {
        let keys = Keys.keys
        let (version, end) = (UInt64(try body[keys.rulesVersion]), try body[keys.rulesValidUntil])
        if let log = try body[keys.freezes] {
            freezes = try FreezeLog(log)
            lastActive = try RulesMark(body[keys.lastActive.required()])
        } else if try body[keys.isFrozen] {
            // Gateways and members have stored statuses without a log, whose freeze voids a version.
            freezes = FreezeLog(voidedVersion: version)
        } else if end != nil {
            lastActive = RulesMark(version: version, hash: nil)
        }
        if freezes.openVoidedVersion != nil {
            rules = .voided(version: version, validUntil: end)
        } else if let end {
            rules = .held(version: version, validUntil: end)
        } else {
            rules = .missing(lowestVersion: version)
        }
    }

    /// What the quorum key signs.
    package var text: [UInt8] {
        let keys = Keys.keys
        var object = JSONObject()
        object.write(keys.run, run)
        if let nonce { object.write(keys.nonce, nonce) }
        object.write(keys.time, time)
        object.write(keys.rulesVersion, rulesVersion)
        object.write(keys.rulesValidUntil, rulesValidUntil)
        object.write(keys.lastActive) { lastActive.write(to: &$0) }
        object.write(keys.freezes) { freezes.write(to: &$0) }
        object.write(keys.ticket, ticket)
        object.write(keys.custody, custody)
        writeSummary(to: &object)
        return object.finished()
    }

    /// Writes the fields that `GET /budgets` has too.
    package func writeSummary(to object: inout JSONObject) {
        object.write(Keys.keys.budgets, budgets) { object, budget in
            let keys = BudgetKeys.keys
            object.write(keys.name, budget.name)
            object.write(keys.limit, budget.limit)
            object.write(keys.window, budget.window)
            object.write(keys.left, budget.left)
            object.write(keys.returning, budget.returning)
            object.write(keys.returnsIn, budget.returnsIn)
            object.write(keys.fullIn, budget.fullIn)
        }
        if let grant {
            object.write(Keys.keys.grant) { object in
                let keys = GrantKeys.keys
                object.write(keys.identifier, grant.identifier)
                object.write(keys.run, run)
                object.write(keys.since, grant.since)
                object.write(keys.validUntil, grant.validUntil)
            }
        }
        object.write(Keys.keys.isFrozen, isFrozen)
    }
}

extension Sequence<RunStatus> {
    /// The run with the grant that ends last; nil if none holds one.
    package var holder: RunStatus? {
        filter { $0.grant != nil }.max { $0.grant?.validUntil ?? 0 < $1.grant?.validUntil ?? 0 }
    }
}
