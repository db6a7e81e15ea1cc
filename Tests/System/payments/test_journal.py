# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""The journal: when it is written, whose it is, and what the signer does if it is missing, old or broken."""

import contextlib
import os
import resource
import shutil
import sqlite3

import pytest
from cryptography.hazmat.primitives import serialization
from evm_chain import CHAIN_ID, FINALITY, GWEI
from payer import ANN, FUNDS


def still_signs(payer):
    return payer.signer.result("eth_signTransaction", {"from": payer.address, "to": ANN, "nonce": "0x63",
                                                       "gas": "0x5208", "gasPrice": "0x1", "chainId": hex(CHAIN_ID)})


def test_the_signed_bytes_are_durable_before_they_are_sent(payer):
    """The node forgets them, and the gateway signs nothing more. Only the journal can have them."""
    sent = payer.start().die_in_sending("invoice")
    payer.node.drop()
    payer.node.tip = 2 * GWEI
    payer.gateway.refusals["/sign"] = 503, "busy"
    found = payer.start().payment("invoice")
    assert (found.get("state"), found.get("transaction_id")) == ("sent", sent.hash)
    assert payer.until("the node has it again", payer.node.pooled) == [sent] and payer.pay("invoice") == sent.hash


def test_a_signer_that_is_killed_before_the_node_answers_pays_once_and_replaces_nothing(payer):
    payer.node.hides_pool = True
    sent = payer.start().die_in_sending("invoice")
    payer.node.tip = 2 * GWEI
    payer.start().pay("next", 2)
    assert payer.pay("invoice") == sent.hash and payer.paid() == [1, 2]


def test_a_transaction_is_durable_before_its_signature_is_asked_for(payer):
    """The signer is killed when the gateway has the signature, and the gateway sends it."""
    payer.gateway.on_signature = lambda _: payer.kill()
    assert not payer.start().hide_log().ask("invoice")
    kept, = payer.gateway.signed
    payer.gateway.on_signature = None
    payer.node.mine(kept)
    payer.node.pass_blocks(FINALITY)
    assert payer.start().payment("invoice").get("id") == "invoice"
    assert payer.refusal("invoice")["reason"] == "outcome_unknown" and payer.paid() == [1]
    assert "may have been paid" in payer.order("invoice", "3 ETH")["hint"]


def test_a_signer_that_is_killed_when_an_honest_gateway_has_signed_pays_at_the_repeat(payer):
    payer.gateway.on_signature = lambda _: payer.kill()
    assert not payer.start().ask("invoice")
    payer.gateway.on_signature = None
    payer.start().pay("invoice")
    assert payer.paid() == [1]


def test_it_is_below_xdg_state_home_with_a_version_for_its_owner_alone_and_without_a_key(office, payer):
    payer.signer = payer.another_signer(RENCLAVE_SIGNER_STATE="", XDG_STATE_HOME=str(payer.state))
    payer.address, = payer.signer.result("eth_accounts")
    payer.node.set_balance(payer.address, FUNDS)
    payer.pay("invoice")
    payer.stop()
    file = payer.state / "renclave/signer/payments.sqlite"
    with contextlib.closing(sqlite3.connect(file)) as journal:
        assert journal.execute("PRAGMA user_version").fetchone() == (13,)
    assert not file.stat().st_mode & 0o077 or not file.parent.stat().st_mode & 0o077
    key = serialization.load_pem_private_key((office.folder / "payouts.pem").read_bytes(), None)
    secret, content = key.private_numbers().private_value.to_bytes(32), file.read_bytes()
    assert not any(each in content for each in (secret, secret.hex().encode(), payer.signer.path.strip("/").encode()))


def test_a_second_signer_cannot_send_for_the_same_address_until_the_first_has_ended(payer):
    payer.start().pay("first", 1)
    first, payer.signer = payer.signer, payer.another_signer("--state", str(payer.state), "--count", "2",
                                                             RENCLAVE_SIGNER_STATE="none")
    assert [payer.refusal(name, 2)["reason"] for name in ("second", None)] == ["address_in_use"] * 2
    other = payer.signer.result("eth_accounts")[1]
    payer.node.set_balance(other, FUNDS)
    payer.pay("from another address", 3, **{"from": other})
    first.process.kill()
    first.process.wait()
    payer.pay("second", 2)
    assert sorted(payer.paid()) == [1, 2, 3]


@pytest.mark.parametrize("place", ["none", "a file/state"])
def test_without_a_place_to_write_the_signer_warns_refuses_ids_and_still_sends_again(payer, folder, place):
    (folder / "a file").touch()
    payer.start(RENCLAVE_SIGNER_STATE=place if place == "none" else str(folder / place))
    assert any("warn" in line.lower() and "journal" in line for line in payer.log().splitlines())
    assert payer.refusal("invoice")["reason"] == "journal_required"
    lost = payer.time_out()
    assert payer.pay() == lost
    payer.node.drop()
    payer.until("the node has it again", payer.node.pooled)
    assert payer.paid() == [1]


def overwrite_start(file):
    file.write_bytes(b"not a database. " + file.read_bytes()[16:])


def overwrite_pages(file):
    content = file.read_bytes()
    file.write_bytes(content[:4096] + b"\xa5" * (len(content) - 4096))


def make_newer(file):
    with contextlib.closing(sqlite3.connect(file)) as journal:
        journal.execute("PRAGMA user_version = 14")


@pytest.mark.parametrize("harm", [
    overwrite_start, overwrite_pages, make_newer, lambda file: os.truncate(file, file.stat().st_size // 2),
    lambda file: os.truncate(file, 0)], ids=["its start", "its pages", "newer", "half", "empty"])
def test_a_journal_that_is_damaged_or_newer_stops_sending_and_stays_as_it_is(payer, harm):
    """The node hides the first payment, so only the journal knows that its nonce is taken."""
    payer.node.hides_pool = True
    first = payer.start().pay("invoice")
    payer.stop()
    whole = payer.journal.read_bytes()
    harm(payer.journal)
    harmed = payer.journal.read_bytes()
    payer.start()
    assert [payer.refusal(name)["reason"] for name in ("invoice", "new", None)] == ["journal_unavailable"] * 3
    assert len(payer.gateway.signed) == 1 and payer.metric("journal_usable") == 0 and still_signs(payer)
    payer.stop()
    assert payer.journal.read_bytes() == harmed
    payer.journal.write_bytes(whole)
    assert payer.start().pay("invoice") == first and payer.metric("journal_usable") == 1


def test_a_full_journal_stops_sending_and_loses_nothing(payer):
    """A limit on the size of files stands for a full disk. The log is a file too, and shorter than the journal."""
    (payer.office.folder / "signer.log").write_text("")
    hashes = [payer.start().pay("invoice 0", 0)]
    resource.prlimit(payer.signer.process.pid, resource.RLIMIT_FSIZE, (payer.journal.stat().st_size, -1))
    while "result" in (answer := payer.ask(f"invoice {len(hashes)}", len(hashes), note="x" * 256)):
        hashes.append(answer["result"])
    assert answer["error"]["data"]["reason"] == "journal_unavailable" and payer.metric("journal_usable") == 0
    assert [each.hash for each in payer.node.pooled()] == hashes
    resource.prlimit(payer.signer.process.pid, resource.RLIMIT_FSIZE, (-1, -1))
    payer.pay(f"invoice {len(hashes)}", len(hashes), note="x" * 256)
    payer.restart()
    assert [payer.pay(f"invoice {value}", value) for value in range(len(hashes))] == hashes
    assert payer.paid() == [*range(len(hashes) + 1)]


@pytest.mark.parametrize("keeps_genesis", [False, True], ids=["another genesis", "the same genesis"])
def test_a_chain_that_seems_reset_erases_nothing_and_new_ids_wait_for_an_operator(payer, keeps_genesis):
    first = payer.start().pay("invoice")
    payer.pay("last", 2)
    payer.settle()
    payer.until("it is final", lambda: payer.payment("last")["final"])
    payer.kill()
    genesis = payer.node.chain.blocks[0].hash
    payer.node.reset()
    if keeps_genesis:
        payer.node.chain.head.hash = genesis
    payer.node.set_balance(payer.address, FUNDS)
    assert payer.start().refusal("new", 3)["reason"] == "needs_confirmation"
    assert payer.metric("needs_confirmation") == 1 and payer.pay("invoice") == first
    payer.restart()
    assert payer.refusal("new", 3)["reason"] == "needs_confirmation"
    if keeps_genesis:  # a node that lags looks the same
        assert payer.signer.ask("payments/confirm", {})[1]["reason"] == "needs_confirmation"
    payer.confirm(lacking="reset")
    payer.pay("new", 3)
    assert payer.pay("invoice") == first and payer.paid() == [3]


def test_after_a_reset_payments_without_an_id_go_on(payer):
    """A developer restarts the chain on a laptop, as before there was a journal."""
    last = [payer.start().pay(value=1), payer.pay(value=2)][-1]
    payer.settle()
    payer.is_confirmed(last, FINALITY + 1)
    with payer.node.lock:
        payer.node.reset()
        payer.node.set_balance(payer.address, FUNDS)
    payer.pay(value=3)
    assert payer.paid() == [3]


def test_a_chain_that_is_ahead_of_the_journal_stops_new_ids_until_an_operator_confirms(payer):
    first = payer.start().hide_log().pay("invoice")
    elsewhere = payer.signer.result("eth_signTransaction", {
        "from": payer.address, "to": ANN, "value": "0x2", "nonce": "0x1", "gas": "0x5208", "gasPrice": hex(GWEI)})
    payer.node.honest("eth_sendRawTransaction", [elsewhere])
    payer.settle()
    assert payer.refusal("new", 4)["reason"] == "needs_confirmation" and payer.pay("invoice") == first
    payer.pay(value=3)
    payer.restart()
    assert payer.refusal("new", 4)["reason"] == "needs_confirmation"
    payer.confirm()
    payer.pay("new", 4)
    assert payer.paid() == [1, 2, 3, 4]


@pytest.mark.parametrize("is_mined", [True, False], ids=["mined", "in the pool"])
@pytest.mark.parametrize("journal", ["older", "lost"])
def test_an_id_that_a_restored_or_new_journal_has_missed_is_not_paid_again(payer, folder, journal, is_mined):
    payer.start().pay("first", 1)
    payer.stop()
    shutil.copytree(payer.state, folder / "backup")
    second = payer.start().pay("second", 2)
    if is_mined:
        payer.settle()
    payer.stop()
    shutil.rmtree(payer.state)
    if journal == "older":
        shutil.copytree(folder / "backup", payer.state)
    payer.start().resumes().ask("second", 2)
    assert payer.paid() == [1, 2] and payer.reaches("second", "mined")["transaction_id"] == second
