// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ABI
import Contract
import Intent
import Networks
import TextFormats

/// The method that a transaction or a Safe calls. A rule without one permits no call, and a rule with one nothing else.
///
/// The exception is a Safe, whose `max_amount` names a token: it may call the three methods of ERC-20.
struct Method: ContentCondition {
    static let name = ConditionName.method

    let kind: RuleKind

    static func need(for subject: OperationKind, in rule: WrittenRule) -> Need {
        if subject == .sign(.typedData) { return rule.kind.isForSafe ? .optional : .useless }
        return subject == .sign(.transaction) && rule.family?.tokens == .byMethod && !rule.kind.permitsUnread
            ? .optional : .useless
    }

    func objection(to use: WalletUse, by caller: String) -> Wording? {
        guard let intent = use.intent, judges(intent) else { return nil }
        let calls = intent.calls
        switch kind.transactions {
        case .anyCall: return nil
        case .coins, .tokens, .coinsAndTokens:
            guard let call = calls.first(where: { intent.kind == .transaction || !$0.isOfToken }) else { return nil }
            return "\(TheRule.opening) doesn't permit contract calls. This request calls \(call.words)"
        case .tokenMethod(let signature), .method(let signature):
            guard !calls.isEmpty else {
                return "\(TheRule.opening) only permits calls to \(signature.canonical). This request has no call data"
            }
            guard let call = calls.first(where: { $0.method != signature.canonical }) else { return nil }
            guard call.data.starts(with: signature.selector) else {
                return
                    "\(TheRule.opening) only permits calls to \(signature.canonical). This request calls \(call.words)"
            }
            return """
                \(TheRule.opening) requires call data that is an exact encoding of \(signature.canonical). Check the \
                padding, offsets and lengths
                """
        }
    }

    /// A contract may carry out a call whose encoding is not exact, so only the selector counts.
    func excludes(_ use: WalletUse, by caller: String) -> Bool {
        guard let signature = kind.transactions.signature, let intent = use.intent, judges(intent) else { return false }
        guard !intent.calls.isEmpty else { return !intent.transfers.isEmpty }
        return intent.calls.contains { !$0.data.starts(with: signature.selector) }
    }

    private func judges(_ intent: Intent) -> Bool {
        guard !intent.deploys, intent.delegations.isEmpty else { return false }
        return intent.kind == .transaction
            || intent.kind == .typedData && kind.typedData.judgesCallOfSafe
    }

    func lines(in names: RuleNames) -> [RuleLine] {
        guard kind.transactions.isCall else { return [] }
        return [
            RuleLine(.method, kind.transactions.signature?.named ?? "ANY call data, which the enclave does not read")
        ]
    }
}

extension ContractCall {
    fileprivate var words: Wording { "\(method ?? "the method 0x" + Hex.encode(Array(data.prefix(4)))) of \(contract)" }
}

extension Action {
    /// A call with the arguments that a signature names; anything else as it is.
    func read(by signature: MethodSignature, _ formats: any AddressFormats, on network: Network) -> [Action] {
        guard case .call(let call) = self, call.method == nil || call.method == signature.canonical,
            let (arguments, rest) = signature.decode(call.data, address: { formats.address(inWord: $0, on: network) })
        else { return [self] }
        let named = ContractCall(
            contract: call.contract, data: call.data, value: call.value, method: signature.canonical,
            arguments: arguments)
        // For a method that the chain's reader knows, the bytes after the arguments are a memo already.
        return [.call(named)] + (rest.isEmpty || call.method != nil ? [] : [.memo(Memo(rest, in: .callData))])
    }
}
