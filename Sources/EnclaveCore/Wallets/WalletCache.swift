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
/// The last few are ready for use, with their keys in slots of the arena. The others are on the shelf. Both zero the
/// keys of a wallet that leaves, and hold no phrase, entropy or passphrase.
final class WalletCache: Sendable {
    /// The hash of everything that decides which wallet a source names.
    typealias Name = InlineDigest

    /// The wallets that are ready for use; the arena has slots for their keys.
    private static let mostReady = 128

    /// The guarded memory that a cache takes.
    static let guardedBytes = 32

    private let ready: RecentlyUsed<Name, Wallet>
    private let shelf: WalletShelf?
    /// Random, so that no name is that of another quorum key's wallet on the same shelf.
    private let salt = (0..<16).map { _ in UInt8.random(in: 0...255) }
    /// A random key. Without it, passphrases could be guessed from the names, which are not in locked memory.
    private let disguise: SecretBytes

    init(shelf: WalletShelf?) throws(QuorumError) {
        self.shelf = shelf
        ready = RecentlyUsed(limit: min(Self.mostReady, shelf?.capacity ?? .max))
        do {
            var disguise = try SecretBytes(guardedCount: Self.guardedBytes)
            disguise.withMutableBytes { EntropySource.kernel(&$0) }
            self.disguise = disguise
        } catch {
            throw .memory(error)
        }
    }

    deinit { shelf?.clear() }

    /// nil for wallets that are not kept: new ones, and plain phrases.
    func name(of wallet: WalletSource) -> Name? {
        var source = salt
        switch wallet.kind {
        case .sealed(let text, _):
            source.append(0)
            source += text.utf8
        case .derived(let origin):
            source += [UInt8(wallet.strength.entropyBytes), UInt8(origin.type.utf8.count)]
            source += origin.type.utf8
            source += origin.data.utf8
        case .fresh, .plain, .importedPhrase, .importedKey: return nil
        }
        guard let passphrase = wallet.passphrase else { return Name(SHA256.digest(source)) }
        var code = [UInt8](repeating: 0, count: HMACSHA512.byteCount)
        var span = code.mutableSpan
        disguise.withBytes { key in passphrase.withBytes { HMACSHA512.authenticate($0, key: key, into: &span) } }
        // No text has the byte FF.
        return Name(SHA256.digest(source + [0xFF] + code))
    }

    /// - Parameter memory: for the keys of a wallet from the shelf.
    func wallet(named name: Name, memory: SecretSupply) throws -> Wallet? {
        if let wallet = ready[name] { return wallet }
        guard let wallet = try shelf?.wallet(named: name, memory: memory) else { return nil }
        keep(wallet, as: name)
        return wallet
    }

    func keep(_ wallet: Wallet, as name: Name) {
        guard let oldest = ready.keep(wallet, for: name) else { return }
        shelf?.put(oldest.value, as: oldest.key)
    }
}
