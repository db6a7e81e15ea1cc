#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Run a name server and a web server for the network tests, in the namespaces of tap-namespaces.sh.

Every name has the address of the external machine there. Every page is the address that its request came from.
"""

import http.server
import socket
import socketserver
import struct
import threading

OUTSIDE = socket.inet_aton("198.51.100.2")


class Names(socketserver.BaseRequestHandler):
    """One question (RFC 1035, 4.1)."""

    def handle(self):
        question, server = self.request
        head = question[:2] + struct.pack("!5H", 0x8180, 1, 1, 0, 0)
        record = struct.pack("!HHHIH", 0xC00C, 1, 1, 60, len(OUTSIDE)) + OUTSIDE
        server.sendto(head + question[12:] + record, self.client_address)


class Page(http.server.BaseHTTPRequestHandler):
    """One request for a page."""

    def do_GET(self):
        self.send_response(200)
        self.end_headers()
        self.wfile.write(self.client_address[0].encode())


if __name__ == "__main__":
    with socketserver.UDPServer(("", 53), Names) as names, socketserver.ThreadingTCPServer(("", 80), Page) as web:
        threading.Thread(target=names.serve_forever, daemon=True).start()
        print("ready", flush=True)
        web.serve_forever()
