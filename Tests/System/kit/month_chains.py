# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""The ledgers of a seeded month. Their blocks have the machine's clock, as the audit log does, so many share a second.

`hour` is the number of blocks between two runs, `depth` the distance from the head to the end of a checked period, and
`lag` how far a backend can be behind. `calls_per_block` is how quickly the chain grows during a run.
"""

import contextlib
import math
from unittest import mock

import ledgers
import tron_chain
from evm_chain import CHAIN_ID, FINALITY
from payer import DOLLARS, NAMES
from provider import HELIUS, JAVA_TRON, QUICKNODE
from solana_chain import USDC
from tron_account import USDT


class EVM(ledgers.EVM):
    """It keeps 32 states in place of geth's 128, so that a short hour outlasts them."""

    hour, depth, lag, calls_per_block, plan = 40, FINALITY, 2, 30, QUICKNODE._replace(calls=40)
    assets = NAMES["assets"]
    rule_terms, token_terms = {"chain_ids": [CHAIN_ID], "max_fee": "0.05 ETH"}, DOLLARS

    def __init__(self, stack: contextlib.ExitStack) -> None:
        super().__init__(stack)
        self.node.kept_states = math.inf

    def head(self) -> int:
        return self.node.chain.head.number

    def keep_from(self, block: int) -> None:
        self.node.kept_states, self.node.pruned_below = 32, max(self.node.pruned_below, block)

    def lose_history(self) -> None:
        self.keep_from(self.head() + 1)


class Solana(ledgers.Solana):
    hour, depth, lag, calls_per_block, plan = 45, 25, 2, 4, HELIUS._replace(calls=20)
    assets = [{"symbol": "USDC", "chain": "solana", "contract": str(USDC), "decimals": 6}]
    rule_terms, token_terms = {"max_fee": "0.005 SOL"}, {}

    def __init__(self, stack: contextlib.ExitStack) -> None:
        super().__init__(stack)
        self.chain.slot_seconds = 0

    def head(self) -> int:
        return self.chain.head.slot

    def keep_from(self, slot: int) -> None:
        self.node.pruned_below = max(self.node.pruned_below, slot)

    def lose_history(self) -> None:
        self.node.pass_blocks()
        self.node.restart_with_fresh_ledger()


class Tron(ledgers.Tron):
    """A block for 21 calls is the pace of `--node-rate 7`."""

    hour, depth, lag, calls_per_block, plan = 25, 19, 1, 21, JAVA_TRON._replace(calls=40)
    assets = [{"symbol": "USDT", "chain": "tron", "contract": USDT, "decimals": 6}]
    rule_terms, token_terms = {"max_fee": "40 TRX"}, {}

    def __init__(self, stack: contextlib.ExitStack) -> None:
        stack.enter_context(mock.patch.object(tron_chain, "SLOT", 1))
        super().__init__(stack)
        self.node.is_history_open = True

    def head(self) -> int:
        return self.node.head.number

    def keep_from(self, block: int) -> None:
        self.node.pruned_below = max(self.node.pruned_below, block)

    def lose_history(self) -> None:
        self.node.restart_from_snapshot()
