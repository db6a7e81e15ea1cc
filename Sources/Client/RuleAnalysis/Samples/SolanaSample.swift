// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import Intent
import Networks
import Primitives
import Protocol
import Rules

/// A message of one made-up signer.
struct SolanaSample {
    private var accounts: [[UInt8]] = [made(1)]
    private var instructions: [[UInt8]] = []

    private static func made(_ byte: UInt8) -> [UInt8] { Array(repeating: byte, count: 32) }

    static func message(_ part: RuleShape) -> [UInt8]? {
        let signature: UInt64 = 5000
        let most = Amount(UInt64.max)
        guard let fee = (part.fee ?? most).asUInt64, fee >= signature, let coins = (part.coins ?? most).asUInt64,
            let tokens = (part.tokens ?? most).asUInt64
        else { return nil }
        var sample = SolanaSample()
        let payee = part.samplePayees?.first
        let receiver = payee?.address.bytes ?? made(0xEE)
        // With a million units, each millionth of a lamport in the price is a lamport in the fee.
        sample.add(.budget, [], [2] + UInt32(1_000_000).littleEndianBytes)
        sample.add(.budget, [], [3] + (fee - signature).littleEndianBytes)
        sample.add(.system, [made(1), receiver], [2, 0, 0, 0] + coins.littleEndianBytes)
        if part.kind.transactions.canMoveTokens {
            let decimals = UInt8(clamping: part.tokenLimit.entries.first?.asset.decimals ?? 0)
            sample.add(
                .token, [made(2), part.token?.bytes ?? made(3), receiver, made(1)],
                [12] + tokens.littleEndianBytes + [decimals])
        }
        if let text = payee?.memo, text.count < 128 { sample.add(.memo, [], text) }
        if part.features.contains(.accounts) { sample.add(.token, [made(5), made(1), made(1)], [9]) }
        if let program = part.programs?.first { sample.add(program.bytes, [made(1), receiver], [0]) }
        let head: [[UInt8]] = [[1, 0, 0, UInt8(sample.accounts.count)]] + sample.accounts
        return (head + [made(4), [UInt8(sample.instructions.count)]] + sample.instructions).flatMap(\.self)
    }

    private mutating func add(_ program: SolanaProgram, _ accounts: [[UInt8]], _ data: [UInt8]) {
        add(Base58.usual.decode(program.rawValue) ?? [], accounts, data)
    }

    private mutating func add(_ program: [UInt8], _ accounts: [[UInt8]], _ data: [UInt8]) {
        let places = ([program] + accounts).map { place(of: $0) }
        instructions.append([places[0], UInt8(accounts.count)] + places.dropFirst() + [UInt8(data.count)] + data)
    }

    private mutating func place(of account: [UInt8]) -> UInt8 {
        if !accounts.contains(account) { accounts.append(account) }
        return UInt8(accounts.firstIndex(of: account) ?? 0)
    }
}
