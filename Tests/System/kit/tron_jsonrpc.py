# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""A Tron node's /jsonrpc, which has the logs. Addresses there have no prefix 41.

It follows JsonRpcServlet, LogFilter, LogFilterWrapper, LogBlockQuery and LogMatch of java-tron 4.8.3. A range needs
both its block numbers, and the logs of `traffic_per_block` are counted but not listed.
"""

from collections.abc import Iterator
from typing import Any

from geth_node import matching
from tron_chain import Block

JSON_RPC = "jsonrpc"
PRUNED, OVER_SIZE, INVALID_REQUEST, UNKNOWN_METHOD, INVALID_PARAMETERS = 4444, -32005, -32600, -32601, -32602
MOST_IN_BATCH, MOST_ALTERNATIVES, MOST_LOGS = 100, 1000, 10_000


class Refusal(Exception):
    """Its arguments are the code and the message of an error."""


def failure(call_id: Any, code: int, message: str) -> dict:
    return {"jsonrpc": "2.0", "id": call_id, "error": {"code": code, "message": message}}


class JSONRPCView:
    """The chain as one request to a TronNode sees it. All calls of a batch reach the same backend."""

    def __init__(self, node: Any) -> None:
        self.node, self.head = node, max(0, node.head.number - node.lag() - node.log_lag())

    def respond(self, request: Any) -> dict | list:
        if not isinstance(request, list) or not request:
            return self._reply(request)
        if len(request) > MOST_IN_BATCH:
            return [failure(None, OVER_SIZE, f"Batch size {len(request)} exceeds the limit of {MOST_IN_BATCH}")]
        return [self._reply(call) for call in request]

    def _reply(self, call: Any) -> dict:
        if not isinstance(call, dict) or "method" not in call:
            return failure(None, INVALID_REQUEST, "Invalid Request")
        try:
            return {"jsonrpc": "2.0", "id": call["id"], "result": self._result(call)}
        except Refusal as refusal:
            return failure(call["id"], *refusal.args)

    def _result(self, call: dict) -> str | list[dict]:
        if call["method"] == "eth_blockNumber":
            return hex(self.head)
        if call["method"] == "eth_getLogs":
            return self._logs(call["params"][0])
        raise Refusal(UNKNOWN_METHOD, "method not found")

    def _logs(self, query: dict) -> list[dict]:
        topics = [("topics", each) for each in query.get("topics", [])]
        for name, wanted in ("addresses", query.get("address")), *topics:
            if isinstance(wanted, list) and len(wanted) > MOST_ALTERNATIVES:
                raise Refusal(INVALID_PARAMETERS, f"exceed max {name}: {MOST_ALTERNATIVES}")
        blocks = self._blocks(int(query["fromBlock"], 16), int(query["toBlock"], 16))
        logs = matching((log for block in blocks for log in self._logs_in(block)), query)
        if len(logs) > MOST_LOGS:
            raise Refusal(OVER_SIZE, f"query returned more than {MOST_LOGS} results")
        return self.node.listing.applied(logs, "transactionHash")

    def _blocks(self, first: int, last: int) -> list[Block]:
        """The range silently ends at the head. On a full node, it also silently begins at the first receipts."""
        node = self.node
        if first > last:
            raise Refusal(INVALID_PARAMETERS, "please verify: fromBlock <= toBlock")
        is_pruned = not node.has_history or (node.pruned_below and first < node.first_receipts)
        if is_pruned and last > 0 and node.reports_pruned_logs:
            raise Refusal(PRUNED, "Pruned history unavailable")
        if (last := min(last, self.head)) - first > node.max_log_blocks:
            raise Refusal(INVALID_PARAMETERS, f"exceed max block range: {node.max_log_blocks}")
        return node.chain.blocks[max(first, node.first_receipts):last + 1] if node.has_history else []

    def _logs_in(self, block: Block) -> Iterator[dict]:
        strangers = self.node.chain.traffic_per_block
        logs = [(place, receipt.transaction.id, log) for place, receipt in enumerate(block.receipts, strangers)
                if receipt.run for log in receipt.run.logs]
        for index, (place, transaction, log) in enumerate(logs, strangers):
            yield {"address": f"0x{log['address']}", "topics": [f"0x{each}" for each in log["topics"]],
                   "data": f"0x{log['data']}", "logIndex": hex(index), "removed": False,
                   "blockNumber": hex(block.number), "blockHash": f"0x{block.id}",
                   "blockTimestamp": hex(block.time // 1000),
                   "transactionHash": f"0x{transaction}", "transactionIndex": hex(place)}
