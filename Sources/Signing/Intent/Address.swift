// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract
package import Networks

/// An account, a contract or an output's script. Addresses with the same bytes are equal, however they are written.
package struct Address: Hashable, Sendable, CustomStringConvertible {
    /// Empty if only the network knows them. No rule can name such an address.
    package let bytes: [UInt8]
    /// As the network's wallet apps write it.
    package let description: String

    package init(bytes: [UInt8], text: String) {
        self.bytes = bytes
        description = text
    }

    /// Compares the bytes.
    package static func == (one: Address, other: Address) -> Bool { one.bytes == other.bytes }

    /// Hashes the bytes.
    package func hash(into hasher: inout Hasher) {
        // All bytes at once, which are valid during the call.
        unsafe bytes.withUnsafeBytes { unsafe hasher.combine(bytes: $0) }
    }
}

/// Who gets money, or may take it.
package struct Receiver: Sendable {
    package let address: Address
    /// Set if the address may be an account that the network keeps for an owner, whom rules can name instead.
    package let accounts: OwnedAccounts?
    /// Whether the transaction itself shows that the money stays in the payer's hands.
    package let isOwn: Bool
    /// A known contract that passes the money on to the address. A rule that names it permits every address.
    package var proxy: Address?

    package init(_ address: Address, among accounts: OwnedAccounts? = nil, isOwn: Bool = false) {
        self.address = address
        self.accounts = accounts
        self.isOwn = isOwn
    }
}

/// The accounts that a network keeps for one token, one for each owner.
package struct OwnedAccounts: Sendable {
    /// Equal names give equal accounts, so that results can be kept.
    package let name: [UInt8]
    /// The bytes of an owner's account. It costs about as much as a signature.
    package let account: @Sendable (_ owner: Address) -> [UInt8]?

    package init(name: [UInt8], account: @escaping @Sendable (Address) -> [UInt8]?) {
        self.name = name
        self.account = account
    }
}

/// An address that is written together with the memo that its payments must carry, if any.
package typealias TaggedAddress = (address: Address, memo: [UInt8]?)

/// How networks write addresses. Rules know no chain, so the program that reads them provides this.
package protocol AddressFormats: Sendable {
    /// Reads an address that a rule names.
    func address(in node: JSONNode, on network: Network) throws -> Address
    /// Reads the form of an address that has room for a tag; nil for any other text.
    func taggedAddress(in node: JSONNode, on network: Network) throws -> TaggedAddress?

    /// The same where it may be of another chain than the network's own.
    func receiver(in node: JSONNode, on network: Network) throws -> Address
    /// Reads a token that a rule names.
    func token(in node: JSONNode, on network: Network) throws -> Address
    /// The address in the 32 bytes of a method's argument; nil if they hold more than that.
    func address(inWord word: [UInt8], on network: Network) -> Address?
    /// Reads a descriptor that a rule names.
    func sharedWallet(in node: JSONNode, on network: Network) throws -> SharedWallet
}

extension AddressFormats {
    /// By default, all chains write addresses alike.
    package func receiver(in node: JSONNode, on network: Network) throws -> Address {
        try address(in: node, on: network)
    }
}
