# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Test the image of `make image` in QEMU's emulation of a Nitro enclave, and the archive of `make archive`.

The emulated security module must report the measurements that `make image` wrote. The production enclave must refuse
to start, because this module does not sign.

An enclave for tests signs the module's documents itself, under a root of its own. With it, all of production's rules
are tested: a ceremony, an encrypted phrase, and a key that moves from one machine to another. A second machine plays
the parent instance, with a gateway that uses vsock itself. "make test-nitro" builds what these tests need.
"""

import contextlib
import http.client
import json
import pathlib
import re
import shutil
import subprocess
import zlib

import pytest
from instances import ENVIRONMENT, Instance, Server, ask, find_executables, wait_until
from machine import BOOT_SECONDS, PARTS, PORT, Machine, disk_of, files_of, open_port
from needs import lacks_tool
from nitro_machine import GLIBC, IMAGE, NitroMachine, signing_image, unpack

REFUSAL = "the security module does not sign its documents"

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


def test_the_kernel_has_no_ps2_drivers_and_restarts_by_the_keyboard_controller_as_that_of_aws():
    packed = (IMAGE / "kernel").read_bytes()
    kernel = zlib.decompressobj(31).decompress(packed[packed.index(b"\x1f\x8b\x08"):])
    assert b"virtio_vsock" in kernel and not re.search(rb"atkbd|psmouse|i8042: ", kernel)
    assert b"reboot=k " in (IMAGE / "renclave.eif").read_bytes()


def test_production_refuses_a_module_that_does_not_sign_and_is_measured_as_make_image_wrote(folder):
    expected = json.loads((IMAGE / "renclave.policy.json").read_text())["measurements"][0]
    machine = NitroMachine(folder, IMAGE / "renclave.eif")
    with contextlib.closing(machine), gateway_of(machine).running():
        machine.start()
        wait_until("QEMU is ready", lambda: machine.has_ended() or (folder / "control").exists())
        assert not machine.has_ended(), machine.cause()
        log = folder / "gateway.log"
        wait_until("the gateway logs why the enclave ended", lambda: REFUSAL in log.read_text(), 0.01, BOOT_SECONDS)
        measured = reported(machine.memory())
        assert measured == expected, f"the machine measured {measured}"


class Gateway(Server):
    """A gateway for a machine. It is ready as soon as the enclave answers."""

    def is_ready(self):
        return ask(self.port, "GET", "/readyz")[0] == 200


def gateway_of(machine, kind=Server):
    return kind("gateway", machine.folder, {"gateway": [find_executables() / "renclave-host"]},
                {"ENCLAVE_SOCKET": machine.address, "AUDIT_FILE": str(machine.folder / "account")})


@pytest.fixture(scope="module")
def signing(shared_folder):
    return signing_image(shared_folder)


@pytest.fixture(scope="module")
def people(shared_folder, signing):
    return People(shared_folder, find_executables(), signing[1])


@contextlib.contextmanager
def booted(folder, file):
    """Boot an image, and give the address of its gateway."""
    folder.mkdir()
    with contextlib.ExitStack() as stack:
        machine = stack.enter_context(contextlib.closing(NitroMachine(folder, file)))
        machine.start()
        gateway = gateway_of(machine, Gateway)
        stack.callback(gateway.stop)
        gateway.start()
        wait_until(f"the {folder.name} enclave answers", gateway.is_ready, 0.1, BOOT_SECONDS)
        yield gateway.url


@pytest.fixture(scope="module")
def first(shared_folder, signing, people):
    """The address of a machine in which the members have created, approved and loaded a key."""
    with booted(shared_folder / "first", signing[0]) as url:
        people.create_key(url)
        yield url


@pytest.fixture(scope="module")
def second(shared_folder, signing, people, first):
    """The address of a machine that got the key from the first one."""
    with booted(shared_folder / "second", signing[0]) as url:
        people.run(url, "unlock", "treasury.quorum", "--from", first)
        yield url


def test_two_members_approve_a_phrase_which_leaves_the_enclave_encrypted(people, first):
    assert people.phrase(first)


def test_the_key_moves_to_another_machine_which_derives_the_same_phrase(people, first, second):
    assert people.phrase(second) == people.phrase(first)


def test_with_rules_it_signs_for_a_caller_and_its_audit_log_proves_that(folder, shared_folder, first, signing):
    """It has its own machine and a copy of the members' files, because both would keep the rules."""
    shutil.copytree(shared_folder, folder / "home", ignore=shutil.ignore_patterns("first", "second", "*.eif"))
    people = People(folder / "home", find_executables(), signing[1])
    with booted(folder / "third", signing[0]) as url:
        people.run(url, "unlock", "treasury.quorum", "--from", first)
        people.run(url, "audit", "verify", shared_folder / "first/account", folder / "third/account", "--quorum",
                   "treasury.quorum", "--head", "--receipt", people.sign(url))


def test_the_archives_unit_starts_its_gateway_for_an_enclave_with_cid_16(folder):
    unit = unpack(folder) / "lib/systemd/system/renclave-host.service"
    assert "\nExecStart=/usr/local/bin/renclave-host\n" in unit.read_text()
    assert f"=vsock:16:{PORT}\n" in pathlib.Path(f"{unit}.d/nitro.conf").read_text()


def test_with_glibc_2_34_the_archives_tools_and_gateway_create_a_key_and_load_it(folder):
    """Run the archive's executables in a root that has nothing but them, glibc 2.34 and libgcc."""
    if not GLIBC.exists():
        lacks_tool("micromamba is missing, which fetches glibc 2.34")
    local = unpack(folder)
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


def test_the_enclave_sends_its_parent_the_heartbeat_and_answers_a_gateway_there(folder, signing):
    """Boot the enclave with CID 16 beside a machine with CID 3, as on Nitro. One process joins their vsock devices."""
    file, _ = signing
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
        wait_until("the log arrives", lambda: "renclave-enclave-rehearsal listening" in console())
        # Between two machines, vhost-device-vsock loses packets above 4 KiB. test_machine.py sends a large call.
        status, body = ask_parent(parent, "POST", "/wallets", "{}")
        assert (status, json.loads(body or "{}").get("reason")) == (409, "wrong_state"), body
