# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""A Solana node that responds as Agave or superbank does, and has the faults that a test gives it.

`solana_rpc.py` has its methods, and `solana_chain.py` its blocks and accounts. It makes a block only when told to.
"""

import contextlib
import json
import random
from collections.abc import Callable
from typing import Any

from background import repeating
from geth_node import HTTPFailure
from http_double import JSONServer
from listing_faults import ListingFaults
from solana_chain import BLOCKHASH_AGE, FINALITY, USUAL_LAG, SolanaChain
from solana_rpc import METHODS, RPCError, View

MAINNET = "5eykt4UsFv8P8NJdTREpY1vzqKqZKvdpKuc147dw2N9d"
DEVNET = "EtWTRABZaYq6iMfeYKouRu166VU2xqa1wcaWoxPkrZBG"
TESTNET = "4uhcVJyU9pJkvQyS88uRDiswHXSCkY3zQawwpjk2NsNY"
SEND = "sendTransaction"


class SolanaNode(JSONServer):
    """faults[method](parameters) responds in place of `honest`, and may raise RPCError, HTTPFailure or Hangup."""

    def __init__(self, finality: int = FINALITY, genesis: str = MAINNET, chain: SolanaChain | None = None) -> None:
        super().__init__()
        self.chain, self.genesis = chain or SolanaChain(finality), genesis
        self.is_superbank = False  # without its head cache; it lists blocks and reports missing ones differently
        self.drops = False  # sendTransaction succeeds, and the transaction is lost
        self.holds = False  # sendTransaction succeeds, and the transaction waits for `release`
        self.lag: Callable[[], int] = lambda: 0  # how many of the newest blocks a call doesn't see
        self.index_lag = 0  # how many of the blocks that it sees have no transaction statuses written yet
        self.has_history = True  # Agave's --enable-rpc-transaction-history
        self.pruned_below = 0  # a slot
        self.has_archive = False  # long-term storage still serves the pruned slots
        self.unindexed = range(0)  # slots with blocks and transactions, but without statuses or histories
        self.gap = range(0)  # slots that the ledger doesn't have, as after a restart from a snapshot
        self.hole = range(0)  # slots that superbank's store has lost, whose statuses no cache has either
        self.status_cache_blocks = 300  # getSignatureStatuses knows this many finalized blocks without the ledger
        self.listing = ListingFaults()  # of getSignaturesForAddress
        self.most_accounts = 100  # in one getMultipleAccounts; some providers allow 5
        self.priority_fee = 0  # micro-lamports per compute unit, in each recent block
        self.http_status: int | None = None  # what a proxy returns for every call, such as 429
        self.faults: dict[str, Callable[[list], Any]] = {}
        self.calls: list[tuple[str, list]] = []
        self.offered: list[bytes] = []  # each transaction that sendTransaction accepted, also if dropped or held
        self.held: list[bytes] = []
        self.last_headers: Any = None

    def peer(self) -> "SolanaNode":
        """Another node of the same cluster, with its own faults."""
        return SolanaNode(genesis=self.genesis, chain=self.chain)

    def pass_blocks(self, count: int = 1) -> None:
        self.chain.pass_blocks(count)

    def finalize(self) -> None:
        """Mine the pending transactions, and pass blocks until they are finalized."""
        self.pass_blocks(1 + self.chain.finality)

    def fall_behind(self, seconds: int = 3600) -> None:
        """The blocks so far become this much older, and this node sees no later one until `catch_up`."""
        with self.chain.lock:
            self.chain.redate(-seconds)
            last = self.chain.head.height
            self.lag = lambda: self.chain.head.height - last
            self.pass_blocks(BLOCKHASH_AGE + 2 + self.chain.finality)

    def lag_sometimes(self, share: float = 0.5, blocks: int = USUAL_LAG, seed: int = 0) -> None:
        """As behind a load balancer, this share of the calls reaches a backend that is behind, until `catch_up`."""
        dice = random.Random(seed)
        self.lag = lambda: blocks if dice.random() < share else 0

    def catch_up(self) -> None:
        self.lag = lambda: 0

    def restart_with_fresh_ledger(self) -> None:
        """Its history begins with the finalized block."""
        with self.chain.lock:
            self.pruned_below = self.chain.ancestor(self.chain.head, self.chain.finality).slot
            self.status_cache_blocks = 0

    def mining(self, seconds: float, on_demand: bool = False) -> contextlib.AbstractContextManager[None]:
        """For real timers: a block at this interval; on demand, only until all transactions are finalized."""
        return repeating(lambda: (not on_demand or self._needs_block()) and self.pass_blocks(), seconds)

    def _needs_block(self) -> bool:
        with self.chain.lock:
            finalized = self.chain.ancestor(self.chain.head, self.chain.finality).height
            return bool(self.chain.pending) or any(each.block.height > finalized for each in self.chain.mined())

    def forward(self, raw: bytes) -> None:
        self.offered.append(raw)
        if self.drops:
            return
        if self.holds:
            self.held.append(raw)
        else:
            self.chain.submit(raw)

    def release(self) -> None:
        """Stop holding, and hand the held transactions to the next block."""
        with self.chain.lock:
            held, self.held, self.holds = self.held, [], False
            for raw in held:
                self.chain.submit(raw)

    def count(self, method: str) -> int:
        return sum(name == method for name, _ in self.calls)

    def answer(self, _method: str, _path: str, headers: Any, body: bytes) -> tuple[int, bytes]:
        calls, self.last_headers = json.loads(body), headers
        if headers.get_content_type() != "application/json":
            return 415, b"The content type must be application/json."
        try:
            return 200, json.dumps([*map(self._reply, calls)] if isinstance(calls, list)
                                   else self._reply(calls)).encode()
        except HTTPFailure as failure:
            return failure.status, b"<html>Try again later.</html>"

    def _reply(self, call: dict) -> dict:
        method, parameters = call["method"], call.get("params") or []
        self.calls.append((method, parameters))
        if self.http_status:
            raise HTTPFailure(self.http_status)
        try:
            fault = self.faults.get(method)
            outcome = {"result": fault(parameters) if fault else self.honest(method, parameters)}
        except RPCError as error:
            outcome = {"error": {"code": error.code, "message": str(error)}
                       | ({"data": error.data} if error.data else {})}
        return {"jsonrpc": "2.0", "id": call["id"]} | outcome

    def honest(self, method: str, parameters: list) -> Any:
        if method not in METHODS:
            raise RPCError("Method not found", -32601)
        with self.chain.lock:
            self.chain.keep_time()
            try:
                return METHODS[method](View(self), *parameters)
            except (TypeError, ValueError) as error:
                raise RPCError(f"Invalid params: {error}") from error
