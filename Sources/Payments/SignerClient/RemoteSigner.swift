// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import GatewayAccess
import HTTPClient
import NIOHTTP1
import NIOSSL
import ServerCredentials
package import Session
package import SignerAPI
import TextFormats

/// A running signer. Its URL can have a token, so no message names more than the host.
///
/// Each call throws a ``SignerRefusal``, or a ``CommandFailure`` if there is no answer.
package struct RemoteSigner: PaymentService {
    /// A check of the longest list is one call, and a payment is several to the node and the gateway.
    private static let timeLimit = Duration.seconds(280)
    /// What `GET /ready` says while a signer waits for its enclave.
    package static let waitingStatus = "awaiting_enclave"
    private static let authorityVariable = "RENCLAVE_SIGNER_CA_FILE"

    private let address: GatewayAddress
    private var token: String?
    private var tls: TLSConfiguration?
    private let http = HTTPClient(connectTimeout: .seconds(5), bodyLimit: 64 << 20)

    /// Reads the token and the private CA from the environment, where both are optional.
    ///
    /// - Parameter source: where the URL is from, for the error.
    package init(url: String, from source: String, in session: any ToolSession) throws(CommandFailure) {
        guard let address = GatewayAddress(url) else { throw .misuse("\(source) \(GatewayAddress.rule).") }
        try address.requireEncryption(of: "the signer's token", in: session)
        self.address = address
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

    package func pay(_ order: PaymentOrder) async throws -> ReportedPayment { try await send(.pay, order) }

    package func list(_ selection: PaymentSelection) async throws -> ListedPayments {
        try await send(.list, query: selection.query)
    }

    package func show(_ name: String) async throws -> ReportedPayment { try await send(.show, about: name) }

    package func cancel(_ name: String) async throws -> ReportedPayment { try await send(.cancel, about: name) }

    package func check(_ list: ListToCheck) async throws -> CheckedList { try await send(.check, list) }

    package func announce(_ list: AnnouncedList) async throws -> StoredAnnouncement { try await send(.announce, list) }

    package func cancel(_ list: ListToCancel) async throws -> CancelledList { try await send(.cancelList, list) }

    package func remove(_ rows: RemovedRows) async throws -> ListedPayments { try await send(.removeRows, rows) }

    package func sweep(_ order: SweepOrder) async throws -> SweepProgress { try await send(.sweep, order) }

    package func progress(ofSweep id: String, _ selection: SweepSelection) async throws -> SweepProgress {
        try await send(.sweepProgress, about: id, query: selection.query)
    }

    package func confirm(_ order: ConfirmationOrder) async throws -> ConfirmedAddresses {
        try await send(.confirm, order)
    }

    package func recover(_ step: RecoveryStep) async throws -> RecoveryProgress { try await send(.recover, step) }

    package func balances() async throws -> BalanceList { try await send(.balances) }

    /// Asks `GET /ready`. It sends no secret, so it accepts any certificate.
    ///
    /// - Returns: whether the signer there is still waiting for its enclave; nil without a response.
    package static func isWaiting(at origin: String) async -> Bool? {
        guard let address = GatewayAddress(origin) else { return nil }
        var tls = TLSConfiguration.makeClientConfiguration()
        tls.certificateVerification = .none
        tls.trustRoots = .certificates([])
        let http = HTTPClient(connectTimeout: .seconds(5), bodyLimit: 1024)
        defer { http.closeIdleConnections() }
        let request = JSONRequest(SignerCall.ready.path())
        guard let reply = try? await http.send(request, to: address.origin, tls: tls, within: .seconds(10)) else {
            return nil
        }
        return (try? JSONValue(parsing: reply.body))?.member("status") == .string(waitingStatus)
    }

    /// When its copy of the audit log last had the latest entry, in milliseconds since 1970.
    package func timeOfLogCopy() async throws(CommandFailure) -> Int64 {
        let reply = try await reply(to: JSONRequest(address.path + SignerCall.metrics.path()), within: .seconds(10))
        guard reply.status == 200 else {
            throw .failed(
                "The signer responded to a request for its metrics with status \(reply.status).",
                hint: "Check the signer's URL and token.")
        }
        let start = "renclave_signer_audit_copy_timestamp_seconds "
        let lines = String(decoding: reply.body, as: UTF8.self).split(separator: "\n")
        guard let line = lines.first(where: { $0.hasPrefix(start) }), let seconds = UInt32(line.dropFirst(start.count))
        else {
            throw .failed(
                "The signer hasn't completed a copy of the audit log since it started.",
                hint: "Check its log, its release, and that RENCLAVE_SIGNER_COPY isn't none.")
        }
        return Int64(seconds) * 1000
    }

    func send<Response: APIObject>(
        _ call: SignerCall, _ body: (any APIObject)? = nil, about parameter: String = "", query: String? = nil
    ) async throws -> Response {
        let path = call.path(with: parameter) + (query.map { "?\($0)" } ?? "")
        let posted = call.declaration.method == .post ? body?.written ?? .object([]) : nil
        let reply = try await reply(
            to: JSONRequest(address.path + path, posting: posted?.bytes), within: Self.timeLimit)
        if reply.status == 200 {
            guard let response = try? Response(response: reply.body) else { throw CommandFailure.unexpectedAnswer }
            return response
        }
        let slowDown =
            reply.status == SlowDown.status ? SlowDown(retryAfter: reply.headers.first(name: "Retry-After")) : nil
        guard var refusal = try? SignerRefusal(body: reply.body, slowDown: slowDown) else {
            throw CommandFailure.unexpectedAnswer
        }
        // An unknown field without a name is the gateway's, and that error already says what to upgrade.
        let isUnknownField = refusal.reason == Reason.unknownField.rawValue && refusal.fields.field != nil
        if isUnknownField || refusal.reason == Reason.notFound.rawValue {
            refusal.fields.hint = "check the signer's URL; if the signer is older than this tool, upgrade it"
        }
        throw refusal
    }

    private func reply(to request: JSONRequest, within limit: Duration) async throws(CommandFailure) -> HTTPReply {
        var request = request
        if let token { request.headers.add(name: "Authorization", value: "Bearer \(token)") }
        do {
            return try await http.send(request, to: address.origin, tls: tls, within: limit)
        } catch {
            let cause = error is TimeLimitExceeded ? "the request timed out" : address.cause(of: error)
            let trust = address.isEncrypted ? " To trust a private CA, set \(Self.authorityVariable)." : ""
            throw .failed(
                "The signer at \(address.text.dropLast(address.path.count)) cannot be reached: \(cause).",
                hint: "Is the signer running there?\(trust) "
                    + "For a service's log, run: sudo journalctl -e -u 'renclave-signer@*'")
        }
    }
}

extension CommandFailure {
    static var unexpectedAnswer: Self {
        .failed(
            "The signer sent an unexpected response, which is not shown.",
            hint: """
                Check that you used the full URL that renclave signer printed, and that the signer is running the same \
                release.
                """)
    }
}
