# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Measure genesis and share injection over REST.

Every run uses a new enclave, the same gateway, and a connection that is already in use. The members' work is not
measured.
"""

import argparse
import json
import pathlib
import re
import socket
from statistics import median
from time import perf_counter

from instances import PATIENCE, Failure, Instance, Quorum, ask, wait_until

# Members, threshold and runs.
CEREMONIES = ((255, 100, 3), (7, 7, 9), (3, 2, 15))
HEAD = re.compile(rb"HTTP/1\.1 (\d+) .*?\r\ncontent-length: (\d+).*?\r\n\r\n", re.DOTALL | re.IGNORECASE)


def exchange(connection, method, path, body=None):
    """Return the milliseconds from the first byte of the request to the last byte of the answer, status and body."""
    content = b"" if body is None else json.dumps(body).encode()
    request = (f"{method} {path} HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\n"
               f"Content-Length: {len(content)}\r\n\r\n").encode() + content
    answer, head = b"", None
    began = perf_counter()
    connection.sendall(request)
    while not head or len(answer) < head.end() + int(head[2]):
        part = connection.recv(1 << 16)
        ended = perf_counter()
        if not part:
            raise Failure(f"the gateway closed the connection during {path}")
        answer += part
        head = head or HEAD.match(answer)
    return (ended - began) * 1000, int(head[1]), answer[head.end():]


def call(instance, name, body):
    """Make one call, which must succeed. Return its milliseconds and the answer."""
    with socket.create_connection(("127.0.0.1", instance.port), timeout=PATIENCE) as connection:
        connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        # Each event loop of the gateway has its own connection to the enclave. This one must work.
        wait_until("the gateway reaches the enclave", lambda: exchange(connection, "GET", "/readyz")[1] == 200)
        taken, status, answer = exchange(connection, "POST", f"/enclave/{name}", body)
    if status != 200:
        raise Failure(f"{name} answered {status}: {answer[:500]}")
    return taken, json.loads(answer)


def restart_enclave(instance):
    instance.stop("enclave")
    instance.start("enclave")


def describe(name: str, taken: list[float]) -> dict[str, float]:
    """The figure of one step, from the milliseconds of its runs."""
    print(f"{name:24} {len(taken):4} runs, median {median(taken):8.2f} ms, longest {max(taken):8.2f} ms", flush=True)
    return {f"{name}_ms": median(taken)}


def hold_ceremonies(instance: Instance, quorum: Quorum, threshold: int, runs: int) -> dict[str, list[float]]:
    """Hold ceremonies with these members. Return the milliseconds of each run of each step."""
    request = json.loads(quorum.request.read_text("utf-8"))
    namespace = {name: request["parameters"][name] for name in ("namespace_name", "namespace_nonce")}

    def hold_genesis():
        restart_enclave(instance)
        return call(instance, "genesis-boot", request)[0]

    taken = {"genesis": [hold_genesis() for _ in range(runs)]}
    genesis = json.loads(ask(instance.port, "GET", "/enclave/genesis")[2])
    file, answer_file = quorum.folder / "genesis.json", quorum.folder / "boot.json"
    file.write_text(json.dumps(genesis), "utf-8")
    manifest = {name: genesis[name] for name in ("manifest_envelope", "share_commitments")}

    def inject() -> float:
        restart_enclave(instance)
        answer_file.write_text(json.dumps(call(instance, "boot-standard", manifest)[1]), "utf-8")
        shares = [json.loads(quorum.run(
            "renclave", "share", "seal", "--key", quorum.keys / f"member{number}.secret", "--alias", f"member{number}",
            "--genesis", file, "--json", "--manifest", file, "--answer", answer_file, "--insecure-development"))
            for number in range(1, threshold + 1)]
        milliseconds, answer = call(instance, "inject-shares", {**namespace, "shares": shares})
        if not answer["success"]:
            raise Failure(f"the shares of {quorum.folder.name} did not restore the key")
        return milliseconds

    return taken | {"shares": [inject() for _ in range(runs)]}


def measure(chosen: argparse.Namespace, folder: pathlib.Path) -> dict:
    figures = {}
    with Instance("ceremony", folder, chosen.bin_dir).running() as instance:
        for members, threshold, runs in CEREMONIES:
            ceremony = f"{threshold}of{members}"
            quorum = Quorum(ceremony, folder, chosen.bin_dir, threshold, members)
            for name, taken in hold_ceremonies(instance, quorum, threshold, runs).items():
                figures |= describe(f"{name}_{ceremony}", taken)
    return figures
