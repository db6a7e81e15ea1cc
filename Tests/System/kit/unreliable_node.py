# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""A provider in front of any mock node, which repeats events, limits its rate and fails calls."""

import collections
import itertools
import json
import random
from typing import Any

from http_double import Hangup
from provider import Plan, Provider, rpc_error

INTERNAL_ERROR = -32603


class UnreliableNode(Provider):
    """The chain grows by a block after each `calls_per_block` requests. `faults` counts what has happened, by kind.

    Its clock counts calls, so that a slow machine meets the limit too: it refuses one call after each `plan.calls`.
    """

    def __init__(self, node: Any, plan: Plan, calls_per_block: int, seed: int) -> None:
        super().__init__(node, Plan(), itertools.count().__next__)
        self.failure_share = 0.0  # of the requests that fail once
        self.lasting_share = 0.0  # of the requests that fail however often they are repeated, until the next run
        self.repeats_events = False
        self.faults: collections.Counter[str] = collections.Counter()
        self._limit = plan._replace(window=plan.calls + 1, suspension=0, latency=0)
        self._calls_per_block, self._requests, self._random = calls_per_block, itertools.count(1), random.Random(seed)
        self._failed: set[bytes] = set()
        self._is_broken: dict[bytes, bool] = {}

    def begin_run(self, is_limited: bool, lasting_share: float) -> None:
        self.plan, self.lasting_share = self._limit if is_limited else Plan(), lasting_share
        self._failed, self._is_broken = set(), {}

    @property
    def has_lasting_failure(self) -> bool:
        """In this run."""
        return any(self._is_broken.values())

    def answer(self, method: str, path: str, headers: Any, body: bytes) -> tuple:
        request = json.loads(body or "{}")
        if next(self._requests) % self._calls_per_block == 0:
            self.node.pass_blocks()
        with self.lock:
            failure = self._failure(path.encode() + body)
        if failure == "hangup":
            raise Hangup
        if failure == "bad gateway":
            return 502, b"<html>Bad Gateway</html>"
        if failure:
            return 200, internal_error(request)
        status, answer, *more = super().answer(method, path, headers, body)
        if self.repeats_events and status == 200 and (b"eth_getLogs" in body or b"getSignaturesForAddress" in body):
            with self.lock:
                answer = self._with_repeats(answer)
        return status, answer, *more

    def _failure(self, request: bytes) -> str | None:
        """No request fails by chance twice in one run, so a test doesn't depend on luck."""
        if self._is_broken.setdefault(request, self._random.random() < self.lasting_share):
            kind = "lasting error"
        elif request not in self._failed and self._random.random() < self.failure_share:
            self._failed.add(request)
            kind = self._random.choice(["hangup", "bad gateway", "error"])
        else:
            return None
        self.faults[kind] += 1
        return kind

    def _with_repeats(self, answer: bytes) -> bytes:
        replies = json.loads(answer)
        for reply in replies if isinstance(replies, list) else [replies]:
            if isinstance(reply.get("result"), list):
                reply["result"] = [copy for event in reply["result"] for copy in self._versions(event)]
        return json.dumps(replies).encode()

    def _versions(self, event: dict) -> list[dict]:
        """An event, and what a provider may list beside it. Solana's lists have no blocks that a reorg has removed."""
        versions = {"once": [event], "repeated": [event, event]}
        if "topics" in event:
            orphan = event | {"blockHash": f"0x{self._random.randbytes(32).hex()}"}
            unmined = orphan | {"transactionHash": f"0x{self._random.randbytes(32).hex()}"}
            versions |= {"mined again": [orphan | {"removed": True}, event],
                         "withdrawn": [unmined, unmined | {"removed": True}, event]}
        kind = self._random.choice([*versions])
        self.faults[kind] += 1
        return versions[kind]


def internal_error(request: dict | list) -> bytes:
    """Tron's own API is the one without JSON-RPC."""
    if isinstance(request, list):
        return b"[" + b",".join(map(internal_error, request)) + b"]"
    if "jsonrpc" in request:
        return rpc_error(request, INTERNAL_ERROR, "internal error")
    return b'{"Error":"internal server error"}'
