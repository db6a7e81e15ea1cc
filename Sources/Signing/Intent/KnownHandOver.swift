// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// A method that usually gives away control, by its selector. It only earns a warning: a contract can do the same
/// under any other name, and something else under this one.
package enum KnownHandOver: UInt32, Sendable {
    case transferOwnership = 0xF2FD_E38B
    case upgradeTo = 0x3659_CFE6
    case upgradeToAndCall = 0x4F1E_F286
    case grantRole = 0x2F2F_F15D
    case setApprovalForAll = 0xA22C_B465

    /// Only the selector counts, so that unusual arguments cannot hide the warning.
    package init?(callData: [UInt8]) {
        guard callData.count >= 4 else { return nil }
        self.init(rawValue: callData.prefix(4).reduce(0) { $0 << 8 | UInt32($1) })
    }

    /// Completes "It calls …".
    package var words: String {
        switch self {
        case .transferOwnership: "transferOwnership, which GIVES CONTROL of the contract to another owner"
        case .upgradeTo: "upgradeTo, which GIVES CONTROL of the contract to new code"
        case .upgradeToAndCall: "upgradeToAndCall, which GIVES CONTROL of the contract to new code"
        case .grantRole: "grantRole, which GIVES CONTROL of a role in the contract to an account"
        case .setApprovalForAll:
            "setApprovalForAll, which can GIVE CONTROL of all tokens in a collection to another account"
        }
    }
}
