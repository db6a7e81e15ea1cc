// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Intent
import Primitives
import Protocol
import Quorum
import SecretMemory
import Wallets

/// The wallets of one quorum key that were used last, because opening one takes far longer than a signature.
///
/// It holds keys in slots of the arena, which are zeroed on eviction, but no phrase, entropy or passphrase.
final class WalletCache: Sendable {
    /// Everything that decides which wallet a source names.
    struct Name: Hashable, Sendable {
        fileprivate let bytes: [UInt8]

        func hash(into hasher: inout Hasher) {
            // All bytes at once, which are valid during the call.
            unsafe bytes.withUnsafeBytes { unsafe hasher.combine(bytes: $0) }
        }
    }

    /// The guarded memory that a cache takes.
    static let guardedBytes = 32

    private let wallets = RecentlyUsed<Name, Wallet>(limit: 128)
    /// A random key. Without it, passphrases could be guessed from the names, which are not in locked memory.
    private let disguise: SecretBytes

    init() throws(QuorumError) {
        do {
            var disguise = try SecretBytes(guardedCount: Self.guardedBytes)
            disguise.withMutableBytes { EntropySource.kernel(&$0) }
            self.disguise = disguise
        } catch {
            throw .memory(error)
        }
    }

    /// nil for wallets that are not kept: new ones, and plain phrases.
    func name(of wallet: WalletSource) -> Name? {
        let source: [UInt8]
        switch wallet.phrase {
        case .sealed(let text, _): source = [0] + text.utf8
        case .derived(let origin):
            let lengths = [UInt8(wallet.strength.entropyBytes), UInt8(origin.type.utf8.count)]
            source = lengths + Array(origin.type.utf8) + Array(origin.data.utf8)
        case .fresh, .plain, .imported: return nil
        }
        guard let passphrase = wallet.passphrase else { return Name(bytes: source) }
        var code = [UInt8](repeating: 0, count: HMACSHA512.byteCount)
        var span = code.mutableSpan
        disguise.withBytes { key in passphrase.withBytes { HMACSHA512.authenticate($0, key: key, into: &span) } }
        // No text has the byte FF.
        return Name(bytes: source + [0xFF] + code)
    }

    subscript(name: Name) -> Wallet? { wallets[name] }

    func keep(_ wallet: Wallet, as name: Name) { wallets.keep(wallet, for: name) }
}
