// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Intent
import Networks
import Testing
import TextFormats

@testable import Chains

@Suite("the fixed bytes of each chain")
struct FixedBytesTests {
    /// What a flexible approval shows and covers.
    private struct Covered: Equatable {
        let bytes: [UInt8]
        let lines: [String]

        init?(_ signable: (any Signable)?) {
            guard let signable, let bytes = signable.fixedBytes else { return nil }
            var use = WalletUse(origin: nil, walletID: nil, .sign(signable.intent))
            use.flexible = ("", .zero)
            let screen = Screen.parts(of: use, names: .none)
            self.bytes = bytes
            lines = (screen.details + screen.summary).map { "\($0.label): \($0.text)" }
        }
    }

    /// The most bytes that order and fee can have, by the folder of the fixtures. Sui's are those of two gas coins.
    private static let mostOpenBytes = [
        "evm": 30, "solana": 44, "tron": 28, "xrp": 90, "stellar": 28, "cosmos": 64, "aptos": 32, "sui": 200,
    ]

    @Test(
        "a change of any byte changes them, or else changes nothing on the screen",
        arguments: mostOpenBytes.keys.sorted())
    func eachByte(family: String) throws {
        var open: [Int] = []
        for fixture in Fixture.all where fixture.testDescription.hasPrefix("\(family)/") && open.count < 6 {
            let body = try JSONNode(parsing: fixture.fields().required("request").written).object()
            guard let request = try? SigningRequest(body), request.kind == .transaction,
                let bytes = try? request.read().payload, bytes.count < 600
            else { continue }
            func read(_ bytes: [UInt8]) -> Covered? {
                let isHex = ["evm", "tron", "xrp", "aptos"].contains(family)
                let text = JSONValue.string(isHex ? Hex.encode(bytes) : Base64.encode(bytes)).compact()
                return Covered(
                    try? SigningRequest(.transaction, JSONNode(parsing: text), on: request.network, path: nil).read())
            }
            let payload = bytes + (family == "stellar" ? [0, 0, 0, 0] : [])
            guard let covered = read(payload) else { continue }
            let count = payload.indices.count { place in
                var changed = payload
                changed[place] ^= 1
                guard let other = read(changed), other.bytes == covered.bytes else { return false }
                #expect(other == covered, "\(fixture.testDescription), byte \(place)")
                return true
            }
            open.append(count)
        }
        #expect(
            open.count >= 2 && open.allSatisfy { (3...Self.mostOpenBytes[family, default: 3]).contains($0) }, "\(open)")
    }
}
