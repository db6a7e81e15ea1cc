// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
package import Contract

/// The query of `GET payments`.
package struct PaymentSelection: Sendable {
    /// How many payments one call lists.
    package static let limits: ClosedRange<Int64> = 1...1000

    private static let state = Field("state", Forms.choice(StateName.self), "Only return payments in this state.")
    private static let before = Field("before", Forms.count, "Only return payments with a number lower than this.")
    private static let limit = Field(
        "limit", Forms.count(in: limits), "The maximum number of payments to return. Defaults to 100.")
    private static let list = Field("list", Text(), "Only return the payments of this list.")
    private static let idPrefix = Field("id_prefix", Text(), "Only return payments whose ID begins with this text.")
    static let parameters = Fields([state, list, idPrefix, before, limit])

    package let state: StateName?
    package let list: String?
    package let idPrefix: String?
    /// Only lower numbers.
    package let before: Int64?
    package let limit: Int64

    package init(
        state: StateName? = nil, list: String? = nil, idPrefix: String? = nil, before: Int64? = nil, limit: Int64 = 100
    ) {
        self.list = list
        self.idPrefix = idPrefix
        self.state = state
        self.before = before
        self.limit = limit
    }

    /// Reads the part of a URL after its question mark.
    ///
    /// - Parameter percentDecoded: comes from the caller, because the payment engine needs this module and may not need
    ///   Foundation.
    package init(query: Substring, percentDecoded: (String) -> String?) throws(RequestError) {
        let given = try Query(query, names: Self.parameters.names)
        state = try given[Self.state.name].map { word throws(RequestError) in
            try Self.state.form.read(JSONNode(text: word, named: Self.state.name))
        }
        list = try given.text(Self.list.name, percentDecoded: percentDecoded)
        idPrefix = try given.text(Self.idPrefix.name, percentDecoded: percentDecoded)
        before = try given.number(Self.before.name)
        limit = try given.number(Self.limit.name, in: Self.limits) ?? 100
    }

    /// The part of a URL after its question mark.
    package var query: String {
        Query.text(of: [
            (Self.limit.name, "\(limit)"), (Self.state.name, state?.rawValue), (Self.before.name, before?.description),
            (Self.list.name, list), (Self.idPrefix.name, idPrefix),
        ])
    }
}

/// The query of `GET events`.
package struct EventSelection: Sendable {
    private static let limits: ClosedRange<Int64> = 1...1000
    private static let waits: ClosedRange<Int64> = 0...60
    private static let after = Field(
        "after", Text(), "Only return events after this one. Pass the last event that you handled.")
    private static let limit = Field(
        "limit", Forms.count(in: limits), "The maximum number of events to return. Defaults to 100.")
    private static let wait = Field("wait", Forms.count(in: waits), "How many seconds to wait for the first event.")
    static let parameters = Fields([after, limit, wait])

    /// nil to begin with the first event.
    package let cursor: String?
    package let limit: Int64
    package let wait: Duration

    /// Reads the part of a URL after its question mark.
    package init(query: Substring) throws(RequestError) {
        let given = try Query(query, names: Self.parameters.names)
        cursor = given[Self.after.name].flatMap { $0.isEmpty ? nil : $0 }
        limit = try given.number(Self.limit.name, in: Self.limits) ?? 100
        wait = .seconds(try given.number(Self.wait.name, in: Self.waits) ?? 0)
    }
}

/// The query of `GET sweeps/ID`.
package struct SweepSelection: Sendable {
    private static let after = Field("after", Forms.count, "Leave out this many results, which you already have.")
    static let parameters = Fields([after])

    package let skipped: Int

    package init(skipped: Int) { self.skipped = skipped }

    /// Reads the part of a URL after its question mark.
    package init(query: Substring) throws(RequestError) {
        let given = try Query(query, names: Self.parameters.names)
        skipped = Int(try given.number(Self.after.name, in: 0...Int64(SweepOrder.mostDeposits)) ?? 0)
    }

    /// The part of a URL after its question mark.
    package var query: String { "\(Self.after.name)=\(skipped)" }
}
