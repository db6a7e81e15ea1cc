# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""A real node in regtest, whose wallet signs through `renclave bitcoin-signer`. It has no network."""

import json

import pytest
from bitcoin_node import BitcoinNode, NodeError
from instances import find_executables
from needs import find_tool, lacks_tool

KINDS = ["legacy", "p2sh-segwit", "bech32", "bech32m"]
COMMAND = "renclave bitcoin-signer --type hot --data coins --caller payouts.pem"
# A wallet sets one lock time in ten up to 99 blocks back, and Bitcoin Knots relays nothing with the lock time 21.
FIRST_HEIGHT = 21 + 100


class SigningNode(BitcoinNode):
    def __init__(self, program, bench):
        folder = bench.trial.folder
        signer = f"{find_executables()}/renclave bitcoin-signer {folder}/coins.wallet --caller {folder}/payouts.pem"
        super().__init__(program, folder, "-fallbackfee=0.0001", "-keypool=5", f"-signer={signer}",
                         settings=bench.trial.environment(bench.instance.url))

    def hot(self, method, *parameters, **named):
        return self.call(method, *parameters, wallet="hot", **named)

    def mine(self, count=1):
        self.call("generatetoaddress", count, self.miner)

    def receive(self, kind, amount=1):
        """Return the new coin."""
        address = self.hot("getnewaddress", "", kind)
        sent = self.call("sendtoaddress", address, amount, wallet="miner")
        assert sent in self.call("getrawmempool"), self.call(
            "testmempoolaccept", [self.call("gettransaction", sent, wallet="miner")["hex"]])
        self.mine()
        coin, = self.hot("listunspent", 1, 9, [address])
        return coin

    def confirmed(self, sent):
        self.mine()
        return self.hot("gettransaction", sent["txid"])["confirmations"] == 1


@pytest.fixture(scope="module")
def bitcoin(bench):
    if not (program := find_tool("bitcoind")):
        lacks_tool("bitcoind is missing")
    bench.load({"name": "coins", "callers": ["payouts"], "wallets": [bench.sealed("coins.wallet")["wallet_id"]],
                "chain": "bitcoin_regtest", "max_value": "5 BTC", "max_fee": "0.001 BTC"})
    with SigningNode(program, bench).running() as node:
        node.call("createwallet", "miner")
        node.miner = node.call("getnewaddress", wallet="miner")
        node.mine(FIRST_HEIGHT)
        node.call("createwallet", wallet_name="hot", disable_private_keys=True, external_signer=True)
        yield node


def outpoint(coin):
    return {"txid": coin["txid"], "vout": coin["vout"]}


@pytest.mark.parametrize("kind", KINDS)
def test_it_receives_shows_sends_and_bumps_a_fee(bitcoin, kind):
    coin = bitcoin.receive(kind)
    assert bitcoin.hot("walletdisplayaddress", coin["address"]) == {"address": coin["address"]}
    sent = bitcoin.hot("send", outputs={bitcoin.miner: 0.3}, fee_rate=2,
                       options={"inputs": [outpoint(coin)], "change_type": kind, "replaceable": True})
    bumped = bitcoin.hot("bumpfee", sent["txid"], {"fee_rate": 20})
    assert sent["complete"] and bitcoin.call("getrawmempool") == [bumped["txid"]] and bitcoin.confirmed(bumped)


def test_sendall_spends_all_four_kinds_together(bitcoin):
    coins = [outpoint(bitcoin.receive(kind)) for kind in KINDS]
    assert bitcoin.confirmed(bitcoin.hot("sendall", recipients=[bitcoin.miner], options={"inputs": coins}))


def test_the_rules_hold(bitcoin):
    coin = bitcoin.receive("bech32", 6)
    with pytest.raises(NodeError):
        bitcoin.hot("sendall", recipients=[bitcoin.miner], options={"inputs": [outpoint(coin)]})
    assert bitcoin.call("getrawmempool") == []


def test_a_derived_wallet_answers_and_bad_words_are_named(bench):
    def run(words, code=0):
        return bench.trial.run(bench.instance.url, f"{COMMAND} {words}", code)

    device, = json.loads(run("enumerate").stdout)
    own = f"--fingerprint {device['fingerprint']}"
    listed = json.loads(run(f"{own} --chain signet getdescriptors --account 3").stdout)
    assert [f"[{device['fingerprint']}/{purpose}h/1h/3h]" in each
            for purpose, each in zip((44, 49, 84, 86), listed["internal"], strict=True)] == [True] * 4
    assert "a different wallet" in run("--fingerprint 00000000 getdescriptors", 1).stderr
    assert "displayaddress" in run("signmessage", 2).stderr
    assert "PSBT" in json.loads(run(f"--stdin {own} <<<'signtx \"AAAA\"'").stdout)["error"]
