# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""A signer is upgraded while it has payments in every state. Each id says what its payment was at that moment.

An earlier release wrote the journals, its reports and the chain; see Tests/Vectors/files/README.md.
"""

import collections
import contextlib
import json
import shutil
import sqlite3

import pytest
from evm import DOLLAR, ETHER
from evm_chain import GWEI, decoded
from imported_keys import Importer
from instances import ROOT
from payer import ANN, APPROVED, BEN, DOLLARS, FUNDS, MAX_FEE, SUBJECTS, Payer, PayoutOffice, reworded, transfer
from signer_process import running_signer

FILES = ROOT / "Tests/Vectors/files"
KEY, SENDER = "46" * 32, "0x9d8A62f656a8d1615C1294fd71e9CFb3E4855A4F"  # from the example in EIP-155
# The wei that each id pays to Ann. The payments without an id have 30 and 31.
VALUES = {"mined before a reset": 1, "sent before a reset": 2, "outcome unknown": 3, "mined": 4, "replaced": 5,
          "replacing": 6, "cancelled": 7, "spaced ": 8, "Mu\u0308ller": 9, "no\u00a0break": 10, "not final": 11,
          "bumped": 12, "sent": 13, "cancelling": 14, "stuck": 15, "signature kept": 16, "waiting": 2 * ETHER,
          "waiting for its client": 3 * ETHER, "rejected": 4 * ETHER, "withdrawn": 5 * ETHER}
ON_THE_CHAIN = [3, 4, 6, 8, 9, 10, 11, 30]
TO_BE_MINED = [12, 13, 15, 31]


class KeyPayer(Payer):
    """Its wallet is the key that has written the files."""

    def __init__(self, office, wallet, folder, stack):
        super().__init__(office, folder, stack)
        self.wallet, self.address = wallet, SENDER
        self.fund()

    def another_signer(self, *options, **settings):
        return self._stack.enter_context(running_signer(
            self.office.trial, self.gateway.url, self.wallet["file"], "--caller", "payouts.pem", "--node",
            self.node.url, "--resend-after", "0", "--state", str(self.state), *self.usual_options, *options,
            **settings))

    def fund(self):
        self.node.set_balance(SENDER, FUNDS)
        self.mint(100 * DOLLAR)

    def listed(self):
        """As the journal has them, without a signer."""
        said = self.office.trial.run("", f"renclave payments --state {self.state} --json").stdout
        return json.loads(said)["payments"]

    def paid_to_ann(self):
        return sorted(each.value for each in self.settle() if each.to == ANN.lower())


def import_key(office):
    wallet = Importer(office.trial, office.instance.url).wallet(KEY, options="--caller payouts.pem")
    subjects = {name: value for name, value in SUBJECTS.items() if name != "seed_types"}
    subjects["wallets"] = [wallet["wallet_id"]]
    office.load(subjects | {"name": "old ether", "max_value": "1 ETH"},
                subjects | DOLLARS | {"name": "old dollars", "max_amount": "1000 USD"},
                subjects | APPROVED | {"name": "much old ether", "max_value": "100 ETH"})
    return wallet


@pytest.fixture
def wallet(office):
    return import_key(office)


@pytest.fixture
def payer(office, wallet, folder, stack):
    return KeyPayer(office, wallet, folder, stack)


def restore_chain(node, chain):
    node.chain.head.hash = chain["blocks"][0]["hash"]
    for block in chain["blocks"][1:]:
        node.chain.mine(map(decoded, block["transactions"])).hash = block["hash"]
    for raw in chain["pool"]:
        node.pool.add(decoded(raw))


def restore(payer, name="open", version=2):
    """Return the earlier release's reports. The journal gets this test's node, and its payments wait from now."""
    source = FILES / "16/signer" / name
    restore_chain(payer.node, json.loads((source / "chain.json").read_text()))
    payer.state.mkdir()
    shutil.copy(source / "payments.sqlite", payer.journal)
    with contextlib.closing(sqlite3.connect(payer.journal)) as journal, journal:
        journal.execute("UPDATE senders SET node = ?", [payer.node.url])
        journal.execute("UPDATE payments SET since_ms = unixepoch() * 1000")
        if version == 1:
            journal.executescript("ALTER TABLE payments DROP COLUMN caller; PRAGMA user_version = 1")
    return json.loads((source / "payments.json").read_text())["payments"]


def states(payments):
    return [(each.get("id"), each["state"], each.get("transaction_id")) for each in payments]


@pytest.mark.parametrize("version", [1, 2])
def test_each_payment_is_reported_as_the_earlier_release_did(payer, version, subtests):
    """A reader leaves the file to a signer of that release, which may still run."""
    reported, content = restore(payer, version=version), payer.journal.read_bytes()
    found = payer.listed()
    assert payer.journal.read_bytes() == content
    for new, old in zip(found, map(reworded, reported), strict=True):
        with subtests.test(old.get("id")):
            changed = {name for name in new | old if new.get(name) != old.get(name)} - {"final", "chain"}
            if old["state"] == "outcome_unknown":
                changed -= {"explanation"}
            assert not changed - ({"confirmations"} if old.get("id") == "mined before a reset" else set())
    assert states(payer.start(*MAX_FEE).signer.ask("payments")[1]["payments"]) == states(reported)
    assert payer.metric("needs_confirmation") == 0


def continue_to_the_end(office, payer):
    payer.node.tip = 2 * GWEI  # so that nothing is signed with the same bytes again
    payer.start(*MAX_FEE).pay("new", 20)
    payer.until("the node has the stuck one", lambda: {15, 20} <= {each.value for each in payer.node.pooled()})
    payer.settle()
    for name, state in {"not final": "mined", "bumped": "mined", "sent": "mined", "stuck": "mined",
                        "cancelling": "cancelled"}.items():
        payer.until(f"{name} is final", lambda name=name: payer.payment(name)["final"])
        assert payer.payment(name)["state"] == state
    office.approve(payer.until("approvers are asked", lambda: (
        request := payer.payment("waiting").get("request")) in office.waiting() and request))
    payer.reaches("waiting", "sent")
    office.approve(payer.refusal("waiting for its client", 3 * ETHER)["request"])
    payer.pay("waiting for its client", 3 * ETHER)

    for _ in range(2):
        for name, value in VALUES.items():
            payer.ask(name, value)
        payer.pay("token", **transfer(BEN, 25 * DOLLAR))
        payer.pay("failed", **transfer(BEN, 500 * DOLLAR))
        assert payer.paid_to_ann() == sorted([*ON_THE_CHAIN, *TO_BE_MINED, 16, 20, 2 * ETHER, 3 * ETHER])
        payer.restart()
    assert payer.dollars(BEN) == 25 * DOLLAR and payer.metric("needs_confirmation") == 0
    assert [payer.payment(name)["state"] for name in ("outcome unknown", "sent before a reset", "replaced", "failed",
                                                      "withdrawn", "mined before a reset")] == [
        "outcome_unknown", "outcome_unknown", "replaced", "failed", "cancelled", "mined"]


@pytest.mark.parametrize("version", [1, 2])
def test_open_payments_continue_to_their_end_and_no_id_is_paid_twice(instance, members, folder, stack, version):
    """It has its own inbox, because approvals would also count for the same payments of another test."""
    office = PayoutOffice(members, instance)
    payer = KeyPayer(office, import_key(office), folder, stack)
    restore(payer, version=version)
    continue_to_the_end(office, payer)


def test_a_payment_that_was_not_final_is_sent_again_after_a_reorg(payer):
    restore(payer)
    payer.node.drop()
    payer.node.undo(returns_to_pool=False)
    payer.node.pass_blocks()
    payer.start().until("the node has all again", lambda: len(payer.node.pooled()) == 6)
    assert payer.paid_to_ann() == sorted(ON_THE_CHAIN + TO_BE_MINED) and not payer.gateway.signed


def test_earlier_transactions_win_against_their_bump_and_their_cancellation(payer):
    restore(payer)
    signed = collections.defaultdict(list)
    for raw in json.loads((FILES / "16/signer/open/chain.json").read_text())["signed"]:
        signed[decoded(raw).value].append(decoded(raw))
    payer.node.mine(*sorted((signed[value][0] for value in (*TO_BE_MINED, 14, 16)), key=lambda each: each.nonce))
    payer.settle()
    payer.start()
    for name in "bumped", "cancelling":
        assert payer.reaches(name, "mined")["transaction_id"] == signed[VALUES[name]][0].hash
    assert payer.refusal("signature kept", 16)["reason"] == "outcome_unknown" and payer.paid().count(16) == 1


@pytest.mark.parametrize(("stored", "typed"), [("spaced ", "spaced "), ("Mu\u0308ller", "M\u00fcller"),
                                               ("no\u00a0break", "no\u00a0break")],
                         ids=["a space", "an accent", "an unusual space"])
def test_an_id_that_was_stored_as_it_was_typed_is_still_known_as_paid(office, payer, stored, typed):
    restore(payer)
    command = f"renclave send 0.{VALUES[stored]:018} ETH --to Ann --id '{typed}' --yes --timeout 0"
    assert "Already paid" in office.trial.run("", f"{command} --signer {payer.start().signer.url}").stdout


@pytest.mark.parametrize(("stored", "typed"), [("spaced ", "spaced"), ("no\u00a0break", "no break")],
                         ids=["a space", "an unusual space"])
def test_such_an_id_is_not_paid_again_when_it_is_typed_plainly(office, payer, stored, typed):
    restore(payer)
    command = f"renclave send 0.{VALUES[stored]:018} ETH --to Ann --id '{typed}' --yes --timeout 0"
    said = office.trial.run("", f"{command} --signer {payer.start().signer.url} 2>&1 || true").stdout
    assert ("Already paid" in said or "similar ID" in said) and not payer.gateway.signed


def test_a_reset_that_no_operator_has_confirmed_still_stops_new_ids(payer):
    reported = restore(payer, "reset")
    assert states(payer.listed()) == states(reported)
    assert payer.start().refusal("new", 20)["reason"] == "needs_confirmation"
    payer.confirm(lacking="reset")
    for name in "mined before a reset", "sent before a reset":
        payer.ask(name, VALUES[name])
    payer.pay("new", 20)
    assert payer.paid() == [20]


def test_a_backup_of_an_earlier_journal_leaves_it_as_it_is(office, payer, folder):
    reported, content = restore(payer), payer.journal.read_bytes()
    (copy := folder / "copy").mkdir()
    office.trial.run("", f"renclave payments backup {copy}/payments.sqlite --state {payer.state}")
    assert payer.journal.read_bytes() == content
    payer.state = copy
    assert states(payer.listed()) == states(reported)
    assert payer.hide_log().start().refusal("new", 20)["reason"] == "needs_confirmation"
