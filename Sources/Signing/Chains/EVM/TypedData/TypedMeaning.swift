// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
package import Intent

/// What known types of typed data do. A type is known by its whole text, because its name alone binds no contract.
struct TypedMeaning {
    /// nil if the signer's own account pays.
    let payer: Address?
    let actions: [Action]
    let details: [Detail]
    /// As ``TypedMessage/end``.
    let end: Amount?
    private(set) var batch: SafeBatch?

    private static let authorizationFields =
        "(address from,address to,uint256 value,uint256 validAfter,uint256 validBefore,bytes32 nonce)"
    private static let permitDetails = "PermitDetails(address token,uint160 amount,uint48 expiration,uint48 nonce)"
    private static let tokenPermissions = "TokenPermissions(address token,uint256 amount)"
    private static let transferFields = "permitted,address spender,uint256 nonce,uint256 deadline"

    fileprivate static let known: [String: @Sendable (_ contract: Address, StructFields) throws -> TypedMeaning] = [
        // EIP-2612
        "Permit(address owner,address spender,uint256 value,uint256 nonce,uint256 deadline)": permit,
        "Permit(address holder,address spender,uint256 nonce,uint256 expiry,bool allowed)": permitOfDAI,
        // EIP-3009
        "TransferWithAuthorization" + authorizationFields: transferWithAuthorization,
        "ReceiveWithAuthorization" + authorizationFields: transferWithAuthorization,
        // Permit2
        "PermitSingle(PermitDetails details,address spender,uint256 sigDeadline)" + permitDetails: allowances,
        "PermitBatch(PermitDetails[] details,address spender,uint256 sigDeadline)" + permitDetails: allowances,
        "PermitTransferFrom(TokenPermissions \(transferFields))" + tokenPermissions: permittedTransfers,
        "PermitBatchTransferFrom(TokenPermissions[] \(transferFields))" + tokenPermissions: permittedTransfers,
        "SafeTx(address to,uint256 value,bytes data,uint8 operation,uint256 safeTxGas,uint256 baseGas,uint256 gasPrice,"
            + "address gasToken,address refundReceiver,uint256 nonce)": safeTransaction,
        // ERC-4337
        "PackedUserOperation(address sender,uint256 nonce,bytes initCode,bytes callData,bytes32 accountGasLimits,"
            + "uint256 preVerificationGas,bytes32 gasFees,bytes paymasterAndData)": userOperation,
    ]

    init(_ data: TypedData) throws {
        let fields = StructFields(data.message.fields, on: data.chainID)
        if let contract = data.message.contract, let read = Self.known[data.typeText] {
            self = try read(contract, fields)
        } else if let purchase = try Self.purchaseByX402(data, fields) {
            self = purchase
        } else if let contract = data.message.contract, Self.isTransferWithWitness(data.typeText) {
            let witness = Unread(
                Detail("Witness", "the fields after deadline"), reach: .terms,
                why: "the witness specifies what the spender must do in return for the tokens")
            let transfers = try Self.permittedTransfers(contract, fields)
            self.init(actions: transfers.actions + [.unread(witness)], end: transfers.end)
        } else {
            self.init(actions: [Self.unread("all of its fields", why: "this typed data can authorize any payment")])
        }
    }

    private init(payer: Address? = nil, actions: [Action], details: [Detail] = [], end: Amount? = nil) {
        self.payer = payer
        self.actions = actions
        self.details = details
        self.end = end
    }

    private static func unread(_ what: Wording, why: String) -> Action {
        .unread(Unread(Detail("Not read", what), reach: .everything, why: why))
    }

    private static func transfer(
        _ amount: Amount, of token: Address, to receiver: Address, _ remark: Wording
    ) -> Transfer {
        Transfer(
            Money(amount, .token(contract: token, decimals: nil)), to: Receiver(receiver), place: nil, remark: remark)
    }

    // MARK: Tokens

    private static func permit(_ token: Address, _ fields: StructFields) throws -> TypedMeaning {
        let allowance = try transfer(fields.amount("value"), of: token, to: fields.address("spender"), "")
        // Some tokens, such as Yearn's vaults, take zero for no end here too.
        let deadline = try fields.amount("deadline")
        return TypedMeaning(actions: [.allow(allowance)], end: deadline == .zero ? nil : deadline)
    }

    private static func permitOfDAI(_ token: Address, _ fields: StructFields) throws -> TypedMeaning {
        let amount: Amount = try fields.value("allowed") == .truth(true) ? .highest : .zero
        let allowance = transfer(amount, of: token, to: try fields.address("spender"), "")
        // For DAI, zero means no end.
        let expiry = try fields.amount("expiry")
        return TypedMeaning(actions: [.allow(allowance)], end: expiry == .zero ? nil : expiry)
    }

    private static func transferWithAuthorization(_ token: Address, _ fields: StructFields) throws -> TypedMeaning {
        let from = try fields.address("from")
        let payment = try transfer(fields.amount("value"), of: token, to: fields.address("to"), ", from \(from)")
        return TypedMeaning(actions: [.pay(payment)], end: try fields.amount("validBefore"))
    }

    // MARK: Permit2

    /// Permit2 never lowers an allowance of the highest `uint160`.
    private static func allowances(_: Address, _ fields: StructFields) throws -> TypedMeaning {
        let spender = try fields.address("spender")
        let endless = Amount(bytes: Array(repeating: 0xFF, count: 20))
        // Each allowance has an end too. With zero, it ends in the block that uses the signature.
        let ends = try [fields.amount("sigDeadline")] + fields.each("details").map { try $0.amount("expiration") }
        return TypedMeaning(
            actions: try fields.each("details").map { entry in
                let amount = try entry.amount("amount")
                return .allow(
                    transfer(amount == endless ? .highest : amount, of: try entry.address("token"), to: spender, ""))
            }, end: ends.max())
    }

    /// The spender chooses who gets the tokens.
    private static func permittedTransfers(_: Address, _ fields: StructFields) throws -> TypedMeaning {
        let spender = try fields.address("spender")
        return TypedMeaning(
            actions: try fields.each("permitted").map { entry in
                .allow(try transfer(entry.amount("amount"), of: entry.address("token"), to: spender, ", once"))
            }, end: try fields.amount("deadline"))
    }

    /// nil for any other spender, which can do with the same witness as it likes.
    private static func purchaseByX402(_ data: TypedData, _ fields: StructFields) throws -> TypedMeaning? {
        guard data.typeText == X402Proxy.typeText, let contract = data.message.contract, X402Proxy.isPermit2(contract)
        else { return nil }
        let spender = try fields.address("spender")
        guard X402Proxy.isAt(spender) else { return nil }
        let permitted = try fields.one("permitted")
        let money = try Money(permitted.amount("amount"), .token(contract: permitted.address("token"), decimals: nil))
        var seller = Receiver(try fields.one("witness").address("to"))
        seller.proxy = spender
        let payment = Transfer(money, to: seller, place: nil, remark: ", through x402's proxy")
        return TypedMeaning(actions: [.pay(payment)], end: try fields.amount("deadline"))
    }

    /// Each application adds its own fields. No name of a type has a parenthesis, so one always follows the last.
    private static func isTransferWithWitness(_ type: String) -> Bool {
        let starts = [
            "PermitWitnessTransferFrom(TokenPermissions \(transferFields),",
            "PermitBatchWitnessTransferFrom(TokenPermissions[] \(transferFields),",
        ]
        let parts = type.split(separator: ")").map { $0 + ")" }
        return starts.contains(where: type.hasPrefix) && parts.contains(tokenPermissions[...])
    }

    // MARK: Accounts that are contracts

    private static func safeTransaction(_ safe: Address, _ fields: StructFields) throws -> TypedMeaning {
        let target = try fields.address("to")
        let data = try fields.bytes("data")
        let value = try fields.amount("value")
        let operation = try fields.amount("operation")
        var refund: [Action] = []
        if try fields.amount("gasPrice") != .zero {
            refund = [
                unread(
                    "the gas refund", why: "because gasPrice is set, the Safe can pay a refund in any token to anyone")
            ]
        }
        guard operation != .zero else {
            // This only uses up the nonce, which is how owners reject a transaction.
            let isRejection = target == safe && data.isEmpty
            let actions = isRejection ? [] : call(of: target, value: value, data: data, by: safe)
            return TypedMeaning(payer: safe, actions: actions + refund)
        }
        let words: Wording = "makes a DELEGATE CALL: the code at \(target) runs as the Safe"
        do throws(MultiSend.Obstacle) {
            guard operation == Amount(1), value == .zero else { throw .notPlain }
            let code = try MultiSend.deployed(at: target, on: fields.chainID)
            let delegation = Delegation(to: target, instruction: nil, words)
            return batch(try code.calls(in: data, of: safe), of: safe, by: code, as: delegation, refund: refund)
        } catch {
            let explained: Wording =
                MultiSend.isCalled(by: data) ? "\(words) (not treated as a batch, because \(error.words))" : words
            let delegation = Delegation(to: target, instruction: nil, explained)
            return TypedMeaning(payer: safe, actions: [.delegate(delegation)] + refund)
        }
    }

    private static func batch(
        _ entries: [MultiSend.Call], of safe: Address, by code: MultiSend, as delegation: Delegation, refund: [Action]
    ) -> TypedMeaning {
        let calls = entries.map { call(of: $0.target, value: $0.value, data: $0.data, by: safe) }
        let count = calls.count == 1 ? "1 call" : "\(calls.count) calls"
        var meaning = TypedMeaning(
            payer: safe, actions: calls.flatMap(\.self) + refund,
            details: [Detail("Batch", "\(count), via Safe's MultiSendCallOnly \(code.version)")])
        meaning.batch = SafeBatch(calls: calls, besides: refund, by: delegation)
        return meaning
    }

    private static func call(of target: Address, value: Amount, data: [UInt8], by safe: Address) -> [Action] {
        guard target == safe else { return .ofCall(to: target, value: value, data: data) }
        let words: Wording = "calls the Safe itself, which changes its owners, threshold, modules or guard"
        return [.delegate(Delegation(to: target, instruction: nil, words))]
    }

    /// Gas limits and prices are pairs of 16 bytes. A paymaster's two limits follow its address.
    private static func userOperation(_: Address, _ fields: StructFields) throws -> TypedMeaning {
        let sender = try fields.address("sender")
        let limits = try fields.bytes("accountGasLimits") + fields.bytes("paymasterAndData").dropFirst(20).prefix(32)
        let gas = stride(from: 0, to: limits.count, by: 16).map { Amount(bytes: Array(limits[$0...].prefix(16))) }
            .reduce(try fields.amount("preVerificationGas"), +)
        let price = Amount(bytes: try fields.bytes("gasFees").suffix(16))
        return TypedMeaning(
            actions: [
                unread(
                    "what the account does with the call data",
                    why: "a user operation can move everything the account owns")
            ],
            details: [
                Detail("Sender", "\(sender)"), Detail("Call data", data: try fields.bytes("callData")),
                Detail("Highest fee", "\(Money(gas * price, .coin))"),
            ])
    }
}

/// The fields of a struct whose type is known, so that each has the expected kind.
private struct StructFields {
    private let all: [NamedValue]
    /// That of the domain.
    let chainID: Amount?

    init(_ all: [NamedValue], on chainID: Amount?) {
        self.all = all
        self.chainID = chainID
    }

    private func known<Kind>(_ value: Kind?) throws -> Kind {
        guard let value else {
            throw RequestError(.badTypedData, "typed_data", "is missing a field that its type requires")
        }
        return value
    }

    func value(_ name: String) throws -> Value { try known(all[name]) }
    func address(_ name: String) throws -> Address { try known(all[name]?.asAddress) }
    func amount(_ name: String) throws -> Amount { try known(all[name]?.asAmount) }
    func bytes(_ name: String) throws -> [UInt8] { try known(all[name]?.asBytes) }
    func one(_ name: String) throws -> StructFields { try known(each(name).first) }

    /// A struct, or each struct of a list.
    func each(_ name: String) throws -> [StructFields] {
        let field = try value(name)
        let values = if case .list(let values) = field { values } else { [field] }
        return try values.map { value in
            guard case .tuple(let fields) = value else { return try known(nil) }
            return StructFields(fields, on: chainID)
        }
    }
}

extension TypedMessage {
    /// The whole texts of the types that the enclave reads.
    package static var knownTypes: [String] { TypedMeaning.known.keys.sorted() }
}
