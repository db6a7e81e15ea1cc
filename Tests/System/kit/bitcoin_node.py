# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""A real Bitcoin node in regtest. It has no network, and answers only on 127.0.0.1."""

import base64
import json

from instances import Server, ask

OFFLINE = ["-regtest", "-networkactive=0", "-listen=0", "-listenonion=0", "-discover=0", "-dns=0", "-dnsseed=0",
           "-fixedseeds=0", "-natpmp=0", "-connect=0", "-rpcbind=127.0.0.1", "-rpcallowip=127.0.0.1"]


class NodeError(Exception):
    pass


class BitcoinNode(Server):
    """Its data and its log are in the folder. The settings are its environment, which its signer inherits."""

    def __init__(self, program, folder, *flags, settings=None):
        super().__init__("bitcoind", folder, {}, settings or {})
        self.commands["node"] = [program, *OFFLINE, f"-datadir={folder}", f"-rpcport={self.port}", "-rpcuser=test",
                                 "-rpcpassword=test", *flags]

    def call(self, method, *parameters, wallet="", **named):
        _, _, answer = ask(self.port, "POST", f"/wallet/{wallet}" if wallet else "/",
                           json.dumps({"method": method, "params": named or parameters, "id": 1}),
                           {"Authorization": "Basic " + base64.b64encode(b"test:test").decode()})
        answer = json.loads(answer or '{"error": "no answer"}')
        if answer["error"]:
            raise NodeError(answer["error"])
        return answer["result"]

    def is_ready(self):
        try:
            return self.call("getblockcount") >= 0
        except NodeError:
            return False
