// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// The parts of an entry's `text` that programs read back, because no other field has the fact in every release.
/// Stored logs contain them, so their wording can't change.
package enum EntryPhrase: Sendable {
    /// Follows the approver's name in an `approval` entry.
    case approved(withPasskey: Bool)
    /// Begins the `state` entry of an enclave operation.
    case changed(byOperation: String)
    /// Names a wallet by the first 16 hexadecimal digits of its ID.
    case wallet(digits: String)
    /// Ends a `signature` entry.
    case signed(onChain: String, walletDigits: String)

    /// The phrase as it is stored.
    package var text: String {
        switch self {
        case .approved(let withPasskey): withPasskey ? " approved with a passkey" : " approved"
        case .changed(let operation): "\(operation): "
        case .wallet(let digits): "the wallet \(digits)"
        case .signed(let chain, let digits): " on \(chain) with \(Self.wallet(digits: digits).text)"
        }
    }
}
