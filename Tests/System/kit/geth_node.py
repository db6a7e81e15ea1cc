# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""A node that answers as geth does, and has the faults that a test gives it.

Methods and errors are those of go-ethereum v1.17.5: internal/ethapi/api.go, internal/ethapi/errors.go, rpc/errors.go,
eth/filters and eth/gasestimator/gasestimator.go. It makes a block only when it is told to.
"""

import contextlib
import json
import threading
from collections.abc import Callable, Iterable
from typing import Any

from background import repeating
from evm_chain import CHAIN_ID, GAS_LIMIT, GWEI, Block, EVMChain, Receipt, Transaction, decoded, unhex
from geth_pool import GethPool, Refusal
from http_double import JSONServer
from listing_faults import ListingFaults

SEND = "eth_sendRawTransaction"


class HTTPFailure(Exception):
    """What a proxy before the node answers, such as 429 or 502."""

    def __init__(self, status: int) -> None:
        super().__init__(status)
        self.status = status


class GethNode(JSONServer):
    """faults[method](parameters) answers in place of `honest`, and may raise Refusal, HTTPFailure or Hangup.

    With `hides_pool`, no answer shows a transaction before its block, as behind a rollup's sequencer. Each reading call
    is answered as by a node that lacks the last `lag()` blocks. It has no transaction below the block `pruned_below`.
    """

    def __init__(self) -> None:
        super().__init__()
        self.lock, self.tip, self.hides_pool, self.pruned_below = threading.RLock(), GWEI, False, 0
        self.lag: Callable[[], int] = lambda: 0
        self.kept_states: float = 128  # before the head's; an archive node has math.inf
        self.most_log_blocks = 10_000  # in one eth_getLogs, as geth's --rpc.rangelimit
        self.most_topics = 1000  # at one position of a filter, as geth's --rpc.logquerylimit
        self.has_finalized, self.listing = True, ListingFaults()
        self.faults: dict[str, Callable[[list], Any]] = {}
        self.calls: list[str] = []
        self.last_headers: Any = None
        self.offered: list[Transaction] = []  # also those that were refused, or lost to a fault
        self.reset()

    def reset(self) -> None:
        """Begin an empty chain with the same id."""
        with self.lock:
            self.chain = EVMChain()
            self.pool = GethPool(self.chain)

    def peer(self) -> "GethNode":
        """Another node with the same blocks and pool, and with its own faults."""
        peer = GethNode()
        peer.lock, peer.chain, peer.pool = self.lock, self.chain, self.pool
        return peer

    def set_balance(self, address: str, wei: int) -> None:
        with self.lock, self.chain.edited() as state:
            state.set_balance(unhex(address), wei)

    def mine(self, *transactions: Transaction) -> None:
        """One block with these transactions, or else with those of the pool."""
        with self.lock:
            self.chain.mine(transactions or self.pool.executable())
            self.pool.follow_head()

    def pass_blocks(self, count: int = 1) -> None:
        """Blocks that leave the pool alone."""
        with self.lock:
            for _ in range(count):
                self.chain.mine()

    def undo(self, returns_to_pool: bool = True) -> None:
        with self.lock:
            for each in self.chain.undo():
                if returns_to_pool:
                    with contextlib.suppress(Refusal):
                        self.pool.add(each)

    def pooled(self) -> list[Transaction]:
        with self.lock:
            return self.pool.all()

    def drop(self, *transactions: Transaction) -> None:
        with self.lock:
            self.pool.drop(*transactions or self.pool.all())

    def mined(self) -> list[Transaction]:
        with self.lock:
            return [receipt.transaction for block in self.chain.blocks for receipt in block.receipts]

    def mining(self, seconds: float, on_demand: bool = False) -> contextlib.AbstractContextManager[None]:
        """For real timers: a block at this interval; on demand, only until all transactions are final."""
        return repeating(lambda: (not on_demand or self._needs_block()) and self.mine(), seconds)

    def _needs_block(self) -> bool:
        with self.lock:
            unfinalized = self.chain.blocks[self.chain.finalized + 1:]
            return bool(self.pool.executable()) or any(block.receipts for block in unfinalized)

    def answer(self, _method: str, _path: str, headers: Any, body: bytes) -> tuple[int, bytes]:
        calls, self.last_headers = json.loads(body), headers
        try:
            return 200, json.dumps([*map(self._reply, calls)] if isinstance(calls, list)
                                   else self._reply(calls)).encode()
        except HTTPFailure as failure:
            return failure.status, b"<html>Try again later.</html>"

    def _reply(self, call: dict) -> dict:
        method, parameters = call["method"], call.get("params", [])
        self.calls.append(method)
        if method == SEND:
            self.offered.append(decoded(parameters[0]))
        try:
            fault = self.faults.get(method)
            outcome = {"result": fault(parameters) if fault else self.honest(method, parameters)}
        except Refusal as refusal:
            outcome = {"error": {"code": refusal.code, "message": str(refusal)}}
        return {"jsonrpc": "2.0", "id": call["id"]} | outcome

    def honest(self, method: str, parameters: list) -> Any:
        if method not in METHODS:
            raise Refusal(f"the method {method} does not exist/is not available", -32601)
        with self.lock:
            return METHODS[method](View(self, 0 if method == SEND else self.lag()), *parameters)


def matching(logs: Iterable[dict], query: dict) -> list[dict]:
    """The logs that the filter of an eth_getLogs matches."""
    address, *topics = ({each.lower() for each in ([wanted] if isinstance(wanted, str) else wanted or [])}
                        for wanted in (query.get("address"), *query.get("topics", [])))
    return [log for log in logs if len(topics) <= len(log["topics"]) and all(
        not wanted or value in wanted for wanted, value in zip((address, *topics), (log["address"], *log["topics"])))]


class View:
    """The chain as one call sees it. A node that lags has not seen the pool either."""

    def __init__(self, node: GethNode, lag: int) -> None:
        self.node, self.chain, self.shows_pool = node, node.chain, not (node.hides_pool or lag)
        self.head = self.chain.blocks[max(0, self.chain.head.number - lag)]

    def find(self, tag: str) -> Block | None:
        if tag in ("safe", "finalized") and not self.node.has_finalized:
            raise Refusal(f"{tag} block not found")
        final = max(0, self.chain.finalized - (self.chain.head.number - self.head.number))
        named = {"latest": self.head.number, "pending": self.head.number, "earliest": 0, "safe": final,
                 "finalized": final}
        number = named[tag] if tag in named else int(tag, 16)
        return self.chain.blocks[number] if number <= self.head.number else None

    def header(self, tag: str) -> Block:
        if not (block := self.find(tag)):
            raise Refusal("header not found")
        return block

    def state(self, tag: str) -> Block:
        if (block := self.header(tag)).number < self.head.number - self.node.kept_states:
            raise Refusal(f"historical state {block.root.hex()} is not available")
        return block

    def count(self, address: str, tag: str) -> str:
        pending = self.node.pool.pending(address.lower()) if tag == "pending" and self.shows_pool else []
        return hex(self.chain.nonce(address, self.state(tag)) + len(pending))

    def block(self, tag: str, is_full: bool = False) -> dict | None:
        block = self.find(tag)
        return block and {
            "number": hex(block.number), "hash": block.hash, "baseFeePerGas": hex(block.base_fee),
            "parentHash": self.chain.blocks[block.number - 1].hash if block.number else "0x" + "00" * 32,
            "timestamp": hex(block.time), "gasLimit": hex(GAS_LIMIT),
            "gasUsed": hex(sum(each.gas_used for each in block.receipts)),
            "transactions": [self.transaction(each.transaction.hash) if is_full else each.transaction.hash
                             for each in block.receipts]}

    def _receipt(self, name: str) -> Receipt | None:
        receipt = self.chain.receipts.get(name)
        return receipt if receipt and self.node.pruned_below <= receipt.block <= self.head.number else None

    def _place(self, receipt: Receipt) -> dict:
        return {"blockNumber": hex(receipt.block), "blockHash": self.chain.blocks[receipt.block].hash,
                "transactionIndex": hex(receipt.place)}

    def transaction(self, name: str) -> dict | None:
        if receipt := self._receipt(name):
            found, place = receipt.transaction, self._place(receipt)
        else:
            found = next((each for each in self.node.pool.all() if self.shows_pool and each.hash == name), None)
            place = dict.fromkeys(("blockNumber", "blockHash", "transactionIndex"))
        return found and place | {
            "hash": name, "from": found.sender, "to": found.to, "nonce": hex(found.nonce), "value": hex(found.value),
            "input": f"0x{found.data.hex()}", "gas": hex(found.gas), "maxFeePerGas": hex(found.cap),
            "maxPriorityFeePerGas": hex(found.tip), "chainId": hex(CHAIN_ID)}

    def receipt(self, name: str) -> dict | None:
        receipt = self._receipt(name)
        return receipt and self._place(receipt) | {
            "transactionHash": name, "from": receipt.transaction.sender, "to": receipt.transaction.to,
            "status": hex(receipt.succeeded), "gasUsed": hex(receipt.gas_used), "contractAddress": None,
            "effectiveGasPrice": hex(receipt.price),
            "logs": self._logs(receipt)}

    def _logs(self, receipt: Receipt) -> list[dict]:
        """`logIndex` counts through the whole block."""
        first = sum(len(each.logs) for each in self.chain.blocks[receipt.block].receipts[:receipt.place])
        return [self._place(receipt) | {
            "address": f"0x{contract.hex()}", "topics": [f"0x{topic:064x}" for topic in topics],
            "data": f"0x{data.hex()}", "transactionHash": receipt.transaction.hash, "logIndex": hex(index),
            "removed": False} for index, (contract, topics, data) in enumerate(receipt.logs, first)]

    def receipts(self, tag: str) -> list[dict] | None:
        block = self.find(tag)
        if not block or block.number < self.node.pruned_below:
            return None
        return [self.receipt(each.transaction.hash) for each in block.receipts]

    def logs(self, query: dict) -> list[dict]:
        """Pruned blocks are left out without an error."""
        if any(isinstance(each, list) and len(each) > self.node.most_topics for each in query.get("topics", [])):
            raise Refusal("exceed max addresses or topics per search position")
        if not self.find(query["toBlock"]):
            raise Refusal("block range extends beyond current head block", -32602)
        first, last = (self.header(query[name]).number for name in ("fromBlock", "toBlock"))
        if last - first >= self.node.most_log_blocks:
            raise Refusal(f"exceed maximum block range: {self.node.most_log_blocks}", -32602)
        receipts = [each for number in range(first, last + 1) for each in self.receipts(hex(number)) or []]
        return self.node.listing.applied(matching((log for each in receipts for log in each["logs"]), query),
                                         "transactionHash")

    def _run(self, call: dict, tag: str) -> tuple[bytes, int]:
        """The output of a call, and all its gas."""
        block, sender = self.state(tag), call.get("from", "00" * 20)
        data, gas = unhex(call.get("data") or call.get("input") or ""), 21_000
        funds = self.chain.balance(sender, block) - int(call.get("value", "0x0"), 16)
        price = int(call.get("maxFeePerGas") or call.get("gasPrice") or "0x0", 16)
        if funds < 0 or (price and not funds):
            raise Refusal("insufficient funds for transfer")
        output = b""
        if self.chain.code(call["to"], block):
            computation = self.chain.call(call["to"], data, sender, block)
            if computation.is_error:
                raise Refusal("execution reverted", 3)
            output, gas = computation.output, gas + computation.get_gas_used()
        gas += sum(40 if byte else 10 for byte in data)
        gas += self.chain.state_gas(call["to"], int(call.get("value", "0x0"), 16), data, block)
        if gas * price > funds:
            raise Refusal(f"gas required exceeds allowance ({funds // price})")
        return output, gas

    def call(self, call: dict, tag: str = "latest") -> str:
        return f"0x{self._run(call, tag)[0].hex()}"

    def estimate(self, call: dict, tag: str = "latest") -> str:
        return hex(self._run(call, tag)[1])

    def send(self, raw: str) -> str:
        self.node.pool.add(decoded(raw))
        return decoded(raw).hash


METHODS: dict[str, Callable[..., Any]] = {
    "eth_chainId": lambda _: hex(CHAIN_ID),
    "eth_blockNumber": lambda view: hex(view.head.number),
    "eth_gasPrice": lambda view: hex(view.head.base_fee + view.node.tip),
    "eth_maxPriorityFeePerGas": lambda view: hex(view.node.tip),
    "eth_getBalance": lambda view, address, tag: hex(view.chain.balance(address, view.state(tag))),
    "eth_getCode": lambda view, address, tag: f"0x{view.chain.code(address, view.state(tag)).hex()}",
    "eth_getTransactionCount": View.count,
    "eth_getBlockByNumber": View.block,
    "eth_getTransactionByHash": View.transaction,
    "eth_getTransactionReceipt": View.receipt,
    "eth_getBlockReceipts": View.receipts,
    "eth_getLogs": View.logs,
    "eth_call": View.call,
    "eth_estimateGas": View.estimate,
    SEND: View.send,
}
