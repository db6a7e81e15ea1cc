// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import GatewayAPI

extension RequestError {
    /// Says who can make a call that a token's role doesn't permit.
    ///
    /// - Parameter roles: those that permit it, which always include the operator's.
    init(refusing role: Role, on route: Route?, for roles: [Role]) {
        let usual = roles.filter { $0 != .operator }.map(\.holders).joined(separator: ", ")
        let holders = usual.isEmpty ? Role.operator.holders : "\(usual) and \(Role.operator.holders)"
        let names = roles.map(\.rawValue).joined(separator: " or ")
        let asCaller = route?.takesCaller == true ? "; to sign as a caller, pass --caller FILE to renclave" : ""
        self.init(
            .wrongRole,
            message: "Only \(holders) can \(Self.action(at: route?.path)). Your token has the \(role.rawValue) role.",
            hint: "ask one of them to do it, or ask the operator for a token with the role \(names)\(asCaller)")
    }

    /// The everyday tasks, in the user's words. To approve or reject a payment, the tool first reads the inbox.
    private static func action(at path: String?) -> String {
        switch path {
        case InboxCalls.list.path: "review payments in the inbox"
        case InboxCalls.approve.path: "approve a payment"
        case InboxCalls.reject.path: "reject a payment"
        default: "do this"
        }
    }
}

extension Role {
    fileprivate var holders: String {
        switch self {
        case .monitor: "monitoring tools"
        case .mnemonic: "clients of the seed API"
        case .seed: "paying programs"
        case .approver: "approvers"
        case .member: "members"
        case .peer: "peer gateways"
        case .operator: "operators"
        }
    }
}
