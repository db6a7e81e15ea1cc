// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract
package import Protocol
package import TextFormats

/// What a token in `--tokens` may call. Every role can read.
package enum SignerRole: String, CaseIterable, Sendable {
    case pay, read, repair

    /// For messages.
    package var abilities: String {
        switch self {
        case .pay: "sign, take deposits, and view, make or cancel payments"
        case .read: "view payments, deposits and balances"
        case .repair: "view, cancel or repair payments, and view, release or repair deposits"
        }
    }
}

/// The calls of the signer's API. The server routes by their declarations, and the tool's client calls by them.
package enum SignerCall: CaseIterable, Equatable, Sendable {
    case pay, list, show, cancel, check, announce, cancelList, removeRows
    case sweep, sweepProgress, confirm, recover, balances, events, budgets
    /// A call of the gateway, to which the signer adds the wallet and the caller's signature.
    case wallet(WalletRequest.Call)
    case deposit(DepositCall)
    case signBatch, rpc, publicKeys, signBytes, upcheck, healthcheck, ready, metrics, openAPI

    /// `namedAddress` is missing, because it would give the addresses of wallets that the signer does not serve.
    package static let allCases: [Self] = ofPayments + DepositCall.allCases.map(deposit) + others
    private static let ofPayments: [Self] = [
        .list, .pay, .show, .cancel, .check, .announce, .cancelList, .removeRows, .sweep, .sweepProgress, .confirm,
        .recover,
    ]
    private static let others: [Self] = [
        .balances, .events, .budgets, .wallet(.sign), .signBatch, .wallet(.address), .wallet(.account),
        .wallet(.create), .wallet(.export), .rpc, .publicKeys, .signBytes, .upcheck, .healthcheck, .ready, .metrics,
        .openAPI,
    ]

    /// The body of a request or a response.
    package enum Body: Sendable {
        case object(any APIObject.Type)
        /// JSON that the gateway's API or another protocol defines, with its schema.
        case foreign(@Sendable () -> JSONValue)
        case text
    }

    /// All that a client needs to know about a call.
    package struct Declaration: Sendable {
        package let method: Call.Method
        /// With the name of its parameter in braces.
        package let path: String
        package let operationID: String
        package let summary: String
        /// Who may make it; nil if it needs no token.
        package let roles: [SignerRole]?
        package fileprivate(set) var pathParameter: Field<Text>?
        package fileprivate(set) var query = Fields.none
        package fileprivate(set) var request: Body?
        package let response: Body
    }

    /// There is no default for the roles, so a new call needs a decision.
    package var declaration: Declaration {
        switch self {
        case .pay:
            Self.post(
                "/payments", "pay", "Make a payment. Repeating the request returns the same payment.", [.pay],
                .object(PaymentOrder.self), .object(ReportedPayment.self))
        case .list:
            Self.get(
                "/payments", "payments", "List payments.", .object(ListedPayments.self), PaymentSelection.parameters)
        case .show:
            Self.get("/payments/{id}", "payment", "Show a payment.", .object(ReportedPayment.self)).with(Self.id)
        case .cancel:
            Self.post(
                "/payments/{id}/cancel", "cancel", "Cancel a payment, or start cancelling it.", [.pay, .repair], nil,
                .object(ReportedPayment.self)
            ).with(Self.id)
        case .check:
            Self.post(
                "/payments/check", "check", "Check a list of payments without paying anything.", SignerRole.allCases,
                .object(ListToCheck.self), .object(CheckedList.self))
        case .announce: Self.announcement
        case .cancelList: Self.cancellationOfList
        case .removeRows: Self.removalOfRows
        case .sweep: Self.startOfSweep
        case .sweepProgress: Self.progressOfSweep
        case .confirm:
            Self.post(
                "/payments/confirm", "confirm", "Confirm that the journal contains every ID that has been paid.",
                [.repair], .object(ConfirmationOrder.self), .object(ConfirmedAddresses.self))
        case .recover:
            Self.post(
                "/payments/recover", "recover", "Import signatures for `renclave payments recover`.", [.repair],
                .object(RecoveryStep.self), .object(RecoveryProgress.self))
        case .deposit(let call): call.declaration
        case .balances: Self.get("/balances", "balances", "Show each wallet's balances.", .object(BalanceList.self))
        case .events:
            Self.get("/events", "events", "List events.", .object(ListedEvents.self), EventSelection.parameters)
        case .budgets: Self.get("/budgets", "budgets", "Show what the caller can still spend.", Self.budgetStatus)
        case .wallet(.sign): Self.forwarding(WalletCalls.sign, with: SignRequest.fields)
        case .wallet(let call): Self.forwarding(call.declaration, with: call.declaration.request)
        case .signBatch: Self.forwarding(SignBatch.call, with: SignRequest.fieldsOfBatch)
        case .rpc:
            Self.post(
                "/", "json_rpc", "Make a JSON-RPC call on the signer's first EVM chain.", [.pay], Self.rpcBody,
                Self.rpcBody)
        case .publicKeys:
            Self.get("/api/v1/eth1/publicKeys", "public_keys", "List public keys (Web3Signer-compatible).", Self.texts)
        case .signBytes:
            Self.post(
                "/api/v1/eth1/sign/{key}", "sign_bytes", "Sign a transaction (Web3Signer-compatible).", [.pay],
                .foreign { Fields([Self.data]).schema(.answer) }, .text
            ).with(Field("key", Text(), "One of the signer's public keys."))
        case .upcheck: Self.probe("upcheck", "Check that the signer is running.", .text)
        case .healthcheck: Self.probe("healthcheck", "Check the enclave and the rules.", Self.anyObject)
        case .ready: Self.probe("ready", "Check readiness. Fails if the signer is a standby or has no journal.", .text)
        case .metrics: Self.get("/metrics", "metrics", "Show Prometheus metrics.", .text)
        case .openAPI: Self.get("/openapi.json", "openapi", "Show the OpenAPI document.", Self.anyObject)
        }
    }

    /// The field of ``signBytes``.
    package static let data = Field("data", Text(), "An unsigned transaction, in hexadecimal.")

    private static let id = Field("id", Text(), "The payment ID, or the ID of one of its transactions.")
    private static let anyObject = Body.foreign { ["type": "object"] }
    private static let rpcBody = Body.foreign { ["type": ["object", "array"]] }
    private static let texts = Body.foreign { List(Text()).schema(.answer) }
    private static let budgetStatus = Body.foreign {
        Fields((BudgetCalls.show.answer.outerFields?.all ?? []).filter { $0.name != "runs" }).schema(.answer)
    }

    private static var announcement: Declaration {
        post(
            "/lists", "announce", "Tell approvers which rows of a list are still to come. This pays nothing.", [.pay],
            .object(AnnouncedList.self), .object(StoredAnnouncement.self))
    }

    private static var cancellationOfList: Declaration {
        post(
            "/lists/cancel", "cancel_list", "Cancel a list's unsigned rows, even those that haven't arrived yet.",
            [.pay, .repair], .object(ListToCancel.self), .object(CancelledList.self))
    }

    private static var removalOfRows: Declaration {
        post(
            "/lists/remove", "remove_rows", "Hold rows that have left a list, until they're sent again or cancelled.",
            [.pay], .object(RemovedRows.self), .object(ListedPayments.self))
    }

    private static var startOfSweep: Declaration {
        Self.post(
            "/sweeps", "sweep", "Start a job that sweeps deposits. While it runs, the same request returns that job.",
            [.pay], .object(SweepOrder.self), .object(SweepProgress.self))
    }

    private static var progressOfSweep: Declaration {
        Self.get(
            "/sweeps/{id}", "sweep_job", "Show the results of a sweep's job.", .object(SweepProgress.self),
            SweepSelection.parameters
        ).with(Field("id", Text(), "The job's ID."))
    }

    static func get(
        _ path: String, _ name: String, _ summary: String, _ response: Body, _ query: Fields = .none,
        roles: [SignerRole] = SignerRole.allCases
    ) -> Declaration {
        Declaration(
            method: .get, path: path, operationID: name, summary: summary, roles: roles, query: query,
            response: response)
    }

    /// Probes know no token, and these responses tell nothing about wallets.
    private static func probe(_ name: String, _ summary: String, _ response: Body) -> Declaration {
        Declaration(method: .get, path: "/\(name)", operationID: name, summary: summary, roles: nil, response: response)
    }

    static func post(
        _ path: String, _ name: String, _ summary: String, _ roles: [SignerRole], _ request: Body?, _ response: Body
    ) -> Declaration {
        Declaration(
            method: .post, path: path, operationID: name, summary: summary, roles: roles, request: request,
            response: response)
    }

    private static func forwarding(_ call: Call, with fields: Fields) -> Declaration {
        // Without the gateway's rule that a request must name a wallet.
        let request = Body.foreign {
            ["type": "object", "properties": fields.schema(.request).member("properties") ?? [:]]
        }
        let response = Body.foreign { (call.answer.outerFields ?? .none).schema(.answer) }
        let name = call.path.split { "/-".contains($0) }.joined(separator: "_")
        return post(call.path, name, call.summary, [.pay], request, response)
    }
}

extension SignerCall.Declaration {
    func with(_ parameter: Field<Text>) -> Self {
        var declaration = self
        declaration.pathParameter = parameter
        return declaration
    }
}
