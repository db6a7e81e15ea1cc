// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Primitives
package import Protocol

/// The four ways in which one key holds coins.
enum ScriptKind: CaseIterable {
    case p2pkh, nestedP2WPKH, p2wpkh, p2tr

    /// By the purpose of BIP44, 49, 84 or 86.
    init(_ path: DerivationPath) {
        self = path.purpose == 44 ? .p2pkh : path.purpose == 49 ? .nestedP2WPKH : path.purpose == 86 ? .p2tr : .p2wpkh
    }

    /// The script of an output; nil if the key cannot have one of this kind.
    ///
    /// - Parameters:
    ///   - key: 33 bytes; for Taproot its last 32 are enough.
    ///   - tree: the root of a Taproot output's scripts, if it has any.
    func script(for key: [UInt8], tree: [UInt8] = []) -> [UInt8]? {
        guard key.count == 33 || key.count == 32 && self == .p2tr else { return nil }
        switch self {
        case .p2pkh: return Self.payToKey(hash: ChainHash.hash160(key))
        case .nestedP2WPKH: return Self.payToScript(hash: ChainHash.hash160(Self.witnessProgram(for: key)))
        case .p2wpkh: return Self.witnessProgram(for: key)
        case .p2tr:
            return Secp256k1.tweaked(x: key.suffix(32), by: Self.tweak(for: key, tree: tree)).map { [0x51, 32] + $0 }
        }
    }

    static func payToKey(hash: [UInt8]) -> [UInt8] { [0x76, 0xA9, 20] + hash + [0x88, 0xAC] }
    static func payToScript(hash: [UInt8]) -> [UInt8] { [0xA9, 20] + hash + [0x87] }
    static func witnessProgram(for key: [UInt8]) -> [UInt8] { [0, 20] + ChainHash.hash160(key) }
    static func tweak(for key: [UInt8], tree: [UInt8]) -> [UInt8] {
        ChainHash.tagged("TapTweak", key.suffix(32) + tree)
    }

    func descriptor(_ key: String) -> String {
        switch self {
        case .p2pkh: "pkh(\(key))"
        case .nestedP2WPKH: "sh(wpkh(\(key)))"
        case .p2wpkh: "wpkh(\(key))"
        case .p2tr: "tr(\(key))"
        }
    }
}

/// How Bitcoin and its relatives write addresses.
package struct BitcoinNetwork {
    private let keyVersion: UInt8
    private let scriptVersion: UInt8
    private let prefix: String

    package init(_ chain: Chain) {
        (keyVersion, scriptVersion, prefix) =
            switch chain {
            case .bitcoinTestnet: (0x6F, 0xC4, "tb")
            case .litecoin: (0x30, 0x32, "ltc")
            case .dogecoin: (0x1E, 0x16, "")
            default: (0x00, 0x05, "bc")
            }
    }

    /// The script of an address. Writing the address again checks its network and its checksum.
    package func script(of text: String) -> [UInt8]? {
        let hash = Array((Base58.usual.decode(text) ?? []).dropFirst().prefix(20))
        let groups = text.utf8.prefix(90).dropFirst(prefix.count + 1).dropLast(6).map {
            UInt8(Base32.bech32Alphabet.firstIndex(of: $0) ?? 0)
        }
        let (version, rest) = (groups.first ?? 0, Array(groups.dropFirst()))
        let program = Array(Base32.regrouped(rest, from: 5, to: 8).prefix(5 * rest.count / 8))
        let witness = [version == 0 ? 0 : 0x50 + version] + program.sized
        return [ScriptKind.payToKey(hash: hash), ScriptKind.payToScript(hash: hash), witness].first {
            address(of: $0) == text
        }
    }

    /// The address of an output's script, if it has one.
    func address(of script: [UInt8]) -> String? {
        let (keyHash, scriptHash) = (Array(script.dropFirst(3).prefix(20)), Array(script.dropFirst(2).prefix(20)))
        if script == ScriptKind.payToKey(hash: keyHash) { return Base58.usual.checked([keyVersion] + keyHash) }
        if script == ScriptKind.payToScript(hash: scriptHash) {
            return Base58.usual.checked([scriptVersion] + scriptHash)
        }
        guard (4...42).contains(script.count), script[1] == script.count - 2,
            script[0] == 0 ? [20, 32].contains(script[1]) : (0x51...0x60).contains(script[0])
        else { return nil }
        return Base32.bech32(prefix, version: script[0] == 0 ? 0 : script[0] - 0x50, Array(script[2...]))
    }
}
