// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Networks
import Testing

@testable import PaymentEngine

@Suite("the extensions of a Token-2022 mint")
struct MintExtensionTests {
    @Test("a mint without extensions is paid, and so is one with those of PYUSD and padding")
    func neutral() {
        #expect(flaw(of: zeros(82)) == nil)
        let pyusd = [(3, 32), (12, 32), (1, 108), (4, 65), (16, 129), (14, 64), (18, 64), (19, 174)]
        #expect(flaw(of: mint(pyusd) + zeros(2)) == nil)
    }

    @Test(
        "any extension that isn't known to leave amounts alone is refused, also behind one that is",
        arguments: [
            (25, .scaledAmount), (10, .interest), (9, .nonTransferable), (29, .unknownExtension(type: 29)),
            (256, .unknownExtension(type: 256)),
        ] as [(Int, MintFlaw)])
    func others(type: Int, expected: MintFlaw) {
        #expect(flaw(of: mint([(18, 64), (type, 56)])) == expected)
    }

    @Test("only metadata may reach beyond the bytes that were read")
    func cutOff() {
        #expect(flaw(of: Array(mint([(18, 64), (19, 3000)]).prefix(2048))) == nil)
        #expect(flaw(of: Array(mint([(25, 56), (19, 3000)]).prefix(2048))) == .scaledAmount)
        #expect(flaw(of: Array(mint([(18, 3000), (25, 56)]).prefix(2048))) == .unreadable)
    }

    private func zeros(_ count: Int) -> [UInt8] { [UInt8](repeating: 0, count: count) }

    private func mint(_ extensions: [(Int, Int)]) -> [UInt8] {
        var data = zeros(165) + [1]
        for (type, length) in extensions {
            for number in [type, length] { data += [UInt8(number % 256), UInt8(number / 256)] }
            data += zeros(length)
        }
        return data
    }

    private func flaw(of data: [UInt8]) -> MintFlaw? {
        SolanaAccountState(lamports: 1, owner: SolanaProgram.token2022.key, isExecutable: false, data: data)
            .flaw(inEpoch: 0)
    }
}
