// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Networks
import SecretMemory
import Testing

@testable import Wallets

@Suite("the shelf of wallets")
struct WalletShelfTests {
    private func wallet(_ number: UInt8) throws -> Wallet { try .of(seed: Array(repeating: number, count: 64)) }

    private func name(_ number: UInt8) -> InlineDigest { InlineDigest([number]) }

    private func numbers(on shelf: WalletShelf) throws -> [UInt8] {
        try (0..<8).filter { try shelf.wallet(named: name($0), memory: .guarded) != nil }
    }

    @Test(
        "a wallet comes back with its names and all its keys, whichever it used last",
        arguments: [
            ("m", Curve.secp256k1), ("m/44'/60'/0'/0/7", .secp256k1), ("m/44'/501'/3'", .ed25519),
            ("m/1/2/3/4/5/6/7/8/9/10", .secp256k1),
        ], [false, true])
    func keys(last: (path: String, curve: Curve), knowsPoint: Bool) throws {
        let (shelf, kept, fresh) = (try WalletShelf(capacity: 2), try wallet(1), try wallet(1))
        let used = try kept.key(at: DerivationPath(last.path), on: last.curve)
        if knowsPoint { _ = try used.point() }
        shelf.put(try wallet(2), as: name(2))
        shelf.put(kept, as: name(1))
        let back = try #require(try shelf.wallet(named: name(1), memory: .guarded))
        #expect(back.names == fresh.names)
        let digest = [UInt8](repeating: 9, count: 32)
        for (text, curve) in [last, ("m/44'/501'/3'", .secp256k1), ("m/0'", .ed25519)] {
            let path = try DerivationPath(text)
            let (key, expected) = (try back.key(at: path, on: curve), try fresh.key(at: path, on: curve))
            #expect(try key.point() == expected.point() && key.chainCode == expected.chainCode)
            #expect(try key.sign(digest) == expected.sign(digest))
        }
    }

    @Test("on a full shelf, the wallet that was not used for the longest time leaves")
    func leaving() throws {
        let shelf = try WalletShelf(capacity: 3)
        for number: UInt8 in 0..<3 { shelf.put(try wallet(number), as: name(number)) }
        _ = try shelf.wallet(named: name(0), memory: .guarded)
        shelf.put(try wallet(1), as: name(1))
        shelf.put(try wallet(3), as: name(3))
        #expect(try numbers(on: shelf) == [0, 1, 3])
        for number: UInt8 in [0, 1, 3] {
            #expect(try shelf.wallet(named: name(number), memory: .guarded)?.names == wallet(number).names)
        }
    }

    @Test("a wallet does not inherit the last key of the one whose place it takes")
    func place() throws {
        let (shelf, first, path) = (try WalletShelf(capacity: 1), try wallet(0), try DerivationPath("m/0'"))
        _ = try first.key(at: path, on: .secp256k1).point()
        shelf.put(first, as: name(0))
        shelf.put(try wallet(1), as: name(1))
        let key = try shelf.wallet(named: name(1), memory: .guarded)?.key(at: path, on: .secp256k1)
        #expect(try key?.point() == wallet(1).key(at: path, on: .secp256k1).point())
    }

    @Test("a cleared shelf has no wallet, and takes new ones")
    func clearing() throws {
        let shelf = try WalletShelf(capacity: 2)
        for number: UInt8 in 0..<2 { shelf.put(try wallet(number), as: name(number)) }
        shelf.clear()
        #expect(try numbers(on: shelf).isEmpty)
        shelf.put(try wallet(5), as: name(5))
        #expect(try numbers(on: shelf) == [5])
    }

    @Test("a name of 32 bytes keeps them")
    func digest() {
        let bytes = [UInt8](200..<232)
        #expect(InlineDigest(bytes).bytes == bytes)
    }
}
