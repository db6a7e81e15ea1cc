// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// Several calls that a Safe makes for one signature, by a delegate call of code that the enclave knows.
///
/// The intent has the actions of all calls, so that screens and the audit log show them. Only a rule with
/// `"also":["batches"]` may judge those; every other rule judges ``asDelegateCall``.
package struct SafeBatch: Sendable {
    /// A longer batch is a delegate call like any other.
    package static let mostCalls = 100

    /// The actions of each call. No list is empty.
    package let calls: [[Action]]
    /// What the signature does besides: a refund of gas.
    package let besides: [Action]
    private let delegation: Delegation

    package init(calls: [[Action]], besides: [Action], by delegation: Delegation) {
        self.calls = calls
        self.besides = besides
        self.delegation = delegation
    }

    /// Whether each call only pays, in coins or by a token's `transfer`. The payments then tell all of its data.
    package var isPayroll: Bool { calls.allSatisfy(Self.onlyPays) }

    private static func onlyPays(_ actions: [Action]) -> Bool {
        guard case .pay = actions.last else { return false }
        if actions.count == 1 { return true }
        guard actions.count == 2, case .call(let call) = actions[0] else { return false }
        return call.method == TokenMethod.transfer.rawValue && call.value == .zero
    }

    /// The actions if the calls are left unread.
    package var asDelegateCall: [Action] { [.delegate(delegation)] + besides }
}

extension Intent {
    /// nil unless it is a Safe's batch.
    package var batch: SafeBatch? { typedMessage?.batch }
}
