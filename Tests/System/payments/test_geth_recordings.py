# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""The kit's geth responds as a real one did."""

import json
import os
import pathlib
import re

import pytest
from eth_account import Account
from evm_chain import CHAIN_ID, GWEI, decoded
from geth_node import GethNode
from geth_pool import Refusal
from payer import ANN, BEN

RECORDINGS = pathlib.Path(os.environ.get("RENCLAVE_VECTORS", ""), "nodes/geth-live")
pytestmark = pytest.mark.skipif(not RECORDINGS.is_dir(), reason="set RENCLAVE_VECTORS to the folder of recordings")


def recorded(name, case, method):
    entries = json.loads((RECORDINGS / f"{name}.json").read_text())
    return next(each for each in entries if each["case"].startswith(case) and each["method"] == method)["response"]


def test_it_serves_the_state_of_128_blocks_before_its_head_and_no_older_one():
    node = GethNode()
    node.pass_blocks(146)
    assert "result" in recorded("old_state", "a balance 128 blocks", "eth_getBalance")
    assert node.honest("eth_getBalance", [ANN, hex(146 - 128)]) == "0x0"
    with pytest.raises(Refusal) as refusal:
        node.honest("eth_getBalance", [ANN, hex(146 - 129)])
    error = recorded("old_state", "a balance 129 blocks", "eth_getBalance")["error"]
    assert re.fullmatch(re.sub("[0-9a-f]{64}", "[0-9a-f]{64}", error["message"]), str(refusal.value))
    assert refusal.value.code == error["code"]


@pytest.mark.parametrize(("case", "to", "gas"), [("coins to an existing account", ANN, 21_000),
                                                 ("coins to a new account, with 21,000", BEN, 21_000),
                                                 ("coins to a new account, with 250,000", BEN, 250_000)])
def test_under_amsterdam_a_transfer_ends_as_recorded(case, to, gas):
    node, sender = GethNode(), Account.from_key(b"\1" * 32)
    node.chain.is_amsterdam = True
    node.set_balance(sender.address, 10**18)
    node.set_balance(ANN, 1)
    sent = decoded(sender.sign_transaction({"chainId": CHAIN_ID, "nonce": 0, "to": to, "value": 1, "gas": gas,
                                            "gasPrice": GWEI}).raw_transaction.to_0x_hex())
    node.mine(sent)
    own, real = node.honest("eth_getTransactionReceipt", [sent.hash]), recorded(
        "amsterdam", case, "eth_getTransactionReceipt")["result"]
    assert (own["status"], own["gasUsed"]) == (real["status"], real["gasUsed"])
