# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Prices and gas on chains and nodes that differ from geth on Ethereum."""

from evm_chain import GWEI
from geth_node import SEND
from geth_pool import NO_FUNDS, Refusal
from payer import FUNDS


def test_a_wallet_that_lacks_only_the_data_fee_of_a_rollup_lacks_fees(payer):
    def send(parameters):
        if payer.node.chain.balance(payer.address) < FUNDS:
            raise Refusal(NO_FUNDS)
        return payer.node.honest(SEND, parameters)

    payer.start().node.faults[SEND] = send
    payer.node.set_balance(payer.address, 21_000 * 4 * GWEI)
    payer.pay("invoice")
    payer.is_sent_again(2)
    assert payer.metric("lacks_fees") == 1
    payer.node.set_balance(payer.address, FUNDS)
    payer.until("it can pay again", lambda: payer.node.pooled() and payer.metric("lacks_fees") == 0)
    assert payer.paid() == [1]
