# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Measure key forwarding over REST, and how soon a new instance is ready, without the key and with it.

Every run uses a new target enclave. The source and both gateways stay the same.
"""

import argparse
import json
import pathlib
import socket
import time

from bench_ceremony import call, describe, restart_enclave
from instances import SHORTEST_PAUSE, Instance, Quorum, ask

RUNS = 15


def start_ms(instance: Instance) -> float:
    """Milliseconds from the start of both processes until they are ready.

    It asks over one plain socket, because an HTTP client would take much of the CPU that the start needs."""
    def is_ready() -> bool:
        connection.sendall(b"HEAD /readyz HTTP/1.1\r\nHost: localhost\r\n\r\n")
        return connection.recv(4096).startswith(b"HTTP/1.1 200")

    began = time.perf_counter()
    try:
        instance.start()
        with socket.socket() as connection:
            instance.wait(lambda: connection.connect_ex(("127.0.0.1", instance.port)) == 0, SHORTEST_PAUSE)
            instance.wait(is_ready, SHORTEST_PAUSE)
            return (time.perf_counter() - began) * 1000
    finally:
        instance.stop()


def forward(source, target, manifest):
    """Forward the key to a new enclave. Return the milliseconds of the export and of the injection."""
    def result(instance, name, body):
        taken, answer = call(instance, name, body)
        return taken, next(iter(answer["result"].values()))

    restart_enclave(target)
    result(target, "share-manifest", {name: manifest[name] for name in ("manifest_envelope", "share_commitments")})
    nonce = result(source, "export-challenge", {})[1]["nonce"]
    document = result(target, "generate-attestation", {"nonce": nonce})[1]["attestation_doc"]
    export, key = result(source, "export-key", {"manifest_envelope": manifest["manifest_envelope"],
                                                "attestation_doc": document})
    return export, result(target, "inject-key", key)[0]


def measure(chosen: argparse.Namespace, folder: pathlib.Path) -> dict:
    starts = [start_ms(Instance("alone", folder, chosen.bin_dir)) for _ in range(RUNS)]
    source, target = (Instance(name, folder, chosen.bin_dir) for name in ("source", "target"))
    with source.running(), target.running():
        quorum = Quorum("forwarding", folder, chosen.bin_dir)
        settings = {"EXPECTED_QUORUM_KEY": quorum.create_key(source.url), "READY_STATE": "ApplicationReady",
                    "PEERS": f"{source.url},{target.url}"}
        manifest = json.loads(ask(source.port, "GET", "/enclave/manifest")[2])
        exports, injections = zip(*(forward(source, target, manifest) for _ in range(RUNS)), strict=True)
        joins = [start_ms(Instance("joiner", folder, chosen.bin_dir, settings)) for _ in range(RUNS)]
    return (describe("startup", starts) | describe("export", exports) | describe("injection", injections)
            | describe("join", joins))
