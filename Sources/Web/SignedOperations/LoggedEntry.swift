// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Networks
package import TextFormats

/// What an entry of the audit log says about a request. It verifies nothing: the tool passes only verified entries,
/// and the gateway passes its own lines.
package struct LoggedEntry: Sendable {
    /// The kinds of entries that make up a signature, in the order in which the enclave writes them.
    package enum Part: String, Sendable {
        case approval, actions, signature
    }

    let json: JSONValue
    let approver: String?
    /// nil for every other kind of entry.
    package let part: Part?
    /// Milliseconds since 1970, UTC.
    package let time: Int64
    /// Of its intent, its stops or its rejection. Entries of earlier releases can lack it.
    package let payer: PayingAccount?
    /// Its actions, and then its fee.
    package let movements: [Movement]

    /// - Parameter approver: the name in an `approval` entry.
    package init(_ json: JSONValue, time: Int64, approver: String? = nil) {
        self.json = json
        self.time = time
        self.approver = approver
        part = json.text("kind").flatMap(Part.init)
        guard let intent = json.member("intent") else {
            payer = json.member("payer").map { PayingAccount(intent: $0) }
            movements = []
            return
        }
        let payer = PayingAccount(intent: intent)
        var movements = intent.list("actions").map { Movement($0, actionName: $0.text("action") ?? "", payer: payer) }
        if let fee = intent.member("fee") {
            movements.append(Movement(fee, actionName: ActionKind.fee.rawValue, payer: payer))
        }
        self.payer = payer
        self.movements = movements
    }

    /// Reads an unverified line; nil unless it is JSON with a plausible time.
    package init?(line: [UInt8]) {
        guard let json = try? JSONValue(parsing: line), let time = json.unsigned("time_ms"), time < 1 << 47 else {
            return nil
        }
        self.init(json, time: Int64(time))
    }

    /// The start of its run, and its number.
    package var name: String { "\((run ?? "").prefix(8))/\(json.textOrNumber("number") ?? "")" }
    package var text: String { json.text("text") ?? "" }
    package var caller: String? { json.text("caller") }
    package var rule: String? { json.text("rule") }
    package var note: String? { json.text("note") }
    package var paymentID: String? { json.text("payment_id") }
    /// In hexadecimal.
    package var walletID: String? { json.text("wallet_id") }
    /// The wallet's name in the rules at that time.
    package var walletName: String? { json.text("wallet_name") }
    package var isImported: Bool { json.member("imported") == .bool(true) }
    /// The ID on the chain. Typed data, and a transaction that others must still sign, have none.
    package var transactionID: String? { json.text("transaction_id") }
    /// The hash of the request, in hexadecimal.
    package var operation: String? { json.text("operation") }
    package var signingKind: SigningKind? { intent?.text("kind").flatMap(SigningKind.init) }
    /// The type of typed data.
    package var primaryType: String? { intent?.text("primary_type") }
    /// Its actions as they are stored.
    package var actionsJSON: [JSONValue] { intent?.list("actions") ?? [] }
    /// Its stops as they are stored.
    package var stopsJSON: [JSONValue] { json.list("stops") }

    var run: String? { json.text("run") }
    var intent: JSONValue? { json.member("intent") }
    /// Equal for signed transactions of which the chain executes at most one.
    var replacementKey: String? { json.text("replacement_key") }

    var approvedBy: [String] {
        json.list("approved_by").compactMap { if case .string(let name) = $0 { name } else { nil } }
    }

    /// The nonce of an EVM transaction; nil if the entry has none, or it needs more than 61 bits.
    package var nonce: UInt64? {
        // A replacement key has the network's name, a zero, the chain ID after its length, the address and the nonce.
        guard let key = replacementKey.flatMap({ Hex.decode($0) }) else { return nil }
        let rest = key.drop { $0 != 0 }.dropFirst()
        guard let length = rest.first, rest.count > Int(length) + 20 else { return nil }
        let bytes = rest.dropFirst(1 + Int(length) + 20).drop { $0 == 0 }
        let nonce = bytes.reduce(UInt64(0)) { $0 << 8 | UInt64($1) }
        return bytes.count <= 8 && nonce < 1 << 61 ? nonce : nil
    }
}

extension JSONValue {
    func unsigned(_ name: String) -> UInt64? {
        if case .integer(let number) = member(name) { number.uint64 } else { nil }
    }

    func textOrNumber(_ name: String) -> String? { text(name) ?? unsigned(name).map { String(digitsOf: $0) } }

    fileprivate func list(_ name: String) -> [JSONValue] {
        if case .array(let elements) = member(name) { elements } else { [] }
    }
}
