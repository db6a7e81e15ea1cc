// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Intent
import Networks
import Primitives
import Protocol
import Wallets

/// `wsh(sortedmulti(…))` or `wsh(multi(…))`, with keys for both branches (BIP382, BIP383, BIP389).
struct MultisigDescriptor: Sendable {
    private static let bothBranches = "/<0;1>/*"
    /// How wallet apps end a key. Each means both branches, as a key without an ending does.
    private static let endings = [bothBranches, "/0/*", "/**"]

    /// Without its checksum, and with ``bothBranches`` after each key.
    private let text: String
    private let threshold: Int
    private let isSorted: Bool
    /// For each branch, the key of each signer.
    private let branches: [[PublicNode]]

    init(_ node: JSONNode, format: BitcoinFormat) throws(RequestError) {
        // A wallet app's file ends with a line break.
        let written = String(try node.string().reversed().drop(while: \.isWhitespace).reversed())
        let text = String(written.prefix { $0 != "#" })
        isSorted = text.hasPrefix("wsh(sortedmulti(")
        let form = isSorted ? "wsh(sortedmulti(" : "wsh(multi("
        guard text.hasPrefix(form), text.hasSuffix("))"), text.utf8.isAlphanumeric(or: "()[],/'<;>*") else {
            throw node.refusal(.badRules, "must be wsh(sortedmulti(…)) or wsh(multi(…))")
        }
        guard written == text || written == Base32.descriptor(text) else {
            throw node.refusal(
                .badRules, "has an invalid checksum",
                hint: "copy the descriptor again, or remove the # and everything after it")
        }
        let parts = text.dropFirst(form.count).dropLast(2).split(separator: ",", omittingEmptySubsequences: false)
        guard let threshold = parts.first.flatMap({ Int($0) }), 1 <= threshold, threshold < parts.count,
            parts.count - 1 <= MultisigScript.mostKeys
        else {
            throw node.refusal(
                .badRules, "must have a threshold followed by at least that many keys, up to \(MultisigScript.mostKeys)"
            )
        }
        let keys = try Self.withoutEndings(Array(parts.dropFirst()), node)
        var signers: [PublicNode] = []
        for key in keys { signers.append(try Self.signer(key, node, format)) }
        branches = [0, 1].map { branch in signers.compactMap { $0.child(branch) } }
        guard branches.allSatisfy({ Set($0.map(\.key)).count == signers.count }) else {
            throw node.refusal(.badRules, "contains an invalid or duplicate key")
        }
        let list = keys.map { "\($0)\(Self.bothBranches)" }.joined(separator: ",")
        self.text = "\(form)\(parts[0]),\(list)))"
        self.threshold = threshold
    }

    /// Keys with different endings would be those of another wallet.
    private static func withoutEndings(_ written: [Substring], _ node: JSONNode) throws(RequestError) -> [Substring] {
        let ending = endings.first { ending in written.allSatisfy { $0.hasSuffix(ending) } } ?? ""
        let keys = written.map { $0.dropLast(ending.count) }
        guard !keys.contains(where: { withoutOrigin($0).contains("/") }) else {
            throw node.refusal(
                .badRules, "must use the same suffix for all keys: \(endings.joined(separator: ", ")) or none",
                hint: "use the descriptor for receiving addresses; it also covers the change addresses")
        }
        return keys
    }

    /// The origin in brackets only tells signers where their keys are.
    private static func withoutOrigin(_ key: Substring) -> String { String(key.split(separator: "]").last ?? "") }

    private static func signer(
        _ text: Substring, _ node: JSONNode, _ format: BitcoinFormat
    ) throws(RequestError) -> PublicNode {
        guard let bytes = Base58.usual.decodeChecked(withoutOrigin(text)), bytes.count == 78,
            bytes.starts(with: format.accountVersion.byteSwapped.littleEndianBytes)
        else {
            throw node.refusal(
                .badRules, "contains a key that isn't an extended public key for this network",
                hint: "use an xpub, or a tpub on a test network")
        }
        return PublicNode(key: bytes.suffix(33), chainCode: Array(bytes[13..<45]))
    }

    /// As rules have it.
    var neutral: SharedWallet {
        SharedWallet(text: Base32.descriptor(text), threshold: threshold, keyCount: branches[0].count) { place in
            script(branch: place.branch, index: place.index) == place.address.bytes
        }
    }

    private func script(branch: UInt32, index: UInt32) -> [UInt8]? {
        guard let signers = branches.dropFirst(Int(branch)).first else { return nil }
        var keys = signers.compactMap { $0.child(index)?.key }
        if isSorted { keys.sort { $0.lexicographicallyPrecedes($1) } }
        guard keys.count == signers.count, let script = MultisigScript(threshold: threshold, keys: keys) else {
            return nil
        }
        return ScriptKind.witnessProgram(ofScript: script.bytes)
    }
}

/// A public key from which others are derived (BIP32).
private struct PublicNode: Sendable {
    let key: [UInt8]
    let chainCode: [UInt8]

    /// nil for a hardened step, and for an invalid key.
    func child(_ step: UInt32) -> PublicNode? {
        guard step < DerivationPath.hardened else { return nil }
        var code = [UInt8](repeating: 0, count: 64)
        var output = code.mutableSpan
        HMACSHA512.authenticate(key + step.byteSwapped.littleEndianBytes, key: chainCode.span, into: &output)
        return Secp256k1.tweaked(key: key, by: Array(code[..<32])).map {
            PublicNode(key: $0, chainCode: Array(code[32...]))
        }
    }
}
