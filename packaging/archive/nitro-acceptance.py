#!/usr/bin/python3
# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Try renclave's image on this Nitro parent with a throwaway key, and write a report without secrets.

It refuses to start while any enclave or renclave-host.service is running. It starts its own enclave and gateway, and
removes them at the end. It uses none of the installation's settings, tokens, peers and logs.

Exit status: 0 all passed, 1 something failed, 2 it refused to start, 3 nothing failed but something was not tried.
"""

# Amazon Linux 2023 has Python 3.9. Use nothing newer, and only its standard library.
from __future__ import annotations

import argparse
import concurrent.futures
import contextlib
import http.client
import json
import os
import pathlib
import re
import signal
import socket
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable

PREFIX = pathlib.Path("/usr/local")
UNIT = PREFIX / "lib/systemd/system/renclave-host.service"
# Not the installation's 16: its gateway would fetch the real key from its peers for an enclave there.
CID, PORT, CLOSED_PORT = 7016, 5000, 5999
AWS_ROOT = "641a0321a3e244efe456463195d606317ed7cdcc3c1756e09893f3c68f79bb5b"
PATIENCE = 300  # seconds
QUORUM, MEMBERS = "acceptance.quorum", ("alice", "bob")
PASSED, FAILED, NOT_TRIED = "passed", "FAILED", "not tried"
# Tokens, keys and hashes, and the names of the instance, its enclaves and its role.
PRIVATE = re.compile(r"rt1_\w+|[0-9A-Za-z+_=]{32,}|\bi-[0-9a-f]{8,}[-\w]*|arn:\S+")


class Failure(Exception):
    """What went wrong."""


class NotTried(Exception):
    """Why a check proves nothing on this machine."""


def require(condition: object, otherwise: str) -> None:
    if not condition:
        raise Failure(otherwise)


def require_nitro(otherwise: str = "it ran, but not on Nitro") -> None:
    if not os.path.exists("/dev/nitro_enclaves"):
        raise NotTried(f"{otherwise}: /dev/nitro_enclaves is missing")


def run(*command: object, check: bool = True, **options: object) -> subprocess.CompletedProcess:
    words = [str(word) for word in command]
    ran = subprocess.run(words, stdin=subprocess.DEVNULL, capture_output=True, text=True, errors="replace",
                         timeout=PATIENCE, check=False, **options)
    require(ran.returncode == 0 or not check, f"{' '.join(words[:2])}: {ran.stderr[-600:]}")
    return ran


def happens(condition: Callable[[], object]) -> bool:
    deadline = time.monotonic() + PATIENCE
    while not condition():
        if time.monotonic() > deadline:
            return False
        time.sleep(1)
    return True


def state_of(unit: str) -> str:
    return run("systemctl", "show", "--property=ActiveState", "--value", unit).stdout.strip()


class Instance:
    """This script's enclave and gateway. Both have the random name of the folder, so it ends no others."""

    def __init__(self, folder: pathlib.Path, image: pathlib.Path, policy: pathlib.Path) -> None:
        self.folder, self.name, self.image, self.policy = folder, folder.name, image, policy
        self.unit = pathlib.Path(f"/run/systemd/system/{self.name}.service")
        self.audit_log = f"/run/{self.name}-gateway/audit.jsonl"
        self.token = ""
        with socket.create_server(("127.0.0.1", 0)) as free:
            self.port = free.getsockname()[1]
        self.url = f"http://127.0.0.1:{self.port}"

    def enclaves(self, *options: str) -> list[dict]:
        listed = json.loads(run("nitro-cli", "describe-enclaves", *options).stdout)
        return [enclave for enclave in listed if enclave.get("EnclaveName") == self.name]

    def start_enclave(self, *options: str) -> None:
        run("nitro-cli", "run-enclave", "--eif-path", self.image, "--cpu-count", 2, "--memory", 512,
            "--enclave-cid", CID, "--enclave-name", self.name, *options)

    def end_enclave(self) -> None:
        for enclave in self.enclaves():
            run("nitro-cli", "terminate-enclave", "--enclave-id", enclave["EnclaveID"])
        require(happens(lambda: not self.enclaves()), f"nitro-cli still lists {self.name}")

    def start_gateway(self) -> None:
        """Start a copy of the archive's unit, with its user and its sandbox, but without its settings and files."""
        self.token = self.tool("token", "create", "acceptance", "--role", "operator", "--file", "tokens").strip()
        lines = (UNIT.read_text() + pathlib.Path(f"{UNIT}.d/nitro.conf").read_text()).splitlines()
        kept = [line for line in lines if not re.match(r"Environment|LoadCredential|PartOf|\w+Directory", line)]
        (self.folder / "settings").write_text(
            f"HOST_PORT={self.port}\nENCLAVE_SOCKET=vsock:{CID}:{PORT}\nAUDIT_FILE={self.audit_log}\n"
            "ENCLAVE_TIMEOUT_MS=120000\nREQUEST_TIMEOUT_MS=120000\n")
        self.unit.write_text("\n".join([
            *kept, "[Service]", "Restart=no", f"RuntimeDirectory={self.name}-gateway",
            f"LoadCredential=settings:{self.folder}/settings", f"LoadCredential=tokens:{self.folder}/tokens",
            "Environment=CONFIG_FILE=%d/settings API_TOKENS_FILE=%d/tokens", ""]))
        run("systemctl", "daemon-reload")
        run("systemctl", "start", self.unit.name)

    def end_gateway(self) -> None:
        if self.unit.exists():
            run("systemctl", "stop", self.unit.name)
            run("systemctl", "reset-failed", self.unit.name, check=False)
            self.unit.unlink()
            run("systemctl", "daemon-reload")

    def log(self) -> str:
        return run("journalctl", "--output=cat", "--unit", self.unit.name).stdout

    def ask(self, path: str, body: str | None = None) -> dict:
        """The gateway's response, also a refusal; empty if it does not listen."""
        headers = {"Content-Type": "application/json", "Authorization": f"Bearer {self.token}"}
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", self.port, timeout=PATIENCE)) as connection:
            try:
                connection.request("POST" if body else "GET", path, body, headers)
            except ConnectionRefusedError:
                return {}
            return json.load(connection.getresponse())

    def wait_until_empty(self) -> None:
        """Wait for the enclave's first answer, which must show that it holds nothing."""
        happens(lambda: "state" in self.ask("/enclave/info") or not self.enclaves())
        state = self.ask("/enclave/info").get("state")
        require(state, f"the enclave is not responding: {self.ask('/readyz').get('reason')}")
        require(state == "WaitingForBootInstruction", f"the enclave is not empty; its state is {state}")

    def tool(self, *arguments: object) -> str:
        environment = {"HOME": str(self.folder), "RENCLAVE_URL": self.url, "RENCLAVE_TOKEN": self.token,
                       "RENCLAVE_POLICY": str(self.policy)}
        return run(PREFIX / "bin/renclave", *arguments, env=environment, cwd=self.folder).stdout

    def unlock(self) -> None:
        for name in MEMBERS:
            self.tool("unlock", QUORUM, "--as", name)

    def sign(self, *messages: str) -> list[str]:
        """The caller signs the whole request, so the enclave refuses one that arrives damaged."""
        (self.folder / "batch").write_text(json.dumps([{"chain": "ethereum", "message": text} for text in messages]))
        return self.tool("wallet", "sign-batch", "--requests", "batch", "--type", "acceptance", "--data", 1,
                         "--caller", "caller.pem", "--quorum", QUORUM, "--yes").split()


class Checks:
    """Each check's first line is its sentence in the report."""

    def __init__(self, instance: Instance) -> None:
        self.instance, self.root, self.signature = instance, "", []

    def in_order(self) -> dict[Callable, Callable | None]:
        """The checks, each with the one that must have run without a failure."""
        return {self.system: None, self.installation: None, self.allocator: None, self.image: None, self.boot: None,
                self.unit: self.boot, self.vsock: self.unit, self.sandbox: self.vsock, self.document: self.vsock,
                self.hardware: self.document, self.key: self.document, self.large: self.key, self.load: self.key,
                self.deadlock: self.load, self.audit: self.key, self.restart: self.key, self.debug: self.vsock}

    def system(self) -> None:
        """The parent runs Amazon Linux 2023"""
        if "platform:al2023" not in pathlib.Path("/etc/os-release").read_text():
            raise NotTried("this is a different operating system")

    def installation(self) -> None:
        """The archive's tool runs, and its commands have created users, settings and a token"""
        self.instance.tool("--version")
        run("id", "renclave-host")
        for name in "uids.conf", "lock.conf", "renclave.conf":
            require(os.path.exists(path := f"/etc/renclave/{name}"), f"{path} is missing; see docs/operating/nitro.md")

    def allocator(self) -> None:
        """The allocator has reserved CPUs and memory"""
        require_nitro("it needs Nitro")
        state = state_of("nitro-enclaves-allocator.service")
        require(state == "active", f"nitro-enclaves-allocator.service is {state}; see docs/operating/nitro.md")

    def image(self) -> None:
        """nitro-cli reads the image, and computes the policy's measurements"""
        described = json.loads(run("nitro-cli", "describe-eif", "--eif-path", self.instance.image).stdout)
        require(described["CheckCRC"], "the image is damaged; copy it again")
        measured = {f"pcr{number}": described["Measurements"][f"PCR{number}"] for number in range(3)}
        accepted = json.loads(self.instance.policy.read_text())["measurements"]
        require(any(measured.items() <= each.items() for each in accepted), "the policy is for a different image")
        require_nitro()

    def boot(self) -> None:
        """The kernel boots on Nitro, and nitro-cli describes the enclave without terminating it"""
        self.instance.start_enclave()
        self.instance.enclaves("--metadata")
        listed = self.instance.enclaves()
        require(listed and listed[0]["State"] == "RUNNING", "nitro-cli does not list the enclave as running")
        require_nitro()

    def unit(self) -> None:
        """The gateway runs with its unit's user and sandbox"""
        self.instance.start_gateway()
        happens(lambda: self.instance.ask("/info") or state_of(self.instance.unit.name) != "active")
        require(self.instance.ask("/info"), f"the gateway is not responding: {self.instance.log()[-600:]}")

    def vsock(self) -> None:
        """The gateway reaches the enclave at vsock:CID:PORT, and gets its log"""
        self.instance.wait_until_empty()
        require(happens(lambda: "the enclave says" in self.instance.log()), "the journal has no enclave logs")

    def sandbox(self) -> None:
        """The enclave follows production's rules, under seccomp and Landlock"""
        information = self.instance.ask("/enclave/info")
        sandbox = information["sandbox"]
        require(information["mode"] == "production", "this is a development enclave")
        require(sandbox["seccomp"] and sandbox["landlock_abi"], f"its sandbox is {sandbox}")

    def document(self) -> None:
        """A fresh attestation document has the policy's measurements"""
        self.root = json.loads(self.instance.tool("attestation", "verify", "--url", self.instance.url, "--policy",
                                                  self.instance.policy, "--json"))["root"]

    def hardware(self) -> None:
        """The hardware has signed that document, under AWS's root"""
        if self.root != AWS_ROOT:
            raise NotTried("it was signed under a different root, which the policy trusts")

    def key(self) -> None:
        """Members create a key, unlock it and load rules, and a caller gets a signature"""
        tool, everyone = self.instance.tool, (*MEMBERS, "carol")
        for name in everyone:
            tool("join", "acceptance", "--name", name, "--no-passphrase")
        created = json.loads(tool("ceremony", "start", "acceptance", "--need", len(MEMBERS), "--json",
                                  *(f"{name}.pub" for name in everyone)))
        for name in MEMBERS:
            tool("approve", QUORUM, "--as", name, "--words", created["words"])
        self.instance.unlock()
        (self.instance.folder / "rules.json").write_text(json.dumps({
            "format": "renclave/rules/v1", "quorum_key": created["quorum_key_fingerprint"], "version": 1,
            "namespace": "acceptance", "valid_until": time.strftime("%FT%TZ", time.gmtime(time.time() + 30 * 86400)),
            "callers": [json.loads(tool("caller", "create", "caller"))],
            "rules": [{"name": "messages", "callers": ["caller"], "seed_types": ["acceptance"], "chain": "ethereum",
                       "allows": ["message"]}]}))
        for name in MEMBERS:
            tool("rules", "approve", "rules.json", "--as", name, "--yes", "--quorum", QUORUM)
        tool("rules", "load", "rules.json")
        self.signature = self.instance.sign("hello")
        require(len(self.signature) == 1, "the tool printed no signature")

    def large(self) -> None:
        """Requests of 5 to 300 kB, and a response with 256 signatures, cross vsock intact"""
        for size in 5_000, 33_000, 300_000:
            self.instance.sign(os.urandom(size // 2).hex())
        require(self.instance.sign(*["hello"] * 256) == self.signature * 256, "one message got different signatures")

    def under_load(self, meanwhile: Callable[[], object]) -> None:
        """The gateway does not read these bodies. The enclave refuses them, because no caller has signed them."""
        def call(size: int) -> str | None:
            body = '{"chain":"ethereum","message":"a","seed_type":"acceptance","seed_data":"1"' + " " * size + "}"
            return self.instance.ask("/sign", body).get("reason")

        with concurrent.futures.ThreadPoolExecutor(16) as pool:
            calls = pool.map(call, [100_000] * 128)
            meanwhile()
            reasons = set(calls)
        require(reasons == {"caller_required"}, f"the requests returned {reasons}")
        require(self.instance.sign("hello") == self.signature, "the signature changed after the load test")

    def load(self) -> None:
        """It signs while 16 clients send large requests"""
        self.under_load(lambda: self.instance.sign(*["hello"] * 64))

    def deadlock(self) -> None:
        """Under that load, Nitro's vsock survives bursts of connections that the enclave's kernel must refuse"""
        def connect_in_bursts() -> None:
            for _ in range(8):
                with contextlib.ExitStack() as stack:
                    for _ in range(512):  # an unchanged driver stops when a queue's worth of replies waits
                        connection = stack.enter_context(socket.socket(socket.AF_VSOCK))
                        connection.setblocking(False)
                        connection.connect_ex((CID, CLOSED_PORT))

        self.under_load(connect_in_bursts)
        require_nitro()

    def audit(self) -> None:
        """The audit log is complete, and its signatures are valid"""
        self.instance.tool("audit", "verify", self.instance.audit_log, "--quorum", QUORUM, "--head")

    def restart(self) -> None:
        """After a restart the enclave is empty, and the shares restore the same key"""
        self.instance.end_enclave()
        self.instance.start_enclave()
        self.instance.wait_until_empty()
        self.instance.unlock()
        require(self.instance.sign("hello") == self.signature, "the signature changed after the restart")

    def debug(self) -> None:
        """In debug mode the enclave refuses to start, and its kernel shuts the machine down"""
        self.instance.end_enclave()
        self.instance.start_enclave("--debug-mode")
        require(happens(lambda: not self.instance.enclaves()), "nitro-cli still lists the enclave")
        require_nitro()
        require(happens(lambda: "is running in debug mode" in self.instance.log()), "the reason was not logged")

    def removal(self) -> None:
        """This run's enclave and gateway are removed"""
        try:
            self.instance.end_enclave()
        finally:
            self.instance.end_gateway()


def outcome(check: Callable[[], None]) -> tuple[str, str]:
    try:
        check()
    except NotTried as reason:
        return NOT_TRIED, str(reason)
    except Exception as error:  # whatever a new machine does, the report must tell it
        return FAILED, str(error) if isinstance(error, Failure) else f"{type(error).__name__}: {error}"
    return PASSED, ""


def try_all(checks: Checks, say: Callable[[str], None]) -> list[str]:
    results, causes = [], {}

    def record(check: Callable, result: str, why: str) -> None:
        results.append(result)
        remark = f"\n{'':24}{PRIVATE.sub('[removed]', ' '.join(why.split()))}" if why else ""
        say(f"{result:11}{check.__name__:13}{check.__doc__}{remark}")

    try:
        for check, needed in checks.in_order().items():
            result, why = (NOT_TRIED, causes[needed]) if needed in causes else outcome(check)
            if needed in causes or result == FAILED:
                causes[check] = causes.get(needed, f'the check "{check.__name__}" failed')
            record(check, result, why)
    finally:
        record(checks.removal, *outcome(checks.removal))
    return results


def require_unused_parent() -> None:
    require(os.geteuid() == 0, "run this with sudo")
    listed = run("nitro-cli", "describe-enclaves")
    # If an enclave's process does not answer, nitro-cli leaves it out, and says so only on standard error.
    require(not listed.stderr.strip(), f"nitro-cli may not list all enclaves: {listed.stderr.strip()}")
    require(json.loads(listed.stdout) == [], "an enclave is running and may hold a real key; use another instance")
    require(state_of(UNIT.name) in ("inactive", "failed"), f"{UNIT.name} is running; stop it or use another instance")


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("image", type=pathlib.Path, help="renclave.eif")
    parser.add_argument("policy", type=pathlib.Path, help="renclave.policy.json")
    parser.add_argument("report", type=pathlib.Path, help="a new file for the report")
    options = parser.parse_args()
    try:
        image, policy = options.image.resolve(strict=True), options.policy.resolve(strict=True)
        measurements = re.findall(r'"pcr0":\s*"(\w+)"', policy.read_text(errors="replace"))
        require(measurements, f'{policy} has no measurements; use the renclave.policy.json from "make image"')
        require_unused_parent()
        report = options.report.open("x")
    except (Failure, OSError, ValueError, subprocess.SubprocessError) as error:
        print(f"Nothing was started: {error}.", file=sys.stderr)
        return 2

    def say(line: str) -> None:
        for output in report, sys.stdout:
            print(line, file=output, flush=True)

    for number in signal.SIGINT, signal.SIGTERM, signal.SIGHUP:
        signal.signal(number, lambda *_: sys.exit("Interrupted: the report is incomplete."))
    # /run is in memory, so the members' keys reach no disk.
    with report, tempfile.TemporaryDirectory(prefix="renclave-acceptance-", dir="/run") as folder:
        say(f"renclave acceptance test on Nitro, {time.strftime('%F %R UTC', time.gmtime())}")
        say(f"Linux {os.uname().release}, {run('nitro-cli', '--version', check=False).stdout.strip()}")
        say(f"PCR0 {' or '.join(measurements)}\n")
        results = try_all(Checks(Instance(pathlib.Path(folder), image, policy)), say)
        say("\n" + ", ".join(f"{results.count(each)} {each.lower()}" for each in (PASSED, FAILED, NOT_TRIED)))
    if FAILED in results:
        return 1
    return 3 if NOT_TRIED in results else 0


if __name__ == "__main__":
    sys.exit(main())
