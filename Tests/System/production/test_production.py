# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""The life of a server, with the commands of docs/start/production.md as they stand there. "make test-server" runs it.

The TPM stays locked for 1000 seconds. RENCLAVE_SKIP_TPM_WAIT=1 leaves that wait out.
"""

import concurrent.futures
import itertools
import json
import os
import re
import shutil
import ssl
import threading
import time

import pytest
from calls import payment
from debian_guest import PATIENCE, PORT, Guest, fresh_system, leave_network, run
from instances import ROOT, ask, find_executables, wait_until
from members import authorization
from terminal import HIDDEN, converse

MEMBERS = "alice", "bob", "carol"
LIMIT, SMALL = 10**18, 10**15
# The two payments of the page, with their fees.
SPENT_ON_PAGE = 10**16 + (21000 + 65000) * 30 * 10**9
PROBLEM = "cat /run/renclave-identity/problem"


def build_release(folder, suffix):
    """Packages, and the unpacked tool. A suffix makes a later version, whose enclave has other measurements."""
    (folder / "bin").mkdir(parents=True)
    for name in "renclave", "renclave-host", "renclave-enclave", "renclave-enclave-dev", "genesis_key_generator":
        (folder / "bin" / name).symlink_to(find_executables() / name)
    with open(shutil.copy(find_executables() / "renclave-enclave-server", folder / "bin"), "a") as enclave:
        enclave.write(suffix)
    run(ROOT / "scripts/package/build-deb.sh", folder, RENCLAVE_BIN_DIR=str(folder / "bin"),
        RENCLAVE_VERSION_SUFFIX=suffix, RENCLAVE_COMPRESSION="none")
    run("dpkg-deb", "--extract", *folder.glob("renclave_*.deb"), folder)
    return folder


class Readers:
    """The people who follow the page. Each block of commands has a comment that says who types it."""

    def __init__(self, folder, guest):
        self.folder, self.guest, self._began = folder, guest, time.monotonic()
        pages = "start/production", "operating/audit-log", "operating/server-recovery", "operating/upgrade"
        page = "".join((ROOT / f"docs/{name}.md").read_text() for name in pages)
        self.blocks = re.findall(r"<!-- ([^\n]*) -->\n```\w+\n(.*?)```", page, re.DOTALL)
        self.typed_by_administrator = []
        for name in *MEMBERS, "payouts":
            (folder / name).mkdir()

    def say(self, line):
        print(f"{time.monotonic() - self._began:5.0f} s  {line}", flush=True)

    def download(self, release):
        self._tools = self.folder / release / "usr/bin"
        self.guest.type(f"rm -f ./*.deb; ln -s /srv/{release}/*.deb .")

    def take(self, words):
        """The first unused block with these words."""
        block = next(block for block in self.blocks if words in block[1])
        self.blocks.remove(block)
        return block

    def follow(self, words, answer=""):
        who, commands = self.take(words)
        if who == "administrator":
            self.typed_by_administrator += commands.splitlines()
            return self.guest.type(commands, answer)
        return "".join(self.type(name, commands.replace("alice.", f"{name}.")) for name in who.split())

    def type(self, name, commands):
        """At a terminal of that person's own machine. Afterwards they pass on the files that they share."""
        def answer(text):
            if text.endswith(HIDDEN):
                return f"the long passphrase of {name}"
            return "yes" if text.endswith("Type yes to confirm: ") else None

        home = self.folder / name
        environment = {"HOME": str(home), "PATH": f"{self._tools}:/usr/bin:/bin"}
        code, shown = converse(["bash", "-eo", "pipefail", "-c", commands], environment, home, answer)
        with (self.folder / "people.log").open("a") as log:
            log.write(f"{name}$ {commands}{shown}")
        # A drill fails until enough members have answered.
        assert code == (1 if "Can unlock  1 of 3" in shown else 0), shown
        for file in *home.glob("*.quorum"), *home.glob("rules.json*"):
            for other in {*MEMBERS, "payouts"} - {name}:
                shutil.copy(file, self.folder / other)
        return shown


class Program:
    """Pays through the API, and sums up what was signed."""

    def __init__(self, home):
        self._key, self._nonces = home / "payouts.pem", itertools.count(2)
        invitation = json.loads((home / "payouts.invitation").read_text())
        self._tls = ssl.create_default_context(cadata=invitation["certificate"])
        self._token = {"Authorization": f"Bearer {invitation['token']}"}
        self._quorum_key = self.information()["quorum_key_fingerprint"]
        self.spent, self.signed = SPENT_ON_PAGE, []

    def information(self):
        return json.loads(ask(PORT, "GET", "/enclave/info", None, self._token, self._tls)[2] or "{}")

    def pay(self, amount=SMALL):
        """The amount includes the fee. Return "signed", or else the response."""
        request = payment(str(amount - 21000), chainId=11155111, nonce=next(self._nonces))
        body = json.dumps(request | {"seed_type": "hot", "seed_data": "1"}).encode()
        header = {"Authorization": authorization(self._key, self._quorum_key, "/sign", body, int(time.time() * 1000))}
        status, _, response = ask(PORT, "POST", "/sign", body, header, self._tls)
        if status != 200:
            return response.decode()
        self.spent += amount
        self.signed.append(json.loads(response)["transaction_id"])
        return "signed"

    def wait_for_signature(self, patience=PATIENCE):
        wait_until("a payment is signed", lambda: self.pay() == "signed", 2, patience)

    def pay_during(self, event):
        """Pay without a pause. The event comes after 25 payments."""
        goal, has_ended = len(self.signed) + 25, threading.Event()

        def keep_paying():
            while not has_ended.is_set() and self.pay() == "signed":
                pass

        with concurrent.futures.ThreadPoolExecutor() as pool:
            traffic = pool.submit(keep_paying)
            try:
                wait_until("payments flow", lambda: len(self.signed) >= goal or traffic.done(), 0.1, PATIENCE)
                assert not traffic.done(), traffic.exception() or self.pay()
                event()
            finally:
                has_ended.set()


@pytest.fixture
def guest(folder):
    guest = Guest(folder, fresh_system("server", "bookworm"))
    leave_network(folder)
    guest.add_network()
    for release in build_release(folder / "first", ""), build_release(folder / "next", "+next"):
        guest.add_release(release)
    try:
        guest.boot()
        yield guest
    finally:
        guest.cut_power()


def reach_first_signature(readers, guest, folder):
    readers.download("first")
    shown = readers.follow("server init")
    assert "Root on any approved machine can take the key alone" in shown
    assert "run: sudo renclave server init" in shown
    for name in *MEMBERS, "payouts":
        guest.fetch(f"{name}.invitation", folder / name)
    readers.follow("renclave join")
    for name in MEMBERS:
        guest.receive(folder / name / f"{name}.pub")
    readers.follow("ceremony start")
    assert readers.typed_by_administrator[-1] in shown
    guest.fetch("treasury.quorum", folder / "alice")
    approved = readers.follow("renclave drill")
    assert re.search("Words +(.*)", shown)[1] in approved
    assert "TRIAL" not in approved and "Not compared" not in approved
    assert "renclave rules new" in readers.follow("renclave unlock")
    guest.receive(folder / "alice/treasury.quorum")
    readers.follow("rules new")
    guest.fetch("payouts.pem", folder / "payouts")
    rules = json.loads(guest.type("cat rules.json")) | json.loads("{" + readers.take('"budgets"')[1] + "}")
    (folder / "alice/rules.json").write_text(json.dumps(rules))
    readers.follow("rules approve")
    readers.follow("rules load")
    readers.follow("wallet sign")
    assert "4975 USDC left" in readers.type("carol", "renclave budget show").replace(",", "")
    assert len(readers.typed_by_administrator) == 4
    readers.say("4 commands of the administrator: 0.01 ETH and 25 USDC are signed under budgets")


def ask_doctor(readers, guest):
    assert "with sudo" in guest.type("renclave status", code=1)
    readers.follow("renclave doctor", answer="http://127.0.0.1:9/events")
    report = json.loads(guest.type("sudo renclave doctor --quorum treasury.quorum --json 2>/dev/null"))
    results = {check["name"]: check["result"] for check in report["checks"]}
    assert "failure" not in results.values() and results["tpm"] == results["swap"] == "ok", report
    others = ", ".join(f"{name}: {result}" for name, result in results.items() if result != "ok")
    readers.say(f"doctor: {[*results.values()].count('ok')} of {len(results)} points ok; {others}")
    for secret in "/run/credentials/renclave-enclave.service/identity", "/var/lib/renclave-enclave/state":
        assert "Permission denied" in guest.type(f"sudo -u renclave-host cat {secret}", code=1)


def wait_for_problem(guest):
    return guest.type(f"until {PROBLEM} 2>/dev/null; do sleep 5; done")


def lose_power(readers, guest, program):
    """Return the number of cuts."""
    cuts = 3 if os.environ.get("RENCLAVE_SKIP_TPM_WAIT") else 4
    for cut in range(1, cuts + 1):
        program.pay_during(guest.cut_power)
        began, how = time.monotonic(), "with no person"
        guest.boot()
        if cut >= 3:
            problem = wait_for_problem(guest)
            assert "The TPM is locked" in problem and program.pay() != "signed"
            how = "with no person, when the lock of the TPM had ended by itself"
        if cut == cuts:
            readers.follow(problem.rpartition(": ")[2].strip())
            how = "when the administrator had cleared the lock of the TPM"
        program.wait_for_signature(1000 + PATIENCE)
        readers.say(f"power cut {cut} under traffic: payments went on after {time.monotonic() - began:.0f} s, {how}")
    return cuts


def rotate_log(readers, guest, program):
    guest.type("systemctl is-active renclave-rotate.timer")
    enclave = program.information()["enclave_id"]
    readers.follow("renclave-rotate")
    program.wait_for_signature()
    assert program.information()["enclave_id"] == enclave
    old, new = (guest.type(f"sudo sh -c 'grep -ohE \"0x[0-9a-f]{{64}}\" /var/log/renclave/audit.jsonl{ending}'")
                for ending in (".2*", ""))
    assert set(program.signed[:-1]) <= set(old.split()) and program.signed[-1] in new
    readers.say(f"the log is rotated and verified, and has all {len(program.signed)} payments of the traffic")


def upgrade(readers, guest, program):
    """The administrator is too early at first."""
    before = program.information()
    readers.download("next")
    assert "stays locked until members have approved" in guest.type("sudo apt install --yes ./*.deb")
    assert program.pay() == "signed" and program.information()["enclave_id"] == before["enclave_id"]
    guest.type("sudo systemctl restart renclave-enclave")
    wait_until("the new build responds", lambda: "application_hash" in program.information(), 2, PATIENCE)
    assert program.information()["application_hash"] != before["application_hash"]
    readers.follow("ceremony update")
    assert "key_check" not in program.information() and program.pay() != "signed"
    readers.follow("renclave approve")
    readers.follow("restart renclave-enclave")
    program.wait_for_signature()
    assert program.information()["key_check"] == before["key_check"]
    readers.say("upgrade: the new build stayed locked, and unlocked itself once approved, without a share")


def exhaust_budget(readers, program, cuts):
    for amount in 100 * SMALL, 10 * SMALL, SMALL:
        while (response := program.pay(amount)) == "signed":
            assert program.spent <= LIMIT
        assert "over_budget" in response
    # A cut costs at most 1 % and the payment under way.
    assert LIMIT - program.spent < cuts * (LIMIT // 100 + SMALL) + SMALL
    readers.say(f"the limit holds: {program.spent / LIMIT:.5f} of 1 ETH was signed, after {cuts} power cuts")


def move_disk(readers, guest, program):
    decrypt = "sudo systemd-creds decrypt --name=identity /etc/renclave/identity.cred -"
    secret, = re.findall("[0-9a-f]{96}", guest.type(decrypt))
    guest.shut_down()
    run("sh", "-c", f"grep -qF {secret} {guest.disk}; [ $? = 1 ]")
    guest.boot("another-tpm")
    assert "--replace-identity" in wait_for_problem(guest)
    guest.type(decrypt, code=1)
    wait_until("the gateway refuses", lambda: "enclave_unavailable" in program.pay(), 2, PATIENCE)
    readers.say("the same disk with another TPM: no identity, no enclave, no signature")


def replace_machine(readers, guest, program, key_check):
    guest.type("sudo renclave server init vault2 --replace-identity --auto-unlock")
    assert "key_check" not in program.information()
    guest.fetch("vault2.machine", readers.folder / "alice")
    readers.type("alice", "renclave ceremony machines treasury.quorum --add vault2.machine --remove vault1")
    for command in "approve treasury.quorum", "unlock treasury.quorum </dev/null --passphrase-file passphrase":
        for name in "alice", "bob":
            readers.type(name, f"echo the long passphrase of {name} >passphrase; renclave {command}")
    assert program.information()["key_check"] == key_check
    readers.say("under a new identity that members approved, their shares brought the key back")
    guest.type("sudo apt purge --yes renclave-server")
    assert guest.type("sudo find /etc /var/lib -maxdepth 3 -name 'renclave*' ! -path '*/dpkg/*'") == ""


def test_a_fresh_debian_becomes_a_server_that_outlives_power_cuts_and_an_upgrade(folder, guest):
    readers = Readers(folder, guest)
    reach_first_signature(readers, guest, folder)
    ask_doctor(readers, guest)
    program = Program(folder / "payouts")
    key_check = program.information()["key_check"]
    cuts = lose_power(readers, guest, program)
    rotate_log(readers, guest, program)
    upgrade(readers, guest, program)
    exhaust_budget(readers, program, cuts)
    assert readers.blocks == []
    move_disk(readers, guest, program)
    replace_machine(readers, guest, program, key_check)
