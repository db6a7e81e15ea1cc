// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import Chains
package import Contract
import TextFormats

/// The path and the query of `GET deposit_addresses/NUMBER`.
package struct AddressSelection: Equatable, Sendable {
    /// The numbers of the addresses that a signer can watch.
    package static let numbers: ClosedRange<Int64> = CustomerNumber.all

    static let number = Field("number", Text(), "The customer's number, from 1 to \(numbers.upperBound).")
    private static let chain = Field("chain", Text(), "The chain. Required if the signer watches more than one.")
    static let parameters = Fields([chain])

    package let number: Int64
    /// As the client wrote it.
    package let chain: String?

    package init(number: Int64, chain: String?) {
        self.number = number
        self.chain = chain
    }

    /// Reads the last step of a path, and the part of a URL after its question mark.
    package init(parameter: String, query: Substring, percentDecoded: (String) -> String?) throws(RequestError) {
        // The seed data `042` names another wallet than `42`.
        guard let number = Int64(parameter), String(number) == parameter else {
            throw RequestError(.wrongType, Self.number.name, "must be a whole number without leading zeros")
        }
        guard Self.numbers.contains(number) else {
            throw RequestError(
                .outOfRange, Self.number.name, "must be from \(Self.numbers.lowerBound) to \(Self.numbers.upperBound)",
                hint: "number your customers from 1, without large gaps")
        }
        self.number = number
        chain = try Query(query, names: Self.parameters.names).text(Self.chain.name, percentDecoded: percentDecoded)
    }

    /// The part of a URL after its question mark.
    package var query: String { Query.text(of: [(Self.chain.name, chain)]) }
}

/// The query of `GET deposit_proofs`.
package struct ProofSelection: Sendable {
    private static let after = Field("after", Forms.count, "Continue the list. Pass the previous page's `next`.")
    static let parameters = Fields([after])

    /// 0 for the first page.
    package let after: Int64

    package init(after: Int64) { self.after = after }

    /// Reads the part of a URL after its question mark.
    package init(query: Substring) throws(RequestError) {
        let given = try Query(query, names: Self.parameters.names)
        after = try given.number(Self.after.name, in: 0...Int64(Int32.max)) ?? 0
    }

    /// The part of a URL after its question mark.
    package var query: String { "\(Self.after.name)=\(after)" }
}

/// A place in the list of deposits, which is ordered by time, block and ID. So it holds in every journal.
package struct DepositCursor: Equatable, Sendable {
    /// In milliseconds since 1970.
    package let blockTime: Int64
    /// Several blocks can have one time.
    package let block: Int64
    /// The bytes of the deposit's ID.
    package let id: [UInt8]

    package init(blockTime: Int64, block: Int64, id: [UInt8]) {
        self.blockTime = blockTime
        self.block = block
        self.id = id
    }

    /// nil for any text but a cursor's.
    package init?(_ text: String) {
        let parts = text.split(separator: "-", omittingEmptySubsequences: false)
        guard parts.count == 3, let time = Int64(parts[0]), let block = Int64(parts[1]),
            let id = Hex.decode(String(parts[2]))
        else {
            return nil
        }
        self.init(blockTime: time, block: block, id: id)
    }

    /// As clients get it.
    package var text: String { "\(blockTime)-\(block)-\(Hex.encode(id))" }
}

/// The query of `GET deposits`.
package struct DepositSelection: Equatable, Sendable {
    /// How many deposits one call lists.
    package static let limits: ClosedRange<Int64> = 1...1000
    /// The `highest` of a client that isn't the backend.
    private static let unknown = "unknown"

    private static let state = Field(
        "state", Forms.choice(DepositStateName.self), "Only return deposits in this state.")
    private static let highest = Field(
        "highest", Text(),
        "The highest customer number that you have given out, or `0`. Required with `state=received`. It counts only "
            + "from the `pay` role. Any client but the backend sends `\(unknown)`.")
    private static let number = Field(
        "number", Forms.count(in: AddressSelection.numbers), "Only return this customer's deposits.")
    private static let transaction = Field("transaction_id", Text(), "Only return this transaction's deposits.")
    private static let after = Field("after", Text(), "Continue a list. Pass the previous page's `next`.")
    private static let limit = Field(
        "limit", Forms.count(in: limits), "The maximum number of deposits to return. Defaults to 100.")
    static let parameters = Fields([state, highest, number, transaction, after, limit])

    package var state: DepositStateName?
    /// nil unless the backend has named it.
    package var highest: Int64?
    package var number: Int64?
    /// The bytes of its ID.
    package var transaction: [UInt8]?
    package var after: DepositCursor?
    package var limit: Int64

    package init(
        state: DepositStateName? = nil, highest: Int64? = nil, number: Int64? = nil, transaction: [UInt8]? = nil,
        after: DepositCursor? = nil, limit: Int64 = 100
    ) {
        self.state = state
        self.highest = highest
        self.number = number
        self.transaction = transaction
        self.after = after
        self.limit = limit
    }

    /// Reads the part of a URL after its question mark.
    package init(query: Substring, percentDecoded: (String) -> String?) throws(RequestError) {
        let given = try Query(query, names: Self.parameters.names)
        state = try given[Self.state.name].map { word throws(RequestError) in
            try Self.state.form.read(JSONNode(text: word, named: Self.state.name))
        }
        guard state != .received || given[Self.highest.name] != nil else {
            throw RequestError(
                .missingField, Self.highest.name, "is required with state=received",
                hint: "send the highest customer number that you have given out, so that the signer watches them all")
        }
        let isUnknown = given[Self.highest.name] == Self.unknown
        highest = isUnknown ? nil : try given.number(Self.highest.name, in: 0...AddressSelection.numbers.upperBound)
        number = try given.number(Self.number.name, in: AddressSelection.numbers)
        if let text = try given.text(Self.transaction.name, percentDecoded: percentDecoded) {
            transaction = ChainName.transactionID(in: text)
            guard transaction != nil else {
                throw RequestError(.badEncoding, Self.transaction.name, "must be a transaction ID")
            }
        }
        limit = try given.number(Self.limit.name, in: Self.limits) ?? 100
        guard let cursor = try given.text(Self.after.name, percentDecoded: percentDecoded), !cursor.isEmpty else {
            return
        }
        after = DepositCursor(cursor)
        guard after != nil else { throw RequestError(.badEncoding, Self.after.name, "must be the next of a page") }
    }

    /// The part of a URL after its question mark.
    package var query: String {
        let transaction = transaction.map { $0.count == 32 ? Hex.encode($0) : Base58.usual.encode($0) }
        return Query.text(of: [
            (Self.limit.name, "\(limit)"), (Self.state.name, state?.rawValue),
            (Self.highest.name, highest?.description ?? Self.unknown), (Self.number.name, number?.description),
            (Self.transaction.name, transaction), (Self.after.name, after?.text),
        ])
    }
}
