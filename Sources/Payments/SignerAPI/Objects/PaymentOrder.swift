// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract
import TextFormats

/// A payment as a client has written it, before its name and its symbol are resolved.
package struct OrderTerms: APIObject {
    package var id = ""
    package var to = ""
    package var amount = ""
    package var note: String?
    package var chain: String?
    package var list: String?
    package var requiresApprovals = false
    package var sendsAgain = false
    package var corrects = false

    /// The signer compares this field with an `Idempotency-Key` before it reads the others.
    package static let idField = "id"

    package static let members: [Member<Self>] = [
        Member(
            \.id, idField, Forms.term,
            "Your own ID for the payment, 1 to 128 bytes long. Each ID is paid at most once."),
        Member(\.to, "to", Forms.term, "The recipient: an address, or a name defined in the rules."),
        Member(
            \.amount, "amount", Forms.term,
            "A number, a space and an asset symbol defined in the rules, such as `25.5 USDC`."),
        Member(
            \.note, "note", Text().optional,
            "A note of up to 256 bytes, shown to approvers and recorded in the audit log."),
        Member(
            \.chain, "chain", Forms.term.optional,
            "The chain, such as `base`, `solana` or `tron`. Required if the payment matches more than one of "
                + "the signer's chains."),
        Member(
            \.list, "list", Text().optional,
            "A name of 1 to 128 bytes. People approve the payments with the same name together. Once one of them has "
                + "`require_approvals`, the later ones are held too."),
        Member(
            \.requiresApprovals, "require_approvals", TrueOrAbsent(),
            "Hold the payment until people approve it, even if a budget would pay it. A repeat can add this while the "
                + "payment is waiting."),
        Member(
            \.sendsAgain, "send_again", TrueOrAbsent(),
            "If the payment was rejected with its whole list, ask for approval again."),
        Member(
            \.corrects, "correct", TrueOrAbsent(),
            "If this ID has another recipient or amount and was never signed, replace them. The new terms always need "
                + "approval."),
    ]

    package init() {}
}

/// The request of `POST payments`.
package struct PaymentOrder: APIObject {
    package static var name: String? { "Order" }

    package var terms = OrderTerms()
    package var from: String?
    package var toWallet: OwnWallet?
    package var row: String?

    /// The size limit for ``row``.
    package static let mostRowBytes = 4096

    package static let members: [Member<Self>] =
        OrderTerms.members.map { $0.inside(\Self.terms) } + [
            Member(\.from, "from", Text().optional, senderSummary),
            Member(
                \.toWallet, "to_wallet", ownWallet.optional,
                "Which of your own wallets has the recipient address, for rules with `to_wallets` or `to_seed_types`."),
            Member(
                \.row, "row", Text(1...mostRowBytes).optional,
                "What `renclave send` remembers of a file's row. The signer only stores it, and a check returns it."),
        ]

    static let senderSummary =
        "The address to pay from. Defaults to the signer's first address on the chain."

    private static var ownWallet: Custom<OwnWallet> {
        let fields = Fields(WalletCalls.ToWallet.keys)
        return Custom("an object", fields.schema(.answer), nested: fields, read: OwnWallet.init) {
            WrittenJSON($0.json)
        }
    }

    package init() {}
}

/// The request of `POST payments/check`.
package struct ListToCheck: APIObject {
    package static var name: String? { "List" }
    /// The most payments in a list.
    package static let mostRows = 10_000

    package var from: String?
    /// A malformed row gets its own error, and doesn't fail the call.
    package var payments: [Result<OrderTerms, RequestError>] = []
    package var asksNode = false
    package var searchesRows = false

    package static let members: [Member<Self>] = [
        Member(\.from, "from", Text().optional, PaymentOrder.senderSummary),
        Member(\.payments, "payments", List(OrderTerms.row, 0...mostRows), "The payments to check."),
        Member(
            \.asksNode, "ask_node", TrueOrAbsent(),
            "Ask the node about each payment that is still to pay. That takes at least one call for each."),
        Member(
            \.searchesRows, "search_rows", TrueOrAbsent(),
            "Also look for each new ID in the `row` of earlier payments to its recipient, and return the `payment` "
                + "of an `id_conflict`."),
    ]

    package init() {}
}

extension OrderTerms {
    /// Read on its own, a row gets the errors that `POST payments` would give.
    static var row: Custom<Result<OrderTerms, RequestError>> {
        Custom("an object", OrderTerms.schema, nested: OrderTerms.fields) { node in
            Result { () throws(RequestError) in try OrderTerms(request: node.written) }
        } write: { row in
            (try? row.get().written) ?? .null
        }
    }
}
