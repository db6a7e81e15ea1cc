# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""The three tasks of the first month, as the manual has them: production, a new member, and an upgrade."""

import hashlib
import json
import re
import subprocess

import pytest
from base_chain import NORTHWIND, USDC, base_node
from caller_machine import USER, CallerMachine
from eth_account import Account
from eth_account.hdaccount import Mnemonic
from evm import DOLLAR
from geth_node import METHODS, HTTPFailure
from http_double import JSONServer
from imported_keys import SECRET
from installation import ROOT_ENVIRONMENT, Installation
from instances import MEMBER_ENVIRONMENT, another_build, ask, find_executables, wait_until
from needs import find_tool, lacks_tool
from payer import call_data, raising
from readers import MOST_COMMANDS, Backend, Readers
from terminal import converse

MEMBERS = "alice", "bob", "carol"
# "run" counts as a noun.
CONCEPTS = re.compile(r"\b(grant|(the|a|each|this|its|every) run|manifest|key check|level|version|identity|drill|"
                      r"profile|role|derived wallet|journal)s?\b", re.IGNORECASE)
# The eight words that people compare are random, and may include "grant" or "level".
WORD = f"(?:{'|'.join(Mnemonic().wordlist)})"
SPOKEN_WORDS = re.compile(rf"\b(?:{WORD} ){{7,}}{WORD}\b")


class Chat(JSONServer):
    def __init__(self):
        super().__init__()
        self.texts = []

    def answer(self, _method, _path, _headers, body):
        self.texts.append(json.loads(body)["text"])
        return 200, b""

    def hears(self, words):
        wait_until(words, lambda: any(words in text for text in self.texts))


class Company(Readers):
    """A script takes the place of systemd, and apt installs nothing: "make test-server" has the real ones."""

    def __init__(self, folder, stack):
        super().__init__(folder, ["start/production", "operating/members", "operating/upgrade"])
        self.server = Installation("vault1", folder)
        stack.callback(self.server.run, "systemctl stop")
        self.server.write("opt/bin/sudo", '#!/bin/sh\nexec "$@"', 0o755)
        self.server.write("opt/bin/apt", "#!/bin/sh", 0o755)
        self.placeholders["vault1.example.com"] = f"127.0.0.1:{self.server.port} --no-tpm"
        self.policy = self.release(self.server.enclave)
        self.machine = CallerMachine(folder)
        stack.callback(self.machine.run, "systemctl stop")
        self.placeholders["--node base --webhook"] = f"--node base --webhook --listen 127.0.0.1:{self.machine.port}"

    def release(self, enclave):
        """The measurements that come with the tool of a release."""
        registers = subprocess.check_output([enclave, "--measurements"], env={}, text=True)
        measured = {f"pcr{number}": value for value, number in re.findall(r"(\w+) PCR([012])", registers)}
        path = self.folder / f"{enclave.name}.policy.json"
        path.write_text(json.dumps({"measurements": [measured],
                                    "application_hash": hashlib.sha256(enclave.read_bytes()).hexdigest()}))
        return path

    def home(self, name):
        machine = {"administrator": self.server, "payouts": self.machine}.get(name)
        return machine.home if machine else super().home(name)

    def converse(self, name, command, answer):
        if name == "payouts":
            self.machine.write("opt/policy.json", self.policy.read_text())
            return converse(*self.machine.typed(command), self.folder, answer)
        if name != "administrator":
            environment = MEMBER_ENVIRONMENT | {"HOME": str(self.home(name)), "PATH": f"{find_executables()}:/usr/bin",
                                                "RENCLAVE_SERVER_POLICY": str(self.policy)}
            return converse(["bash", "-ec", command], environment, self.home(name), answer)
        self.server.write("opt/policy.json", self.policy.read_text())
        environment = ROOT_ENVIRONMENT | {"RENCLAVE_SERVER_POLICY": "/opt/policy.json"}
        # The services must not keep the terminal open, or end with it.
        shell = self.server.shell(command if "renclave " in command else f"setsid --wait {command} </dev/null | cat")
        return converse(shell, environment, self.folder, answer)

    def expect(self, name, command, waiting=None):
        assert self.next_step(name) == command
        assert waiting is None or f"for {waiting}" in self.status(name)

    def unlock_after_restart(self):
        """The price of not choosing auto-unlock, which is the same after every restart, and no part of a task."""
        root = self.server.invitation("root")
        wait_until("the enclave is back", lambda: self.server.get("/enclave/info", root)[0] == 200)
        self.expect("dave", "renclave unlock")
        before = len(self.commands)
        self.follow("renclave unlock")
        assert self.commands[before:] == ["renclave unlock"] * 2
        del self.commands[before:]
        wait_until("the server is ready", lambda: self.server.get("/readyz", self.server.invitation("root"))[0] == 200)

    def end_task(self, most_commands, invitations):
        assert len(self.commands) <= most_commands, self.commands
        assert self.files == [f"{name}.invitation" for name in invitations]
        lines = SPOKEN_WORDS.sub("WORDS", self.screens).splitlines()
        assert [line for line in lines if CONCEPTS.search(line)] == []
        print(f"{len(self.commands)} commands, {len(self.files)} files")
        self.begin_task()


def create_key(company):
    company.follow("server init")
    company.invite(*MEMBERS, "payouts")
    company.expect("administrator", None, "alice, bob, carol to join")
    company.follow("renclave join")
    company.expect("alice", None, "the administrator to create the key")
    company.expect("administrator", "sudo renclave ceremony start treasury --need 2 --machine /etc/renclave/machine")
    company.follow("ceremony start")
    company.expect("carol", "renclave approve")
    company.follow("renclave approve")
    company.expect("carol", "renclave unlock")
    company.follow("renclave unlock")
    company.expect("carol", None, "payouts to join")


def pay_first_invoice(company, node):
    keystore = Account.encrypt(SECRET, "the long passphrase of payouts", iterations=2**12)
    (company.home("payouts") / "keystore.json").write_text(json.dumps(keystore))
    company.type("carol", "renclave status --words")
    company.follow("wallet import")
    company.expect("payouts", None, "alice, bob, carol to agree on the first rules")
    company.expect("alice", "renclave rules new --chain base --token USDC --daily 1000 --ceiling 10000 "
                            "--wallet hot --caller payouts")
    company.follow("rules new")
    company.expect("alice", None, "bob, carol to approve the rules")
    company.follow("inbox approve")
    company.expect("payouts", "sudo renclave service --node base")
    with company.aside():
        leave_payment_open(company, node)
    assert '"INV-0001" was mined' in company.follow("renclave service")
    assert "Nothing to do" in company.status("carol")
    assert "Nothing to do" in company.status("payouts")
    assert not [*company.folder.glob("alice/**/*.pem")], "the caller's secret key never leaves its machine"


def leave_payment_open(company, node):
    """The caller's status reminds them of it, with hints that lead to its cancellation. No service starts before."""
    access = f"--node {node.url} --wallet hot"
    company.type("payouts", f"renclave send 30000 USDC --to Northwind --id BIG --timeout 0 {access}", code=1)
    company.expect("payouts", "renclave payments show BIG")
    shown = company.type("payouts", "renclave payments show BIG")
    assert "is on hold" in shown and "renclave payments cancel --node URL --wallet WALLET BIG" in shown
    assert 'still open: "BIG"' in company.type("payouts", "sudo renclave service --node base", code=1)
    company.type("payouts", f"renclave payments cancel {access} BIG --yes")
    assert company.next_step("payouts") is None


def change_service(company, node, backend):
    """It has the caller's only journal, and no failed change touches its settings."""
    machine, before = company.machine, company.machine.settings()
    wait_until("the backend hears of the payment", lambda: "payment.mined" in backend.types)
    assert "cancelled" in company.type("payouts", "renclave payments show BIG")
    second = f"renclave send 2500 USDC --to Northwind --id INV-0001 --yes --node {node.url} --wallet hot"
    assert "runs as a service" in company.type("payouts", second, code=1)
    assert {path.lstat().st_uid for path in machine.home.rglob("*")} == {USER}
    assert "API-KEY" not in machine.run("cat /proc/$(</run/signer)/cmdline /run/signer.log")
    # No machine has that address, so only the signer's start fails.
    for options, words in [("--node ethereum", "failed a check"), ("--deposits-since 2027-01-01", "No deposit rule"),
                           ("--listen 192.0.2.1:1", "cannot listen")]:
        assert words in company.type("payouts", f"sudo renclave service {options}", code=1)
        assert machine.settings() == before
    company.type("payouts", "sudo renclave service --max-fee '0.02 ETH'")
    assert [path.name for path, text in machine.settings().items() if text != before[path]] == ["payouts.conf"]
    node.faults |= dict.fromkeys(METHODS, raising(HTTPFailure(502)))
    assert re.search("Ready +no\\s+Your signer can't pay on base", company.status("payouts"))
    node.faults.clear()


class Signer:
    """The service, which runs from before the first change until after the last."""

    def __init__(self, company):
        url, = company.machine.home.glob(".local/**/signer.url")
        self._port, self._token, self._count = company.machine.port, url.read_text().split("/")[-2], 1

    def ask(self, method, path, body=None):
        return ask(self._port, method, f"/{self._token}{path}", body)

    def pay(self):
        self._count += 1
        identifier = f"INV-000{self._count}"
        body = json.dumps({"id": identifier, "to": "Northwind", "amount": "100 USDC"}).encode()
        status, _, answer = self.ask("POST", "/payments", body)
        assert status == 200, answer
        wait_until("it is mined", lambda: b'"mined"' in self.ask("GET", f"/payments/{identifier}")[2])

    def proves_address(self):
        body = json.dumps({"wallet_name": "hot", "chain": "ethereum"}).encode()
        return self.ask("POST", "/derive-address", body)[0] == 200


def replace_member(company, signer, chat):
    carol = company.server.invitation("carol")
    company.follow("server invite dave")
    company.invite("dave")
    dave = company.server.invitation("dave")
    wait_until("the gateway has read the new token", lambda: company.server.get("/uploads", dave)[0] == 200)
    company.expect("alice", None, "dave to join")
    company.follow("renclave join")
    chat.hears("dave has joined")
    company.expect("alice", "renclave ceremony members --add dave")
    company.follow("ceremony members")
    chat.hears("A change of members: Waiting for bob, dave to")
    assert "renclave approve" in company.type("bob", "renclave inbox")
    company.follow("renclave approve")
    signer.pay()
    company.expect("alice", "renclave rules propose --new-members", "the administrator to revoke the token of carol")
    company.follow("--new-members")
    assert "Restart" not in company.status("administrator")
    company.follow("inbox approve")
    company.expect("administrator", "sudo renclave server invite carol --revoke")
    company.follow("--revoke")
    company.unlock_after_restart()
    assert [company.server.get(path, carol)[0] for path in ("/inbox", "/rules", "/uploads")] == [401] * 3
    for name in "alice", "bob", "dave", "payouts", "administrator":
        assert "Nothing to do" in company.status(name)
    signer.pay()


def upgrade(company, signer, chat):
    enclave = another_build(company.folder, "renclave-enclave-server")
    company.policy = company.release(enclave)
    company.follow("ceremony update")
    chat.hears("A new release: Waiting for bob, dave")
    company.expect("dave", "renclave approve")
    company.follow("renclave approve")
    assert "install the approved release" in company.status("dave")
    assert signer.proves_address(), "the signer trusts the old release until the new one runs"
    company.server.enclave = enclave
    company.follow("apt install")
    company.unlock_after_restart()
    assert bytes(company.server.information()["application_hash"]) == hashlib.sha256(enclave.read_bytes()).digest()
    assert signer.proves_address()
    signer.pay()


@pytest.fixture
def company(folder, stack):
    if not find_tool("bwrap") or not find_tool("systemd-creds"):
        lacks_tool("bwrap or systemd-creds is missing")
    return Company(folder, stack)


def test_people_who_get_only_invitations_pay_replace_a_member_and_upgrade_in_few_commands(company, stack, monkeypatch):
    node, chat = stack.enter_context(base_node(monkeypatch)), stack.enter_context(Chat().running())
    backend = stack.enter_context(Backend().running())
    company.call.urls = {"node": f"{node.url}/?key=API-KEY", "webhook": f"{backend.url}/API-KEY"}
    create_key(company)
    pay_first_invoice(company, node)
    assert company.call.comparisons == 3 + 3 * 2 + 1 + 2 * 3, "members, machine and key, the quorum, caller and wallet"
    assert "API-KEY" not in company.screens
    company.end_task(MOST_COMMANDS, [*MEMBERS, "payouts"])
    change_service(company, node, backend)

    company.server.run(f"echo {chat.url} | renclave server webhook")
    assert re.search("drill +ok", company.server.run("renclave doctor --quorum treasury.quorum"))
    # Carol's approval and her place among the approvers must both leave with her.
    company.type("alice", "renclave rules get --force && renclave key generate erin --no-passphrase && "
                          "renclave rules add approver erin && renclave rules propose")
    company.type("carol", "renclave inbox approve ID")
    signer = Signer(company)
    company.begin_task()
    replace_member(company, signer, chat)
    company.end_task(11, ["dave"])
    rules = json.loads(json.loads(company.server.get("/rules", company.server.invitation("root"))[1])["document"])
    assert sorted(rules["rules"][-1]["approvers"]) == ["alice", "bob", "dave", "erin"]
    older = company.type("alice", "renclave rules propose", code=1)
    assert "--replace" in older and "--new-members" not in older, "her file still lists Carol"
    company.begin_task()

    upgrade(company, signer, chat)
    company.end_task(4, [])
    company.type("payouts", "sudo renclave service")
    kept, = company.machine.home.glob(".local/share/**/*.quorum")
    assert kept.read_bytes() == (company.machine.folder / "etc/renclave-signer/payouts.quorum").read_bytes()
    company.machine.run("systemctl stop")
    assert "Check your signer" in company.status("payouts")
    with node.lock:
        assert int.from_bytes(node.chain.call(USDC, call_data("balanceOf(address)", NORTHWIND)).output) == 2800 * DOLLAR
