# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""A hosted provider in front of any mock node, with the limits of one of its plans.

java-tron's refusal follows RateLimiterServlet in 4.8.3. The providers publish no source, so their statuses and messages
are those that their users have recorded. How they count is unknown: the window here slides, which is the strictest way.
"""

import collections
import json
import math
import threading
import time
from collections.abc import Callable
from typing import Any, NamedTuple

from http_double import JSONServer


class Plan(NamedTuple):
    """Times are in seconds. A test scales a plan with `_replace`. By default, a refusal is a plain 429."""

    calls: float = math.inf  # in each window
    window: float = 1
    method: str | None = None  # the only one that is limited
    suspension: float = 0  # One call too many stops all limited calls for this long.
    most_accounts: float = math.inf  # in one getMultipleAccounts
    latency: float = 0  # of the round trip
    status: int = 429
    message: str = ""  # can name {calls}, and the {seconds} that are left of a suspension
    code: int | None = None  # of a JSON-RPC error. Without one, the message has java-tron's form.
    has_retry_after: bool = False


SUSPENDED = ", and the query server is suspended for {seconds} s"
# TronGrid has been seen to use both 403 and 429 for either message.
TRONGRID_WITHOUT_KEY = Plan(3, suspension=5, latency=0.1,
                            message="request rate exceeded the allowed_rps({calls})" + SUSPENDED)
TRONGRID = Plan(15, suspension=30, latency=0.03, status=403,
                message="The key exceeds the frequency limit({calls})" + SUSPENDED)
# Its operator chooses the rate. Without rate.limiter.apiNonBlocking, it delays a call instead.
JAVA_TRON = Plan(15, status=200, message="lack of computing resources")
HELIUS = Plan(10, latency=0.025, code=-32429, message="rate limited")
# In Agave, this code means a skipped slot. It has also been seen with status 429.
QUICKNODE = Plan(15, most_accounts=5, latency=0.03, status=200, code=-32007, message=(
    "{calls}/second request limit reached - reduce calls per second or upgrade your account at quicknode.com"))
SOLANA_DEVNET = Plan(6, window=10, method="getBlock", code=429, message="Too many requests for a specific RPC call",
                     has_retry_after=True)


def rpc_error(call: dict, code: int, message: str) -> bytes:
    return json.dumps({"jsonrpc": "2.0", "error": {"code": code, "message": message}, "id": call.get("id")}).encode()


class Trip(NamedTuple):
    """One HTTP request, from its arrival until its response, with the names of its calls."""

    began: float
    ended: float
    names: list[str]


def in_sequence(trips: list[Trip]) -> list[Trip]:
    """The longest series in which each trip began after the one before it had ended.

    >>> trips = [Trip(0, 9, ["slow"]), Trip(1, 3, ["a"]), Trip(2, 4, ["beside a"]), Trip(3, 5, ["b"])]
    >>> [each.names for each in in_sequence(trips)]
    [['a'], ['b']]
    """
    series: list[Trip] = []
    for trip in sorted(trips, key=lambda each: each.ended):
        if not series or series[-1].ended <= trip.began:
            series.append(trip)
    return series


class Provider(JSONServer):
    """`served` and `refused` count calls by method, or by Tron's path. Each call in a batch counts.

    `trips` has the requests that have ended.
    """

    def __init__(self, node: Any, plan: Plan, clock: Callable[[], float] = time.monotonic) -> None:
        super().__init__()
        self.node, self.plan, self.lock, self._clock = node, plan, threading.Lock(), clock
        self.served: collections.Counter[str] = collections.Counter()
        self.refused: collections.Counter[str] = collections.Counter()
        self.trips: list[Trip] = []
        self._arrivals: collections.deque[float] = collections.deque()
        self._suspension_end = -math.inf

    def answer(self, method: str, path: str, headers: Any, body: bytes) -> tuple:
        began, request = time.monotonic(), json.loads(body or "{}")
        calls = request if isinstance(request, list) else [request]
        names = [call.get("method") or "/".join(path.split("/")[-2:]) for call in calls]
        with self.lock:
            refusal = next(filter(None, map(self._refusal, names, calls)), None)
            (self.refused if refusal else self.served).update(names)
        time.sleep(self.plan.latency)
        response = refusal or self.node.answer(method, path, headers, body)
        self.trips.append(Trip(began, time.monotonic(), names))
        return response

    def _refusal(self, name: str, call: dict) -> tuple | None:
        plan, now = self.plan, self._clock()
        if plan.method in (None, name) and not self._admits(now):
            message = plan.message.format(calls=plan.calls, seconds=math.ceil(max(0, self._suspension_end - now)))
            headers = [("Retry-After", str(math.ceil(plan.window)))] if plan.has_retry_after else []
            if plan.code:
                return plan.status, rpc_error(call, plan.code, message), *headers
            return plan.status, json.dumps({"Error": message}).encode() if message else b"", *headers
        if name == "getMultipleAccounts" and len(call["params"][0]) > plan.most_accounts:
            return 413, rpc_error(call, -32615, f"{name} is limited to a {plan.most_accounts} range, upgrade from "
                                                "discover plan at quicknode.com to increase the limit")
        return None

    def _admits(self, now: float) -> bool:
        if now < self._suspension_end:
            return False
        while self._arrivals and self._arrivals[0] <= now - self.plan.window:
            self._arrivals.popleft()
        if len(self._arrivals) >= self.plan.calls:
            self._suspension_end = now + self.plan.suspension
            return False
        self._arrivals.append(now)
        return True
