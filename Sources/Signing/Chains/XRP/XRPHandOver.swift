// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Intent

/// A transaction that hands over the account.
struct XRPHandOver {
    private typealias Key = XRPField.Key

    /// The types that can.
    private enum Kind: UInt64 {
        case accountSet = 3
        case setRegularKey = 5
        case signerListSet = 12
        case accountDelete = 21
        case delegateSet = 64

        /// Its name, and the type and the number of each of its own fields.
        var format: (name: String, fields: [(UInt8, UInt8)]) {
            switch self {
            // TransferRate, WalletSize, SetFlag, ClearFlag, EmailHash, WalletLocator, MessageKey, Domain,
            // NFTokenMinter and TickSize.
            case .accountSet:
                (
                    "an AccountSet",
                    [(2, 11), (2, 12), (2, 33), (2, 34), (4, 1), (5, 7), (7, 2), (7, 7), (8, 9), (16, 16)]
                )
            case .setRegularKey: ("a SetRegularKey", [(8, 8)])
            // SignerQuorum and SignerEntries.
            case .signerListSet: ("a SignerListSet", [(2, 35), (15, 4)])
            // DestinationTag, Destination and CredentialIDs.
            case .accountDelete: ("an AccountDelete", [(2, 14), (8, 3), (19, 5)])
            // Authorize and Permissions.
            case .delegateSet: ("a DelegateSet", [(8, 5), (15, 29)])
            }
        }
    }

    /// The fields that an unsigned transaction of any type may have.
    private static let commonFields: [(UInt8, UInt8)] = [
        (1, 2), (2, 1), (2, 2), (2, 3), // TransactionType, NetworkID, Flags, SourceTag
        (2, 4), (2, 27), (2, 29), (2, 41), // Sequence, LastLedgerSequence, OperationLimit, TicketSequence
        (5, 5), (5, 9), (6, 8), (7, 3), // PreviousTxnID, AccountTxnID, Fee, SigningPubKey
        (8, 1), (8, 12), (15, 9), // Account, Delegate, Memos
        (2, 74), (8, 27), (14, 38), // SponsorFlags, Sponsor, SponsorSignature
    ]

    /// Disabling the master key, and naming who may mint for the account.
    private static let settingsOfPower: Set<UInt64> = [4, 10]
    private static let minter = Key(8, 9)

    /// Who gets the account, if that is a single address.
    let target: Address?
    /// Completes "It …".
    let words: Wording
    /// Whether an AccountSet also changes what has nothing to do with signing.
    private(set) var hasOtherSettings = false

    /// nil if the transaction does not hand over the account.
    init?(_ fields: XRPObject) throws {
        var object = fields
        guard let kind = object.take(1, 2).flatMap({ Kind(rawValue: Amount(bytes: $0.value).low) }) else { return nil }
        switch kind {
        case .setRegularKey where fields.rest.contains { $0.key == Key(8, 8) }:
            let key = try object.account(8, "RegularKey")
            target = key
            words = "lets the key of \(key) sign for the account"
        case .setRegularKey:
            target = nil
            words = "removes the regular key"
        case .signerListSet:
            // SignerWeight, WalletLocator and Account.
            try object.take(15, 4)?.requireEach(is: Key(14, 11), with: [(1, 3), (5, 7), (8, 1)], in: "SignerEntries")
            target = nil
            words = "replaces the account's signer list"
        case .accountDelete:
            let heir = try object.account(3, "Destination")
            target = heir
            words = "deletes the account and sends its XRP to \(heir)"
        case .delegateSet:
            // PermissionValue.
            try object.take(15, 29)?.requireEach(is: Key(14, 15), with: [(2, 52)], in: "Permissions")
            let agent = try object.account(5, "Authorize")
            target = agent
            words = "sets what \(agent) may sign for the account"
        case .accountSet:
            let settings = [object.number(33), object.number(34)].compactMap(\.self)
            guard !Self.settingsOfPower.isDisjoint(with: settings) else { return nil }
            target = nil
            words = "changes whether the master key can sign, or who can mint for the account"
            let otherFields = kind.format.fields.map { Key($0.0, $0.1) }.filter { $0 != Self.minter }
            let flags = (object.number(2) ?? 0) & ~XRPEffects.Harmless.always
            hasOtherSettings =
                flags != 0 || !Self.settingsOfPower.isSuperset(of: settings)
                || object.rest.contains { otherFields.contains($0.key) }
        }
        try fields.requireOnly(Self.commonFields + kind.format.fields, in: kind.format.name)
    }
}

extension XRPObject {
    fileprivate func requireOnly(_ known: [(UInt8, UInt8)], in name: String) throws {
        var others = self
        for (type, number) in known { _ = others.take(type, number) }
        try others.requireNoOther(in: name)
    }
}

extension XRPField {
    /// For an array of objects.
    fileprivate func requireEach(is element: Key, with known: [(UInt8, UInt8)], in name: String) throws {
        try XRPObject(inner.filter { $0.key != element }).requireNoOther(in: name)
        for object in inner { try XRPObject(object.inner).requireOnly(known, in: name) }
    }
}
