# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""A relay in front of PostgreSQL, which counts round trips and makes them longer."""

import collections
import contextlib
import select
import socket
import socketserver
import threading
import time
import urllib.parse
from collections.abc import Callable, Iterator


class DatabaseRelay(socketserver.ThreadingTCPServer):
    """A round trip begins whenever a client sends after the server has. `delay` is added to each, in seconds."""

    daemon_threads = True

    def __init__(self, url: str, delay: float) -> None:
        super().__init__(("127.0.0.1", 0), socketserver.BaseRequestHandler)
        self.target, self.delay, self.trips = urllib.parse.urlsplit(url).port, delay, 0
        self.url = url.replace(f":{self.target}/", f":{self.server_address[1]}/")
        # Gives the part of a client's bytes after which the connection is cut, or None.
        self.cut: Callable[[bytes], bytes | None] = lambda _: None

    def finish_request(self, client: socket.socket, _address: object) -> None:
        with contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", self.target)) as server:
            for each in client, server:
                each.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            self._pass_on(client, server)

    def _pass_on(self, client: socket.socket, server: socket.socket) -> None:
        delayed: collections.deque[tuple[float, bytes]] = collections.deque()
        has_response = True
        while True:
            pause = max(0, delayed[0][0] - time.monotonic()) if delayed else None
            for sender in select.select([client, server], [], [], pause)[0]:
                if not (data := sender.recv(1 << 20)):
                    return
                if sender is server:
                    delayed.append((time.monotonic() + self.delay, data))
                elif (part := self.cut(data)) is not None:
                    return server.sendall(part)
                else:
                    self.trips, has_response = self.trips + has_response, False
                    server.sendall(data)
            while delayed and delayed[0][0] <= time.monotonic():
                client.sendall(delayed.popleft()[1])
                has_response = True


@contextlib.contextmanager
def relayed(url: str, delay: float = 0) -> Iterator[DatabaseRelay]:
    with DatabaseRelay(url, delay) as relay:
        threading.Thread(target=relay.serve_forever, args=[0.05], daemon=True).start()
        try:
            yield relay
        finally:
            relay.shutdown()
