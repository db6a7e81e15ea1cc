// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Intent
import Testing
import VectorKit

@Suite("amounts")
struct AmountTests {
    @Test("sums, products, order and digits are those of 128-bit integers")
    func arithmetic() {
        var random = SeededGenerator(seed: 31)
        for _ in 0..<RunLength.of(short: 1000, long: 10_000) {
            let (one, other) = (random.next() >> (random.next() % 64), random.next() >> (random.next() % 64))
            #expect("\(Amount(one) + Amount(other))" == "\(UInt128(one) + UInt128(other))")
            #expect("\(Amount(one).times(other, plus: one))" == "\(UInt128(one) * UInt128(other) + UInt128(one))")
            #expect((Amount(one) < Amount(other)) == (one < other))
            #expect(Amount(digits: Array("\(one)".utf8)[...]) == Amount(one))
            #expect(Amount(digits: Array("0x\(String(one, radix: 16))".utf8)[...]) == Amount(one))
        }
    }

    @Test("a sum does not wrap at 256 bits")
    func carry() {
        #expect((Amount(bytes: Array(repeating: 0xFF, count: 32)) + Amount(1)).bitCount == 257)
    }

    @Test(
        "a larger unit is exact",
        arguments: [(0, 8, "0"), (1, 8, "0.00000001"), (1500, 3, "1.5"), (100, 0, "100"), (100, 2, "1")])
    func units(value: UInt64, decimals: Int, text: String) {
        #expect(Amount(value).text(decimals: decimals) == text)
    }

    @Test("anything but digits is no amount", arguments: ["", "-1", "1.0", "1e3", "0x", "0xg", " 1", "١"])
    func malformed(text: String) {
        #expect(Amount(digits: Array(text.utf8)[...]) == nil)
    }
}

@Suite("what the actions of an intent add up to")
struct IntentTests {
    private static func call(_ method: String?, value: UInt64 = 0) -> Action {
        .call(ContractCall(contract: .named("dollar"), data: [1], value: Amount(value), method: method, arguments: []))
    }

    @Test("payments, and the coins that a call or a new contract gets, count as coins; change does not")
    func coins() {
        let intent = Intent([
            .pay(Transfer(1, to: "a")), Self.call("f()", value: 20), .deploy(code: [1], value: Amount(300)),
            .change(Transfer(4000, to: "b")), .pay(Transfer(50_000, .dollar, to: "a")),
        ])
        #expect(intent.coins == Amount(321))
    }

    @Test("an allowance counts in full, and different tokens add up")
    func tokens() {
        let unnamed = Asset.token(contract: nil, decimals: nil)
        let intent = Intent([
            .allow(Transfer(1, .dollar, to: "a")), .pay(Transfer(20, unnamed, to: "b")), .pay(Transfer(300, to: "c")),
        ])
        #expect(intent.tokens == Amount(21))
        #expect(intent.transfers.map(\.receiver.address.description) == ["a", "b", "c"])
    }

    @Test("an unlimited allowance, a delegation and anything unread get a warning, and nothing else does")
    func warnings() {
        let known: [Action] = [
            .pay(Transfer(1, to: "a")), .memo([1]), Self.call(TokenMethod.transfer.rawValue),
            .change(Transfer(1, to: "b")),
            .allow(Transfer(.max, .dollar, to: "a")),
        ]
        #expect(!Intent(known).visible.contains("WARNING"))
        let everything = Transfer(Money(.highest, .dollar), to: Receiver(.named("a")), place: nil, remark: "")
        let delegation = Delegation(to: nil, instruction: nil, "gives it away")
        for other in [
            Self.call(nil), Self.call("f()"), .deploy(code: [1], value: .zero), .unread(why: "z"), .allow(everything),
            .delegate(delegation),
        ] {
            #expect(Intent([other] + known).visible.contains("WARNING"))
        }
    }

    @Test("addresses with the same bytes are equal, however they are written")
    func addresses() {
        #expect(
            Set([Address(bytes: [1], text: "A"), Address(bytes: [1], text: "a"), Address(bytes: [2], text: "a")]).count
                == 2)
    }
}
