# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Makes requests for a signature overlap at the gateway for certain, whatever the machine's speed."""

import collections
import contextlib
import http.client
import json
import pathlib
import re
import subprocess
import threading

from fleet_faults import paused
from instances import PATIENCE, wait_until
from json_servers import HostileGateway

POSITION = "Renclave-Position"


def is_idle(process: subprocess.Popen) -> bool:
    """Whether all its threads sleep, and none has run between two looks."""
    def look() -> list[list[str]]:
        return [re.findall(r"(?m)^(?:State|voluntary_ctxt_switches):\s+(\S+)", each.read_text())
                for each in pathlib.Path(f"/proc/{process.pid}/task").glob("*/status")]

    with contextlib.suppress(OSError):  # a thread has ended
        return (threads := look()) == look() and all(state == "S" for state, *_ in threads)
    return False


class Overlap:
    """Holds the first `count` requests with a position on each chain. The gateway then gets them while its enclave is
    paused, so it has judged them all before the first signature.

    Nothing may have been signed for the wallet yet, so that each of these positions is acceptable.
    """

    def __init__(self, proxy: HostileGateway, count: int) -> None:
        self.chains: list[str] = []  # on which that has happened
        self._instance, self._count, self._forward = proxy.instance, count, proxy.forward
        self._held: dict[str, list] = collections.defaultdict(list)
        self._changed = threading.Condition()
        proxy.forward = self._hold

    def _hold(self, method: str, path: str, body: bytes, headers: dict) -> tuple[int, bytes]:
        if path != "/sign" or POSITION not in headers:
            return self._forward(method, path, body, headers)
        chain, _, *positions = headers[POSITION].split()
        if chain not in self.chains and json.loads(body).get("dry_run"):
            del headers[POSITION]  # or it would outdate the other positions
        elif positions and (response := self._join(chain, body, headers)):
            return response
        return self._forward(method, path, body, headers)

    def _join(self, chain: str, body: bytes, headers: dict) -> tuple[int, bytes] | None:
        """None if it's too late."""
        with contextlib.closing(http.client.HTTPConnection(
                "127.0.0.1", self._instance.port, timeout=PATIENCE)) as connection:
            with self._changed:
                if chain in self.chains:
                    return None
                self._held[chain].append((connection, body, headers))
                if len(self._held[chain]) == self._count:
                    self._release(chain)
                assert self._changed.wait_for(lambda: chain in self.chains, PATIENCE)
            response = connection.getresponse()
            return response.status, response.read()

    def _release(self, chain: str) -> None:
        with paused(self._instance.processes["enclave"]):
            for connection, body, headers in self._held[chain]:
                connection.request("POST", "/sign", body, headers | {"Content-Type": "application/json"})
            wait_until("the gateway has read the requests", lambda: is_idle(self._instance.processes["gateway"]))
        self.chains.append(chain)
        self._changed.notify_all()
