# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""The life of a server, with the commands of docs/start/production.md as they stand there. "make test-server" runs it.

The administrator adds --auto-unlock, which only a test with a TPM can take through power cuts.
The guest is also the program's machine. The caller answers the questions of step 3 outside it, and then moves there.
The TPM stays locked for 1000 seconds. RENCLAVE_SKIP_TPM_WAIT=1 leaves that wait out.
"""

import base64
import concurrent.futures
import itertools
import json
import os
import re
import shlex
import shutil
import ssl
import tarfile
import threading
import time

import pytest
from base_chain import BASE, NORTHWIND, USDC, base_node
from calls import payment
from debian_guest import HOST, PATIENCE, PORT, Guest, fresh_system, leave_network, run
from eth_account import Account
from evm import DOLLAR
from imported_keys import SECRET
from instances import ROOT, ask, find_executables, wait_until
from members import authorization
from payer import call_data
from readers import ASKED, MOST_COMMANDS, QUESTION, Backend, Readers
from terminal import converse

MEMBERS = "alice", "bob", "carol"
LIMIT, SMALL, SPENT_ON_PAGE = 20_000 * DOLLAR, 10 * DOLLAR, 2500 * DOLLAR
PROBLEM = "cat /run/renclave-identity/problem"
WEBHOOK = "http://127.0.0.1:9/events"
# The guest's shell has no terminal. This gives a command one, and confirms each of its questions.
AT_TERMINAL = """coproc script --quiet --return --command %s /dev/null
    process=$COPROC_PID seen=; exec 3<&"${COPROC[0]}" 4>&"${COPROC[1]}"
    while IFS= read -rN1 letter <&3; do
        printf %%s "$letter"; seen+=$letter
        if [[ $seen == *%s ]]; then echo yes >&4; seen=; fi
    done
    wait $process"""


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


class Company(Readers):
    """The administrator types in the guest, and everyone else on this machine with the tool from the package."""

    def __init__(self, folder, guest):
        super().__init__(
            folder, ["start/production", "operating/archiving", "operating/server-recovery", "operating/upgrade"])
        self.guest, self._began = guest, time.monotonic()
        self.urls: list[str] | None = None  # for the service, once the caller is in the guest
        self.placeholders["vault1.example.com --member"] = "vault1.example.com --auto-unlock --member"

    def say(self, line):
        print(f"{time.monotonic() - self._began:5.0f} s  {line}", flush=True)

    def download(self, release):
        self._tools = self.folder / release / "usr/bin"
        self.guest.type(f"rm -f ./*.deb; ln -s /srv/{release}/*.deb .")

    def fetch(self, file, folder):
        self.guest.fetch(file, folder)

    def environment(self, name):
        return {"HOME": str(self.home(name)), "PATH": f"{self._tools}:/usr/bin:/bin"}

    def move_caller(self, *urls: str) -> None:
        with tarfile.open(self.folder / "payouts.tar.gz", "w:gz") as archive:
            archive.add(self.home("payouts") / ".local", ".local")
        self.guest.receive(self.folder / "payouts.tar.gz")
        self.guest.type(f"""sudo useradd --create-home payouts
            sudo -u payouts tar -xzC /home/payouts <payouts.tar.gz
            echo 'payouts ALL=(ALL) NOPASSWD: ALL' | sudo tee /etc/sudoers.d/payouts
            echo 127.0.0.1 {HOST} | sudo tee --append /etc/hosts""")
        self.urls = list(urls)

    def converse_as_caller(self, command: str) -> tuple[int, str]:
        if "renclave send" in command:
            command = AT_TERMINAL % (shlex.quote(command), shlex.quote(QUESTION))
        elif "--webhook" in command:
            command += " <<END\n{}\nEND".format("\n".join(self.urls or []))
        self.guest.type("base64 -d | sudo -u payouts tee /home/payouts/typed >/dev/null",
                        base64.b64encode(command.encode()).decode())
        shown = self.guest.type('sudo --login -u payouts bash -e typed && echo "@0" || echo "@$?"')
        shown, _, code = shown.replace("\r", "").rpartition("@")
        return int(code), shown

    def converse(self, name, command, answer):
        if name == "payouts" and self.urls:
            return self.converse_as_caller(command)
        if name != "administrator":
            return converse(["bash", "-ec", command], self.environment(name), self.home(name), answer)
        if "ceremony start" in command:
            command = AT_TERMINAL % (shlex.quote(command), shlex.quote(QUESTION))
        shown = self.guest.type(f'bash -ec {shlex.quote(command)} && echo "@0" || echo "@$?"', WEBHOOK)
        shown, _, code = shown.replace("\r", "").rpartition("@")
        for screen in shown.split(QUESTION)[:-1]:
            assert answer(screen + QUESTION) == "yes", f"no one has read out {ASKED.findall(screen)}"
        return int(code), shown


class Program:
    """Pays USDC through the API, and sums up what was signed."""

    def __init__(self, home):
        (self._key,), self._nonces = home.glob(".local/**/payouts.pem"), itertools.count(2)
        invitation = json.loads((home / "payouts.invitation").read_text())
        self._tls = ssl.create_default_context(cadata=invitation["certificate"])
        self._token = {"Authorization": f"Bearer {invitation['token']}"}
        self._quorum_key = self.information()["quorum_key_fingerprint"]
        self.spent, self.signed = SPENT_ON_PAGE, []

    def information(self):
        return json.loads(ask(PORT, "GET", "/enclave/info", None, self._token, self._tls)[2] or "{}")

    def pay(self, amount=SMALL):
        """Return "signed", or else the response."""
        data = "0x" + call_data("transfer(address,uint256)", NORTHWIND, amount).hex()
        request = payment(0, chainId=BASE, nonce=next(self._nonces), to=USDC, data=data, gas=65_000)
        body = json.dumps(request | {"wallet_name": "hot"}).encode()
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


def reach_first_payment(readers, node, backend):
    readers.download("first")
    shown = readers.follow("server init")
    assert "Anyone with root access to an approved machine can take the key on their own" in shown
    assert "run: sudo renclave server init" in shown
    readers.invite(*MEMBERS, "payouts")
    readers.follow("renclave join")
    readers.follow("ceremony start")
    assert readers.commands[-1] in shown
    approved = readers.follow("renclave approve")
    assert re.search("Words +(.*)", shown)[1] in approved
    assert "TRIAL" not in approved and "Not compared" not in approved
    readers.follow("renclave unlock")
    keystore = Account.encrypt(SECRET, "the long passphrase of payouts", iterations=2**12)
    (readers.home("payouts") / "keystore.json").write_text(json.dumps(keystore))
    readers.type("carol", "renclave status --words")
    for words in "wallet import", "rules new", "inbox approve":
        readers.follow(words)
    readers.move_caller(*(f"{readers.guest.admit(server.server_port)}/?key=API-KEY" for server in (node, backend)))
    assert readers.next_step("payouts") == "sudo renclave service --node base"
    assert '"INV-0001" was mined' in readers.follow("renclave service")
    count = len(readers.commands)
    assert count <= MOST_COMMANDS and len(readers.files) == 4
    wait_until("the backend hears of the payment", lambda: "payment.mined" in backend.types, 1, PATIENCE)
    assert "17500 USDC left" in readers.type("carol", "renclave budget show").replace(",", "")
    readers.say(f"with only their invitations and {count} commands, their service has paid 2,500 USDC "
                "from an imported key under a daily limit")


def change_service(readers: Company, guest: Guest) -> None:
    """Then it's removed, because the rest of the test chooses the nonces."""
    unit = "renclave-signer@payouts"
    url = guest.type("sudo cat /home/payouts/.local/share/renclave/treasury/signer.url")
    public = guest.type(f"""systemctl is-enabled {unit}; systemctl show {unit}; systemctl cat {unit}
        sudo journalctl --no-pager; cat /proc/[0-9]*/cmdline 2>/dev/null || true
        grep -rs '' /etc/renclave-signer /run/renclave-signer /run/credentials || true""")
    assert "API-KEY" not in public + readers.screens and url.split("/")[-2] not in public + readers.screens
    assert guest.type("sudo find /home/payouts ! -user payouts") == ""
    refused = readers.type("payouts", "sudo renclave service --listen 192.0.2.1:8550", code=1)  # not its address
    assert "cannot listen" in refused and "its earlier settings" in refused
    changed = readers.type("payouts", "sudo renclave service --max-fee '0.02 ETH' --without webhook")
    assert "--max-fee '0.02 ETH'" in changed and re.search("Deposits +not watched", changed)
    assert "mined" in readers.type("payouts", "renclave payments show INV-0001")
    assert url == guest.type("sudo cat /home/payouts/.local/share/renclave/treasury/signer.url")
    guest.type(f"""sudo systemctl disable --now {unit}
        sudo rm -r /etc/renclave-signer /var/lib/renclave-signer /var/lib/private/renclave-signer""")
    readers.say("the service shows no secret, survives a change that it can't start with, and accepts another")


def ask_doctor(readers, guest):
    assert "with sudo" in guest.type("renclave status", code=1)
    readers.follow("renclave doctor")
    report = json.loads(guest.type("sudo renclave doctor --quorum treasury.quorum --json 2>/dev/null"))
    results = {check["name"]: check["result"] for check in report["checks"]}
    assert "failure" not in results.values() and results["tpm"] == results["swap"] == "ok", report
    others = ", ".join(f"{name}: {result}" for name, result in results.items() if result != "ok")
    readers.say(f"doctor: {[*results.values()].count('ok')} of {len(results)} points ok; {others}")
    for secret in "/run/credentials/renclave-enclave.service/identity", "/var/lib/renclave-enclave/state":
        assert "Permission denied" in guest.type(f"sudo -u renclave-host cat {secret}", code=1)


def follow_renewal(readers, guest):
    """The timer's service must work inside its sandbox."""
    issue = ("sudo openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc -subj /CN=test "
             "-addext subjectAltName=DNS:vault1.example.com -keyout /root/own.key -out /root/own.crt")
    guest.type(f"""{issue}
        sudo renclave server certificate --certificate /root/own.crt --certificate-key /root/own.key
        {issue}
        sudo systemctl start renclave-certificate
        sudo grep -qF -- "$(sudo sed -n 2p /root/own.crt)" /var/lib/renclave/browser.pem""")
    readers.say("the gateway got the operator's certificate, and its renewal")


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
    guest.type("systemctl is-active renclave-rotate.timer && systemctl is-active renclave-certificate.timer")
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
    assert "stays locked until members approve it" in guest.type("sudo apt install --yes ./*.deb")
    assert program.pay() == "signed" and program.information()["enclave_id"] == before["enclave_id"]
    guest.type("sudo systemctl restart renclave-enclave")
    wait_until("the new build responds", lambda: "application_hash" in program.information(), 2, PATIENCE)
    assert program.information()["application_hash"] != before["application_hash"]
    readers.follow("ceremony update")
    assert "key_check" not in program.information() and program.pay() != "signed"
    readers.follow("renclave approve")
    readers.follow("restart renclave-enclave")
    readers.take("renclave unlock")  # this server unlocks itself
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
    readers.say(f"the limit holds: {program.spent // DOLLAR:,} of 20,000 USDC were signed, after {cuts} power cuts")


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
    readers.type("administrator", "sudo renclave server init vault2 --replace-identity --auto-unlock")
    assert "key_check" not in program.information()
    guest.fetch("vault2.machine", readers.home("alice"))
    readers.type("alice", "renclave ceremony machines --add vault2.machine --remove vault1")
    readers.type("bob", "renclave approve")
    for name in "alice", "bob":
        # Without a terminal, it doesn't ask about the old machine's budgets.
        readers.type(name, f"echo the long passphrase of {name} >passphrase; "
                           "renclave unlock --restore-rules --passphrase-file passphrase </dev/null")
    assert program.information()["key_check"] == key_check
    readers.say("under a new identity that members approved, their shares brought the key back")
    guest.type("sudo apt purge --yes renclave-server")
    assert guest.type("sudo find /etc /var/lib -maxdepth 3 -name 'renclave*' ! -path '*/dpkg/*'") == ""


def test_a_fresh_debian_becomes_a_server_that_outlives_power_cuts_and_an_upgrade(folder, guest, monkeypatch):
    readers = Company(folder, guest)
    with base_node(monkeypatch) as node, Backend().running() as backend:
        reach_first_payment(readers, node, backend)
        change_service(readers, guest)
    ask_doctor(readers, guest)
    follow_renewal(readers, guest)
    program = Program(folder / "payouts")
    key_check = program.information()["key_check"]
    cuts = lose_power(readers, guest, program)
    rotate_log(readers, guest, program)
    upgrade(readers, guest, program)
    exhaust_budget(readers, program, cuts)
    assert readers.blocks == []
    move_disk(readers, guest, program)
    replace_machine(readers, guest, program, key_check)
