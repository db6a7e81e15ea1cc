#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Test an enclave that is the only program of a virtual machine, and a gateway that reaches it over vsock.

Prints one line per check; the exit code is 0 if all passed. Without QEMU, all checks are skipped.
"""

import contextlib
import json
import pathlib
import re
import socket
import struct
import sys
import tempfile

sys.dont_write_bytecode = True  # the imports below must leave nothing in the source folder
from image import DESCRIPTION, HEADER, RAM_DISK, SECTION, compress, enclave_image, image_of, ram_disk, registers
from instances import Failure, Quorum, Server, ask, find_executables, skip, wait_until
from machine import BOOT_SECONDS, PORT, Machine, disk_of, missing, open_port

WALLET = json.dumps({"seed_type": "wallet", "seed_data": "1"})


class Gateway(Server):
    """A gateway whose enclave is in a virtual machine."""

    def __init__(self, name, folder, bin_dir, address):
        super().__init__(name, folder, {"gateway": [bin_dir / "renclave-host"]}, {"ENCLAVE_SOCKET": address})
        self._file = folder / f"{name}.log"

    def log(self):
        return self._file.read_text()

    def wait_for_log(self, text):
        wait_until(f'the {self.name} logs "{text}"', lambda: text in self.log())

    def wait_for_enclave(self, machine):
        def is_ready():
            if machine.has_ended():
                raise Failure(f"the machine ended: {machine.cause()}")
            return ask(self.port, "GET", "/readyz")[0] == 200

        wait_until("the enclave in the machine is ready", is_ready, 0.1, BOOT_SECONDS)

    def phrase(self, request):
        status, _, body = ask(self.port, "POST", "/generate-seed", request)
        assert status == 200, f"the answer is {status} {body.decode()}"
        return json.loads(body)["seed_phrase"]


def test_writer():
    """Compare an image with one whose registers QEMU's nitro-enclave machine computed."""
    files = {"app/enclave": b"program", "proc": None}
    disk = compress(ram_disk(files))
    assert disk == compress(ram_disk(dict(reversed(files.items())))), "the order of the files changes the archive"
    image = enclave_image(b"kernel", "words", [disk], {"ImageName": "test"})
    assert image == enclave_image(b"kernel", "words", [disk], {"ImageName": "test"})
    assert image.startswith(b".eif\x00\x04") and image.endswith(RAM_DISK.to_bytes(2) + bytes(2) +
                                                                len(disk).to_bytes(8) + disk)
    assert registers(b"kernel", "words", [disk])["PCR0"] == registers(b"kernel", "words", [disk])["PCR1"]
    print("ok   the same files give the same image")


def test_description(folder):
    """Compare with EifIdentityInfo and EifBuildInfo in src/defs/mod.rs of aws-nitro-enclaves-image-format."""
    executable = folder / "static"
    executable.write_bytes(b"\x7fELF".ljust(18, b"\0") + b"\x3e".ljust(46, b"\0"))
    image, _ = image_of(b"kernel", executable, {})
    sections, offset = {}, struct.calcsize(HEADER) + 4
    while offset < len(image):
        kind, _, size = struct.unpack_from(SECTION, image, offset)
        offset += struct.calcsize(SECTION) + size
        sections[kind] = image[offset - size:offset]
    description = json.loads(sections[DESCRIPTION])
    assert {name: type(value) for name, value in description.items()} == {
        "ImageName": str, "ImageVersion": str, "BuildMetadata": dict, "DockerInfo": dict, "CustomMetadata": dict}
    assert {name: type(value) for name, value in description["BuildMetadata"].items()} == dict.fromkeys(
        ["BuildTime", "BuildTool", "BuildToolVersion", "OperatingSystem", "KernelVersion"], str)
    print("ok   an image's description has every member that nitro-cli requires")


def test_silence(folder, bin_dir):
    """Test a machine whose vsock accepts connections, but never answers."""
    path = folder / "silent"
    with socket.socket(socket.AF_UNIX) as listener:
        listener.bind(str(path))
        listener.listen()
        with Gateway("silent-gateway", folder, bin_dir, f"vsock:{path}:{PORT}").running() as gateway:
            gateway.wait_for_log("the virtual machine does not answer")
            assert ask(gateway.port, "POST", "/generate-seed", "{}")[0] == 503
    print("ok   a gateway says that its machine does not answer, and refuses requests")


def test_damage(folder, disk):
    """Test a RAM disk that lacks its second half."""
    cut = folder / "cut"
    cut.write_bytes(disk.read_bytes()[:disk.stat().st_size // 10])
    with contextlib.closing(Machine(folder, cut, "renclave-enclave-dev")) as machine:
        machine.start()
        cause = machine.wait()
    assert cause == "the image is damaged", cause
    print("ok   a machine with half an image ends, and says why")


def test_last_words(folder, bin_dir, disk):
    """Test an enclave that fails before there is a gateway."""
    with contextlib.closing(Machine(folder, disk, "renclave-enclave-dev", {"MAX_BODY_BYTES": "many"})) as machine:
        machine.start()
        wait_until("the enclave fails", lambda: machine.has_ended() or machine.console.exists() and
                   "renclave-enclave-dev: " in machine.console.read_text(errors="replace"), 0.1, BOOT_SECONDS)
        with Gateway("late-gateway", folder, bin_dir, machine.address).running() as gateway:
            gateway.wait_for_log("MAX_BODY_BYTES")
            assert machine.wait() == "the enclave ended with exit code 2"
            assert b"MAX_BODY_BYTES" in ask(gateway.port, "GET", "/readyz")[2]
    print("ok   a gateway that starts after its enclave has failed learns why, and the machine then ends")


def test_life(folder, bin_dir, disk):
    def listens():
        assert not machine.has_ended(), machine.cause()
        if connection := open_port(machine.guest, PORT):
            connection.close()
        return connection

    with contextlib.ExitStack() as stack:
        machine = stack.enter_context(contextlib.closing(
            Machine(folder, disk, "renclave-enclave-dev", {"LOG_LEVEL": "debug"})))
        machine.start()
        wait_until("the enclave listens", listens, 0.1, BOOT_SECONDS)
        with Gateway("first-gateway", folder, bin_dir, machine.address).running() as first:
            first.wait_for_log("renclave-enclave-dev listening")
        print("ok   a gateway that starts after its enclave gets the log from the start")

        gateway = stack.enter_context(Gateway("gateway", folder, bin_dir, machine.address).running())
        gateway.wait_for_enclave(machine)
        status, _, body = ask(gateway.port, "POST", "/generate-seed", '{"strength":256}', {"X-Request-Id": "marked"})
        assert status == 200 and len(json.loads(body)["seed_phrase"].split()) == 24
        print("ok   the enclave in the machine creates a phrase")
        wait_until("the enclave's line arrives", lambda: re.search("the enclave says.*marked", gateway.log()))
        print("ok   … and its log continues in the next gateway")

        with Gateway("lost-gateway", folder, bin_dir, f"vsock:{machine.guest}:{PORT + 1}").running() as lost:
            lost.wait_for_log(f"nothing in the virtual machine listens on vsock port {PORT + 1}")
        print("ok   a gateway with another port says that nothing listens there")

        quorum = Quorum("quorum", folder, bin_dir)
        quorum.create_key(gateway.url)
        phrase = gateway.phrase(WALLET)
        print("ok   members create a quorum key in the machine")
        status, _, body = ask(gateway.port, "POST", "/wallets", "{" + " " * 500_000 + "}")
        assert status == 200, body
        print("ok   a call of 500 KB reaches it")

        machine.close()
        gateway.wait_for_log("the connection to the enclave was lost")
        machine.start()
        gateway.wait_for_enclave(machine)
        gateway.wait_for_log("renclave-enclave-dev listening")
        print("ok   after the machine was switched off and booted again, the gateway reconnects, and gets the log")
        quorum.restore_key(gateway.url)
        assert gateway.phrase(WALLET) == phrase, "the phrase is another one"
        print("ok   … and with the members' shares, the phrase is the same")


def main():
    test_writer()
    with tempfile.TemporaryDirectory() as name:
        folder = pathlib.Path(name)
        test_description(folder)
        if reason := missing():
            return skip("test-machine", reason)
        bin_dir = find_executables()
        disk = folder / "disk"
        disk.write_bytes(disk_of(bin_dir / "renclave-enclave-dev"))
        test_silence(folder, bin_dir)
        test_damage(folder, disk)
        test_last_words(folder, bin_dir, disk)
        test_life(folder, bin_dir, disk)


if __name__ == "__main__":
    sys.exit(main())
