# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""The tool's side of approvals: `inbox`, and wallet commands that wait."""

import base64
import contextlib
import hashlib
import json
import re
import shlex
import subprocess

import pytest
from approvers import Office
from eth_account import Account
from instances import PATIENCE
from json_servers import Hangup, HostileGateway
from solders.hash import Hash
from solders.message import Message
from solders.pubkey import Pubkey
from solders.system_program import transfer
from terminal import run_at_terminal

WALLET = "--type hot --data 1 --caller payouts.pem"
HEADINGS = "Request", "Payment", "Details (", "What it does", "WARNING from the gateway", "Error: "


class Desk(Office):
    """Hana has no share, and a key from the tool. All commands go through a gateway that can lie."""

    def __init__(self, shared, gateway):
        super().__init__(shared.members, shared.instance)
        self.gateway = gateway
        hana = json.loads(self.run("key generate hana --no-passphrase --json").stdout)
        export = {"name": "export", "callers": ["payouts"], "seed_types": ["hot"], "allows": ["export"], "approvals": 1,
                  "recipients": [hana["public_key"]]}
        people = [self.dora.entry, self.erik.entry, {"name": "hana", "public_key": hana["public_key"]}]
        self.members.load(self.instance, self.RULE | {"approvers": ["alice", "dora", "erik", "hana"]}, export,
                          approvers=people)

    def run(self, command, code=0):
        return self.trial.run(self.gateway.url, f"renclave {command}", code)

    def signing(self, options="", **fields):
        """The command for a new payment."""
        self.trial.write("payment.json", self.payment(**fields)["transaction"])
        return f"wallet sign {WALLET} --chain ethereum --transaction payment.json --yes {options}"

    @contextlib.contextmanager
    def waiting(self, command):
        """Yield the process, its id in the inbox, and what it has said so far."""
        with subprocess.Popen(["renclave", *shlex.split(command), "--wait"], cwd=self.trial.folder, text=True,
                              env=self.trial.environment(self.gateway.url), stdin=subprocess.DEVNULL,
                              stdout=subprocess.PIPE, stderr=subprocess.PIPE) as process:
            try:
                said = ""
                while "inbox approve" not in said:
                    line = process.stderr.readline()
                    assert line, said
                    said += line
                yield process, named_in(said), said
            finally:
                process.kill()

    def lie(self, request, keeps_id=False, entry=None, **fields):
        """Let the gateway show only this entry, with other fields in its text. Return the id that it shows."""
        shown = self.inbox[request] | (entry or {})
        text = json.dumps(json.loads(shown["text"]) | fields, separators=(",", ":"), ensure_ascii=False)
        shown |= {"text": text, "request": request if keeps_id else hashlib.sha256(text.encode()).hexdigest()[:32]}
        self.gateway.changes["/inbox"] = lambda _: {"requests": [shown]}
        return shown["request"]

    def has_sent_a_decision(self):
        return any(path.startswith("/inbox/") for path, _ in self.gateway.bodies)


def named_in(output):
    return re.search(r"renclave inbox approve ([0-9a-f]{32})", output)[1]


@pytest.fixture(scope="module")
def shared_desk(share, ceremony):
    shared = share(ceremony)
    with HostileGateway(shared.instance).running() as gateway:
        yield Desk(shared, gateway)


@pytest.fixture
def desk(shared_desk):
    shared_desk.gateway.bodies.clear()
    yield shared_desk
    shared_desk.gateway.changes.clear()


def test_a_large_payment_takes_one_command_of_each_person(desk):
    with desk.waiting(desk.signing("--note rent")) as (caller, request, _):
        shown = desk.run(f"inbox approve {request} --as alice --yes")
        assert "1 of 2" in shown.stdout
        listed, = (block for block in desk.run("inbox").stdout.split("\n\n") if block.startswith(request))
        for words in "payouts", "large", "0x" + "11" * 20, '"rent"', "1 of 2: alice", "Until":
            assert words in listed
        assert "2 of 2" in desk.run(f"inbox approve {request} --as hana --yes").stdout
        assert Account.recover_transaction(caller.communicate(timeout=PATIENCE)[0].strip()) and caller.returncode == 0
    assert request not in desk.run("inbox").stdout and f"{request}  signed" in desk.run("inbox --all").stdout
    assert desk.inbox[request] in json.loads(desk.run("inbox --all --json").stdout)["requests"]
    assert "has already been signed" in desk.run(f"inbox approve {request} --as alice --yes", 1).stderr


def test_a_request_that_waits_is_not_reported_as_an_error(desk):
    said = desk.run(desk.signing(), 1).stderr
    assert "Waiting for approval: Needs 2 approvals (0 so far)." in said and "Error:" not in said


def test_a_person_who_has_already_approved_is_told_so_and_asked_nothing(desk):
    request = desk.ask(desk.payment())
    desk.run(f"inbox approve {request} --as alice --yes")
    desk.gateway.bodies.clear()
    code, shown = run_at_terminal(["renclave", "inbox", "approve", request, "--as", "alice"],
                                  desk.trial.environment(desk.gateway.url), desk.trial.folder)
    assert code == 0 and f'You have already approved request {request} as "alice".' in shown, shown
    assert "to confirm" not in shown and not desk.has_sent_a_decision()


def test_an_unusual_payment_leads_with_amount_and_recipient_and_has_its_hashes_only_on_request(desk):
    accesses = [{"address": "0x" + "22" * 20, "storageKeys": []}]
    approve = f"inbox approve {desk.ask(desk.payment(type=1, gas=30000, accessList=accesses))} --yes --as"
    brief, whole = desk.run(f"{approve} alice").stderr, desk.run(f"{approve} hana --whole").stderr
    assert re.match(r"Payment\n  Pay +\d.* to\s+0x1{40}\n", brief)
    for label in "Quorum key", "Hash", "Wallet id":
        assert f"  {label} " not in brief and whole.index(f"  {label} ") < whole.index("  Pay ")
    assert brief.partition("What it does")[2] == whole.partition("What it does")[2]


def test_no_detail_becomes_the_headline_or_stands_between_the_real_payment_and_the_question(desk):
    details = [{"label": "Pay", "text": "1 wei to a friend"}] * 60
    shown = desk.lie(desk.ask(desk.payment()), details=details)
    lines = desk.run(f"inbox approve {shown} --as alice --yes", 1).stderr.partition("\n\n")[0].splitlines()
    for part in "".join(lines[:3]), "".join(lines[-12:]).partition("What it does")[2]:
        assert "0x" + "11" * 20 in part and "a friend" not in part


def test_a_payment_with_a_warning_says_so_first_and_keeps_all_its_details(desk):
    request = desk.ask(desk.payment())
    summary = [*json.loads(desk.inbox[request]["text"])["summary"], {"label": "WARNING", "text": "UNREAD: the data"}]
    shown = desk.run(f"inbox approve {desk.lie(request, summary=summary)} --as alice --yes", 1).stderr
    assert shown.startswith("Payment with WARNINGS") and "  Nonce " in shown and "UNREAD: the data" in shown


def test_many_payments_lead_with_their_total(desk):
    rows = [("Pay", "1 wei to Ann"), *[("Pay", "5 ETH to Eve")] * 4, ("Receivers", "2"), ("Total", "20.1 ETH")]
    shown = desk.lie(desk.ask(desk.payment()), summary=[{"label": label, "text": text} for label, text in rows])
    lines = desk.run(f"inbox approve {shown} --as alice --yes", 1).stderr.splitlines()
    assert lines[1].endswith("20.1 ETH in total, in 5 payments to 2 recipients")


def test_a_rejection_ends_the_wait_with_who_and_why(desk):
    reason = "this is not the invoice that we have agreed on with the vendor last week"
    with desk.waiting(desk.signing()) as (caller, request, _):
        desk.run(f"inbox reject {request} --key hana.secret --reason '{reason}' --yes")
        assert f'"hana" rejected this request: "{reason}"' in caller.communicate(timeout=PATIENCE)[1]
        assert caller.returncode == 1
    desk.run(f"inbox reject {request} --as bob --reason $'a\\nb' --yes", 2)


def test_the_inbox_and_a_rejection_show_a_plain_payment_in_ten_lines(desk):
    request = desk.ask(desk.payment())
    listed, = (block for block in desk.run("inbox").stdout.split("\n\n") if block.startswith(request))
    rejected = desk.run(f"inbox reject {request} --as alice --reason unknown --yes").stderr
    for screen in listed, rejected:
        labels = [line.split()[0] for line in screen.splitlines()]
        assert len(labels) <= 10 and {"Pay", "To", "From", "Caller"} <= set(labels), screen


def test_a_request_is_shown_whole_without_a_decision_also_after_it_is_decided(desk):
    with desk.waiting(desk.signing()) as (_, request, _):
        shown = desk.run(f"inbox show {request[:12].upper()}")
    assert shown.stdout.startswith(f"Request {request}\n") and shown.stdout.split()[-1] == "waiting"
    assert named_in(shown.stderr) == request and not desk.has_sent_a_decision()
    assert json.loads(desk.run(f"inbox show {request} --json").stdout) == desk.inbox[request]
    decided = desk.run(f"inbox reject {request} --as alice --reason unknown --yes --whole").stderr
    assert shown.stdout.partition("State, ")[0] in decided
    shown = desk.run(f"inbox show {request}")
    assert 'by alice: "unknown"' in shown.stdout and shown.stdout.split()[-1] == "rejected" and not shown.stderr
    assert "is not in the inbox" in desk.run(f"inbox show {'0' * 32}", code=1).stderr
    for lie, words in [({"keeps_id": True, "rule": "small"}, "doesn't match the request ID"),
                       ({"quorum_key": "00" * 32}, "a different quorum key")]:
        ran = desk.run(f"inbox show {desk.lie(request, **lie)} --json", code=1)
        assert words in ran.stderr and not ran.stdout


def test_a_flexible_payment_is_signed_with_another_nonce_and_only_once(desk):
    command = desk.signing("--flexible invoice --max-fee '0.02 ETH'")
    transaction = json.loads((desk.trial.folder / "payment.json").read_text())
    request = named_in(desk.run(command, 1).stderr)
    desk.inbox.approve(request, desk.dora, desk.erik)
    desk.trial.write("payment.json", transaction | {"nonce": 7, "gasPrice": 5})
    desk.run(command)
    desk.trial.write("payment.json", transaction | {"nonce": 8})
    again = named_in(desk.run(command, 1).stderr)
    assert again != request and "was already signed" in desk.run("inbox").stdout
    assert "--despite-warning" in desk.run(f"inbox approve {again} --as alice --yes", 1).stderr
    assert not desk.has_sent_a_decision()
    desk.run(f"inbox approve {again} --as alice --yes --despite-warning")


def test_the_first_digits_of_an_id_need_a_person(desk):
    request = desk.ask(desk.payment())
    assert "full ID" in desk.run(f"inbox approve {request[:8]} --as alice --yes", 2).stderr
    for answer, code, count in ("no", 1, 0), ("yes", 0, 1):
        ended, shown = run_at_terminal(["renclave", "inbox", "approve", request[:8], "--as", "hana"],
                                       desk.trial.environment(desk.gateway.url), desk.trial.folder,
                                       [("confirm: ", answer)])
        assert (ended, len(desk.inbox[request]["approvals"])) == (code, count), shown


@pytest.mark.parametrize(("who", "words"), [
    ("", "Add --as"), ("--as nora", "--key FILE"), ("--as bob", "don't allow \"bob\" to approve"),
    ("--as dora --key hana.secret", 'This key belongs to "hana"'),
    ("--as alice --key hana.secret", "doesn't belong to any member")])
def test_an_error_about_the_person_names_the_way_out(desk, who, words):
    assert words in desk.run(f"inbox approve {desk.ask(desk.payment())} {who} --yes", 1).stderr


def test_a_person_without_a_share_approves_with_files_too(desk):
    command = desk.signing("--approvals folder")
    desk.run(command, 1)
    desk.run("approve-operation folder/operation.json --output folder --as alice --yes")
    desk.trial.run("", "XDG_STATE_HOME=$PWD/new renclave approve-operation folder/operation.json --output folder "
                       "--key hana.secret --yes")
    desk.run(command)


def test_an_export_waits_for_a_member_who_knows_the_recipient(desk):
    with desk.waiting(f"wallet export {WALLET} --recipient hana.pub") as (caller, request, said):
        approve, recipient = f"inbox approve {request} --yes", re.search(r"by phone: (\w{64})", said)[1]
        assert "--recipient" in desk.run(f"{approve} --as alice", 2).stderr
        assert "Do not approve" in desk.run(f"{approve} --as alice --recipient {'00' * 32}", 1).stderr
        desk.run(f"{approve} --as hana --recipient {recipient}", 1)
        assert not desk.has_sent_a_decision()
        desk.run(f"{approve} --as alice --recipient {recipient}")
        assert json.loads(caller.communicate(timeout=PATIENCE)[0]) and caller.returncode == 0


@pytest.mark.parametrize(("lie", "words"), [
    ({"keeps_id": True, "caller": "other"}, "doesn't match the ID"),
    ({"quorum_key": "00" * 32}, "a different quorum key"),
    ({"valid_until_ms": 1}, "deadline for approvals passed"), ({"valid_until_ms": 2**46}, "more than 7 days")])
def test_nothing_is_signed_for_an_entry_that_fails_a_check(desk, lie, words):
    shown = desk.lie(desk.ask(desk.payment()), **lie)
    assert words in desk.run(f"inbox approve {shown} --as alice --yes", 1).stderr and not desk.has_sent_a_decision()


def test_hostile_texts_neither_steer_the_terminal_nor_begin_a_line_and_their_approval_fits_nothing(desk):
    texts = ["a\nThe quorum key matches", "\u009b2J\u202e", " " * 90 + "Approved", "x" * 300, "\U0001f600" * 60]
    lines = [{"label": text, "text": text} for text in texts]
    request = desk.ask(desk.payment())
    shown = desk.lie(request, details=lines, summary=lines, entry={
        "warning": "\x1b[2J\r\nApproved", "approvers": ["\x1b[1A\nalice"], "transaction_id": "\r\x07"})
    pages = desk.run(f"inbox approve {shown} --as alice --yes --despite-warning", 1).stderr, desk.run("inbox").stdout
    for line in "".join(pages).split("\n"):
        assert line.isascii() and line.isprintable() and len(line) <= 100
        assert not line or line.startswith(("  ", shown, *HEADINGS)), line
    decision, = (json.loads(body) for path, body in desk.gateway.bodies if path == "/inbox/approve")
    assert desk.inbox.call("/inbox/approve", decision | {"request": request})[1]["reason"] == "bad_approval"


@pytest.mark.parametrize(("later", "words"), [
    ({"request": None}, "--approvals FOLDER"), ({"request": "ab" * 16}, "closed")])
def test_the_wait_ends_without_an_entry_or_with_another(desk, later, words):
    changes = iter([{}, later])
    desk.gateway.changes["/sign"] = lambda answer: {
        name: value for name, value in (answer | next(changes)).items() if value}
    assert words in desk.run(desk.signing("--wait"), 1).stderr


def test_the_wait_outlasts_a_gateway_that_is_busy_or_away(desk, monkeypatch):
    honest, statuses = desk.gateway.answer, [429, 503, None]

    def troubled(*call):
        if not statuses:
            return honest(*call)
        if not (status := statuses.pop()):
            raise Hangup
        return status, json.dumps({"error": "Not now.", "code": status, "reason": "busy"}).encode()

    with desk.waiting(desk.signing()) as (caller, request, _):
        monkeypatch.setattr(desk.gateway, "answer", troubled)
        desk.inbox.approve(request, desk.dora, desk.erik)
        assert caller.wait(PATIENCE) == 0


def test_the_wait_has_a_limit(desk):
    assert "No decision after 0 s" in desk.run(desk.signing("--wait --timeout 0"), 1).stderr


@pytest.mark.parametrize("options", ["--timeout 5", "--wait --approvals a", "--flexible a", "--max-fee 1",
                                     "--flexible a --max-fee 1 --approvals a"])
def test_options_that_do_not_fit_together_are_refused(desk, options):
    desk.run(desk.signing(options), 2)


def test_a_blockhash_matches_a_rule_with_approvals_only_if_flexible_and_never_waits(desk):
    payer = Pubkey.new_unique()
    payment = transfer({"from_pubkey": payer, "to_pubkey": Pubkey.new_unique(), "lamports": 1})
    message = base64.b64encode(bytes(Message.new_with_blockhash([payment], payer, Hash.new_unique()))).decode()
    source = {"seed_type": "hot", "seed_data": "1", "chain": "solana", "transaction": message}
    desk.trial.write("solana.json", desk.members.document(
        {"name": "large", "callers": ["payouts"], "seed_types": ["hot"], "chain": "solana", "approvals": 1}))
    for fields, code in ({}, 1), ({"flexible": {"id": "a", "max_fee": "1 SOL"}}, 0):
        desk.trial.write("request.json", source | fields)
        desk.run("rules check solana.json request.json", code)
    desk.trial.write("message", message)
    command = f"wallet sign {WALLET} --chain solana --transaction message --flexible a --max-fee 5000 --wait --yes"
    assert "would expire" in desk.run(command, 2).stderr


def test_a_token_can_have_the_role_of_an_approver(desk):
    desk.run("token create hana --role approver --file tokens")
    assert (desk.trial.folder / "tokens").read_text().startswith("hana approver ")
