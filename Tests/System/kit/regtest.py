# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Nodes of Bitcoin and Litecoin that have coins to give away, and the test phrase's wallet under rules."""

import contextlib

from bitcoin_node import BitcoinNode
from calls import Wallet
from needs import find_tool, lacks_tool
from psbts import PHRASE


class FundedNode(BitcoinNode):
    def prepare(self):
        self.call("createwallet", "miner")
        self.miner = self.call("getnewaddress", wallet="miner")
        self.mine(101)

    def mine(self, count=1):
        return self.call("generatetoaddress", count, self.miner)

    def fund(self, wallet, addresses, amount):
        """Pay each address of this wallet in one transaction. Return the new coins."""
        txid = self.call("sendmany", "", dict.fromkeys(addresses, amount), wallet="miner")
        self.mine()
        coins = self.call("listunspent", 1, 1, addresses, wallet=wallet)
        assert [coin["txid"] for coin in coins] == [txid] * len(addresses)
        return [{"txid": txid, "vout": coin["vout"]} for coin in coins]

    def mines(self, transaction):
        """Send it, and return its id once it is in a block."""
        txid = self.call("sendrawtransaction", transaction)
        assert txid in self.call("getblock", *self.mine())["tx"]
        return txid


@contextlib.contextmanager
def funded_node(name, folder):
    if not (program := find_tool(name)):
        lacks_tool(f"{name} is missing")
    # Debian starts litecoind by a script that writes into the home folder.
    node = FundedNode(program, folder, "-fallbackfee=0.0001", "-keypool=5", settings={"HOME": str(folder)})
    if name == "litecoind":  # it is older than these two options, and has UPnP in place of NAT-PMP
        known = [flag for flag in node.commands["node"] if flag not in ("-natpmp=0", "-fixedseeds=0")]
        node.commands["node"] = [*known, "-upnp=0"]
    with node.running():
        node.prepare()
        yield node


class Custody:
    """The wallet of the test phrase on a development instance. It is sealed in hot.wallet."""

    def __init__(self, shared, chain):
        self.trial, self.instance, self.members, self.chain = shared, shared.instance, shared.members, chain
        sealed = Wallet(self.instance).call("/wallets", seed_phrase=PHRASE)
        self.trial.write("hot.wallet", sealed)
        self.wallet = self.members.caller(self.instance, phrase=PHRASE, wallet=sealed["wallet"])
        self.subjects = {"callers": ["payouts"], "wallets": [sealed["wallet_id"]], "chain": chain}
        self._rules = None
        self.load()

    def load(self, *rules):
        """Put these rules in force, unless they are."""
        if rules != self._rules:
            self.members.load(self.instance, *(self.subjects | rule for rule in rules))
            self._rules = rules

    def sign(self, psbt, **fields):
        return self.wallet.call("/sign", chain=self.chain, transaction=str(psbt), **fields)

    def refuses(self, reason, psbt):
        return self.wallet.refuses(reason, "/sign", chain=self.chain, transaction=str(psbt))
