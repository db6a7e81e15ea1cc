// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Testing

@testable import Quorum

@Suite("approvals of an operation")
struct OperationMessageTests {
    private static let end: UInt64 = 1_800_000_000_000

    private static func export(
        type: String = "wallet", data: String = "café 1", strength: UInt16 = 256, key: Int? = nil, recipient: Int = 1,
        end: UInt64 = end
    ) throws -> [UInt8] {
        let quorumKey = try key.map { try KeySamples.pair(numbered: $0) } ?? KeySamples.pair()
        return OperationMessage.bytes(
            quorumKey: quorumKey.publicKey.fingerprint, kind: "export", seed: (type, data, strength), walletID: nil,
            chain: "", path: "",
            payload: try KeySamples.pair(numbered: recipient).publicKey.bytes, validUntil: end)
    }

    /// Created by another program.
    private static let golden =
        "72656e636c6176652f6f7065726174696f6e2f763100da28521e6955659616d7f27cc315ebd946b8b9d9f5793e794e544764"
        + "c569f1d6060000006578706f72740600000077616c6c657407000000636166c3a92031000100000000000000000000000000"
        + "000000000000000000000000000000000000000000000000000000820000000454f07270613ece9d2fe7ddc2a57a561b18e0"
        + "221ece58c60dce1781496c3420ffb0e073579c7acce711796eadc58b918efd991aff4613b469d8aabfc8a8312171041a756a"
        + "7f98218b9c6b24b8063983c981b2ff3ef53f09cf576175994613f8718f5c95b0918a2c2daf942d8068e31a30102db248030b"
        + "53d170d438431a06533bcf00505c18a3010000"

    @Test("the signed bytes are those that another program computes")
    func message() throws {
        #expect(try Self.export() == KeySamples.hex(Self.golden))
    }

    @Test("the signature equals that of another program")
    func signature() throws {
        let signature = try KeySamples.pair(numbered: 2).sign(Self.export())
        #expect(
            try signature
                == KeySamples.hex(
                    "f15670366dcf799c86b3e552bf6f6a7e81ce699bbe9844cb785cb1bfc1286f45"
                        + "baf5495877073b534110c8edcefb4371bf1778242d38637046e6c105d2224983"))
    }

    @Test("every part of the operation changes the signed bytes")
    func coverage() throws {
        let others = [
            try Self.export(type: "walle"), try Self.export(data: "cafe\u{301} 1"), try Self.export(strength: 128),
            try Self.export(key: 3), try Self.export(recipient: 3), try Self.export(type: "walletc", data: "afé 1"),
        ]
        let all = try others + [Self.export(), Self.export(end: 0)]
        #expect(Set(all).count == 8)
    }
}
