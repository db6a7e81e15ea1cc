# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""A change of rules travels through the inbox (docs/guides/everyday-rules.md)."""

import hashlib
import json
import shutil

import pytest
from instances import ROOT, wait_until
from json_servers import HostileGateway
from people import FILE, CompanyWithHomes, Person, has_key, restart
from proposals import FIRST, NORTHWIND, SOUTH, Board, Chat, supplier_table

CONFIRM = "Type yes to confirm: "
SAMPLES = ROOT / "Tests/Vectors/files/15/proposals"


@pytest.fixture
def board(company):
    return Board(company).open()


@pytest.fixture
def hostile(board):
    with HostileGateway(board.gateway).running() as gateway:
        yield gateway


def start_gateway(instance):
    instance.start("gateway")
    instance.wait(lambda: has_key(instance))


def restart_gateway(instance):
    instance.kill("gateway")
    start_gateway(instance)


def test_a_receiver_is_added_with_no_file_handed_on(board, stack, subtests):
    (alice, bob, carol), chat = board.company.people, stack.enter_context(Chat().running())
    board.gateway.settings |= {"WEBHOOK_URL": f"{chat.url}/treasury", "WEBHOOK_FORMAT": "ntfy",
                               "CONSOLE_URL": "https://console.example"}
    restart_gateway(board.gateway)
    grant = board.call("/budgets")[1]["grant"]
    assert (board.pay(FIRST), board.pay(NORTHWIND)) == ("signed", "approval_required")

    with subtests.test("each of the first rules is shown"):
        assert "all of this is new" in board.first_screen and "Rule 2 " in board.first_screen

    with subtests.test("a member who has never had the file proposes, and approves at once"):
        board.edit(carol, "add", "recipient", "Northwind", NORTHWIND)
        carol.run(None, "rules", "renew", "--days", 200)
        shown = board.at_terminal(carol, "rules", "propose", "--note", "for the invoices of May <!channel> http://a.b",
                                  answers=[(CONFIRM, "yes")])
        assert "You're renewing the limits" in shown and "It has 1 of 2 approvals" in shown
        proposal = hashlib.sha256((carol.home / "rules.json").read_bytes()).hexdigest()[:32]

    with subtests.test("members are told"):
        notice = chat.told("carol has proposed new rules")
        assert notice["click"] == f"https://console.example/#proposal={proposal}"
        assert "·channel· http···a·b" in notice["message"] and f"inbox approve {proposal}" in notice["message"]
        assert f"{proposal}  waiting" in bob.run(board.gateway, "inbox").stdout

    with subtests.test("the change can be read without a decision"):
        shown = bob.run(board.gateway, "inbox", "show", proposal[:8]).stdout
        assert "Changes from the active rules" in shown and NORTHWIND in shown and "Rule 1 " not in shown
        assert "1 of 2: carol" in shown and shown.split()[-1] == "waiting"
        assert "Quorum key" in bob.run(board.gateway, "inbox", "show", proposal, "--whole").stdout
        shown = bob.run(board.gateway, "inbox", "show", proposal, "--json").stdout
        assert json.loads(shown) == board.listed()[proposal]

    with subtests.test("after a crash of the gateway, a member reads the change, and the rules are loaded"):
        restart_gateway(board.gateway)
        shown = board.at_terminal(bob, "inbox", "approve", proposal[:8], answers=[(CONFIRM, "yes")])
        screen = shown.split(CONFIRM)[0]
        print(shown)
        assert "Changes from the active rules" in screen and NORTHWIND in screen and "PERMITS MORE" in screen
        assert "Rule 1 " not in screen and len(screen.splitlines()) < 24
        assert "The new rules are active" in shown
        chat.told("The rules proposed by carol are now active. Approved by")
        assert not any("has approved" in each["message"] for each in chat.messages)

    renewed = board.call("/budgets")[1]["grant"]
    assert renewed["id"] == grant["id"] and renewed["valid_until_ms"] > grant["valid_until_ms"]
    assert board.pay(NORTHWIND) == "signed"
    assert "already active" in board.approve(alice, proposal)


def test_members_of_a_fleet_approve_at_different_gateways(homes, stack):
    company = CompanyWithHomes(homes, stack, 3)
    company.form_fleet()
    board, (alice, _, carol), (first, second, third) = Board(company).open(), company.people, company.instances
    wait_until("all have the rules", lambda: board.version(second) == board.version(third) == 1)
    end = board.call("/budgets")[1]["grant"]["valid_until_ms"]
    third.kill("gateway")
    board.edit(alice, "add", "recipient", "Northwind", NORTHWIND, at=second)
    alice.run(None, "rules", "renew", "--days", 200)
    proposal = board.propose(alice, "--approve", at=second)
    second.kill("gateway")
    start_gateway(third)
    assert "The new rules are active" in board.approve(carol, proposal, at=third)
    assert board.call("/budgets")[1]["grant"]["valid_until_ms"] > end
    start_gateway(second)
    wait_until("all have the rules", lambda: board.version(second) == 3)
    for instance in first, second, third:
        assert board.listed(instance)[proposal]["state"] == "loaded"
        assert board.pay(NORTHWIND, instance) == "signed"


class CompanyOfFour(CompanyWithHomes):
    """Two members are enough for rules, and three for a grant."""

    def _create_key(self):
        self.dave = Person("dave", self.folder)
        self.dave.send("dave.pub", self.alice)
        self.approve(self._start_ceremony("--trial", "dave.pub"), self.alice, self.bob)
        self.bob.send(FILE, *self.people)


def test_a_further_member_completes_the_grant_of_a_loaded_proposal(folder, stack):
    board = Board(CompanyOfFour(folder, stack)).open()
    assert "3 members must run renclave inbox approve" in board.first_screen and board.pay(FIRST) != "signed"
    shown = board.approve(board.company.carol, *board.listed())
    assert "still need a grant" in shown and "Rule 1 " in shown and board.pay(FIRST) == "signed"


def test_a_hostile_gateway_gets_no_approval_for_what_a_member_has_not_read(board, hostile, subtests):
    alice, bob, carol = board.company.people
    old_rules = board.call("/rules")[1]
    board.edit(alice, "budget", 50, "USDC")
    board.approve(bob, board.propose(alice, "--approve"))
    proposal = board.propose_receiver(alice, "Northwind", NORTHWIND)
    true = board.listed()[proposal]

    def report(**fields):
        hostile.changes = {"/proposals": lambda _: {"proposals": [true | fields]}}

    with subtests.test("another document under the id"):
        report(document=true["document"].replace(NORTHWIND, SOUTH))
        assert "don't match the proposal ID" in board.approve(bob, proposal, at=hostile, code=1)
        assert "Do not trust this gateway" in bob.run(hostile, "inbox").stdout

    with subtests.test("a hidden proposal"):
        hostile.changes = {"/proposals": lambda _: {"proposals": []}}
        board.approve(bob, proposal, at=hostile, code=1)

    with subtests.test("a proposal that later rules have replaced"):
        first = next(iter(board.listed().values()))
        hostile.changes = {"/proposals": lambda _: {"proposals": [first | {"state": "waiting"}]}}
        assert "only accepts version 3 or higher" in board.approve(carol, first["proposal"], at=hostile, code=1)
        assert not any(path == "/proposals/approve" for path, _ in hostile.bodies)

    with subtests.test("false changes and approvals"):
        report(changes=[{"text": "Only a typo", "permits_more": False}], version=9,
               approvals=[{"member_alias": "alice", "signature": "11" * 64, "lifts_freeze": 1, "time_ms": 1}])
        hostile.refusals = {"/proposals/approve": (503, "busy")}
        shown = board.approve(bob, proposal, at=hostile, code=1)
        assert "typo" not in shown and NORTHWIND in shown and f"Proposal {proposal}" in shown and "0 of 2" in shown

    with subtests.test("older rules as the predecessor"):
        for record in [*carol.home.glob(".local/**/rules-*")]:
            shutil.rmtree(record)
        hostile.changes = {"/rules": lambda _: old_rules}
        shown = board.approve(carol, proposal, at=hostile, code=1)
        assert "Changes from" not in shown and "Rule 1 " in shown

    with subtests.test("a load that fails is finished by the same command"):
        board.approve(alice, proposal)
        hostile.changes, hostile.refusals = {}, {"/rules": (503, "busy")}
        shown = board.approve(bob, proposal, at=hostile, code=1)
        assert f"any member can run: renclave inbox approve {proposal}" in shown
        hostile.refusals = {"/rules": (200, "busy")}
        shown = board.approve(bob, proposal, at=hostile, code=1)
        assert "no enclave has returned signed proof that it is active" in shown
        assert "The new rules are active" in board.approve(bob, proposal)


def test_junk_displaces_no_approval_and_the_inbox_has_a_limit(board, subtests):
    alice, bob, _ = board.company.people
    board.edit(alice, "renew", "--days", 200)
    proposal = board.propose(alice, "--approve")
    true = board.listed()[proposal]
    given = {name: true["approvals"][0][name] for name in ("member_alias", "signature", "lifts_freeze", "base")}

    for change, reason in [({"signature": "11" * 64}, "bad_approval"), ({"lifts_freeze": 5}, "bad_approval"),
                           ({"base": None}, "bad_approval"), ({"base": {"version": 9}}, "bad_approval"),
                           ({"member_alias": "bob"}, "bad_approval"), ({"member_alias": "eve"}, "unknown_member"),
                           ({"proposal": "00" * 16}, "unknown_proposal")]:
        with subtests.test(**change):
            assert board.call("/proposals/approve", {"proposal": proposal} | given | change)[1]["reason"] == reason
    junk = {"text": "x" * 30_000, "signature": "11" * 64, "member_alias": "alice"}
    for letter in "abc":
        board.call("/proposals/approve", {"proposal": proposal, "grant": junk | {"text": letter * 30_000}} | given)
    forged = given | {"signature": "11" * 64, "lifts_freeze": 9, "time_ms": 2**46}
    assert board.call("/proposals/copy", true | {"approvals": [forged], "grants": [junk]})[0] == 200
    after = board.listed()[proposal]
    assert after["approvals"] == true["approvals"] and after["grants"][:1] == true["grants"]

    def propose(document):
        body = {"document": document, "proposed_by": "eve", "changes": [], "approvals_needed": 2}
        return board.call("/proposals", body)[1].get("reason")

    assert propose("{}") == "bad_rules" and propose(board.call("/rules")[1]["document"]) == "proposal_closed"
    assert [propose(true["document"] + " " * count) for count in range(1, 9)] == [None] * 7 + ["inbox_full"]
    assert "The limits are active until" in board.approve(bob, proposal)
    assert [each["state"] for each in board.listed().values()] == ["loaded"] * 2 + ["outdated"] * 7


def test_rival_and_dropped_proposals_leave_no_one_stuck(board):
    alice, bob, carol = board.company.people
    board.edit(bob, "add", "recipient", "South", SOUTH)
    north = board.propose_receiver(alice, "Northwind", NORTHWIND, "--approve")
    # The tool would raise the version, unless two members propose at the same moment.
    south = board.call("/proposals", {"document": (bob.home / "rules.json").read_text(), "proposed_by": "bob",
                                      "changes": [], "approvals_needed": 2})[1]["proposal"]
    board.approve(bob, south)
    assert "renclave rules propose does this for you" in board.approve(alice, south, code=1)

    dropped = carol.run(board.gateway, "inbox", "reject", north, "--reason", "wrong address", "--yes")
    assert "doesn't revoke its approvals" in dropped.stderr
    assert f"rules propose --again {north}" in board.approve(carol, north, code=1)
    carol.run(board.gateway, "rules", "get", "again.json", "--proposal", north)
    again = board.propose(carol, "again.json", "--approve")
    assert board.listed()[again]["version"] == 3
    assert "The new rules are active" in board.approve(bob, again)
    assert [board.listed()[each]["state"] for each in (north, south)] == ["dropped", "outdated"]
    assert (board.pay(NORTHWIND), board.pay(SOUTH)) == ("signed", "approval_required")


def test_an_approval_keeps_older_rules_out_only_if_its_proposal_was_loaded(board, hostile, subtests):
    (alice, bob, carol), gateway = board.company.people, board.gateway
    proposal = board.propose_receiver(alice, "Northwind", NORTHWIND, "--approve")

    with subtests.test("a proposal that waits"):
        restart(gateway)
        assert "--skip-proposals" in alice.run(gateway, "unlock", FILE, code=1).stderr
        board.at_terminal(alice, "unlock", FILE, answers=[("may be restored? " + CONFIRM, "yes"), (CONFIRM, "no")])
        bob.run(gateway, "unlock", FILE)
        assert board.version() == 1

    with subtests.test("a loaded one that the gateway hides"):
        board.approve(bob, proposal)
        restart(gateway)
        hostile.changes = {"/proposals": lambda _: {"proposals": []}}
        hostile.refusals = {"/audit/rules?index=0": (503, "busy")}
        assert "Your share wasn't sent" in alice.run(hostile, "unlock", FILE, code=1).stderr

    with subtests.test("a loaded one that neither member has seen in force"):
        board.company.unlock(gateway, alice, carol)
        assert board.version() == 2


def test_a_404_is_an_error_and_not_an_empty_list_of_proposals(board, hostile):
    alice, bob, _ = board.company.people
    board.propose_receiver(alice, "Northwind", NORTHWIND)
    hostile.refusals = {"/proposals": (404, "not_found")}
    assert "older than this tool" in bob.run(hostile, "inbox", code=1).stderr


def test_an_approval_of_a_harmless_change_brings_no_removed_recipient_back(board, hostile):
    alice, bob, carol = board.company.people
    board.approve(bob, board.propose_receiver(alice, "South", SOUTH, "--approve"))
    board.edit(alice, "remove", "recipient", "South")
    board.edit(carol, "renew", "--days", 200)
    removal, renewal = board.propose(alice, "--approve"), board.propose(carol, "--approve")
    early = board.listed()[renewal]
    board.approve(bob, removal)
    assert board.listed()[renewal]["state"] == "outdated"
    assert "is outdated" in board.approve(bob, renewal, code=1)

    hostile.changes = {"/proposals": lambda _: {"proposals": [early]}}
    board.approve(bob, renewal, at=hostile, code=1)
    late = json.loads([body for path, body in hostile.bodies if path == "/proposals/approve"][-1])
    approvals = [{name: each[name] for name in ("member_alias", "signature", "lifts_freeze", "base")}
                 for each in (early["approvals"][0], late)]
    assert board.call("/rules", {"document": early["document"], "approvals": approvals})[1]["reason"] == "older_rules"
    assert board.pay(SOUTH) == "approval_required"


def test_an_overtaken_removal_stays_in_view_until_it_is_proposed_again_or_dropped(board, stack):
    (alice, bob, carol), gateway = board.company.people, board.gateway
    chat = stack.enter_context(Chat().running())
    gateway.settings |= {"WEBHOOK_URL": f"{chat.url}/treasury", "WEBHOOK_FORMAT": "ntfy"}
    restart_gateway(gateway)

    def change(person, *words):
        return person.run(gateway, "rules", *words, "--propose", "--approve").stdout.split("inbox approve ")[1][:32]

    board.approve(bob, change(alice, "add", "recipient", "South", SOUTH))
    removal, lower = change(alice, "remove", "recipient", "South"), change(alice, "budget", 50, "USDC")
    board.edit(carol, "add", "recipient", "Northwind", NORTHWIND)
    carol.run(None, "rules", "budget", 70, "USDC")
    board.approve(bob, board.propose(carol, "--approve"))
    command = f"renclave rules propose --again {removal}"
    assert "NOT active" in chat.told(command)["message"] and command in bob.run(gateway, "inbox").stdout
    assert board.pay(SOUTH) == "signed"

    shown = board.at_terminal(bob, *command.split()[1:], answers=[(f'Remove "South"? {CONFIRM}', "yes")])
    assert "It has 1 of 2 approvals" in shown and board.listed()[removal]["state"] == "dropped"
    board.approve(carol, shown.split("inbox approve ")[1][:32])
    assert (board.pay(SOUTH), board.pay(NORTHWIND)) == ("approval_required", "signed")

    assert 'both changed "budgets"' in bob.run(gateway, "rules", "propose", "--again", lower, code=1).stderr
    bob.run(gateway, "inbox", "reject", lower, "--reason", "no longer needed", "--yes")
    assert "--again" not in bob.run(gateway, "inbox").stdout


def test_a_change_starts_from_the_active_rules_and_an_undone_removal_is_marked(board, subtests):
    (alice, bob, carol), gateway = board.company.people, board.gateway

    def change(person, *words):
        return person.run(gateway, "rules", *words, "--propose", "--approve").stdout.split("inbox approve ")[1][:32]

    board.approve(bob, change(alice, "add", "recipient", "South", SOUTH))
    wait_until("the gateway has kept it", lambda: SOUTH in (board.company.folder / "i0.jsonl.rules").read_text())
    board.edit(alice, "add", "recipient", "Northwind", NORTHWIND)
    removal = change(bob, "remove", "recipient", "South")
    assert change(bob, "remove", "recipient", "South") == removal and not (bob.home / "rules.json").exists()
    board.approve(alice, removal)

    with subtests.test("the older file is refused"):
        assert f"--replace {removal}" in alice.run(gateway, "rules", "propose", code=1).stderr
        assert all(each["state"] == "loaded" for each in board.listed().values())

    with subtests.test("so is a file from an editor with a lower version"):
        (carol.home / "edited.json").write_text(
            json.dumps(json.loads((alice.home / "rules.json").read_text()) | {"version": 1}))
        assert f"--replace {removal}" in carol.run(gateway, "rules", "propose", "edited.json", code=1).stderr

    with subtests.test("a member who never saw the recipient is told that it returns"):
        proposal, mark = board.propose(alice, "--replace", removal), "UNDOES A REMOVAL"
        alice.send("rules.json", carol)
        for screen in (carol.run(gateway, "rules", "approve", "rules.json", code=2).stderr,
                       board.approve(carol, proposal), board.listed()[proposal]["changes"][0]["text"]):
            line, = [line for line in screen.splitlines() if mark in line]
            assert SOUTH in line

    with subtests.test("the same change with --propose has only the new recipient"):
        assert mark not in board.approve(bob, change(alice, "add", "recipient", "Northwind", NORTHWIND))
        assert (board.pay(NORTHWIND), board.pay(SOUTH)) == ("signed", "approval_required")

    with subtests.test("a table is one proposal, with one line for each recipient"):
        (alice.home / "table.csv").write_text(table := supplier_table(200))
        proposal = change(alice, "add", "recipient", "--table", "table.csv")
        changes, screen = board.listed()[proposal]["changes"], board.approve(bob, proposal).lower()
        assert changes[0]["text"].startswith("200 recipients are added") and len(changes) < 12
        addresses = [row.split(",")[1] for row in table.splitlines()[1:]]
        assert all(screen.count(address) == 1 for address in addresses) and max(map(len, screen.splitlines())) < 300
        assert "permits more" in screen and board.pay(addresses[-1]) == "signed"


def test_the_proposals_of_version_43_keep_the_version_that_they_were_made_from(company):
    company.first.stop("gateway")
    for name in "i0.jsonl.proposals", "i0.jsonl.proposals.copy":
        shutil.copy(SAMPLES.parents[1] / "43/audit.jsonl.proposals", company.folder / name)
    start_gateway(company.first)
    assert [each.get("base_version") for each in Board(company).listed().values()] == [None, 1, 1]


def test_the_files_of_version_15_open(company):
    gateway, board = company.first, Board(company)
    gateway.stop("gateway")
    stored = (SAMPLES / "audit.jsonl.proposals").read_bytes()
    (company.folder / "i0.jsonl.proposals").write_bytes(stored[:-50])
    (company.folder / "i0.jsonl.proposals.copy").write_bytes(stored)
    start_gateway(gateway)
    assert [*board.listed().values()] == [*map(json.loads, stored.splitlines()[1:])]
    wait_until("the torn file is restored", lambda: (company.folder / "i0.jsonl.proposals").read_bytes() == stored)

    record = company.alice.home / f".local/state/renclave/rules-{company.members.quorum_key}"
    record.mkdir(exist_ok=True)
    shutil.copy(SAMPLES / "3.proposal", record)
    restart(gateway)
    assert "version 3. The gateway reports it as waiting" in company.alice.run(gateway, "unlock", FILE, code=1).stderr
