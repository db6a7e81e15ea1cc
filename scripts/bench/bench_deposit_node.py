# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""A front for a mock node, which is cheap for 100,000 empty addresses, and divides a signer's calls into rounds."""

import collections
import dataclasses
import http.client
import io
import json
import socketserver
import threading
import time
from collections.abc import Callable

from http_double import JSONServer
from instances import LONG_PATIENCE, wait_until
from ledgers import EVM, Ledger, Solana

ROUND = 3  # seconds from the start of one to that of the next
BALANCE_OF, SOLANA_CLOCK = "70a08231", "SysvarC1ock11111111111111111111111111111111"


@dataclasses.dataclass
class Round:
    """All calls until the next round. Each call in a batch counts."""

    began: float
    cpu_seconds: float  # the signer's, at its start
    has_moved: bool  # the final block
    calls: collections.Counter[str] = dataclasses.field(default_factory=collections.Counter)
    requests: int = 0
    accounts: list[str] = dataclasses.field(default_factory=list)  # one for each request of a balance


class Handler(socketserver.StreamRequestHandler):
    """Parsing the headers would take most of the time of a balance."""

    disable_nagle_algorithm = True

    def handle(self) -> None:
        while line := self.rfile.readline():
            head = b"".join(iter(lambda: self.rfile.readline().removeprefix(b"\r\n"), b""))
            length = head.lower().partition(b"content-length:")[2].partition(b"\r")[0]
            status, body = self.server.respond(line.split()[1].decode(), head, self.rfile.read(int(length or 0)))
            self.wfile.write(b"HTTP/1.1 %d OK\r\nContent-Length: %d\r\n\r\n%b" % (status, len(body), body))


class DepositNode(JSONServer):
    """It responds itself for the token balance of any address but the `funded` ones. The mock does all else.

    A round begins when the signer asks for the final block, once most of a round's time has passed. `before_round` gets
    its number, and returns whether it has moved the final block.
    """

    Handler = Handler

    def __init__(self, ledger: Ledger) -> None:
        super().__init__()
        self.ledger, self.lock = ledger, threading.Lock()
        self.funded: set[str] = set()  # the last 40 hexadecimal digits of their balanceOf calls
        self.rounds = [Round(0, 0, False)]
        self.before_round: Callable[[int], bool] = lambda _number: False
        self.cpu_seconds: Callable[[], float] = lambda: 0

    def respond(self, path: str, head: bytes, body: bytes) -> tuple[int, bytes]:
        request = json.loads(body or "{}")
        calls = request if isinstance(request, list) else [request]
        names = [call.get("method") or "/".join(path.split("/")[-2:]) for call in calls]
        accounts = self._accounts(names[0], calls[0])
        with self.lock:
            is_due = time.monotonic() - self.rounds[-1].began > 0.6 * ROUND
            if is_due and self._asks_for_final_block(names[0], calls[0]):
                self.rounds.append(Round(time.monotonic(), self.cpu_seconds(), self.before_round(len(self.rounds))))
            current = self.rounds[-1]
            current.calls.update(names)
            current.requests += 1
            current.accounts += accounts
        if accounts and accounts[0] not in self.funded and not isinstance(self.ledger, Solana):
            return 200, json.dumps(self._empty_balance(request)).encode()
        self.ledger.node.calls.clear()  # It would keep every filter.
        return self.ledger.node.answer("POST", path, http.client.parse_headers(io.BytesIO(head)), body)

    @staticmethod
    def _asks_for_final_block(name: str, call: dict) -> bool:
        first = (call.get("params") or [None])[0]
        return (name == "walletsolidity/getblock" and "id_or_num" not in call) or (name, first) in (
            ("eth_getBlockByNumber", "finalized"), ("getMultipleAccounts", [SOLANA_CLOCK]))

    @staticmethod
    def _accounts(name: str, call: dict) -> list[str]:
        if name == "getMultipleAccounts":
            return [each for each in call["params"][0] if each != SOLANA_CLOCK]
        data = (call["params"][0] if name == "eth_call" else call).get("data", "").removeprefix("0x")
        return [data[-40:]] if data.startswith(BALANCE_OF) else []

    def _empty_balance(self, call: dict) -> dict:
        if not isinstance(self.ledger, EVM):
            return {"result": {"result": True}, "constant_result": ["00" * 32]}
        node, tag = self.ledger.node, call["params"][1]
        if tag.startswith("0x") and int(tag, 16) < node.chain.head.number - node.kept_states:
            outcome = {"error": {"code": -32000, "message": f"historical state {'00' * 32} is not available"}}
        else:
            outcome = {"result": "0x" + "00" * 32}
        return {"jsonrpc": "2.0", "id": call["id"]} | outcome

    def next_rounds(self, count: int) -> list[Round]:
        """Wait for this many whole rounds. The list also has the one that has begun after them."""
        first = len(self.rounds)
        wait_until(f"{count} rounds have passed", lambda: len(self.rounds) > first + count, 0.1, LONG_PATIENCE)
        return self.rounds[first:first + count + 1]
