// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import Intent
import Networks
import Primitives
import Protocol
import Rules
import TextFormats

/// A PSBT that spends one made-up coin, and has no change.
enum BitcoinSample {
    /// Stands for any amount: 1,000 bitcoins.
    private static let plenty: UInt64 = 100_000_000_000
    /// The generator of secp256k1.
    private static let key = Hex.decode("0279be667ef9dcbbac55a06295ce870b07029bfcdb2dce28d959f2815b16f81798") ?? []

    /// The first receiver gets everything.
    static func psbt(_ part: RuleShape, on network: Network) -> [UInt8]? {
        guard let value = (part.coins ?? Amount(plenty)).asUInt64, let fee = (part.fee ?? Amount(plenty)).asUInt64,
            let sum = (Amount(value) + Amount(fee)).asUInt64
        else { return nil }
        let payees = part.samplePayees?.prefix(100)
        let scripts = payees?.map(\.address.bytes) ?? [[0, 20] + Array(repeating: 0xEE, count: 20)]
        let memos = [part.sampleMemo].compactMap(\.self).map { ($0.count > 75 ? [0x6A, 0x4C] : [0x6A]) + $0.sized }
        let outputs = (scripts + memos).enumerated().map { ($0 == 0 ? value : 0).littleEndianBytes + $1.sized }
        // Another wallet's coin is empty, so that it changes no amount.
        let coins = (part.features.contains(.foreignInputs) ? [sum, 0] : [sum]).map { amount in
            transaction(
                spending: [Array(repeating: 0xAB, count: 32)],
                [amount.littleEndianBytes + ([0, 20] + ChainHash.hash160(key)).sized])
        }
        let hardened: UInt32 = 1 << 31
        let origin = [0, 84 + hardened, network.coinType + hardened, hardened, 0, 0].flatMap(\.littleEndianBytes)
        var bytes =
            Array("psbt".utf8) + [0xFF, 1, 0]
            + transaction(spending: coins.map { ChainHash.hash256($0) }, outputs).sized + [0]
        for (index, coin) in coins.enumerated() {
            bytes += [1, 0] + coin.sized
            if index == 0 { bytes += ([6] + key).sized + origin.sized }
            bytes.append(0)
        }
        return bytes + [UInt8](repeating: 0, count: outputs.count)
    }

    /// It spends the first output of each transaction with these hashes.
    private static func transaction(spending hashes: [[UInt8]], _ outputs: [[UInt8]]) -> [UInt8] {
        let inputs = hashes.map { $0 + [0, 0, 0, 0, 0, 0xFD, 0xFF, 0xFF, 0xFF] }
        let parts: [[[UInt8]]] = [
            [[2, 0, 0, 0, UInt8(inputs.count)]], inputs, [[UInt8(outputs.count)]], outputs, [[0, 0, 0, 0]],
        ]
        return parts.joined().flatMap(\.self)
    }
}
