// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import CPKCS11
import Primitives
import Quorum
import SecretMemory
import Session
import TextFormats

/// A login to a token, for one operation.
struct TokenSession {
    let name: TokenName
    private let module: TokenModule
    private let pin: TokenPIN

    /// Opens a session, which ends with the module, and logs in.
    init(
        _ module: inout TokenModule, slot: TokenModule.Slot, pin: TokenPIN, writes: Bool
    ) throws(CommandFailure) {
        let opened = unsafe renclave_pkcs11_open(&module.handle, slot.number, writes)
        self.name = slot.name
        self.module = module
        self.pin = pin
        try check(opened, "open a session")
        try login(forSignature: false)
    }

    /// The public key of two keys that cannot leave the token.
    func publicKey(_ ids: TokenKeyIDs) throws(CommandFailure) -> QuorumPublicKey {
        let points = try point(ids.encryption) + point(ids.signing)
        guard let key = try? QuorumPublicKey(points), key.encryptionPoint != key.signingPoint else {
            throw .failed("The keys \(ids) on the token \(name) are not two different P-256 keys.")
        }
        for id in [ids.signing, ids.encryption] {
            guard try traits(of: self.key(id, isPrivate: true)).is_confined else {
                throw .failed(
                    "The key \(Hex.encode(id)) can be copied from the token \(name).",
                    hint: "Use a key that is marked as sensitive and not extractable.")
            }
        }
        return key
    }

    /// Creates two keys under IDs that the token does not have.
    func generate(_ ids: TokenKeyIDs, label: String) throws(CommandFailure) {
        for id in [ids.signing, ids.encryption] {
            guard try find(id, isPrivate: true).isEmpty, try find(id, isPrivate: false).isEmpty else {
                throw .failed("The token \(name) already has a key with the ID \(Hex.encode(id)). Nothing was changed.")
            }
        }
        for (id, signs) in [(ids.signing, true), (ids.encryption, false)] {
            try check(
                unsafe renclave_pkcs11_generate(module.handle, signs, id, id.count, label), "create a key",
                hint: "Use the manufacturer's tool to create two P-256 keys in empty slots. Then add --signing-id "
                    + "and --encryption-id.")
        }
    }

    /// ECDSA over a SHA-256 digest: r ‖ s.
    func sign(digest: [UInt8], with id: [UInt8]) throws(CommandFailure) -> [UInt8] {
        let key = try key(id, isPrivate: true)
        let needsPIN = try traits(of: key).needs_pin_always
        try check(unsafe renclave_pkcs11_begin_signature(module.handle, key), "sign")
        if needsPIN { try login(forSignature: true) }
        var signature = [UInt8](repeating: 0, count: 2 * P256.scalarBytes)
        try check(unsafe renclave_pkcs11_sign(module.handle, digest, &signature), "sign", hint: Self.touch)
        return signature
    }

    /// ECDH with a point of 65 bytes. A key that always needs the PIN is content with the login just before.
    func agree(with point: [UInt8], by id: [UInt8], into shared: inout SecretBytes) throws(CommandFailure) {
        let key = try key(id, isPrivate: true)
        let result = shared.withMutableBytes { shared in
            unsafe shared.withUnsafeMutableBufferPointer {
                unsafe renclave_pkcs11_agree(module.handle, key, point, $0.baseAddress)
            }
        }
        try check(result, "decrypt", hint: Self.touch)
    }

    private static let touch = "Run the command again, and touch the token if it blinks."

    private func login(forSignature: Bool) throws(CommandFailure) {
        try pin.present { (text) throws(CommandFailure) in
            let result = unsafe text.withUnsafeBufferPointer {
                unsafe renclave_pkcs11_login(module.handle, forSignature, $0.baseAddress, $0.count)
            }
            try check(result, "check the PIN")
        }
    }

    private func point(_ id: [UInt8]) throws(CommandFailure) -> [UInt8] {
        let key = try key(id, isPrivate: false)
        // Most modules wrap the point in an OCTET STRING of DER.
        let head = [0x04, UInt8(P256.pointBytes)]
        var bytes = [UInt8](repeating: 0, count: head.count + P256.pointBytes)
        var count = UInt(bytes.count)
        try check(unsafe renclave_pkcs11_point(module.handle, key, &bytes, &count), "return a public key")
        if count == bytes.count, bytes.starts(with: head) { return Array(bytes.dropFirst(head.count)) }
        return count == P256.pointBytes ? Array(bytes.prefix(P256.pointBytes)) : []
    }

    private func traits(of key: UInt) throws(CommandFailure) -> renclave_pkcs11_traits {
        var traits = renclave_pkcs11_traits()
        try check(unsafe renclave_pkcs11_inspect(module.handle, key, &traits), "read a key's attributes")
        return traits
    }

    private func key(_ id: [UInt8], isPrivate: Bool) throws(CommandFailure) -> UInt {
        let keys = try find(id, isPrivate: isPrivate)
        guard let key = keys.first, keys.count == 1 else {
            let (number, kind) = (keys.isEmpty ? "no" : "more than one", isPrivate ? "private" : "public")
            throw .failed("The token \(name) has \(number) \(kind) key with the ID \(Hex.encode(id)).")
        }
        return key
    }

    /// At most two keys.
    private func find(_ id: [UInt8], isPrivate: Bool) throws(CommandFailure) -> [UInt] {
        var keys: [UInt] = [0, 0]
        var found: UInt = 0
        try check(unsafe renclave_pkcs11_find(module.handle, isPrivate, id, id.count, &keys, &found), "find a key")
        return Array(keys.prefix(Int(clamping: found)))
    }

    private func check(_ result: UInt, _ action: String, hint: String? = nil) throws(CommandFailure) {
        switch renclave_pkcs11_meaning_of(result) {
        case renclave_pkcs11_done: return
        case renclave_pkcs11_wrong_pin:
            throw .failed(
                "Incorrect PIN for the token \(name).",
                hint: "This used one attempt. The token locks after a few incorrect attempts.")
        case renclave_pkcs11_locked: throw .lockedToken(name)
        case renclave_pkcs11_removed:
            throw .failed("The token \(name) was unplugged.", hint: "Plug it in, and run the command again.")
        default:
            throw .failed("The token \(name) failed to \(action) (error 0x\(String(result, radix: 16))).", hint: hint)
        }
    }
}
