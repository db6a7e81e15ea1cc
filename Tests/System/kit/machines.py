# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Instances whose processes, network and disk a test can break."""

import contextlib
import json
import pathlib
import resource
import select
import socket
import socketserver
import threading

from calls import information
from instances import Instance, ask, find_executables, free_port


class Relay(socketserver.ThreadingTCPServer):
    """Passes connections on to a port of 127.0.0.1, unless it is cut. It can listen on any loopback address."""

    daemon_threads = allow_reuse_address = True
    request_queue_size = 128

    def __init__(self, target, address=None):
        super().__init__(address or ("127.0.0.1", free_port()), None)
        self.target, self.is_cut = target, False
        self.url = f"http://{self.server_address[0]}:{self.server_address[1]}"
        threading.Thread(target=self.serve_forever, args=[0.05], daemon=True).start()

    def finish_request(self, client, _address):
        with contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", self.target)) as server:
            for each in client, server:
                each.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            while True:
                for sender in select.select([client, server], [], [])[0]:
                    if self.is_cut or not (data := sender.recv(65536)):
                        return
                    (server if sender is client else client).sendall(data)


class Machine(Instance):
    """Members and peers reach it at its url, through a relay. A thief, and the test, also reach its port."""

    def __init__(self, name, folder, stack):
        self.log = pathlib.Path(folder, f"{name}.jsonl")
        super().__init__(name, folder, find_executables(), {
            "ENCLAVE_REHEARSE_PRODUCTION": "true", "AUDIT_FILE": str(self.log)})
        self.relay = stack.enter_context(Relay(self.port))
        stack.callback(self.relay.shutdown)
        stack.callback(self.end)
        self.url, self.is_full, self.rotations = self.relay.url, False, 0
        self.share_givers = set()  # to its present enclave

    def __repr__(self):
        return self.name

    @property
    def is_reachable(self):
        return "gateway" in self.processes and not self.relay.is_cut

    @property
    def is_locked(self):
        """Whether its enclave is known to lack the key."""
        return information(self).get("state", "ApplicationReady") != "ApplicationReady"

    @property
    def status(self):
        """Of its run; empty if it gives none."""
        code, _, body = ask(self.port, "GET", "/budgets", headers={"Renclave-Passed": "1"})
        return json.loads(json.loads(body)["runs"][0]["text"]) if code == 200 else {}

    @property
    def freezes(self):
        """The open and the ended ones that its run knows, each as its author and time; None if it gives no status."""
        log = self.status.get("freeze_log")
        return log and [{(each["by"], each["since_ms"]) for each in log[kind]} for kind in ("open", "ended")]

    def lose_freeze_files(self):
        for file in self.log.parent.glob(f"{self.log.name}.freeze*"):
            file.unlink()

    @property
    def logs(self):
        return [*(f"{self.log}.{number}" for number in range(self.rotations)), str(self.log)]

    def revive(self):
        """Start what does not run."""
        if "enclave" not in self.processes:
            self.share_givers = set()
            self.start("enclave")
        if "gateway" not in self.processes:
            self.is_full = False
            self.start("gateway")
        self.wait(lambda: "state" in information(self))

    def end(self, *names, is_planned=False):
        """End these processes, by default both, if they run."""
        if running := [name for name in names or ("enclave", "gateway") if name in self.processes]:
            (self.stop if is_planned else self.kill)(*running)

    def erase(self):
        """End its enclave, and with it any grant."""
        self.end("enclave")

    def fill_disk(self, is_full=True):
        if "gateway" in self.processes:
            self.is_full = is_full
            room = self.log.stat().st_size if is_full else resource.RLIM_INFINITY
            resource.prlimit(self.processes["gateway"].pid, resource.RLIMIT_FSIZE, (room, resource.RLIM_INFINITY))

    def rotate_log(self):
        self.end("gateway", is_planned=True)
        self.log.rename(f"{self.log}.{self.rotations}")
        self.rotations += 1
        self.revive()
