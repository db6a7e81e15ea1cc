# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Measure key forwarding over REST, and how soon a new instance gets the key by itself.

Every run uses a new target enclave. The source and both gateways stay the same.
"""

import json
from statistics import median

from bench_ceremony import call, describe, floor_now, quiet_runs, restart_enclave
from bench_ratios import Ratio
from bench_seeds import start_ms
from instances import Instance, Quorum, ask

RUNS = 120
JOINS = 11

# The curve operations of each call. Export: the signatures in the attestation document (its own, those of four
# certificates, and the root's), the attested key's two points, the envelope's ephemeral key and agreement, and a
# signature with the quorum key. Injection: that signature, the envelope's point and agreement, and the two points of
# the key.
EXPORT = {"p384_verification": 6, "point_check": 2, "key_generation": 1, "agreement": 1, "signature": 1}
INJECTION = {"verification": 1, "point_check": 1, "agreement": 1, "key_generation": 2}
BOTH = {name: EXPORT.get(name, 0) + INJECTION.get(name, 0) for name in EXPORT | INJECTION}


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


def measure(chosen, folder):
    source, target = (Instance(name, folder, chosen.bin_dir) for name in ("source", "target"))
    with source.running(), target.running():
        quorum = Quorum("forwarding", folder, chosen.bin_dir)
        settings = {"EXPECTED_QUORUM_KEY": quorum.create_key(source.url), "READY_STATE": "ApplicationReady",
                    "PEERS": f"{source.url},{target.url}"}
        manifest = json.loads(ask(source.port, "GET", "/enclave/manifest")[2])
        runs = quiet_runs(RUNS, lambda: (*forward(source, target, manifest), floor_now(quorum)))
        joins = [start_ms(Instance("joiner", folder, chosen.bin_dir, settings)) for _ in range(JOINS)]
    steps = [describe("export", [(export, floor) for export, _, floor in runs], EXPORT),
             describe("injection", [(injection, floor) for _, injection, floor in runs], INJECTION),
             describe("both", [(export + injection, floor) for export, injection, floor in runs], BOTH)]
    documents = [(floor["document_verification"], floor["p384_verification"]) for _, _, floor in runs]
    figures = {"forwarding_steps": steps, "join_ms": median(joins), "join_ms_each": joins,
               "documents_per_second": 1000 / median(whole for whole, _ in documents),
               "document_ratio": Ratio(whole / (6 * one) for whole, one in documents)}
    for step in steps:
        figures |= {f"forwarding_{step['step']}_{name}": step[name] for name in ("p50_ms", "p99_ms", "ratio")}
    print(f"a new instance has the key {median(joins):.0f} ms after its start, at most {max(joins):.0f} ms")
    return figures
