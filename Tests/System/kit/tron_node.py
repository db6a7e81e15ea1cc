# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""A mock of java-tron 4.8.3 with all its ports behind one URL, and with the faults that a test gives it.

`tron_api.py` and `tron_jsonrpc.py` have its calls, and `tron_chain.py` its blocks and accounts. It mines only when it
is told to. Helpers accept base58 or hex addresses.
"""

import contextlib
import itertools
import json
import threading
from collections.abc import Callable
from typing import Any

from background import repeating
from google.protobuf.message import DecodeError
from http_double import JSONServer
from listing_faults import ListingFaults
from tron_api import BROADCAST, OVER_LIMIT, PATHS, View
from tron_chain import GENESIS, USDT, Block, Receipt, Rejection, Token, Transaction, TronChain
from tron_jsonrpc import JSON_RPC, JSONRPCView
from tronpy.keys import to_hex_address

API_KEY_HEADER = "TRON-PRO-API-KEY"


class TronNode(JSONServer):
    """faults[path](request) responds in place of `honest`. It returns JSON or bytes, or raises Hangup."""

    def __init__(self, genesis: str = GENESIS["tron"], solid_lag: int = 19) -> None:
        super().__init__()
        self.lock, self.chain = threading.RLock(), TronChain(genesis, solid_lag)
        self.faults: dict[str, Callable[[dict], Any]] = {}
        self.calls: list[tuple[str, Any]] = []  # each path, such as "wallet/getblock", with its request
        self.offered: list[Transaction] = []  # also those that were rejected, or lost to a fault
        self.held: list[Transaction] = []
        self.last_headers: Any = None
        self.lag: Callable[[], int] = lambda: 0  # how many of the newest blocks a reading call doesn't see
        self.log_lag: Callable[[], int] = lambda: 0  # how many more of them /jsonrpc doesn't see
        self.has_history = True  # Without it, every transaction ID is unknown.
        self.pruned_below = 0  # A lite node has only block 0 and the blocks from this one on.
        self.is_history_open = False  # whether a lite node looks up transaction IDs at all
        self.receipts_from = 0  # Earlier blocks came with a snapshot, or while the history was switched off.
        self.reports_pruned_logs = True  # Before 4.8.3, eth_getLogs silently left out blocks without receipts.
        self.max_log_blocks, self.listing = 5000, ListingFaults()
        self.has_jsonrpc = True  # java-tron's default is off, and it has a port of its own.
        self.supports_constant = True  # java-tron's default is off.
        self.pauses = 0  # The next so many trial transfers run out of time, as during a garbage collection.
        self.has_peers = True  # Without peers, a broadcast fails before the pool.
        self.reaches_peers = True  # If not, a broadcast fails after the pool has the transaction.
        self.id_cache: set[str] | None = None  # With a set, each ID is accepted once, whatever became of it.
        self.drops = self.holds = False  # A broadcast succeeds, but the transaction is lost, or waits for `release`.
        self.api_key: str | None = None
        self.is_over_limit: Callable[[], bool] = lambda: False  # for each request; provider.py has limits by the clock
        self.calls_per_block = 0  # If set, a block passes before every so many requests, as if each took time.
        self._request_numbers = itertools.count(1)

    def peer(self) -> "TronNode":
        """Another node with the same blocks and pool, and with its own faults."""
        peer = TronNode()
        peer.lock, peer.chain = self.lock, self.chain
        return peer

    @property
    def head(self) -> Block:
        return self.chain.head

    @property
    def solid(self) -> Block:
        return self.chain.blocks[self.chain.solid]

    @property
    def first_receipts(self) -> int:
        """The first block whose receipts and logs it has, unless its history is switched off."""
        return max(self.pruned_below, self.receipts_from)

    def restart_from_snapshot(self, blocks: int = 22) -> None:
        """It becomes a lite node that looks up transactions. A real snapshot has 65,536 blocks, and no receipts."""
        with self.lock:
            self.receipts_from, self.is_history_open = self.head.number + 1, True
            self.pruned_below = self.receipts_from - blocks
            assert self.pruned_below > 1, "A node that has block 1 is a full node."

    def fund(self, address: str, sun: int = 0, energy: int = 0, bandwidth: int = 0) -> None:
        """Activates the account, and adds TRX and staked resources. Negative amounts are subtracted."""
        with self.lock:
            for name, amount in ("balance", sun), ("energy", energy), ("net", bandwidth):
                self.chain.add(name, to_hex_address(address), amount)

    def fund_tokens(self, address: str, amount: int, token: str = USDT) -> None:
        """Holding tokens doesn't activate an account."""
        with self.lock:
            self.chain.add(to_hex_address(token), to_hex_address(address), amount)

    def add_contract(self, address: str, token: Token | None = None) -> None:
        with self.lock:
            self.chain.contracts[to_hex_address(address)] = token
            self.fund(address)

    def blacklist(self, address: str) -> None:
        with self.lock:
            self.chain.blacklist.add(to_hex_address(address))
            self.chain.refresh_pool()

    def change_control(self, address: str, controller: str) -> None:
        """As after an AccountPermissionUpdateContract that leaves out the account's own key."""
        self.chain.controllers[to_hex_address(address)] = to_hex_address(controller)

    def balance(self, address: str, token: str | None = None) -> int:
        """The balance in the newest block, without the pool."""
        return self.head.state[to_hex_address(token) if token else "balance", to_hex_address(address)]

    def mine(self, *transactions: Transaction, missed_slots: int = 0) -> Block:
        """One block with the valid ones of these transactions, or else with those of the pool."""
        with self.lock:
            for each in transactions:
                each.verify(self.chain.controllers)
            block = self.chain.mine(transactions or self.chain.pool, missed_slots)
            self.chain.refresh_pool()
            return block

    def pass_blocks(self, count: int = 1) -> None:
        """Empty blocks. Pooled transactions stay until they expire or time out."""
        with self.lock:
            for _ in range(count):
                self.chain.mine()
            self.chain.refresh_pool()

    def solidify(self) -> None:
        """Passes blocks until the current head is solid."""
        self.pass_blocks(self.chain.solid_lag)

    def fall_behind(self, seconds: int = 3600) -> None:
        """The blocks so far become this much older, and this node's reads see no later one until `catch_up`."""
        with self.lock:
            for block in self.chain.blocks[1:]:
                block.time -= 1000 * seconds
            last = self.head.number
            self.lag = lambda: self.head.number - last
            self.pass_blocks(1 + self.chain.solid_lag)

    def catch_up(self) -> None:
        self.lag = lambda: 0

    def undo(self, count: int = 1, returns_to_pool: bool = True) -> None:
        """A reorg removes the newest blocks. Their replacements have other IDs."""
        with self.lock:
            undone = [each for block in reversed([self.chain.undo() for _ in range(count)]) for each in block]
            if returns_to_pool:
                self.chain.pool = dict.fromkeys(undone, self.head.time) | self.chain.pool
            self.chain.refresh_pool()

    def submit(self, signed: bytes | str) -> str:
        """Broadcasts past this node's faults and records, as a hostile gateway would. Returns the response code."""
        try:
            with self.lock:
                self.chain.submit(Transaction(bytes.fromhex(signed) if isinstance(signed, str) else signed))
        except Rejection as rejection:
            return rejection.code
        return "SUCCESS"

    def release(self) -> list[str]:
        """Stops holding, submits the held transactions, and returns their response codes."""
        with self.lock:
            held, self.held, self.holds = self.held, [], False
            return [self.submit(each.signed) for each in held]

    def pooled(self) -> list[Transaction]:
        with self.lock:
            return list(self.chain.pool)

    def drop(self, *transactions: Transaction) -> None:
        """Removes these transactions from the pool, or else all."""
        with self.lock:
            ids = {each.id for each in transactions or self.chain.pool}
            self.chain.pool = {each: arrival for each, arrival in self.chain.pool.items() if each.id not in ids}
            self.chain.refresh_pool()

    def receipts(self) -> list[Receipt]:
        with self.lock:
            return [receipt for _, receipt in self.chain.places.values()]

    def mined(self) -> list[Transaction]:
        """Includes the transactions that failed."""
        return [each.transaction for each in self.receipts()]

    def mining(self, seconds: float, on_demand: bool = False) -> contextlib.AbstractContextManager[None]:
        """For real timers: a block at this interval; on demand, only until all transactions are solid.

        Each still advances the chain's time by a whole slot.
        """
        return repeating(lambda: (not on_demand or self._needs_block()) and self.mine(), seconds)

    def _needs_block(self) -> bool:
        with self.lock:
            return bool(self.chain.pool) or any(block.number > self.solid.number
                                                for block, _ in self.chain.places.values())

    def answer(self, _method: str, path: str, headers: Any, body: bytes) -> tuple[int, bytes]:
        """The URL may have a prefix or a query, where some hosted nodes put the API key."""
        path = path.partition("?")[0]
        path = JSON_RPC if path.endswith(f"/{JSON_RPC}") else "/".join(path.split("/")[-2:])
        request, self.last_headers = body, headers
        with contextlib.suppress(ValueError):
            request = json.loads(body or "{}")
        with self.lock:
            self.calls.append((path, request))
            if path == BROADCAST:
                with contextlib.suppress(DecodeError, KeyError, TypeError, ValueError):
                    self.offered.append(Transaction(bytes.fromhex(request["transaction"])))
            if self.api_key and headers.get(API_KEY_HEADER) != self.api_key:
                return 401, b'{"Error":"ApiKey not exists"}'
            if self.calls_per_block and next(self._request_numbers) % self.calls_per_block == 0:
                self.pass_blocks()
            if self.is_over_limit():
                return 200, OVER_LIMIT
        if path not in PATHS and not (path == JSON_RPC and self.has_jsonrpc):
            return 404, b"<html>HTTP ERROR 404 Not Found</html>"
        response = self.faults[path](request) if path in self.faults else self.honest(path, request)
        return 200, response if isinstance(response, bytes) else json.dumps(response).encode() + b"\n"

    def honest(self, path: str, request: Any) -> dict | list | bytes:
        with self.lock:
            self.chain.keep_time()
            if path == JSON_RPC:
                return JSONRPCView(self).respond(request)
            if not isinstance(request, dict):
                return {"Error": "INVALID JSON body"}
            try:
                return PATHS[path](View(self, path), request)
            except DecodeError:
                return {"Error": "transaction rejected by admission check"}
            except (KeyError, TypeError, ValueError) as error:
                return {"Error": str(error)}

    def broadcast(self, transaction: Transaction) -> None:
        if not self.has_peers:
            raise Rejection("NO_CONNECTION", "No connection.")
        if self.id_cache is not None:
            if transaction.id in self.id_cache:
                raise Rejection("DUP_TRANSACTION_ERROR", "Transaction already exists.")
            self.id_cache.add(transaction.id)
        self.chain.submit(transaction, keeps=not (self.drops or self.holds))
        if self.holds and all(each.id != transaction.id for each in self.held):
            self.held.append(transaction)
        if not self.reaches_peers:
            raise Rejection("NOT_ENOUGH_EFFECTIVE_CONNECTION", "P2P broadcast failed.")
