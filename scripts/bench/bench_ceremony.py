# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Measure genesis and share injection over REST, and compare them with the curve operations that they need.

Every run uses a new enclave, the same gateway, and a connection that is already in use. `curve-floor` measures the
operations alone, at the same time. The members' work is not measured.
"""

import json
import re
import socket
from statistics import median
from time import perf_counter

from bench_load import DERIVED_SEED, Load, compare, least_disturbed, print_runs, ratio
from bench_ratios import Ratio
from instances import PATIENCE, Failure, Instance, Quorum, ask, wait_until

# Members, threshold and runs. After the last ceremony, the instance has a key for the derived seeds.
CEREMONIES = ((255, 100, 3), (7, 7, 15), (3, 2, 30))
HEAD = re.compile(rb"HTTP/1\.1 (\d+) .*?\r\ncontent-length: (\d+).*?\r\n\r\n", re.DOTALL | re.IGNORECASE)


def ceremony_operations(members, threshold):
    """Count the operations of each step, with the same members in both sets and without a recovery key."""
    envelopes = members + 1  # a sealed share for each member, and a sealed test message
    return {
        # Generations: two points each for the quorum, setup and live key, and an ephemeral key for each envelope.
        # Signatures: the commitments and the test message. Checks: two for each member in each set, and two for the
        # quorum key in its manifest. The attestation document has a signature on P-384.
        "genesis": {"key_generation": 6 + envelopes, "agreement": envelopes, "signature": 2,
                    "point_check": 4 * members + 2, "p384_signature": 1},
        # Two points for the restored key. For each share: its approval, the envelope's point, and an agreement.
        "inject_sealed": {"key_generation": 2, "agreement": threshold, "verification": threshold,
                          "point_check": threshold},
        "inject": {"key_generation": 2},
    }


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


def floor_now(quorum):
    """The milliseconds of each curve operation at this moment."""
    said = quorum.run("curve-floor")
    return {name: microseconds / 1000 for name, microseconds in json.loads(said).items()}


def quiet_runs(count, run):
    """The results of the runs that the host disturbed least, of up to three times as many."""
    kept = least_disturbed(count, 3 * count, lambda: {"run": {"errors": 0, "result": run()}})
    return [each["run"]["result"] for each in kept]


def describe(name, pairs, operations):
    """The figures of one step. Each pair has the milliseconds of one run, and the floor right after it."""
    taken = [each for each, _ in pairs]
    floors = [sum(count * floor[operation] for operation, count in operations.items()) for _, floor in pairs]
    floor_ms = median(floors)
    step = {"step": name, "runs": len(taken), "p50_ms": median(taken), "p99_ms": max(taken), "floor_ms": floor_ms,
            "ratio": Ratio(each / floor for each, floor in zip(taken, floors)), "ms_each": taken}
    print(f"{name:24} {len(taken):4} runs, p50 {step['p50_ms']:8.2f} ms, p99 {step['p99_ms']:8.2f} ms,"
          f" curve operations {floor_ms:8.2f} ms, ratio {step['ratio']:6.2f}", flush=True)
    return step


def hold_ceremonies(instance, quorum, threshold, runs):
    """Hold ceremonies with these members. Return the milliseconds and the floor of each run of each step."""
    request = json.loads(quorum.request.read_text("utf-8"))
    namespace = {name: request["parameters"][name] for name in ("namespace_name", "namespace_nonce")}

    def hold_genesis():
        restart_enclave(instance)
        return call(instance, "genesis-boot", request)[0], floor_now(quorum)

    # Single runs differ by a quarter, and this ratio must show a change of a tenth.
    taken = {"genesis": quiet_runs(4 * runs, hold_genesis)}
    genesis = json.loads(ask(instance.port, "GET", "/enclave/genesis")[2])
    file, answer_file = quorum.folder / "genesis.json", quorum.folder / "boot.json"
    file.write_text(json.dumps(genesis), "utf-8")
    manifest = {name: genesis[name] for name in ("manifest_envelope", "share_commitments")}

    def shares(command, *options):
        """What this command makes of the shares of enough members."""
        return [json.loads(quorum.run("renclave", "share", command, "--key", quorum.keys / f"member{number}.secret",
                                      "--alias", f"member{number}", "--genesis", file, "--json", *options))
                for number in range(1, threshold + 1)]

    plain = [{"member_alias": f"member{number}", "decrypted_share": share}
             for number, share in enumerate(shares("decrypt"), 1)]

    def inject(is_sealed):
        restart_enclave(instance)
        answer_file.write_text(json.dumps(call(instance, "boot-standard", manifest)[1]), "utf-8")
        sealing = ("seal", "--manifest", file, "--answer", answer_file, "--insecure-development")
        brought = shares(*sealing) if is_sealed else plain
        milliseconds, answer = call(instance, "inject-shares", {**namespace, "shares": brought})
        if not answer["success"]:
            raise Failure(f"the shares of {quorum.folder.name} did not restore the key")
        return milliseconds, floor_now(quorum)

    return taken | {"inject_sealed": quiet_runs(runs, lambda: inject(True)),
                    "inject": quiet_runs(runs, lambda: inject(False))}


def measure(chosen, folder):
    """Measure ceremonies, and then derived seeds, on one instance."""
    figures = {"ceremony_steps": []}
    with Instance("ceremony", folder, chosen.bin_dir).running() as instance:
        for members, threshold, runs in CEREMONIES:
            ceremony = f"{threshold}of{members}"
            quorum = Quorum(ceremony, folder, chosen.bin_dir, threshold, members)
            operations = ceremony_operations(members, threshold)
            for name, taken in hold_ceremonies(instance, quorum, threshold, runs).items():
                step = describe(f"{name}_{ceremony}", taken, operations[name])
                figures["ceremony_steps"].append(step)
                figures |= {f"{name}_{ceremony}_ms": step["p50_ms"], f"{name}_{ceremony}_p99_ms": step["p99_ms"],
                            f"{name}_{ceremony}_rest_ms": step["p50_ms"] - step["floor_ms"],
                            f"{name}_{ceremony}_ratio": step["ratio"]}
        runs = compare({"derived": Load([instance], body=DERIVED_SEED), "random": Load([instance])},
                       chosen.rounds, chosen.seconds)
    print_runs(runs)
    return figures | {
        "derived_over_random_c32": ratio(runs["derived"], runs["random"]),
        "derived_per_second_c32": median(run["per_second"] for run in runs["derived"]),
        "random_per_second_c32": median(run["per_second"] for run in runs["random"]),
        "derived_errors": sum(run["errors"] for each in runs.values() for run in each),
    }
