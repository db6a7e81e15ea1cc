// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import GatewayAccess
import HTTPClient
import NIOHTTP1
import NIOSSL
package import NodeAccess
package import PaymentLists
import ServerCredentials
package import Session
package import SignerAPI
package import TextFormats

/// Calls the routes `payments` of a signer. Its URL can have a token, so no message names more than the host.
///
/// Each call throws a ``SignerRefusal``, or a ``CommandFailure`` if there is no answer.
package struct SignerClient: Sendable {
    /// The most payments that one call lists.
    package static let longestPage = 1000
    /// A check of the longest list is one call, and a payment is several to the node and the gateway.
    private static let timeLimit = Duration.seconds(280)
    private static let authorityVariable = "RENCLAVE_SIGNER_CA_FILE"

    /// Each call is repeated while the signer reports that its node is rate limiting it.
    package let patience: NodePatience
    private let address: GatewayAddress
    private let gate: SendingGate?
    private var token: String?
    private var tls: TLSConfiguration?
    private let http = HTTPClient(connectTimeout: .seconds(5), bodyLimit: 64 << 20)

    /// - Parameters:
    ///   - source: where the URL is from, for the error.
    ///   - patience: the command's.
    ///   - gate: of a signer inside this process.
    package init(
        url: String, from source: String, patience: NodePatience, gate: SendingGate? = nil
    ) throws(CommandFailure) {
        guard let address = GatewayAddress(url) else { throw .misuse("\(source) \(GatewayAddress.rule).") }
        self.address = address
        self.patience = patience
        self.gate = gate
    }

    /// Reads the token and the private CA for a running signer from the environment, where both are optional.
    package mutating func readCredentials(in session: any ToolSession) throws(CommandFailure) {
        if let text = session.environment("RENCLAVE_SIGNER_TOKEN"), !text.isEmpty {
            token = SavedText.word(in: Array(text.utf8))
            guard token != nil else { throw .misuse("RENCLAVE_SIGNER_TOKEN must contain one token and nothing else.") }
        }
        guard let path = session.environment(Self.authorityVariable), !path.isEmpty else { return }
        guard address.isEncrypted else {
            throw .misuse("\(Self.authorityVariable) requires a signer URL that begins with https://.")
        }
        let bytes = try MemberFiles.read(path, "file in \(Self.authorityVariable)", isNamed: false, in: session)
        var configuration = TLSConfiguration.makeClientConfiguration()
        do throws(PEMFile.Flaw) {
            configuration.trustRoots = .certificates(try PEMFile(bytes, named: Self.authorityVariable).certificates())
        } catch {
            throw .misuse("The file in \(error.words).")
        }
        tls = configuration
    }

    /// Whether the token would cross a network unencrypted.
    package var isExposed: Bool { !address.isEncrypted && !address.isLoopback }

    /// The open payments that ``carryOn()`` would take up. A running signer has done that already, so it has none.
    package func paymentsAtRest(from senders: [String]) async throws -> [ReportedPayment] {
        guard gate != nil else { return [] }
        let open = try await ReportedPayment.unfinished {
            try await list(state: $0, before: nil, limit: Self.longestPage)
        }
        return open.filter { senders.contains($0.json.text("from") ?? "") }
    }

    /// Lets a signer inside this process sign and send the journal's open payments.
    package func carryOn() { gate?.open() }

    /// Checks a list, and pays nothing.
    package func check(_ rows: [PaymentList.Row], from sender: String?) async throws -> CheckedList {
        let list = JSONValue.array(rows.map { Self.body($0, from: nil) })
        let answer = try await call("/check", .fields(["from": sender.map(JSONValue.string), "payments": list]))
        return try CheckedList(JSONValue(answer: answer), count: rows.count)
    }

    /// Asks for a payment. A repeat gets what became of the first.
    package func pay(_ row: PaymentList.Row, from sender: String, list: String? = nil) async throws -> ReportedPayment {
        try ReportedPayment(body: await call("", Self.body(row, from: sender, list: list)))
    }

    /// The same for a payment to one of the quorum's own wallets.
    func pay(
        _ id: String, _ amount: String, to address: String, of wallet: OwnWallet, from sender: String,
        on chain: ChainName, note: String? = nil
    ) async throws -> ReportedPayment {
        let body = JSONValue.fields([
            "id": .string(id), "to": .string(address), "amount": .string(amount), "to_wallet": wallet.json,
            "from": .string(sender), "chain": .string(chain.word), "note": note.map(JSONValue.string),
        ])
        return try ReportedPayment(body: await call("", body))
    }

    /// nil if the journal doesn't have the id.
    func find(_ identifier: String) async throws -> ReportedPayment? {
        do {
            return try await show(identifier)
        } catch let refusal as SignerRefusal {
            guard refusal.reason == SignerError.Cause.unknownPayment.rawValue else { throw refusal }
            return nil
        }
    }

    /// The response of `GET balances`, which reports a rate limit for each balance instead of failing.
    package func balances() async throws -> JSONValue {
        do {
            return try await patience.retrying {
                let answer = try JSONValue(answer: await send("/balances", nil))
                if let delayed = DelayedBalances(answer) { throw delayed }
                return answer
            }
        } catch let delayed as DelayedBalances {
            return delayed.answer
        }
    }

    /// The newest payments below a number.
    package func list(state: String? = nil, before: Int64?, limit: Int) async throws -> [ReportedPayment] {
        let query = ["limit=\(limit)", state.map { "state=\($0)" }, before.map { "before=\($0)" }].compactMap(\.self)
        return try ReportedPayment.list(in: await call("?" + query.joined(separator: "&")))
    }

    /// The payment with an id or a transaction's hash.
    package func show(_ identifier: String) async throws -> ReportedPayment {
        try ReportedPayment(body: await call("/\(Self.escaped(identifier))"))
    }

    /// Cancels a payment, or begins to.
    package func cancel(_ identifier: String) async throws -> ReportedPayment {
        try ReportedPayment(body: await call("/\(Self.escaped(identifier))/cancel", .object([])))
    }

    /// Lets the signer take new ids again.
    ///
    /// - Parameter gaps: an earlier refusal, if the operator accepts the gaps that it names.
    package func confirm(lacking: LackingTransactions?, accepting gaps: SignerRefusal?) async throws -> JSONValue {
        let body = JSONValue.fields([
            LackingTransactions.field: lacking.map { .string($0.rawValue) }, "accept": gaps?.json.member("error"),
        ])
        return try JSONValue(answer: await call("/confirm", body))
    }

    /// One call of `POST payments/recover`.
    package func recover(_ body: JSONValue) async throws -> JSONValue {
        try JSONValue(answer: await call("/recover", body))
    }

    private static func body(_ row: PaymentList.Row, from sender: String?, list: String? = nil) -> JSONValue {
        .fields([
            "id": .string(row.id), "to": .string(row.to), "amount": .string(row.amount),
            "note": row.note.map(JSONValue.string), "from": sender.map(JSONValue.string),
            "chain": row.network.map(JSONValue.string), "list": list.map(JSONValue.string),
        ])
    }

    /// Every byte is escaped, so that no id, such as `check` or `..`, reads as another path.
    private static func escaped(_ identifier: String) -> String {
        identifier.utf8.map { "%" + Hex.encode([$0]) }.joined()
    }

    private func call(_ path: String, _ body: JSONValue? = nil) async throws -> [UInt8] {
        try await patience.retrying { try await send("/payments\(path)", body) }
    }

    private func send(_ path: String, _ body: JSONValue?) async throws -> [UInt8] {
        let reply: HTTPReply
        do {
            var request = JSONRequest(address.path + path, posting: body?.compact())
            if let token { request.headers.add(name: "Authorization", value: "Bearer \(token)") }
            reply = try await http.send(request, to: address.origin, tls: tls, within: Self.timeLimit)
        } catch {
            let cause = error is TimeLimitExceeded ? "the request timed out" : address.cause(of: error)
            let trust = address.isEncrypted ? " To trust a private CA, set \(Self.authorityVariable)." : ""
            throw CommandFailure.failed(
                "The signer at \(address.text.dropLast(address.path.count)) cannot be reached: \(cause).",
                hint: "Is renclave signer running there?\(trust)")
        }
        guard reply.status != 200 else { return reply.body }
        let slowDown =
            reply.status == SlowDown.status ? SlowDown(retryAfter: reply.headers.first(name: "Retry-After")) : nil
        guard let refusal = SignerRefusal(try JSONValue(answer: reply.body), slowDown: slowDown) else {
            throw CommandFailure.unexpectedAnswer
        }
        throw refusal
    }
}

/// A response of `GET balances` that is incomplete because of a rate limit.
private struct DelayedBalances: NodeDelay {
    let answer: JSONValue
    let sentence: String
    let nodePause: Duration?

    init?(_ answer: JSONValue) {
        guard let last = answer.list("balances").last(where: { $0.member("retry_after_ms") != nil }) else { return nil }
        self.answer = answer
        sentence = last.text("error") ?? ""
        nodePause = last.integer("retry_after_ms").map { .milliseconds(max($0, 1000)) }
    }
}
