// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Intent
import Networks
import TextFormats
import Wallets

extension BitcoinFormat {
    /// The kind of address that wallet apps make of the key at a path.
    func scriptKind(at path: DerivationPath) -> ScriptKind { witnessPrefix == nil ? .p2pkh : ScriptKind(path) }

    /// The scripts of one key that the network protects. Without SegWit, anyone can spend the others.
    var scriptKinds: [ScriptKind] { witnessPrefix == nil ? [.p2pkh] : ScriptKind.allCases }

    /// The script of an address. Writing the address again checks its network and its checksum.
    func script(of text: String) -> [UInt8]? {
        let hash = Array((Base58.usual.decode(text) ?? []).dropFirst().prefix(20))
        let classic = [ScriptKind.payToKey(hash: hash), ScriptKind.payToScript(hash: hash)]
        return classic.first { address(of: $0) == text } ?? witnessScript(of: text)
    }

    /// Bech32 is in lower case, or for QR codes all in upper case (BIP173).
    private func witnessScript(of written: String) -> [UInt8]? {
        guard let witnessPrefix, written.utf8.allSatisfy({ $0 < 0x80 }) else { return nil }
        let text = written == written.uppercased() ? written.lowercased() : written
        let digits = text.utf8.prefix(90).dropFirst(witnessPrefix.count + 1).dropLast(6)
        let version = UInt8(digits.first.flatMap(Base32.bech32Alphabet.firstIndex) ?? 0)
        let program = Base32.bytes(in: digits.dropFirst())
        let script = [version == 0 ? 0 : 0x50 + version] + program.sized
        return address(of: script) == text ? script : nil
    }

    /// The address of an output's script, if it has one.
    func address(of script: [UInt8]) -> String? {
        let keyHash = Array(script.dropFirst(3).prefix(20))
        if script == ScriptKind.payToKey(hash: keyHash) { return Base58.usual.checked([keyPrefix] + keyHash) }
        let scriptHash = Array(script.dropFirst(2).prefix(20))
        if script == ScriptKind.payToScript(hash: scriptHash) {
            return Base58.usual.checked([scriptPrefix] + scriptHash)
        }
        guard let witnessPrefix, (4...42).contains(script.count), script[1] == script.count - 2,
            script[0] == 0 ? [20, 32].contains(script[1]) : (0x51...0x60).contains(script[0])
        else { return nil }
        return Base32.bech32(witnessPrefix, version: script[0] == 0 ? 0 : script[0] - 0x50, Array(script[2...]))
    }

    /// Of a script without an address.
    static let shownScriptBytes = 83

    /// A script as an intent has it. A long one is cut, because a caller chose its length.
    func neutral(_ script: [UInt8]) -> Address {
        if let text = address(of: script) { return Address(bytes: script, text: text) }
        let cut = script.count > Self.shownScriptBytes ? "… (\(script.count) bytes)" : ""
        return Address(
            bytes: script, text: "the script \(Hex.encode(Array(script.prefix(Self.shownScriptBytes))))\(cut)")
    }
}
