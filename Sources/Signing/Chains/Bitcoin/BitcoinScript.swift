// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Primitives
import Protocol
import Wallets

/// The four ways in which one key holds coins.
enum ScriptKind: CaseIterable {
    case p2pkh, nestedP2WPKH, p2wpkh, p2tr

    /// By the purpose of BIP44, 49, 84 or 86.
    init(_ path: DerivationPath) {
        self = Self.allCases.first { $0.purpose == path.purpose } ?? .p2wpkh
    }

    /// The first step of the paths at which wallet apps keep this kind.
    var purpose: UInt32 {
        switch self {
        case .p2pkh: 44
        case .nestedP2WPKH: 49
        case .p2wpkh: 84
        case .p2tr: 86
        }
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
    static func witnessProgram(ofScript script: [UInt8]) -> [UInt8] { [0, 32] + SHA256.digest(script) }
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
