# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""What a caller adds to a payment or a hand-over needs its own word, and leads to no laxer rule."""

import json

import pytest
import stellar_account
import stellar_sdk
import sui_account
from chain_office import ACCOUNTS, ANN, THIEF, ChainOffice
from cosmpy.protos.cosmwasm.wasm.v1.tx_pb2 import MsgExecuteContract


@pytest.fixture(scope="module")
def office(share, development_ceremony):
    return ChainOffice(share(development_ceremony))


@pytest.fixture(scope="module")
def dora(office):
    """An approver who is no member."""
    made = office.trial.run("", "renclave key generate dora --no-passphrase --json")
    return {"name": "dora", "public_key": json.loads(made.stdout)["public_key"]}


def test_a_payment_on_stellar_cannot_make_the_sequence_jump(office):
    def payment(sequence, lowest):
        builder = ACCOUNTS["stellar"].builder().set_min_sequence_number(lowest).set_min_sequence_age(1)
        envelope = builder.append_payment_op(ANN["stellar"], stellar_account.XLM, "0.0000001").build()
        envelope.transaction.sequence = sequence
        return envelope.to_xdr()

    office.use("named")
    office.sign("stellar", payment(8, 7))
    for sequence, lowest in (2**63 - 1, 0), (9, 7), (0, -1):
        assert "locks the account permanently" in office.refuses("stellar", payment(sequence, lowest))["error"]
    office.use("unread")
    office.sign_approved("stellar", payment(9, 7))


def hand_overs_with_unread_parts():
    xrp, stellar, cosmos, sui = (ACCOUNTS[chain] for chain in ("xrp", "stellar", "cosmos", "sui"))
    inner = {"Account": xrp.address, "Fee": "0", "Flags": 2**30, "SigningPubKey": "", "Sequence": 8}
    yield "xrp", xrp.transaction("Batch", Flags=0x10000, RawTransactions=[
        {"RawTransaction": inner | {"TransactionType": "Payment", "Destination": THIEF["xrp"], "Amount": str(10**12)}},
        {"RawTransaction": inner | {"TransactionType": "SetRegularKey"}}])
    for more in {"SetFlag": 6}, {"Domain": "ab"}, {"Flags": 0x10000}:
        yield "xrp", xrp.transaction("AccountSet", ClearFlag=10, **more)
    signer = stellar_sdk.Signer.ed25519_public_key(ANN["stellar"], 1)
    immutable = stellar_sdk.AuthorizationFlag.AUTHORIZATION_IMMUTABLE
    for more in ({"set_flags": immutable}, {"clear_flags": immutable}, {"home_domain": "example.org"},
                 {"inflation_dest": THIEF["stellar"]}, {"source": THIEF["stellar"]}):
        yield "stellar", stellar.builder().append_set_options_op(signer=signer, **more).build().to_xdr()
    yield "cosmos", cosmos.transaction(MsgExecuteContract(
        sender=cosmos.address, msg=b"/cosmos.authz.v1beta1.MsgGrant", funds=[cosmos.coins(10**12)]))
    program = sui_account.move_call(sui_account.ProgrammableTransactionBuilder(), "0x5::pool::drain")
    yield "sui", sui.transaction(sui_account.move_call(program, "0x2::address_alias::enable"))


@pytest.mark.parametrize("rules,says", [
    ("delegate", 'under a rule that has "unread"'), ("unread", 'requires "delegate"'), ("both", "approv")])
def test_a_hand_over_with_unread_parts_needs_both_words(office, rules, says):
    office.use(rules)
    for chain, transaction in hand_overs_with_unread_parts():
        reason = "approval_required" if rules == "both" else "not_permitted"
        assert says in office.refuses(chain, transaction, reason)["error"]


def with_side_effects():
    """Transactions, each with the rule that it fails only by a side effect."""
    for chain, transaction in hand_overs_with_unread_parts():
        yield chain, transaction, {"allows": ["delegate"]}
    builder = ACCOUNTS["stellar"].builder().set_min_sequence_number(0).set_min_sequence_age(1)
    jump = builder.append_payment_op(ANN["stellar"], stellar_account.XLM, "1").build()
    jump.transaction.sequence = 9
    yield "stellar", jump.to_xdr(), {}
    witness = ACCOUNTS["tron"].transaction(ACCOUNTS["tron"].contract("WitnessCreateContract"), fee_limit=0)
    yield "tron", witness, {"allows": ["unread"], "max_fee": "1 TRX"}


def test_a_side_effect_does_not_lead_to_a_rule_with_fewer_approvals(office):
    for chain, transaction, rule in with_side_effects():
        first = {"name": "first", "chain": chain, "approvals": 2} | rule
        later = {"name": "later", "chain": chain, "allows": ["delegate", "unread"], "approvals": 1}
        office.load_rules(first, later)
        assert 'Move it before "first"' in office.refuses(chain, transaction)["error"]
        for rules in (first, later | {"approvals": 2}), (later, first), (first | {"max_fee": "1"}, later):
            office.load_rules(*rules)
            run = office.wallet.call("/sign", chain=chain, transaction=transaction, dry_run=True)
            assert (run["decision"], run["rule"]) == ("approval_required", "later")


@pytest.mark.parametrize("first,later,reason", [
    ({}, {"passkeys": 1}, "not_permitted"), ({"passkeys": 1}, {}, "approval_required"),
    ({}, {"approvers": ["dora"]}, "not_permitted"), ({}, {"approvers": ["bob"]}, "approval_required"),
    ({"approvers": ["bob"]}, {}, "not_permitted"),
    ({"approvers": ["bob"]}, {"approvers": ["alice", "bob"]}, "not_permitted"),
    ({"approvers": ["bob", "dora"]}, {"approvers": ["dora"]}, "approval_required")])
def test_a_side_effect_does_not_lead_to_further_approvers_or_passkeys(office, dora, first, later, reason):
    *_, (chain, transaction, limit) = with_side_effects()
    rule = {"chain": chain, "allows": ["unread"], "approvals": 1}
    office.load_rules({"name": "first"} | rule | limit | first, {"name": "later"} | rule | later, approvers=[dora])
    office.refuses(chain, transaction, reason)
