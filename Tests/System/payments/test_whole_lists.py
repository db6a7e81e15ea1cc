# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""A list is one thing: it is held, shown, rejected, corrected and sent again as a whole."""

import concurrent.futures
import contextlib
import json
import pathlib
import random
import re
import shutil
import sqlite3

import pytest
from approvers import Inbox
from evm import ETHER
from instances import find_executables, wait_until
from payer import BudgetOffice, Payer
from people import has_key
from terminal import run_at_terminal


class Clerk:
    """Sends a file whose row N pays N hundredths of an ether."""

    def __init__(self, payer):
        self.payer, self.office, self.trial = payer, payer.office, payer.office.trial

    def write(self, numbers, to="Ann"):
        self.trial.write("May.csv", "id,to,amount\n" + "".join(f"row {n},{to},{n / 100} ETH\n" for n in numbers))

    def run(self, words, code=0):
        ran = self.trial.run(self.payer.gateway.url, f"renclave {words}", code)
        return ran.stderr + ran.stdout

    def send(self, options="", code=1):
        return self.run(f"send --file May.csv --yes --timeout 0 --signer {self.payer.signer.url} {options}", code)

    def at_terminal(self, *answers):
        command = [find_executables() / "renclave", "send", "--file", "May.csv", "--timeout", "0", "--signer",
                   self.payer.signer.url]
        return run_at_terminal(command, self.trial.environment(self.payer.gateway.url), self.trial.home, answers)[1]

    def waiting(self):
        """The entries by their payment IDs."""
        return {json.loads(each["text"])["payment_id"]: each
                for each in self.office.inbox.all().values() if each["state"] == "waiting"}

    def sees(self, *patterns):
        """Wait until approvers see these lines, and return their screen."""
        seen = []
        try:
            self.payer.until("approvers see it", lambda: seen.append(self.run("inbox --all")) or all(
                re.search(each, seen[-1]) for each in patterns))
        except Exception as error:
            error.add_note(seen[-1])
            raise
        return seen[-1]

    def reject(self):
        name, = {each["list"] for each in self.waiting().values() if "list" in each}
        return self.run(f"inbox reject --list '{name}' --reason 'wrong month' --as alice --yes")


@pytest.fixture
def clerk(members, instance, folder, stack, database):
    return Clerk(Payer(BudgetOffice(members, instance), folder, stack, database).start())


def test_a_list_that_a_budget_covers_in_part_is_held_whole_if_its_sender_wants_that(clerk):
    clerk.write([40, 50, 60, 70])
    shown = clerk.at_terminal(("Hold the whole list for approval instead? Type yes or no: ", "yes"),
                              ("Send these 4 payments? Type yes to confirm: ", "yes"))
    assert "covers only part of this list: 2 payments, for 0.9 ETH" in shown
    clerk.write([40, 50, 60, 70, 1])
    assert "You hold it for approval" in clerk.send()
    assert len(clerk.waiting()) == 5 and not clerk.payer.gateway.signed
    assert len({each["list"] for each in clerk.waiting().values()}) == 1


@pytest.mark.both_stores
def test_a_new_journal_holds_a_held_list_and_has_a_cancellation_that_an_outage_delayed(clerk, folder):
    payer = clerk.payer
    payer.gateway.refusals["/stops"] = 503, "busy"
    clerk.write([1])
    clerk.send("--hold --list May")
    unsent = {"payments": [{"id": "unsent", "to": "Ann", "amount": "0.5 ETH"}]}
    assert payer.signer.ask("lists/cancel", unsent)[1]["payments"][0]["outcome"] == "awaits_log"
    payer.gateway.refusals.clear()
    payer.time.run("stops", after=15)
    payer.kill()
    payer.state, payer.database = folder / "new", None
    assert payer.start().order("unsent")["state"] == "cancelled"
    assert payer.order("from a program", "0.01 ETH", list="May")["reason"] == "approval_required"
    clerk.write([1, 2])
    clerk.send()
    assert "row 2" in clerk.waiting() and not payer.gateway.signed


def test_approvers_see_what_was_paid_and_what_is_still_to_come_apart_from_what_they_sign(clerk):
    clerk.write([40, 50, 60, 70])
    clerk.send("--list May")
    clerk.payer.node.mine()
    rows = [{"id": f"row {n}", "amount": f"{n / 100} ETH", "chain": "1337"} for n in (70, 80, 90)]
    assert clerk.payer.signer.ask("lists", {"list": "May", "payments": rows})[1] == {"count": 3}
    screen = clerk.sees(r"Paid +2 payments, 0\.90? ETH", r"Waiting +2 payments, 1\.30? ETH",
                        r"Not here yet +2 payments, 1\.70? ETH")
    reported, signed = screen.split("to approve together")
    assert "not verified" in reported and re.search(r"Total +1\.30? ETH .*, in 2 payments", signed)


@pytest.mark.both_stores
def test_no_later_row_of_a_rejected_list_is_paid_and_the_list_can_be_sent_again(clerk):
    payer = clerk.payer
    clerk.write([101, 102, 103])
    clerk.send()
    clerk.office.reject(clerk.waiting()["row 103"]["request"])
    payer.kill()
    assert "No other row of this list will be paid" in clerk.reject()
    payer.start().reaches("row 101", "rejected")

    clerk.write([101, 102, 103, 5])
    assert "repeat this command with --again" in clerk.send()
    assert list(clerk.waiting()) == ["row 5"] and not payer.gateway.signed
    clerk.send("--again")
    waiting = clerk.waiting()
    assert sorted(waiting) == ["row 101", "row 102", "row 5"], "a row that was rejected alone stays rejected"
    for entry in waiting.values():
        assert json.loads(entry["text"])["note"].startswith("Sent again after the list was rejected")
        assert entry["list"] == waiting["row 5"]["list"] and "warning" not in entry
    clerk.sees("3 payments to approve together")

    clerk.reject()
    payer.reaches("row 5", "rejected")
    payer.tool("recover")  # This imports the rows' rejections, which must not count as new ones.
    clerk.at_terminal(("Ask approvers about it again? Type yes or no: ", "yes"), ("Type yes to confirm: ", "yes"))
    for entry in clerk.waiting().values():
        clerk.office.approve(entry["request"])
    payer.until("all are paid", lambda: sorted(payer.paid()) == [n * ETHER // 100 for n in (5, 101, 102)])


def test_the_rest_of_a_list_is_held_once_the_gateway_may_have_forgotten_its_rejection(clerk):
    clerk.write([101])
    clerk.send()
    clerk.payer.stop()
    with contextlib.closing(sqlite3.connect(clerk.payer.journal)) as journal, journal:
        journal.execute("UPDATE payments SET created_ms = created_ms - 72 * 3600 * 1000")
    clerk.payer.start()
    clerk.write([101, 5])
    clerk.send()
    assert "row 5" in clerk.waiting() and not clerk.payer.gateway.signed


def test_a_hold_reaches_the_open_rows_before_the_commands_own_signer_resumes_them(clerk):
    payer = clerk.payer
    payer.gateway.refusals["/sign"] = 503, "busy"
    clerk.write(range(1, 9))
    clerk.send()
    payer.stop()
    payer.gateway.refusals.clear()
    clerk.run(f"send --file May.csv --hold --yes --timeout 0 {payer.own_options}", 1)
    assert len(clerk.waiting()) == 8 and not payer.gateway.signed


def test_send_stops_when_its_list_is_rejected_while_it_runs(clerk):
    gateway, honest = clerk.payer.gateway, clerk.payer.gateway.answer

    def rejecting(method, path, headers, body):
        if b'"row 1"' in (body or b"") and clerk.waiting():
            clerk.reject()
        return honest(method, path, headers, body)

    gateway.answer = rejecting
    clerk.write([101, 102, 1, 2, 3])
    assert "0 of 5 mined; 2 not yet sent" in clerk.send()
    assert not gateway.signed and not clerk.waiting()


def test_a_row_that_was_rejected_alone_is_marked_and_in_no_list_even_if_the_gateway_has_forgotten(clerk):
    payer, instance = clerk.payer, clerk.office.instance
    clerk.office.reject(payer.order("forged", "2 ETH", list="week 1", note="week 1")["request"])
    payer.reaches("forged", "rejected")
    instance.kill("gateway")
    log = pathlib.Path(instance.settings["AUDIT_FILE"])
    for file in log.parent.glob(f"{log.name}.inbox*"):
        file.unlink()
    instance.start("gateway")
    instance.wait(lambda: has_key(instance))
    payer.order("forged", "2 ETH", list="week 2", note="week 2")
    entry = payer.until("it asks again", clerk.waiting)["forged"]
    assert "list" not in entry and json.loads(entry["text"])["note"] == "Sent again after a rejection. week 2"


def test_send_names_the_open_rows_that_its_file_lacks_and_cancelled_rows_leave_the_inbox(clerk):
    payer = clerk.payer
    clerk.write([101, 102, 103])
    clerk.send()
    clerk.trial.write("May.csv", "id,to,amount\nrow 101,Ann,1.01 ETH\nrow 9,Nobody,1 ETH\n")
    assert "Nothing was paid, and 3 earlier rows are still open." in clerk.send()
    clerk.write([101, 103])
    clerk.at_terminal(("Cancel 1 payment? A cancelled ID can't be paid later. Type yes or no: ", "yes"))
    payer.until("it has left the inbox", lambda: sorted(clerk.waiting()) == ["row 101", "row 103"])
    assert payer.payment("row 102")["state"] == "cancelled"

    clerk.write([101])
    down = ["/stops", "/inbox/withdraw", "/rules", "/budgets"]
    payer.gateway.refusals |= dict.fromkeys(down, (503, "enclave_unavailable"))
    said = clerk.send("--cancel")
    assert re.search(r'Stopped +2 payments .*: row 2, and "row 103" \(not in the file\)', said), said
    assert "the audit log doesn't have it yet" in payer.tool("cancel 'row 101' --yes", 1).stderr
    payer.gateway.refusals.clear()
    payer.restart()
    payer.until("they have left the inbox", lambda: not clerk.waiting())
    payer.reaches("row 103", "cancelled")


def test_a_cancelled_row_stays_cancelled_when_a_backup_is_restored_and_the_file_is_sent_again(clerk):
    payer = clerk.payer
    clerk.write([60, 70])
    clerk.send()
    payer.stop()
    backup = payer.state.with_name("backup.sqlite")
    clerk.run(f"payments backup {backup} --state {payer.state}")
    payer.start().tool("cancel 'row 70' --yes")
    payer.stop()
    shutil.copyfile(backup, payer.journal)
    clerk.office.load("5 ETH")
    payer.start()
    with payer.mining():
        assert '"row 70" was cancelled' in clerk.send()
    assert len(payer.gateway.signed) == 1 and not clerk.waiting()


def test_cancelling_a_list_covers_the_rows_that_another_send_has_not_submitted_yet(clerk):
    payer = clerk.payer
    # During an outage, `send` submits only 32 rows, and waits with the others.
    payer.gateway.refusals["/sign"] = 503, "busy"
    clerk.write(range(1, 37))
    with concurrent.futures.ThreadPoolExecutor() as pool:
        paying = pool.submit(clerk.run, f"send --file May.csv --yes --timeout 60 --signer {payer.signer.url}", 1)
        wait_until("it has submitted all that it may", lambda: payer.payment("row 32").get("state"))
        assert payer.cancel("row 36")["reason"] == "unknown_payment"
        too_many = [{"id": f"row {n}", "to": "Ann", "amount": f"{n / 100} ETH"} for n in range(1, 10_002)]
        assert payer.signer.ask("lists/cancel", {"payments": too_many})[0] == 400
        clerk.write([*range(1, 35), 99])
        said = clerk.send("--cancel", 0)
        payer.gateway.refusals.clear()
        assert "0 of 36 mined; 36 cancelled" in paying.result()
    assert re.search(r'Cancelled +37 payments .*: rows 2-36, and "row 35", "row 36" \(not in the file', said), said
    assert "35 cancelled" in clerk.send() and not payer.gateway.signed
    assert payer.order("row 99", "0.5 ETH")["state"] == "sent", "it's closed only for its terms"


def test_a_rejected_row_of_a_held_list_returns_to_the_approvers_whether_it_is_corrected_or_renamed(clerk):
    payer = clerk.payer
    clerk.write([1, 2])
    clerk.send("--hold")
    clerk.office.reject(clerk.waiting()["row 2"]["request"])
    clerk.office.approve(clerk.waiting()["row 1"]["request"])
    payer.reaches("row 1", "sent")
    payer.reaches("row 2", "rejected")
    name = payer.payment("row 1")["list"]

    clerk.trial.write("May.csv", "id,to,amount\nrow 1,Ann,0.01 ETH\nrow 2,Ann,0.2 ETH\n")
    assert "add --correct" in clerk.send() and not clerk.waiting()
    shown = clerk.at_terminal(("Correct 1 payment? Type yes to confirm: ", "yes"))
    assert re.search(r'CORRECTION +row 3: "row 2" was 0\.02 ETH to "Ann".*\s+and becomes 0\.2 ETH', shown), shown
    assert "0.02 ETH" in json.loads(clerk.waiting()["row 2"]["text"])["note"]

    clerk.write([1, 21])
    clerk.send()
    assert clerk.waiting()["row 21"] and payer.payment("row 21")["list"] == name
    assert payer.order("from a program", "0.01 ETH", list=name)["reason"] == "approval_required"
    assert len(payer.gateway.signed) == 1
    assert payer.order("next month", "0.01 ETH", list="June")["state"] == "sent"


def test_a_mistyped_id_cancels_nothing_and_a_single_payment_is_corrected_only_on_request(clerk):
    payer = clerk.payer
    send = f"--to Ann --id INV-1 --yes --timeout 0 --signer {payer.signer.url}"
    clerk.run(f"send 2 ETH {send}", 1)
    assert "Nothing was cancelled" in payer.tool("cancel INV-l --yes", 1).stderr
    clerk.trial.write("May.csv", "id,to,amount\nINV-l,Ann,2 ETH\n")
    assert 'never seen the ID "INV-l", but it has "INV-1"' in clerk.send("--cancel")
    assert payer.signer.ask("lists/cancel", {"dry_run": True, "payments": [
        {"id": "INV-l", "to": "Ann", "amount": "2 ETH"}]})[1]["payments"][0]["outcome"] == "unsigned"
    clerk.trial.write("May.csv", "id,to,amount\nINV-7,Ben,2.00 ETH\n")
    assert 'never seen the ID "INV-7", but it has "INV-1"' in clerk.send("--cancel")
    clerk.send("--cancel --never-sent", 0)
    assert payer.order("INV-7", "2 ETH", "Ben")["state"] == "cancelled"
    assert 'did you mean "Ann"?' in payer.order("INV-2", to="Anne")["hint"]
    clerk.trial.write("May.csv", "id,to,amount\nINV-1,Ann,3 ETH\n")
    assert "use renclave payments cancel" in clerk.send("--cancel")

    assert "add --correct" in clerk.run(f"send 0.2 ETH {send}", 1)
    assert (payer.payment("INV-1")["state"], payer.payment("INV-1")["amount"]) == ("waiting", "2 ETH")
    assert re.search(r'"INV-1" was 2 ETH .*\s+and becomes 0\.2 ETH', clerk.run(f"send 0.2 ETH {send} --correct", 1))
    entry, = (each for each in clerk.office.inbox.all().values() if each["state"] == "waiting")
    assert "was 2 ETH" in json.loads(entry["text"])["note"] and not payer.gateway.signed, "the budget would cover it"
    assert entry["request"] in clerk.run("inbox show INV-1")
    assert "--yes requires the request's full ID" in clerk.run("inbox approve INV-1 --as alice --yes", 2)
    clerk.office.approve(entry["request"])
    payer.until("it is paid", lambda: payer.paid() == [ETHER // 5])
    clerk.trial.write("May.csv", "id,to,amount\nINV-l,Ann,0.2 ETH\n")
    with payer.mining():
        payer.reaches("INV-1", "mined")
    assert 'but it has "INV-1"' in clerk.send("--cancel")


def test_a_row_that_is_corrected_alone_is_still_cancelled_with_its_list(clerk):
    payer = clerk.payer
    clerk.write([200, 300])
    clerk.send()
    clerk.run(f"send 4 ETH --to Ann --id 'row 300' --correct --yes --timeout 0 --signer {payer.signer.url}", 1)
    clerk.write([200])
    clerk.send("--cancel", 0)
    assert (payer.payment("row 300")["state"], payer.payment("row 300")["amount"]) == ("cancelled", "4 ETH")


def test_a_row_that_its_file_has_lost_is_named_and_held_until_it_is_sent_again(clerk):
    payer = clerk.payer
    clerk.write([60, 70])
    clerk.send()
    clerk.write([60, 170])
    assert re.search(r'1 payment of this list is still open.*\n.*\n.*"row 70"', clerk.send())
    payer.until("approvers see only the new row", lambda: list(clerk.waiting()) == ["row 170"])
    assert payer.payment("row 70")["removed"] and payer.payment("row 70")["list"] == payer.payment("row 170")["list"]
    clerk.sees(r"Waiting +1 payment, 1\.70? ETH")

    clerk.office.load("5 ETH")
    clerk.write([60, 70, 170])
    clerk.send()
    assert sorted(clerk.waiting()) == ["row 170", "row 70"] and len(payer.gateway.signed) == 1


def test_a_caller_withdraws_only_its_own_requests_and_never_a_rejection(clerk):
    office = clerk.office
    requests = [clerk.payer.order(name, "2 ETH")["request"] for name in ("open", "rejected", "late")]
    office.reject(requests[1])
    clerk.payer.kill()
    ids, text = {"payment_ids": ["open", "rejected", "late"]}, office.inbox[requests[2]]["text"]

    def withdraw(name):
        header = office.members.header("/inbox/withdraw", json.dumps(ids), name)
        return Inbox(office.instance, Authorization=header).call("/inbox/withdraw", ids)[1]

    assert office.inbox.call("/inbox/withdraw", ids)[1]["reason"] == "caller_required"
    assert withdraw("slow") == {"withdrawn": 0}
    assert (withdraw("payouts"), withdraw("payouts")) == ({"withdrawn": 2}, {"withdrawn": 0})
    assert {key: each["state"] for key, each in office.inbox.all().items()} == {requests[1]: "rejected"}
    assert "withdrawn" in office.inbox.try_to_approve(requests[2], office.dora, text)[1]["error"]
    rejection = office.dora.sign(b"renclave/rejection/v1\0" + text.encode() + b"\0no")
    assert office.inbox.call("/inbox/reject", {"request": requests[2], "reason": "no"} | rejection)[0] == 200


def test_a_row_above_the_whole_ceiling_stops_the_list_and_approvers_see_the_rows_that_wait_for_it(clerk):
    clerk.office.load(ceiling="5 ETH")
    clerk.write([1, 501])
    assert 'more than the whole budget "ceiling"' in clerk.send() and not clerk.payer.gateway.signed
    clerk.write([201, 202, 203, 204])
    assert re.search('Will wait +rows 4, 5: .* then waits for room in the budget "ceiling"', clerk.send())
    for entry in clerk.waiting().values():
        clerk.office.approve(entry["request"])
    with clerk.payer.mining():
        clerk.sees("Over ceiling +2 payments", "Paid +2 payments")


@pytest.mark.random
def test_the_preview_says_what_then_happens(clerk):
    payer, dice, reached = clerk.payer, random.Random(108), set()
    for number in range(3):
        clerk.office.load(f"{2 * number + 2} ETH", ceiling=f"{6 * number + 6} ETH")
        hold = {"require_approvals": True} if number == 1 else {}
        rows = [{"id": f"{number}-{row}", "to": "Ann", "amount": f"{dice.choice([0.2, 0.7, 1.1, 2.3, 3.1, 7, 30])} ETH"}
                | hold for row in range(12)]
        checked = payer.signer.ask("payments/check", {"payments": rows})[1]["payments"]
        words = [each["forecast"] + (" ceiling" if each.get("waits_for_budget") else "") for each in checked]
        results = [payer.signer.ask("payments", row)[1] for row in rows]
        actual = ["permitted" if each.get("state") == "sent" else each["reason"] for each in results]
        for place, result in enumerate(results):
            if actual[place] == "approval_required":
                clerk.office.approve(result["request"])
                payer.until("it is tried", lambda name=result["id"]: payer.payment(name).get("reason") in (
                    None, "over_budget"))
                if payer.payment(result["id"]).get("reason"):
                    actual[place] += " ceiling"
        assert words == actual
        reached |= set(words)
        for row, word in zip(rows, words, strict=True):
            if word.endswith("ceiling"):
                payer.cancel(row["id"])
    assert reached == {"permitted", "approval_required", "approval_required ceiling", "over_budget"}
