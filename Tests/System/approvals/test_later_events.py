# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""An entry of the inbox learns what happens after it was made: signatures, new rules, twins, a damaged file."""

import concurrent.futures
import json
import shutil

from approvers import Inbox, Office, start_two
from calls import SMALL, payment
from instances import ROOT, ask
from solders.keypair import Keypair

RECEIVER = {"addresses": [{"name": "Ann", "chain": "ethereum", "address": "0x" + "11" * 20}]}


def with_nonce(request, nonce):
    return request | {"transaction": request["transaction"] | {"nonce": nonce}}


def with_higher_fee(request):
    return with_nonce(request, 1) | {"flexible": request["flexible"] | {"max_fee": "0.03 ETH"}}


def test_a_rejected_payment_that_a_budget_signs_is_recorded_and_a_retry_has_the_warning(own_office):
    office = own_office
    office.load_budget("0.5 ETH")
    request = office.payment(flexible=True)
    rejected = office.ask(request)
    office.inbox.reject(rejected, office.dora, "no")
    office.load_budget("1.5 ETH")
    signed = office.wallet.call("/sign", **request)["transaction_id"]
    entry = office.inbox[rejected]
    assert (entry["state"], entry.get("transaction_id"), entry["rejection"]["name"]) == ("signed", signed, "dora")
    for note in {}, {"note": "again"}:
        again = office.ask(with_nonce(request, 1) | note)
        assert f"was already signed as {signed}" in office.inbox[again]["warning"]
    refused = office.trial.run(office.instance.url, f"renclave inbox approve {again} --as alice --yes", 1)
    assert "--despite-warning" in refused.stderr


def test_a_retry_of_a_payment_that_a_budget_signed_at_once_has_the_warning(own_office):
    office = own_office
    office.load_budget("1.5 ETH")
    request = office.payment(flexible=True)
    signed = office.wallet.call("/sign", **request)["transaction_id"]
    retry = with_nonce(request, 1)
    assert f"was already signed as {signed}" in office.inbox[office.ask(retry)]["warning"]
    assert "warning" not in office.inbox[office.ask(retry | {"flexible": retry["flexible"] | {"id": "another"}})]


def test_the_first_entry_for_a_payment_names_the_second_until_that_is_rejected(office):
    request = office.payment(flexible=True)
    first, second = office.ask(request), office.ask(with_higher_fee(request))
    assert second in office.inbox[first]["warning"]
    assert second in office.wallet.refuses("approval_required", "/sign", **request)["error"]
    assert second in office.inbox.approve(first, office.dora)["warning"]
    office.inbox.reject(second, office.dora, "twice")
    assert "warning" not in office.inbox[first]


def test_a_second_entry_for_one_payment_names_the_first(office):
    request = office.payment(flexible=True)
    first = office.ask(request)
    assert f"already waiting as request {first}" in office.inbox[office.ask(with_higher_fee(request))]["warning"]
    office.inbox.approve(first, office.dora, office.erik)
    assert f"already approved as request {first}" in office.inbox[office.ask(request | {"note": "b"})]["warning"]
    rejected = office.payment(flexible=True)
    office.inbox.reject(office.ask(rejected), office.dora, "the fee is too low")
    assert "warning" not in office.inbox[office.ask(with_higher_fee(rejected))]


def test_of_two_approved_entries_for_one_payment_that_are_sent_at_once_one_is_signed(office):
    for _ in range(5):
        requests = [request := office.payment(flexible=True), with_higher_fee(request)]
        for each in requests:
            office.inbox.approve(office.ask(each), office.dora, office.erik)
        with concurrent.futures.ThreadPoolExecutor(2) as pool:
            assert sorted(pool.map(lambda each: office.wallet.ask("/sign", each)[0], requests)) == [200, 403]


def test_new_rules_make_entries_stale_and_one_whose_text_stays_opens_again_with_its_approvals(own_office):
    office = own_office
    office.load()
    named, other = office.payment(), office.payment(to="0x" + "22" * 20)
    old, kept = office.ask(named), office.ask(other)
    office.inbox.approve(kept, office.dora, office.erik)
    office.load(Office.RULE, SMALL | {"callers": ["slow"]}, valid_until="2099-01-01")
    assert [office.inbox[each]["state"] for each in (old, kept)] == ["waiting", "approved"]
    office.load(**RECEIVER)  # it also removes a rule
    assert [office.inbox[each]["state"] for each in (old, kept)] == ["stale", "stale"]
    refused = office.trial.run(office.instance.url, f"renclave inbox approve {old} --as alice --yes", 1)
    assert "rules have changed" in refused.stderr and "A running signer asks again by itself" in refused.stderr
    assert office.ask(named) != old
    office.wallet.call("/sign", **other)


def test_a_change_of_recipients_makes_only_their_own_payments_stale(own_office):
    office = own_office
    ann, bo, cy, di = ("0x" + digit * 40 for digit in "1234")

    def load(**names):
        office.load(Office.RULE | {"to": [*names]},
                    addresses=[{"name": name, "chain": "ethereum", "address": each} for name, each in names.items()])
        return [entry["state"] for entry in office.inbox.all().values()]

    load(Ann=ann, Bo=bo, Cy=cy)
    requests = [office.payment(to=each) for each in (ann, bo, cy)]
    office.inbox.approve(office.ask(requests[0]), office.dora, office.erik)
    for each in requests[1:]:
        office.ask(each)
    for _ in range(2):
        assert load(Ann=ann, Bo=bo, Cy=cy, Di=di) == ["approved", "waiting", "waiting"]
    assert load(Ann=ann, Bob=bo, Di=di) == ["approved", "stale", "stale"]
    office.wallet.call("/sign", **requests[0])


def test_an_owner_of_token_accounts_in_the_rule_of_another_caller_makes_entries_stale(own_office):
    office = own_office
    office.load()
    waiting = office.ask(office.payment())
    office.load(Office.RULE, {"name": "solana", "callers": ["slow"], "chain": "solana",
                              "to": [str(Keypair.from_seed(bytes(32)).pubkey())], "approvals": 1})
    assert office.inbox[waiting]["state"] == "stale"


def test_an_entry_without_a_stamp_is_stale_until_its_caller_asks_again(own_office):
    office = own_office
    office.load()
    waiting = office.ask(request := office.payment())
    entry = office.inbox.approve(waiting, office.dora)
    office.instance.stop("gateway")
    unstamped = {name: value for name, value in entry.items() if name != "rules"}
    office.trial.write("first.jsonl.inbox", f'{{"renclave_inbox":1}}\n{json.dumps(unstamped)}\n')
    (office.trial.folder / "first.jsonl.inbox.copy").unlink()
    office.instance.start("gateway")
    office.instance.wait()
    assert office.inbox[waiting]["state"] == "stale"
    assert office.inbox[office.ask(request)] == entry | {"recipient_history": "never_paid"}


def test_the_entries_of_a_stolen_key_are_stale_once_it_is_replaced(own_office):
    office = own_office
    office.load()
    office.ask(office.payment())
    office.members.callers[0] = json.loads(office.trial.run("", "renclave caller create fresh").stdout)
    office.members.callers[0]["name"] = "payouts"
    office.trial.run("", "mv fresh.pem payouts.pem")
    office.load()
    honest = office.ask(office.payment())
    assert [name for name, entry in office.inbox.all().items() if entry["state"] != "stale"] == [honest]
    assert b"renclave_approvals_waiting 1\n" in ask(office.instance.port, "GET", "/metrics")[2]


def test_entries_for_one_payment_that_were_made_during_an_outage_name_each_other(trial, stack):
    office, other = start_two(trial, stack)
    inbox, wallet = Inbox(other), office.members.caller(other)
    known, unknown = office.payment(flexible=True), office.payment(flexible=True)
    firsts = [office.ask(known)]
    assert [*inbox.all()] == firsts
    firsts.append(office.ask(unknown))
    office.instance.stop("gateway")
    seconds = [office.ask(with_higher_fee(request), wallet) for request in (known, unknown)]
    assert inbox[firsts[0]]["state"] == "stale" and firsts[0] in inbox[seconds[0]]["warning"]
    office.instance.start("gateway")
    office.instance.wait()
    for entries in inbox.all(), office.inbox.all():
        for first, second in zip(firsts, seconds):
            assert second in entries[first]["warning"] and first in entries[second]["warning"]


def test_a_fleet_counts_a_transaction_once_and_closes_an_entry_that_its_signer_never_had(trial, stack):
    office, other = start_two(trial, stack)
    holder, inbox, wallet = office.instance, Inbox(other), office.members.caller(other)
    inbox.approve(office.ask(payment(10**18), wallet), office.dora, office.erik)
    for each in wallet, office.wallet:
        each.call("/sign", **payment(10**18))
    activity = inbox.call("/activity")[1]
    assert [(day["signatures"], day["totals"]) for day in activity["days"]] == [
        (1, [{"symbol": "ETH", "amount": "1.0"}])] and len(activity["signatures"]) == 1

    holder.kill("gateway")
    request = office.payment(flexible=True)
    waiting = office.ask(request, wallet)
    exact = office.payment(nonce=5)
    waiting_exact = office.ask(exact, wallet)
    holder.start("gateway")
    holder.wait()
    office.load_budget("3 ETH")
    office.wallet.call("/sign", **exact)
    signed = office.wallet.call("/sign", **request)
    entry = inbox[waiting]
    assert (entry["state"], entry.get("transaction_id")) == ("signed", signed["transaction_id"])
    assert inbox.try_to_approve(waiting, office.dora)[1]["reason"] == "request_closed"
    assert inbox[waiting_exact]["state"] == "signed"


def test_a_damaged_file_is_logged_and_restored_from_its_copy(own_office):
    office, folder = own_office, own_office.trial.folder
    office.load()
    office.ask(office.payment())
    office.inbox.reject(office.ask(office.payment()), office.dora, "wrong invoice")
    before = office.inbox.all()

    def start_after(damage, *names):
        office.instance.stop("gateway")
        for file in (folder / f"first.jsonl.{name}" for name in names):
            file.write_bytes(damage(file.read_bytes()))
        office.instance.start("gateway")
        office.instance.wait()
        return office.inbox.all()

    def without_last_line(content):
        return content.rstrip().rpartition(b"\n")[0] + b"\n"

    damages = [(lambda content: content.rstrip()[:-100], "inbox"), (without_last_line, "inbox.copy"),
               (lambda _: b"", "inbox"), (lambda content: content.replace(b"wrong", b"right"), "inbox")]
    for damage, name in damages:
        assert start_after(damage, name) == before
    assert [*start_after(without_last_line, "inbox", "inbox.copy")] == [*before][:1]
    office.instance.stop("gateway")
    log = (folder / "first.log").read_text()
    assert (log.count("restoring it from the other"), log.count("no intact copy")) == (len(damages), 1)


def test_an_inbox_of_version_9_still_opens(trial):
    shutil.copy(ROOT / "Tests/Vectors/files/9/audit.jsonl.inbox", trial.folder / "old.jsonl.inbox")
    with trial.new_instance("old", AUDIT_FILE=str(trial.folder / "old.jsonl")).running() as instance:
        kept = Inbox(instance, Origin="https://console.example").all().values()
    assert [(each["state"], each["rules"]["version"]) for each in kept] == [
        ("signed", 1), ("rejected", 1), ("waiting", 1)]
    assert "damaged" not in (trial.folder / "old.log").read_text()
