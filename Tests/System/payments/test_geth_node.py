# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""The node of these tests has the rules and the faults that they rely on."""

import pytest
from eth_account import Account
from evm import ETHER
from evm_chain import CHAIN_ID, FINALITY, GWEI
from geth_node import SEND, GethNode
from geth_pool import NO_FUNDS, Refusal
from payer import ANN

OWNER = Account.from_key(b"\1" * 32)
COST = 21_000 * 2 * GWEI


@pytest.fixture
def node():
    with GethNode() as node:
        node.set_balance(OWNER.address, ETHER)
        yield node


def send(node, nonce=0, cap=2 * GWEI, tip=GWEI, **fields):
    signed = OWNER.sign_transaction({"chainId": CHAIN_ID, "nonce": nonce, "to": ANN, "value": 0, "gas": 21_000,
                                     "maxFeePerGas": cap, "maxPriorityFeePerGas": tip} | fields)
    return node.honest(SEND, [signed.raw_transaction.to_0x_hex()])


def count(node, tag):
    return int(node.honest("eth_getTransactionCount", [OWNER.address, tag]), 16)


@pytest.mark.parametrize(("fields", "text"), [
    ({}, "already known"),
    ({"cap": 3 * GWEI, "tip": 11 * GWEI // 10 - 1}, "replacement transaction underpriced"),
    ({"cap": 22 * GWEI // 10 - 1, "tip": 2 * GWEI}, "replacement transaction underpriced"),
    ({"nonce": 1, "gas": 20_999}, "intrinsic gas too low: gas 20999, minimum needed 21000"),
    ({"nonce": 1, "value": ETHER}, f"{NO_FUNDS}: balance {ETHER}, tx cost {ETHER + COST}, overshot {COST}"),
    ({"nonce": 1, "value": ETHER - COST},
     f"{NO_FUNDS}: balance {ETHER}, queued cost {COST}, tx cost {ETHER}, overshot {COST}")])
def test_the_pool_refuses_in_the_words_of_geth(node, fields, text):
    send(node)
    with pytest.raises(Refusal) as refused:
        send(node, **fields)
    assert (refused.value.code, str(refused.value)) == (-32000, text)


def test_a_replacement_needs_the_funds_of_the_later_transactions_too(node):
    send(node)
    send(node, 1, value=ETHER - 2 * COST)
    with pytest.raises(Refusal) as refused:
        send(node, cap=4 * GWEI, tip=2 * GWEI)
    assert str(refused.value) == f"{NO_FUNDS}: balance {ETHER}, queued cost {ETHER}, tx bumped {COST}, overshot {COST}"


def test_a_tenth_more_of_both_prices_replaces_and_a_mined_nonce_is_too_low(node):
    send(node)
    second = send(node, cap=22 * GWEI // 10, tip=11 * GWEI // 10)
    node.mine()
    assert [each.hash for each in node.mined()] == [second]
    assert node.chain.balance(OWNER.address) == ETHER - 21_000 * 21 * GWEI // 10
    with pytest.raises(Refusal, match="^nonce too low: next nonce 1, tx nonce 0$"):
        send(node)


def test_a_gap_or_a_price_below_the_base_fee_holds_up_later_nonces(node):
    send(node, 1)
    node.mine()
    assert count(node, "pending") == 0
    send(node, 0, cap=GWEI - 1, tip=1)
    node.mine()
    assert (count(node, "latest"), count(node, "pending")) == (0, 2)
    node.chain.base_fee -= 1
    node.mine()
    assert count(node, "latest") == 2


def test_it_hides_its_pool_lags_and_undoes_a_block_that_is_not_final(node):
    node.hides_pool = True
    name = send(node, value=5)
    assert count(node, "pending") == 0 and node.honest("eth_getTransactionByHash", [name]) is None
    node.mine()
    node.lag = lambda: 1
    assert count(node, "latest") == 0 and node.honest("eth_getTransactionReceipt", [name]) is None
    node.lag = lambda: 0
    node.undo()
    assert node.chain.balance(ANN) == 0 and [each.hash for each in node.pooled()] == [name]
    node.mine()
    node.pass_blocks(FINALITY - 1)
    assert (count(node, "latest"), count(node, "finalized"), node.chain.balance(ANN)) == (1, 0, 5)
    node.pass_blocks()
    assert count(node, "finalized") == 1
