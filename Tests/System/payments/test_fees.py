# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Prices and gas on chains and nodes that differ from geth on Ethereum."""

from evm_chain import GWEI, decoded
from geth_node import SEND
from geth_pool import NO_FUNDS, Refusal
from payer import FUNDS, MAX_FEE, SUBJECTS, raising

BUMP = "--bump", "--bump-after", "0", *MAX_FEE


def test_a_bump_estimates_again_after_the_data_fee_in_the_gas_has_risen(payer):
    """On Arbitrum, the intrinsic gas includes the fee for Ethereum's data."""
    def send(parameters):
        payer.node.faults["eth_estimateGas"] = lambda _: hex(90_000)
        if decoded(parameters[0]).gas < 90_000:
            raise Refusal("intrinsic gas too low")
        return payer.node.honest(SEND, parameters)

    payer.start(*BUMP).node.faults |= {"eth_estimateGas": lambda _: hex(30_000), SEND: send}
    payer.pay("invoice")
    payer.until("the node accepts it", payer.node.pooled)
    assert payer.paid() == [1] and payer.reaches("invoice", "mined")


def test_prices_rise_at_most_once_while_no_block_comes(payer):
    payer.start(*BUMP).pay("invoice")
    payer.is_sent_again(4)
    count = len(payer.gateway.signed)
    assert count <= 2
    payer.node.pass_blocks()
    payer.until("a block without it leads to a bump", lambda: len(payer.gateway.signed) > count)


def test_a_refusal_in_the_words_of_reth_is_passed_on_and_frees_the_nonce(payer):
    words = f"transaction priority fee below minimum required priority fee {2 * GWEI}"
    payer.start().node.faults[SEND] = raising(Refusal(words))
    assert payer.ask(value=1)["error"] == {"code": -32000, "message": words}
    payer.node.faults.clear()
    payer.pay(value=2)
    assert payer.paid() == [2]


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


def test_no_plain_cancellation_is_signed_for_a_transaction_with_blobs(office, payer):
    office.load(SUBJECTS | {"name": "blobs", "seed_types": ["batcher"], "max_value": "1 ETH", "also": ["blobs"]})
    payer.wallet["seed_type"] = "batcher"
    payer.start().node.faults["eth_blobBaseFee"] = lambda _: "0x1"
    first = payer.pay("batch", blobs=["0x" + "02" * 131072], commitments=["0x" + "03" * 48], proofs=["0x" + "04" * 48],
                      blobVersionedHashes=["0x01" + "00" * 31])
    refusal = payer.cancel("batch")
    assert refusal["reason"] == "not_supported" and "nonce 0" in refusal["hint"]
    assert [each.hash for each in payer.gateway.signed] == [each.hash for each in payer.node.pooled()] == [first]
