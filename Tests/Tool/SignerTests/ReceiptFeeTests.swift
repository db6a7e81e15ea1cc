// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Intent
import Testing

@testable import NodeAccess
@testable import SignerAPI

@Suite("the fee in an EVM receipt")
struct ReceiptFeeTests {
    @Test(
        "a payment's fee includes a rollup's data fee and operator fee",
        arguments: [
            (#""l1Fee":"0x7""#, 2_000_007),
            (#""operatorFeeConstant":"0x5","operatorFeeScalar":"0x3""#, 2_000_008),
            (#""operatorFeeScalar":"0x3","daFootprintGasScalar":"0x1""#, 302_000_000),
        ] as [(String, UInt64)])
    func rollup(fields: String, wei: UInt64) throws {
        let receipt = #"{"gasUsed":"0xf4240","effectiveGasPrice":"0x2",\#(fields)}"#
        #expect(try ChainReader.fee(inEVMReceipt: JSONNode(body: Array(receipt.utf8)).object()) == Amount(wei))
    }
}
