// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Intent
package import Networks

/// What a rule can allow.
package enum OperationKind: Hashable, Sendable {
    case sign(SigningKind)
    /// A transaction that creates a contract.
    case deploy
    /// Anything that hands over an account.
    case delegate
    /// Any transaction that does not hand over an account, also one that the enclave cannot read.
    case unread
    case export

    /// The kinds that `allows` can name.
    package static let allowable =
        SigningKind.allCases.filter { $0 != .authorization }.map(sign) + [deploy, delegate, unread, export]

    /// What an operation is, whether or not it hands over an account.
    package init(subjectOf use: WalletUse) {
        guard let intent = use.intent else {
            self = .export
            return
        }
        self = intent.deploys ? .deploy : .sign(intent.kind)
    }

    /// As `allows` names it.
    package var word: String {
        switch self {
        case .delegate, .sign(.authorization): "delegate"
        case .sign(let kind): kind.rawValue
        case .deploy: "deploy"
        case .unread: "unread"
        case .export: "export"
        }
    }

    /// Whether its signature is valid on every chain of its network, whatever `chain_ids` says.
    package var namesNoChain: Bool { self == .sign(.message) || self == .sign(.digest) }

    /// Whether it pays a fee.
    package var isTransaction: Bool { self == .sign(.transaction) || self == .deploy }
}
