# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Run three instances that share a key behind HAProxy, and put load on them, for tests and benchmarks."""

import contextlib
import csv
import http.client
import json
import socket
import threading
import uuid

from instances import PATIENCE, ROOT, Failure, Instance, Quorum, Server, ask, free_port, wait_until

SEED = json.dumps({"seed_type": "wallet", "seed_data": "fleet"})


def phrase(server):
    """The phrase that an instance derives for a wallet. It shows which key the instance has."""
    status, _, body = ask(server.port, "POST", "/generate-seed", SEED)
    if status != 200:
        raise Failure(f"{server.name} answered {status}, not a derived seed: {body[:200]}")
    return json.loads(body)["seed_phrase"]


class Balancer(Server):
    """HAProxy with the operators' configuration, except for the addresses."""

    def __init__(self, folder, instances):
        self._socket = str(folder / "haproxy.admin")
        command = ["haproxy", "-db", "-f", ROOT / "packaging/haproxy/haproxy.cfg"]
        super().__init__("haproxy", folder, {"haproxy": command}, {"FLEET_UNPRIVILEGED": "1"})
        self.settings |= {"FLEET_SOCKET": self._socket, "FLEET_BIND": f"127.0.0.1:{self.port}",
                          "FLEET_METRICS": f"127.0.0.1:{free_port()}"}
        self.settings |= {f"FLEET_{each.name.upper()}": f"127.0.0.1:{each.port}" for each in instances}

    def command(self, text):
        """Send a command to the admin socket, and return the answer."""
        with socket.socket(socket.AF_UNIX) as connection:
            connection.connect(self._socket)
            connection.sendall(f"{text}\n".encode())
            return connection.makefile().read()

    def statistics(self, name="BACKEND"):
        """The columns of `show stat` for an instance, or for all together."""
        rows = csv.DictReader(self.command("show stat fleet 6 -1").removeprefix("# ").splitlines())
        return next(row for row in rows if row["svname"] == name)

    def uses(self, instance):
        return self.statistics(instance.name)["status"].startswith("UP")


class Fleet:
    """The instances and the load balancer."""

    def __init__(self, folder, bin_dir):
        self.quorum = Quorum("fleet", folder, bin_dir)
        self.instances = [Instance(f"tee{number}", folder, bin_dir) for number in (1, 2, 3)]
        self.balancer = Balancer(folder, self.instances)
        self.fingerprint = None

    @contextlib.contextmanager
    def running(self):
        """Set up the fleet as docs/operating/haproxy.md describes it, and stop it at the end of the context."""
        first, *others = self.instances
        try:
            first.start()
            first.wait()
            if self.quorum.ceremony.exists():
                self.quorum.restore_key(first.url)
            else:
                self.quorum.create_key(first.url)
            self.fingerprint = json.loads(ask(first.port, "GET", "/enclave/info")[2])["quorum_key_fingerprint"]
            for instance in self.instances:
                instance.settings |= {"READY_STATE": "ApplicationReady", "EXPECTED_QUORUM_KEY": self.fingerprint,
                                      "PEERS": ",".join(each.url for each in self.instances)}
            first.stop("gateway")
            first.start("gateway")
            for server in (*others, self.balancer):
                server.start()
            self.balancer.wait()
            for instance in self.instances:
                self.wait_for(instance)
            yield self
        finally:
            for server in (self.balancer, *self.instances):
                server.stop()

    def wait_for(self, instance):
        """Wait until the instance is ready, and HAProxy uses it."""
        instance.wait()
        wait_until(f"HAProxy uses {instance.name}", lambda: self.balancer.uses(instance))


@contextlib.contextmanager
def load(server, pause=0.01):
    """Let eight clients request the same derived seed until the context ends, without retries. Yields a list that gets
    the result of each request: None, or what went wrong."""
    results, expected, end = [], phrase(server).encode(), threading.Event()

    def request_seeds():
        connection = http.client.HTTPConnection("127.0.0.1", server.port, timeout=PATIENCE)
        while not end.wait(pause):
            identifier = str(uuid.uuid4())
            try:
                connection.request("POST", "/generate-seed", SEED,
                                   {"Content-Type": "application/json", "X-Request-Id": identifier})
                answer = connection.getresponse()
                body = answer.read()
                is_right = answer.status == 200 and answer.headers["X-Request-Id"] == identifier and expected in body
                results.append(None if is_right else f"{identifier}: {answer.status}, {body[:200]}")
            except (OSError, http.client.HTTPException) as failure:
                connection.close()  # the next request opens it again
                results.append(f"{identifier}: {failure!r}")

    clients = [threading.Thread(target=request_seeds) for _ in range(8)]
    try:
        for client in clients:
            client.start()
        wait_until("load", lambda: len(results) > len(clients))
        yield results
    finally:
        end.set()
        for client in clients:
            client.join()
