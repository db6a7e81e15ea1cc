#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Carries TCP connections between the loopback of this machine and that of a guest without a network device.

    scripts/machine/tunnel.py LINK LISTEN_PORT TARGET_PORT

It runs on both sides, with the two ports swapped. LINK is a serial port: QEMU's Unix socket here, and the device in the
guest. A connection to LISTEN_PORT comes out on the other side, which connects only to its own TARGET_PORT.
"""

import contextlib
import itertools
import os
import pathlib
import socket
import struct
import sys
import threading

# Kind, port, number of the connection, length of the data.
HEADER = struct.Struct("!BHII")
OPEN, DATA, CLOSE = range(3)


class Tunnel:
    def __init__(self, link: int) -> None:
        self._incoming, self._outgoing = os.fdopen(link, "rb"), os.fdopen(os.dup(link), "wb")
        self._lock = threading.Lock()
        self._connections: dict[tuple[int, int], socket.socket] = {}

    def listen(self, port: int) -> None:
        with socket.create_server(("127.0.0.1", port)) as listener:
            for number in itertools.count():
                connection = self._connections[port, number] = listener.accept()[0]
                self._send(OPEN, (port, number))
                threading.Thread(target=self._forward, args=((port, number), connection), daemon=True).start()

    def receive(self, target_port: int) -> None:
        """Runs until the link ends."""
        while len(header := self._incoming.read(HEADER.size)) == HEADER.size:
            kind, port, number, length = HEADER.unpack(header)
            key, data = (port, number), self._incoming.read(length)
            if kind == OPEN:
                self._connect(key, target_port)
            elif connection := self._connections.get(key):
                with contextlib.suppress(OSError):  # its own thread reports the end
                    if kind == DATA:
                        connection.sendall(data)
                    else:
                        connection.shutdown(socket.SHUT_RDWR)

    def _connect(self, key: tuple[int, int], port: int) -> None:
        try:
            connection = self._connections[key] = socket.create_connection(("127.0.0.1", port))
        except OSError:
            self._send(CLOSE, key)
        else:
            threading.Thread(target=self._forward, args=(key, connection), daemon=True).start()

    def _forward(self, key: tuple[int, int], connection: socket.socket) -> None:
        with connection, contextlib.suppress(OSError):
            connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            while data := connection.recv(16384):
                self._send(DATA, key, data)
        del self._connections[key]
        self._send(CLOSE, key)

    def _send(self, kind: int, key: tuple[int, int], data: bytes = b"") -> None:
        with self._lock:
            self._outgoing.write(HEADER.pack(kind, *key, len(data)) + data)
            self._outgoing.flush()


def open_link(path: str) -> int:
    if not pathlib.Path(path).is_socket():
        return os.open(path, os.O_RDWR)
    link = socket.socket(socket.AF_UNIX)
    link.connect(path)
    return link.detach()


if __name__ == "__main__":
    if len(sys.argv) != 4:
        sys.exit(__doc__)
    tunnel = Tunnel(open_link(sys.argv[1]))
    threading.Thread(target=tunnel.listen, args=(int(sys.argv[2]),), daemon=True).start()
    tunnel.receive(int(sys.argv[3]))
