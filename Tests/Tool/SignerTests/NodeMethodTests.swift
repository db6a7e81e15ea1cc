// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Testing

@testable import NodeAccess

@Suite("the methods that go to a node")
struct NodeMethodTests {
    @Test(
        "one that needs no key is passed on",
        arguments: [
            "eth_call", "eth_getLogs", "eth_sendRawTransaction", "eth_sendRawTransactionSync", "eth_sendBundle",
            "eth_sendUserOperation", "net_version", "debug_traceCall", "evm_mine", "bor_getSignersAtHash",
            "optimism_syncStatus",
        ])
    func passed(method: String) {
        #expect(NodeMethod.isPassed(method))
    }

    @Test(
        "one that could use the node's keys is not",
        arguments: [
            "eth_sendTransactionSync", "eth_sendUnsignedTransaction", "eth_resend", "eth_signTypedData_v3",
            "eth_decrypt", "klay_sendTransaction", "parity_postTransaction", "debug_testSignCliqueBlock",
            "personal_unlockAccount", "wallet_sendCalls", "miner_start", "Personal_listAccounts", "eth_s\u{131}gn",
            "eth_sign ", "sign", "",
        ])
    func kept(method: String) {
        #expect(!NodeMethod.isPassed(method))
    }
}
