# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""After a journal is lost, the audit log tells which ids are paid. `renclave payments recover` waits for that."""

import json
import re
import shutil

import pytest
from evm import DOLLAR, ETHER
from evm_chain import GWEI, unhex
from geth_node import HTTPFailure
from payer import ANN, BEN, FUNDS, LARGE, MAX_FEE, TOKEN, Payer, PayoutOffice, raising, transfer
from tokens import require_tokens

LOG = "first.jsonl"
ROWS = {"mined": ("0.1 ETH", "Ann"), "token": ("25 USD", "Ben"), "cancelled": ("0.2 ETH", "Ann"),
        "signed": ("0.3 ETH", "Ann"), "waiting": ("2 ETH", "Ann"), "new": ("0.4 ETH", "Ann")}
TENTH = ETHER // 10


def lose_disk(payer):
    payer.kill()
    shutil.rmtree(payer.state)


def run(payer, command, code=0, settings=""):
    """Through the running signer. If there is none, the command has its own."""
    access = f"--signer {payer.signer.url}" if payer.signer.process.poll() is None else payer.own_options
    return payer.office.trial.run(payer.office.instance.url if payer.gateway.hides_log else payer.gateway.url,
                                  f"{settings} renclave {command} {access}", code)


def recover(payer, files="", code=0):
    """The result as JSON. A recovery signs nothing."""
    before = len(payer.gateway.signed)
    result = json.loads(run(payer, f"payments recover {files} --json", code).stdout)
    assert len(payer.gateway.signed) == before
    return result


def states(payer):
    listed = payer.office.trial.run("", f"renclave payments --state {payer.state} --json").stdout
    return {each.get("id"): each["state"] for each in json.loads(listed)["payments"]}


def lose_journal_of_a_list(payer):
    """Each row is as its id says. Return the transaction that no node has."""
    payer.office.trial.write("list.csv", "id,amount,to\n" + "".join(
        f"{name},{amount},{to}\n" for name, (amount, to) in ROWS.items()))
    payer.start().mint()
    for name in "mined", "token", "cancelled":
        payer.order(name, *ROWS[name])
    payer.cancel("cancelled")
    payer.until("the node has the cancellation", lambda: payer.node.pooled()[-1].to == payer.address.lower())
    payer.settle()
    for name in "signed", "waiting":
        payer.order(name, *ROWS[name])
    lose_disk(payer)
    signed, = payer.node.pooled()
    payer.node.drop()
    return signed


def pay_and_lose_journal(payer):
    """Only the tool can read the log."""
    payer.start().pay("first", 1)
    payer.pay("second", 2)
    payer.settle()
    lose_disk(payer)
    return payer.hide_log().start()


@pytest.mark.parametrize(("files", "has_signer"), [("", True), (LOG, False)],
                         ids=["fetched logs and a running signer", "a copy and the command's own signer"])
def test_after_a_recovery_the_same_list_pays_each_id_once(office, payer, files, has_signer):
    lose_journal_of_a_list(payer)
    payer.node.tip = 2 * GWEI  # so that nothing is signed with the same bytes again
    if has_signer:
        payer.start()
    result = recover(payer, files)
    assert (result["signatures"], result["obstacles"], result["conflicts"]) == (5, [], [])
    assert [each["id"] for each in result["unsettled"]] == ["signed"]
    assert states(payer) == {"mined": "mined", "token": "mined", "cancelled": "cancelled", "signed": "waiting"}

    with payer.mining():
        run(payer, "send --file list.csv --yes --timeout 0", 1)
        office.approve(json.loads(office.trial.run(
            "", f"renclave payments show waiting --state {payer.state} --json").stdout)["request"])
        assert "5 of 6 mined; 1 cancelled." in run(payer, "send --file list.csv --yes", 1).stdout
    assert sorted(payer.paid()) == [0, 0, TENTH, 3 * TENTH, 4 * TENTH, LARGE] and payer.dollars(BEN) == 25 * DOLLAR


def test_a_recovered_payment_has_its_terms_and_its_transaction(payer):
    payer.start().mint()
    payer.order("coin", "0.1 ETH", note="March")
    payer.order("token", "25 USD", "Ben")
    payer.pay("by its fields", **transfer(ANN, 7))
    payer.settle()
    fields = "id", "note", "to", "nonce", "transaction_id", "state", "final"
    payer.until("all are final", lambda: payer.payment("by its fields")["final"])
    before = payer.signer.ask("payments")[1]["payments"]
    lose_disk(payer)
    recover(payer.start())
    after = payer.signer.ask("payments")[1]["payments"]
    assert [[*map(each.get, fields)] for each in after] == [[*map(each.get, fields)] for each in before]
    assert [(each["name"], each["amount"]) for each in after[1:]] == [("Ben", "25 USD"), ("Ann", "0.1 ETH")]
    assert payer.pay("by its fields", **transfer(ANN, 7)) == before[0]["transaction_id"]
    assert payer.order("token", "26 USD", "Ben")["reason"] == payer.order("coin", "0.2 ETH")["reason"] == "id_conflict"


def test_a_signed_transaction_that_turns_up_after_the_recovery_is_not_paid_beside_its_repeat(payer):
    """Another payment is asked for first, and must not push the repeat to another nonce."""
    payer.start().pay("signed", 1)
    lose_disk(payer)
    kept, = payer.node.pooled()
    payer.node.drop()
    payer.node.tip = 2 * GWEI
    recover(payer.start())
    assert payer.order("other")["reason"] == "nonce_pending", "the nonce is left to the logged transaction"
    payer.ask("signed", 1)
    payer.node.mine(kept)
    payer.settle()
    assert payer.reaches("signed", "mined")["transaction_id"] == kept.hash == payer.pay("signed", 1)
    assert payer.paid().count(1) == 1


def test_a_payment_that_is_still_in_the_pool_is_recovered_and_followed_to_its_block(payer):
    first = payer.start().pay("pooled", 1)
    lose_disk(payer)
    payer.node.tip = 2 * GWEI
    result = recover(payer.start())
    assert [each["id"] for each in result["unsettled"]] == ["pooled"] and not result["obstacles"]
    payer.pay("next", 2)
    assert payer.paid() == [1, 2]
    assert payer.reaches("pooled", "mined")["transaction_id"] == first == payer.pay("pooled", 1)


def test_a_payment_is_not_called_cancelled_after_a_recovery_while_it_can_win_against_its_cancellation(payer):
    payer.start().pay("invoice", 1)
    payer.cancel("invoice")
    payer.until("the node has the cancellation", lambda: payer.node.pooled()[0].value == 0)
    lose_disk(payer)
    unsettled = recover(payer.start())["unsettled"]
    assert payer.payment("invoice")["state"] != "cancelled" and [each["id"] for each in unsettled] == ["invoice"]
    payer.node.mine(payer.gateway.signed[0])
    payer.reaches("invoice", "mined")


def test_a_recovered_payment_that_is_in_the_pool_is_not_called_cancelled_before_a_block_decides(payer):
    payer.start().pay("invoice", 1)
    lose_disk(payer)
    recover(payer.start())
    payer.cancel("invoice")
    assert payer.payment("invoice")["state"] != "cancelled"
    payer.reaches("invoice", "cancelled" if payer.paid() == [0] else "mined")


def test_a_restored_backup_does_not_outbid_a_cancellation_that_only_the_log_has(payer):
    payer.start().pay("invoice", 1)
    payer.office.trial.run("", f"renclave payments backup backup.sqlite --force --state {payer.state}")
    payer.cancel("invoice")
    payer.until("the node has the cancellation", lambda: payer.node.pooled()[0].value == 0)
    payer.kill()
    shutil.copy(payer.office.folder / "backup.sqlite", payer.journal)
    recover(payer.start("--bump", "--bump-after", "0", *MAX_FEE))
    assert payer.payment("invoice")["cancelling"]
    payer.pay("next", 2)
    payer.is_watched()
    assert payer.paid() == [0, 2] and payer.reaches("invoice", "cancelled")


def test_a_confirmation_does_not_call_a_recovered_payment_rejected_while_it_is_in_the_pool(payer):
    payer.start().pay("pooled", 1)
    lose_disk(payer)
    recover(payer.start())
    payer.signer.ask("payments/confirm", {})
    payer.reaches("pooled", "waiting")
    assert payer.paid() == [1] and payer.reaches("pooled", "mined")


def test_a_recovery_with_a_mistyped_file_does_not_stop_the_signer(payer):
    assert "does not exist" in run(payer.start(), "payments recover mistyped.jsonl", 1).stderr
    payer.pay("invoice")


def test_approved_bumped_and_failed_payments_are_recovered_with_their_outcomes(office, payer):
    payer.start("--bump", "--bump-after", "0", *MAX_FEE).mint()
    office.approve(payer.refusal("bumped", LARGE)["request"])
    first = payer.pay("bumped", LARGE)
    payer.until("it is bumped", lambda: payer.node.pooled()[0].hash != first)
    payer.pay("failed", **transfer(BEN, DOLLAR))
    lose_disk(payer)
    with payer.node.lock, payer.node.chain.edited() as state:
        state.delete_storage(unhex(TOKEN))
    bumped, _ = payer.settle()
    assert not recover(payer.start())["unsettled"] and states(payer) == {"bumped": "mined", "failed": "failed"}
    assert payer.payment(first)["transaction_id"] == bumped.hash


def test_a_payment_whose_nonce_went_to_another_is_not_paid_twice_after_a_recovery(payer):
    payer.start().keep_signature("late", 1)
    payer.pay("other", 2)
    payer.settle()
    payer.until("it is final", lambda: payer.payment("other")["final"])
    last = payer.pay("late", 1)
    payer.settle()
    lose_disk(payer)
    assert not recover(payer.start())["unsettled"]
    assert payer.pay("late", 1) == last and payer.paid() == [2, 1]


def test_a_second_recovery_changes_nothing(payer):
    lose_journal_of_a_list(payer)
    first, listed = recover(payer.start()), payer.signer.ask("payments")[1]
    assert recover(payer) == first and payer.signer.ask("payments")[1] == listed
    said = run(payer, "payments recover").stdout
    assert "5 signed transactions" in said and '"signed"' in said and "every payment of that period" in said
    assert re.search(r"The audit log from 20.* UTC to 20.* UTC has", said)


def test_a_recovery_of_a_whole_journal_leaves_its_payments_as_they_are(office, payer):
    payer.start().pay("mined", 1)
    payer.pay(value=2)
    payer.settle()
    payer.until("it is final", lambda: payer.payment("mined")["final"])
    payer.pay("sent", 3)
    request = payer.order("waiting", "2 ETH")["request"]
    before = states(payer)
    assert not json.loads(run(payer, "payments recover --json").stdout)["obstacles"] and states(payer) == before
    office.approve(request)
    assert payer.order("waiting", "2 ETH")["state"] in ("waiting", "sent")
    payer.is_broadcast("waiting")
    assert payer.paid() == [1, 2, 3, LARGE]


def test_the_signers_token_fetches_the_logs_and_a_refused_one_stops_nothing(trial, instance, members, folder, stack):
    payer = pay_and_lose_journal(Payer(PayoutOffice(members, instance), folder, stack))
    payer.stop()
    require_tokens(trial, instance)
    payer.gateway.url = instance.url
    run(payer, "payments recover", settings="RENCLAVE_TOKEN_FILE=seed.token")
    assert states(payer) == {"first": "mined", "second": "mined"}
    payer.start(RENCLAVE_TOKEN_FILE="seed.token")
    assert "role" in run(payer, "payments recover", 1, "RENCLAVE_TOKEN_FILE=monitor.token").stderr
    payer.pay("third", 3)


def place_of(name, lines):
    return max(place for place, line in enumerate(lines) if f'"payment_id":"{name}"' in line)


def test_a_log_that_is_cut_altered_or_outdated_does_not_unlock_the_journal(office, payer, subtests):
    lines = (pay_and_lose_journal(payer).office.folder / LOG).read_text().splitlines(keepends=True)
    second = place_of("second", lines)
    altered = lines[second].replace('"second"', '"other"')
    for name, content, words in [
            ("empty", [], "empty"), ("without its start", lines[second:], "Line 1"),
            ("without a line", lines[:second - 1] + lines[second:], f"Line {second}"),
            ("altered", [*lines[:second], altered, *lines[second + 1:]], f"Line {second + 1}"),
            ("cut in a line", [*lines[:second], lines[second][:200]], f"Line {second + 1}"),
            ("outdated", lines[:second], "the enclave has later entries")]:
        with subtests.test(name):
            office.trial.write("copy.jsonl", "".join(content))
            ran = run(payer, "payments recover copy.jsonl", 1)
            assert words in ran.stdout + ran.stderr and "of that period" not in ran.stdout
            assert payer.refusal("second", 2)["reason"] == "needs_confirmation"
    recover(payer, LOG)
    payer.pay("second", 2)
    assert payer.paid() == [1, 2]


def test_an_outdated_log_locks_a_new_journal_even_if_the_chain_shows_nothing(office, payer):
    """The node hides its pool, so only the log knows of the payment."""
    payer.node.hides_pool = True
    shutil.copy(office.folder / LOG, office.folder / "earlier.jsonl")
    payer.start().pay("hidden", 1)
    lose_disk(payer)
    assert recover(payer.hide_log().start(), "earlier.jsonl", 1)["obstacles"]
    assert payer.refusal("new", 2)["reason"] == "needs_confirmation"


def test_a_recovery_while_the_node_tells_no_receipts_calls_no_paid_id_unpaid(payer):
    pay_and_lose_journal(payer).node.faults = {
        method: lambda _: None for method in ("eth_getTransactionReceipt", "eth_getBlockReceipts")}
    ran = run(payer, "payments recover", 1)
    assert ran.stdout.count("UNKNOWN outcome") == 2, ran.stdout
    assert payer.refusal("second", 2)["reason"] == "outcome_unknown"
    row = {"id": "second", "to": "Ann", "amount": "0.000000000000000002 ETH"}
    assert payer.signer.ask("payments/check", {"payments": [row]})[1]["totals"] == []
    payer.node.faults.clear()
    assert not recover(payer)["unsettled"] and payer.paid() == [1, 2]


def test_a_recovery_while_the_node_fails_does_not_unlock_the_journal(payer):
    pay_and_lose_journal(payer).node.faults["eth_getTransactionCount"] = raising(HTTPFailure(502))
    assert "node" in run(payer, "payments recover", 1).stderr
    payer.node.faults.clear()
    assert payer.refusal("new", 3)["reason"] == "needs_confirmation"
    recover(payer)
    payer.pay("new", 3)
    assert payer.paid() == [1, 2, 3]


def test_an_id_that_the_log_has_for_two_payments_is_named(payer):
    """An operator has confirmed a new journal, and used a paid id for another amount."""
    pay_and_lose_journal(payer).tool("confirm --yes --accept-gaps")
    payer.pay("first", 7)
    payer.settle()
    result = recover(payer, code=1)
    assert result["conflicts"] == ["first"] and states(payer) == {"first": "mined", "second": "mined"}


def test_an_unexplained_nonce_keeps_a_recovery_from_vouching_for_any_address(payer):
    """The key has signed elsewhere."""
    pay_and_lose_journal(payer).node.faults["eth_getTransactionCount"] = lambda _: "0x3"
    assert "no record of" in recover(payer, code=1)["obstacles"][0]
    assert "a part of the audit log is missing" in payer.order("new")["error"]


def test_each_address_of_a_signer_is_recovered(payer):
    first, second = payer.start("--count", "2").signer.result("eth_accounts")
    payer.node.set_balance(second, FUNDS)
    hashes = [payer.pay(name, 1, **{"from": name}) for name in (first, second)]
    payer.settle()
    lose_disk(payer)
    assert recover(payer.start("--count", "2"))["signatures"] == 2
    assert [payer.pay(name, 1, **{"from": name}) for name in (first, second)] == hashes and payer.paid() == [1, 1]
