// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Protocol
import TextFormats

/// The key of a watch-only wallet (BIP32).
package struct ExtendedPublicKey {
    /// Everything between the version and the checksum.
    let body: [UInt8]
    let chain: Chain
    let path: DerivationPath

    package var publicKey: [UInt8] { body.suffix(33) }
    package var text: String { text(purpose: path.purpose) }

    /// The version tells wallet apps the network and the kind of addresses (SLIP-132).
    private func text(purpose: UInt32?) -> String {
        let version: UInt32 =
            switch (chain, purpose) {
            case (.bitcoin, 49): 0x049D_7CB2
            case (.bitcoin, 84), (.litecoin, 84): 0x04B2_4746
            case (.bitcoinTestnet, 49): 0x044A_5262
            case (.bitcoinTestnet, 84): 0x045F_1CF6
            case (.bitcoinTestnet, _): 0x0435_87CF
            case (.litecoin, 44): 0x019D_A462
            case (.litecoin, 49): 0x01B2_6EF6
            case (.dogecoin, _): 0x02FA_CAFD
            default: 0x0488_B21E
            }
        return Base58.usual.checked(version.byteSwapped.littleEndianBytes + body)
    }

    /// For an account of Bitcoin: the descriptors of the receiving and the change addresses (BIP380).
    package func descriptors(fingerprint: [UInt8]) -> [String] {
        guard chain == .bitcoin || chain == .bitcoinTestnet, path.steps.count == 3 else { return [] }
        let origin = Hex.encode(fingerprint) + path.description.dropFirst().map { $0 == "'" ? "h" : $0 }
        return [0, 1].map { Base32.descriptor(ScriptKind(path).descriptor("[\(origin)]\(text(purpose: nil))/\($0)/*")) }
    }
}

extension ExtendedPublicKey {
    /// Reads the key of an account.
    package init?(_ text: String, chain: Chain, path: DerivationPath) {
        self.init(body: Array((Base58.usual.decode(text) ?? []).dropFirst(4).dropLast(4)), chain: chain, path: path)
        guard self.text == text else { return nil }
    }
}
