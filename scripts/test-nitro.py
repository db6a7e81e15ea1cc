#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Test the image of `make image` in QEMU's emulation of a Nitro enclave.

The emulated security module must report the measurements that `make image` wrote. The production enclave must refuse
to start, because this module does not sign.

An enclave for tests signs the module's documents itself, under a root of its own. With it, all of production's rules
are tested: a ceremony, an encrypted phrase, and a key that moves from one machine to another. Prints one line per
check; the exit code is 0 if all passed.
"""

import contextlib
import hashlib
import json
import pathlib
import re
import socket
import ssl
import subprocess
import sys
import tempfile

sys.dont_write_bytecode = True  # the imports below must leave nothing in the source folder
import image
from instances import ENVIRONMENT, ROOT, Server, ask, find_executables, wait_until
from machine import BOOT_SECONDS, MEGABYTES, PARTS, Machine

IMAGE = ROOT / ".build/image"
REFUSAL = "the security module does not sign its documents"
ROLE = "arn:aws:iam::123456789012:role/renclave"


class NitroMachine(Machine):
    """A machine that boots an enclave image, and stays paused after its end, so that its memory can be read."""

    def __init__(self, folder, image):
        super().__init__(folder, None, "")
        self._image = image
        self._control = folder / "control"

    def command(self, device):
        return [PARTS / "qemu-nitro", "-M", f"nitro-enclave,vsock=vsock,id=test,parent-role={ROLE}",
                *self._processor, "-m", f"{MEGABYTES}M",
                "-nodefaults", "-no-user-config", "-display", "none",
                "-L", "/usr/share/qemu", "-L", "/usr/share/seabios", "-kernel", self._image,
                "-chardev", f"socket,id=vsock,path={device}", "-serial", f"file:{self.console}",
                "-action", "reboot=shutdown,shutdown=pause", "-qmp", f"unix:{self._control},server=on,wait=off"]

    def memory(self):
        """Wait until the machine has ended, and return its memory."""
        with socket.socket(socket.AF_UNIX) as connection:
            connection.connect(str(self._control))
            lines = connection.makefile("rw")

            def ask(command, **arguments):
                lines.write(json.dumps({"execute": command, "arguments": arguments}) + "\n")
                lines.flush()
                while "return" not in (answer := json.loads(lines.readline())):
                    assert "error" not in answer, answer["error"]["desc"]
                return answer["return"]

            ask("qmp_capabilities")
            wait_until("the machine ends", lambda: ask("query-status")["status"] == "shutdown", 0.05)
            file = self.folder / "memory"
            ask("pmemsave", val=0, size=MEGABYTES << 20, filename=str(file))
            return file.read_bytes()


def reported(memory):
    """Return PCR0 to PCR2 from the last document of the security module, which the kernel's driver still holds."""
    register = rb"\x58\x30(.{48})"
    found = re.search(rb"\x64pcrs.{1,3}\x00" + register + rb"\x01" + register + rb"\x02" + register, memory, re.DOTALL)
    assert found, "the security module returned no document"
    return {f"pcr{number}": value.hex() for number, value in enumerate(found.groups())}


class People:
    """The members of a quorum. Their keys are on one machine, and have no passphrases."""

    def __init__(self, folder, bin_dir, policy):
        self._folder = folder
        self._tool = bin_dir / "renclave"
        self._policy = policy

    def run(self, url, *arguments):
        environment = ENVIRONMENT | {"HOME": str(self._folder), "RENCLAVE_URL": url,
                                     "RENCLAVE_POLICY": str(self._policy)}
        ran = subprocess.run([self._tool, *map(str, arguments)], env=environment, cwd=self._folder, capture_output=True,
                             text=True, check=False)
        assert ran.returncode == 0, f"renclave {arguments[0]}: {ran.stderr}"
        return ran.stdout

    def create_key(self, url):
        names = "alice", "bob", "carol"
        for name in names:
            self.run(url, "join", "treasury", "--name", name, "--no-passphrase")
        created = self.run(url, "ceremony", "start", "treasury", "--need", 2, "--json",
                           *(f"{name}.pub" for name in names))
        words = json.loads(created)["words"]
        for name in names[:2]:
            self.run(url, "approve", "treasury.quorum", "--as", name, "--words", words)
        for name in names[:2]:
            unlocked = self.run(url, "unlock", "treasury.quorum", "--as", name)
        assert "The key is loaded" in unlocked, unlocked

    def phrase(self, url):
        keys = (f".local/share/renclave/treasury/{name}.secret" for name in ("alice", "bob"))
        derived = self.run(url, "seed", "derive", "--type", "wallet", "--data", 1, "--manifest", "treasury.quorum",
                           "--policy", self._policy, "--json", "--yes", "--member-key", *keys)
        return json.loads(derived)["seed_phrase"]

    def sign(self, url):
        quorum, status = ("--quorum", "treasury.quorum"), json.loads(self.run(url, "status", "--json"))
        (self._folder / "rules.json").write_text(json.dumps({
            "format": "renclave/rules/v1", "quorum_key": status["enclave"]["quorum_key_fingerprint"], "version": 1,
            "namespace": "treasury", "valid_until": "2100-01-01T00:00:00Z",
            "callers": [json.loads(self.run(url, "caller", "create", "login"))],
            "rules": [{"name": "login", "callers": ["login"], "seed_types": ["wallet"], "chain": "ethereum",
                       "allows": ["message"]}]}))
        for name in "alice", "bob":
            self.run(url, "rules", "approve", "rules.json", "--as", name, "--yes", *quorum)
        self.run(url, "rules", "load", "rules.json")
        return self.run(url, "wallet", "sign", "--type", "wallet", "--data", 1, "--chain", "ethereum", "--message", "a",
                        "--caller", "login.pem", "--manifest", "treasury.quorum", "--yes", "--json")


def test_image(folder):
    expected = json.loads((IMAGE / "renclave.policy.json").read_text())["measurements"][0]
    machine = NitroMachine(folder, IMAGE / "renclave.eif")
    with contextlib.closing(machine), gateway_of(machine).running():
        machine.start()
        wait_until("QEMU is ready", lambda: machine.has_ended() or (folder / "control").exists())
        assert not machine.has_ended(), machine.cause()
        log = folder / "gateway.log"
        wait_until("the gateway logs why the enclave ended", lambda: REFUSAL in log.read_text(), 0.01, BOOT_SECONDS)
        measured = reported(machine.memory())
        print("ok   the production enclave refuses a security module that does not sign, and says so")
        assert measured == expected, f"the machine measured {measured}"
        print("ok   the machine measures what make image wrote")


class Gateway(Server):
    """A gateway for a machine. It is ready as soon as the enclave answers."""

    def is_ready(self):
        return ask(self.port, "GET", "/readyz")[0] == 200


def gateway_of(machine, kind=Server):
    return kind("gateway", machine.folder, {"gateway": [find_executables() / "renclave-host"]},
                {"ENCLAVE_SOCKET": machine.address, "AUDIT_FILE": str(machine.folder / "account")})


def signing_image(folder):
    """Write an image of the enclave for tests, with a root of its own. Return its path, and that of its policy."""
    enclave = find_executables() / "renclave-enclave-rehearsal"
    root = folder / "root.pem"
    certificate = subprocess.run([enclave, "--attestation-root"], env=ENVIRONMENT | {"REHEARSAL_ROOT_FILE": str(root)},
                                 capture_output=True, text=True, check=True).stdout
    content, measured = image.image_of((IMAGE / "kernel").read_bytes(), enclave, {"REHEARSAL_ROOT_FILE": "/root.pem"},
                                       {"root.pem": root.read_bytes()})
    file, policy = folder / "signing.eif", folder / "policy.json"
    file.write_bytes(content)
    fingerprint = hashlib.sha256(ssl.PEM_cert_to_DER_cert(certificate)).hexdigest()
    policy.write_text(json.dumps(image.policy(measured, enclave) | {"roots": [fingerprint]}))
    return file, policy


def test_production(folder):
    file, policy = signing_image(folder)
    people = People(folder, find_executables(), policy)
    with contextlib.ExitStack() as stack:
        urls = []
        for name in "first", "second":
            (folder / name).mkdir()
            machine = stack.enter_context(contextlib.closing(NitroMachine(folder / name, file)))
            machine.start()
            gateway = gateway_of(machine, Gateway)
            stack.callback(gateway.stop)
            gateway.start()
            wait_until(f"the {name} enclave answers", gateway.is_ready, 0.1, BOOT_SECONDS)
            urls.append(gateway.url)
        people.create_key(urls[0])
        print("ok   under production's rules, members create a key, approve it and load it")
        phrase = people.phrase(urls[0])
        print("ok   two members approve a phrase, which leaves the enclave encrypted")
        people.run(urls[1], "unlock", "treasury.quorum", "--from", urls[0])
        assert people.phrase(urls[1]) == phrase, "the phrase is another one"
        print("ok   the key moves to another machine, which derives the same phrase")
        people.run(urls[1], "audit", "verify", "first/account", "second/account", "--quorum", "treasury.quorum",
                   "--head", "--receipt", people.sign(urls[1]))
        print("ok   with approved rules it signs for a caller, and its account proves that")


def main():
    with tempfile.TemporaryDirectory() as name:
        for test in test_image, test_production:
            folder = pathlib.Path(name, test.__name__[5:])
            folder.mkdir()
            test(folder)


if __name__ == "__main__":
    sys.exit(main())
