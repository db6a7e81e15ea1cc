#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""An EVM node that has only its first block. That is enough to start a signer in test-compose.sh.

    docker/scripts/idle-node.py ADDRESS PORT
"""

import http.server
import json
import sys

BLOCK = {"number": "0x0", "hash": "0x" + 64 * "1", "parentHash": "0x" + 64 * "0", "timestamp": "0x1",
         "baseFeePerGas": "0x1", "transactions": []}
RESULTS = {"eth_chainId": "0x1", "eth_getBlockByNumber": BLOCK}


class Node(http.server.BaseHTTPRequestHandler):
    def do_POST(self):  # the name that the library requires
        call = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        body = json.dumps({"jsonrpc": "2.0", "id": call["id"], "result": RESULTS.get(call["method"], "0x0")}).encode()
        self.send_response(200)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_):
        pass


if __name__ == "__main__":
    http.server.ThreadingHTTPServer((sys.argv[1], int(sys.argv[2])), Node).serve_forever()
