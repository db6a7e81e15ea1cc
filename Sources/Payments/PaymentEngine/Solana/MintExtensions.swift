// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// Why the recipient of a Token-2022 token may not see the amount that a payment names.
package enum MintFlaw: Equatable, Sendable {
    case transferFee, interest, scaledAmount, nonTransferable
    case unknownExtension(type: UInt64)
    case unreadable
}

extension SolanaAccountState {
    /// The extensions that change neither the amount that arrives nor the amount that wallets show, by their numbers in
    /// `ExtensionType` of Token-2022's `interface/src/extension/mod.rs`.
    private enum NeutralExtension: UInt64 {
        case mintCloseAuthority = 3
        case confidentialTransferMint = 4
        case defaultAccountState = 6
        case permanentDelegate = 12
        /// A hook can make a transfer fail, but can't write to its accounts.
        case transferHook = 14
        case confidentialTransferFeeConfig = 16
        case metadataPointer = 18
        case tokenMetadata = 19
        case groupPointer = 20
        case tokenGroup = 21
        case groupMemberPointer = 22
        case tokenGroupMember = 23
        case confidentialMintBurn = 24
        case pausable = 26
        case permissionedBurn = 28
    }

    private static let transferFeeType: UInt64 = 1
    /// A rate of zero or a multiplier of one is no excuse, because the issuer can change it while a payment waits.
    private static let knownFlaws: [UInt64: MintFlaw] = [9: .nonTransferable, 10: .interest, 25: .scaledAmount]

    /// Whether a mint's ``flaw(inEpoch:)`` depends on the epoch.
    package var hasTransferFee: Bool { extensions?.contains { endOfFee(in: $0) > 0 } == true }

    /// nil if each of a mint's extensions is known to leave amounts alone.
    package func flaw(inEpoch epoch: UInt64) -> MintFlaw? {
        guard let extensions else { return .unreadable }
        for each in extensions where NeutralExtension(rawValue: each.type) == nil {
            guard each.type == Self.transferFeeType else {
                return Self.knownFlaws[each.type] ?? .unknownExtension(type: each.type)
            }
            if epoch < endOfFee(in: each) { return .transferFee }
        }
        return nil
    }

    /// Each has its type and its length before its value. nil if one is cut off.
    private var extensions: [(type: UInt64, start: Int)]? {
        var found: [(type: UInt64, start: Int)] = []
        var offset = Self.tokenAccountBytes + 1
        // The type 0 is padding.
        while number(at: offset, bytes: 2) != 0 {
            let type = number(at: offset, bytes: 2)
            found.append((type, offset + 4))
            offset += 4 + Int(number(at: offset + 2, bytes: 2))
            // Only metadata can outgrow what is read of an account. It's added to an initialized mint, and the program
            // accepts an extension that affects amounts only before that.
            if offset > data.count { return type == NeutralExtension.tokenMetadata.rawValue ? found : nil }
        }
        return found
    }

    /// The first epoch from which the extension charges no transfer fee: 0 if it has none, and `.max` if it has no end.
    private func endOfFee(in entry: (type: UInt64, start: Int)) -> UInt64 {
        guard entry.type == Self.transferFeeType else { return 0 }
        // After two authorities and the withheld amount come the older and the newer fee. Each has its first epoch,
        // its maximum and its basis points.
        let (older, newer) = (entry.start + 72, entry.start + 90)
        func charges(_ fee: Int) -> Bool { number(at: fee + 8, bytes: 8) > 0 && number(at: fee + 16, bytes: 2) > 0 }
        if charges(newer) { return .max }
        return charges(older) ? number(at: newer, bytes: 8) : 0
    }
}
