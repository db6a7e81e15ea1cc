// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract

// These switches have no default, so a new label doesn't compile until it is classified. Notices, the terminal and the
// console all use this classification.
extension SummaryLabel {
    /// What a line contributes to the summary.
    package enum Role: Sendable {
        /// Where the operation happens, or what it costs.
        case circumstance
        /// Adds up other lines, or tells what returns to the wallet.
        case sum
        /// A fact about the recipient in another line.
        case recipientNote
        /// A reason to distrust the recipient in another line.
        case recipientAlarm
        /// A payment or a call. A call to anything but a token comes with a warning.
        case payment
        /// Anything else that the operation does.
        case otherEffect
        /// An effect that can cost more than the summary's amounts.
        case alarm
    }

    /// The role of the lines with this label.
    package var role: Role {
        switch self {
        case .operation, .chain, .chainID, .from, .fee: .circumstance
        case .change, .inAll, .largest, .receivers, .total: .sum
        case .ownWallet, .unnamed: .recipientNote
        case .lookAlike: .recipientAlarm
        case .pay, .call: .payment
        case .allow, .stake, .unstake, .trust, .deploy, .cancel, .exportRecipient, .continuation: .otherEffect
        case .warning, .delegate: .alarm
        }
    }

    /// Whether the line begins with an amount that the operation moves.
    var beginsWithAmount: Bool {
        switch self {
        case .pay, .allow, .change, .stake, .inAll, .largest, .total: true
        case .operation, .chain, .chainID, .from, .fee, .receivers, .ownWallet, .unnamed, .lookAlike, .call, .unstake,
            .trust, .deploy, .cancel, .exportRecipient, .continuation, .warning, .delegate:
            false
        }
    }
}

extension ApprovalText {
    /// The texts of the summary's lines with this label. It ignores the details, whose labels a caller can choose.
    package func texts(_ label: SummaryLabel) -> [String] {
        summary.filter { $0.label == label.rawValue }.map(\.text)
    }
}
