# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""An enclave is the only program of a virtual machine, and a gateway reaches it over vsock."""

import contextlib
import itertools
import json
import os
import pathlib
import re
import socket
import struct

import pytest
from instances import Failure, Quorum, Server, ask, find_executables, wait_until
from machine import BOOT_SECONDS, PORT, Machine, disk_of, missing, open_port
from needs import lacks_tool

WALLET = json.dumps({"seed_type": "wallet", "seed_data": "1"})


class Gateway(Server):
    """A gateway whose enclave is in a virtual machine."""

    def __init__(self, name, folder, address):
        super().__init__(name, folder, {"gateway": [find_executables() / "renclave-host"]}, {"ENCLAVE_SOCKET": address})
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


@pytest.fixture(scope="module")
def disk(shared_folder):
    if reason := missing():
        lacks_tool(reason)
    disk = shared_folder / "disk"
    disk.write_bytes(disk_of(find_executables() / "renclave-enclave-dev"))
    return disk


@contextlib.contextmanager
def booted(folder, disk, **settings):
    with contextlib.closing(Machine(folder, disk, "renclave-enclave-dev", settings)) as machine:
        machine.start()
        yield machine


class Loaded:
    """A machine in which members have created a quorum key, and its gateway."""

    def __init__(self, machine, gateway):
        self.machine, self.gateway, self.folder = machine, gateway, machine.folder
        gateway.wait_for_enclave(machine)
        self.quorum = Quorum("quorum", self.folder, find_executables())
        self.quorum.create_key(gateway.url)


@pytest.fixture(scope="module")
def loaded(shared_folder, disk):
    with booted(shared_folder, disk) as machine, \
            Gateway("gateway", shared_folder, machine.address).running() as gateway:
        yield Loaded(machine, gateway)


def test_a_gateway_says_that_its_machine_does_not_answer_and_refuses_requests(folder):
    path = folder / "silent"
    with socket.socket(socket.AF_UNIX) as listener:
        listener.bind(str(path))
        listener.listen()
        with Gateway("silent-gateway", folder, f"vsock:{path}:{PORT}").running() as gateway:
            gateway.wait_for_log("the virtual machine is not responding")
            assert ask(gateway.port, "POST", "/generate-seed", "{}")[0] == 503


class HalfSetUp(Machine):
    """Stands in for a QEMU that is held up when it has given the vsock device its memory, and not yet its queues."""

    GET_FEATURES, SET_MEM_TABLE = 1, 5  # requests of vhost-user

    def boot(self, device):
        self.link = socket.socket(socket.AF_UNIX)
        wait_until("the device listens", lambda: self.link.connect_ex(str(device)) == 0)
        table = struct.pack("<5Q", 1, 0, 4096, 0, 0)  # one region of one page
        with open(os.memfd_create("memory"), "wb") as memory:
            memory.truncate(4096)
            socket.send_fds(self.link, [struct.pack("<3I", self.SET_MEM_TABLE, 1, len(table)) + table],
                            [memory.fileno()])
        self.link.sendall(struct.pack("<3I", self.GET_FEATURES, 1, 0))
        assert self.link.recv(20), "the device refused the memory"
        wait_until("the device works", self.has_worker)

    def has_worker(self):
        threads = pathlib.Path(f"/proc/{self._processes[0].pid}/task").glob("*/comm")
        return any(name.read_text() == "vring_worker\n" for name in threads)


def test_a_call_while_the_vsock_device_is_set_up_does_not_end_its_worker(folder, disk):
    with contextlib.closing(HalfSetUp(folder, disk, "renclave-enclave-dev")) as machine:
        machine.start()
        with machine.link:
            assert open_port(machine.guest, PORT) is None
            assert machine.has_worker()


def test_a_machine_with_a_part_of_an_image_ends_and_says_why(folder, disk):
    cut = folder / "cut"
    cut.write_bytes(disk.read_bytes()[:disk.stat().st_size // 10])
    with booted(folder, cut) as machine:
        assert machine.wait() == "the image is damaged"


def test_a_gateway_learns_why_its_enclave_failed_before_it_and_the_machine_then_ends(folder, disk):
    with booted(folder, disk, MAX_BODY_BYTES="many") as machine:
        wait_until("the enclave fails", lambda: machine.has_ended() or machine.console.exists() and
                   "renclave-enclave-dev: " in machine.console.read_text(errors="replace"), 0.1, BOOT_SECONDS)
        with Gateway("late-gateway", folder, machine.address).running() as gateway:
            gateway.wait_for_log("MAX_BODY_BYTES")
            assert machine.wait() == "the enclave exited with code 2"
            assert b"MAX_BODY_BYTES" in ask(gateway.port, "GET", "/readyz")[2]


def test_a_late_gateway_gets_the_log_from_the_start_and_the_next_one_continues_it(folder, disk):
    attempts = itertools.count(1)

    def listens():
        assert not machine.has_ended(), machine.cause()
        # On a busy host, an emulated machine may need many seconds for each answer.
        if connection := open_port(machine.guest, PORT, seconds=next(attempts)):
            connection.close()
        return connection

    with booted(folder, disk, LOG_LEVEL="debug") as machine:
        wait_until("the enclave listens", listens, 0.1, BOOT_SECONDS)
        with Gateway("first-gateway", folder, machine.address).running() as first:
            first.wait_for_log("renclave-enclave-dev listening")
        with Gateway("gateway", folder, machine.address).running() as gateway:
            gateway.wait_for_enclave(machine)
            status, _, body = ask(gateway.port, "POST", "/generate-seed", '{"strength":256}',
                                  {"X-Request-Id": "marked"})
            assert status == 200 and len(json.loads(body)["seed_phrase"].split()) == 24
            wait_until("the enclave's line arrives", lambda: re.search("the enclave says.*marked", gateway.log()))


def test_a_gateway_with_another_port_says_that_nothing_listens_there(folder, loaded):
    with Gateway("lost-gateway", folder, f"vsock:{loaded.machine.guest}:{PORT + 1}").running() as lost:
        lost.wait_for_log(f"nothing in the virtual machine is listening on vsock port {PORT + 1}")


def test_a_call_of_500_kb_reaches_the_enclave(loaded):
    status, _, body = ask(loaded.gateway.port, "POST", "/wallets", "{" + " " * 500_000 + "}")
    assert status == 200, body


def test_after_a_new_boot_the_gateway_reconnects_and_the_shares_give_the_same_phrase(loaded):
    """It comes last, because only its success leaves the machine as it found it."""
    machine, gateway = loaded.machine, loaded.gateway
    phrase = gateway.phrase(WALLET)
    gateway.wait_for_log("renclave-enclave-dev listening")
    machine.close()
    gateway.wait_for_log("the connection to the enclave was lost")
    machine.start()
    gateway.wait_for_enclave(machine)
    wait_until("it gets the new log", lambda: gateway.log().count("renclave-enclave-dev listening") == 2)
    loaded.quorum.restore_key(gateway.url)
    assert gateway.phrase(WALLET) == phrase
