#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Test the image of `make image` in QEMU's emulation of a Nitro enclave, and the archive of `make archive`.

The emulated security module must report the measurements that `make image` wrote. The production enclave must refuse
to start, because this module does not sign.

An enclave for tests signs the module's documents itself, under a root of its own. With it, all of production's rules
are tested: a ceremony, an encrypted phrase, and a key that moves from one machine to another. A second machine plays
the parent instance, with a gateway that uses vsock itself. Prints one line per check; the exit code is 0 if all passed.
"""

import contextlib
import hashlib
import http.client
import json
import pathlib
import re
import shutil
import socket
import ssl
import subprocess
import sys
import tempfile
import zlib

sys.dont_write_bytecode = True  # the imports below must leave nothing in the source folder
import image
from instances import ENVIRONMENT, ROOT, Instance, Server, ask, find_executables, skip, wait_until
from machine import BOOT_SECONDS, MEGABYTES, PARTS, PORT, Machine, disk_of, files_of, open_port

IMAGE = ROOT / ".build/image"
GLIBC = ROOT / ".build/tools/glibc"
REFUSAL = "the security module does not sign its documents"
ROLE = "arn:aws:iam::123456789012:role/renclave"

# The first program of the parent instance. It returns the heartbeat, as nitro-cli does, and then starts the gateway,
# to which it passes vsock port 80.
PARENT = b"""#!/busybox sh
/busybox mount -t devtmpfs dev /dev
/busybox mount -t proc proc /proc
for module in $(/busybox cat /modules/order); do /busybox insmod /modules/$module; done
/busybox ip link set lo up
/socat -d -d -x VSOCK-LISTEN:9000 PIPE
/socat VSOCK-LISTEN:80,fork TCP:127.0.0.1:3000 &
exec /renclave-host
"""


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


def test_kernel(_folder):
    packed = (IMAGE / "kernel").read_bytes()
    kernel = zlib.decompressobj(31).decompress(packed[packed.index(b"\x1f\x8b\x08"):])
    assert b"virtio_vsock" in kernel and not re.search(rb"atkbd|psmouse|i8042: ", kernel)
    assert b"reboot=k " in (IMAGE / "renclave.eif").read_bytes()
    print("ok   as AWS's kernel, this one has no PS/2 drivers, and restarts by the keyboard controller")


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


def unpack(folder):
    """Unpack the archive. Return the folder that stands for /usr/local."""
    archive, = (ROOT / ".build/archive").glob("*.tar.gz")
    subprocess.run(["tar", "-xzf", archive, "-C", folder, "--one-top-level=local"], check=True)
    return folder / "local"


def test_archive(folder):
    """Run the archive's executables in a root that has nothing but them, glibc 2.34 and libgcc."""
    local = unpack(folder)
    unit = local / "lib/systemd/system/renclave-host.service"
    assert "\nExecStart=/usr/local/bin/renclave-host\n" in unit.read_text()
    assert f"=vsock:16:{PORT}\n" in pathlib.Path(f"{unit}.d/nitro.conf").read_text()
    if not GLIBC.exists():
        return skip("the archive's run with glibc 2.34", "micromamba is missing")
    libraries = shutil.copytree(GLIBC / "x86_64-conda-linux-gnu/sysroot/lib64", folder / "lib64",
                                ignore=lambda _, names: [name for name in names if ".so." not in name])
    shutil.copy(GLIBC / "lib/libgcc_s.so.1", libraries)
    inside = ["bwrap", "--die-with-parent", "--proc", "/proc", "--dev", "/dev", "--ro-bind", libraries, "/lib64",
              "--ro-bind", local, "/usr/local", "--ro-bind", "/etc/hosts", "/etc/hosts", "--bind", folder, folder,
              "--chdir", folder]

    def run(*command):
        ran = subprocess.run([*inside, *command], env=ENVIRONMENT | {"HOME": str(folder)}, capture_output=True,
                             text=True, check=False)
        assert ran.returncode == 0, ran.stderr
        return ran.stdout

    assert "version 2.34" in run("/lib64/libc.so.6")
    instance = Instance("archive", folder, local / "bin")
    instance.commands["gateway"] = [*inside, "/usr/local/bin/renclave-host"]
    with instance.running():
        run("/usr/local/bin/genesis_key_generator", "--member-count", "3", "--threshold", "2", "--output", "request",
            "--keys-dir", "keys", "--namespace-name", "archive")
        run("/usr/local/bin/renclave", "boot", "genesis", "--url", f"http://localhost:{instance.port}", "--request",
            "request", "--keys", "keys", "--output", "ceremony", "--insecure-development")
        assert b"ApplicationReady" in ask(instance.port, "GET", "/enclave/info")[2]
    print("ok   with glibc 2.34, the archive's tools and gateway create a quorum key and load it")


def ask_parent(parent, method, path, body=None):
    """Send a request to the gateway in the parent. Return the status, which is 0 without an answer, and the body."""
    assert not parent.has_ended(), parent.cause()
    with contextlib.closing(http.client.HTTPConnection("localhost")) as connection:
        connection.auto_open, connection.sock = False, open_port(parent.guest, 80)
        try:
            connection.request(method, path, body, {"Content-Type": "application/json"})
            answer = connection.getresponse()
            return answer.status, answer.read()
        except (OSError, http.client.HTTPException):
            return 0, b""


def test_parent(folder):
    """Boot the enclave with CID 16 beside a machine with CID 3, as on Nitro. One process joins their vsock devices."""
    file, _ = signing_image(folder)
    programs = files_of(pathlib.Path(shutil.which("socat"))) | files_of(unpack(folder) / "bin/renclave-host")
    (folder / "disk").write_bytes(disk_of(pathlib.Path(shutil.which("busybox")), programs | {"start": PARENT}))
    parent = Machine(folder / "parent", folder / "disk", "start", {"ENCLAVE_SOCKET": f"vsock:16:{PORT}"})
    enclave = NitroMachine(folder / "enclave", file)
    devices = []
    for cid, machine in (3, parent), (16, enclave):
        machine.folder.mkdir()
        devices += ["--vm", f"guest-cid={cid},socket={machine.folder / 'device'},uds-path={machine.guest}"]
    vsock = Server("vsock", folder, {"device": [PARTS / "vhost-device-vsock", *devices]}, {})
    vsock.is_ready = lambda: all((machine.folder / "device").exists() for machine in (parent, enclave))

    def console():
        return parent.console.read_text(errors="replace") if parent.console.exists() else ""

    with vsock.running(), contextlib.closing(parent), contextlib.closing(enclave):
        parent.boot(parent.folder / "device")
        wait_until("the parent listens", lambda: "listening on" in console(), 0.1, BOOT_SECONDS)
        enclave.boot(enclave.folder / "device")
        wait_until("the enclave answers", lambda: ask_parent(parent, "GET", "/readyz")[0] == 200, 0.1, BOOT_SECONDS)
        assert re.search(r"(?m)^ b7\b", console()), "the parent got no heartbeat"
        print("ok   the enclave sends its parent the heartbeat, and a gateway there reaches it at vsock:16:5000")
        wait_until("the log arrives", lambda: "renclave-enclave-rehearsal listening" in console())
        # Between two machines, vhost-device-vsock loses packets above 4 KiB. test-machine.py sends a large call.
        status, body = ask_parent(parent, "POST", "/wallets", "{}")
        assert (status, json.loads(body or "{}").get("reason")) == (409, "wrong_state"), body
        print("ok   … gets its log, and its answer to a call")


def main():
    with tempfile.TemporaryDirectory() as name:
        for test in test_kernel, test_image, test_production, test_archive, test_parent:
            folder = pathlib.Path(name, test.__name__[5:])
            folder.mkdir()
            test(folder)


if __name__ == "__main__":
    sys.exit(main())
