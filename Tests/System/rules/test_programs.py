# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Rules for Solana's accounts and programs. Each signature is executed in LiteSVM, and costs no more than it said."""

import base64
import csv
import re
import struct

import pytest
from solana_cluster import ANN, SOL, STAKE, THIEF, TOKEN, WRAPPED, Cluster, readable, writable
from solders import system_program as system
from solders.account import Account
from solders.address_lookup_table_account import AddressLookupTableAccount
from solders.hash import Hash
from solders.instruction import Instruction
from solders.message import Message, MessageV0, to_bytes_versioned
from solders.pubkey import Pubkey
from solders.signature import Signature
from solders.sysvar import CLOCK, RENT
from solders.token.associated import get_associated_token_address
from solders.transaction import VersionedTransaction
from solders.transaction_metadata import TransactionMetadata

VOTE = Pubkey.from_string("Vote111111111111111111111111111111111111111")
LOADER = Pubkey.from_string("BPFLoaderUpgradeab1e11111111111111111111111")
LIMITS = {"max_value": "1 SOL", "max_fee": "0.01 SOL", "to": ["Ann"]}
OWN_ACCOUNTS = LIMITS | {"also": ["accounts"]}


@pytest.fixture
def cluster(ruled):
    cluster = Cluster(ruled)
    if not cluster.svm.get_account(WRAPPED):
        cluster.svm.set_account(WRAPPED, Account(SOL, bytes(44) + b"\x09\1" + bytes(36), TOKEN))
    return cluster


def test_a_caller_creates_the_nonce_account_with_which_members_approve_a_payment(cluster):
    cluster.load(LIMITS)
    assert "doesn't permit these transaction features: accounts" in cluster.refusal(*cluster.create_nonce())
    cluster.load(OWN_ACCOUNTS | {"max_value": "0"}, {"approvals": 2})
    assert cluster.run(*cluster.create_nonce()) == 1_447_680 + 5000
    assert "durable nonce" in cluster.refusal(cluster.pay(5 * SOL))
    advance = system.advance_nonce_account({"nonce_pubkey": cluster.nonce, "authorized_pubkey": cluster.payer})
    stored = Hash(cluster.svm.get_account(cluster.nonce).data[40:72])
    assert cluster.run(advance, cluster.pay(5 * SOL), approved=True, blockhash=stored) == 5 * SOL + 5000


def test_members_can_approve_the_first_nonce_account(cluster):
    cluster.load({"also": ["accounts"], "approvals": 2})
    cluster.run(*cluster.create_nonce(), approved=True)


def test_a_nonce_account_of_another_is_a_payment_to_them(cluster):
    cluster.load(OWN_ACCOUNTS)
    assert re.search(f"This request sends .* to {THIEF}", cluster.refusal(*cluster.create_nonce(THIEF)))
    assert '"max_value" field' in cluster.refusal(*cluster.create_nonce(lamports=50 * SOL))
    assert "can't tell who controls" in cluster.refusal(cluster.create_nonce()[0])


def test_a_nonce_account_is_closed_only_into_the_wallet_or_within_the_limits(cluster):
    def withdraw(to):
        return system.withdraw_nonce_account({"nonce_pubkey": cluster.nonce, "authorized_pubkey": cluster.payer,
                                              "to_pubkey": to, "lamports": 1_447_680})

    cluster.load(OWN_ACCOUNTS)
    cluster.run(*cluster.create_nonce())
    assert '"to" field' in cluster.refusal(withdraw(THIEF))
    assert cluster.run(withdraw(cluster.payer)) == 5000 - 1_447_680


def test_sol_is_wrapped_and_unwrapped(cluster):
    sync = Instruction(TOKEN, b"\x11", [writable(cluster.wrapped)])
    cluster.load(OWN_ACCOUNTS)
    assert cluster.run(cluster.create_wrapped(), cluster.pay(SOL, cluster.wrapped), sync) == SOL + 2_039_280 + 5000
    assert "instructions[0]" in cluster.refusal(cluster.close_wrapped(THIEF))
    assert cluster.run(cluster.close_wrapped(cluster.payer)) == 5000 - SOL - 2_039_280


def test_the_mint_of_a_new_token_account_may_be_in_a_lookup_table(cluster):
    table = Pubkey(b"\7" * 32)

    def request(addresses, *instructions):
        tables = [AddressLookupTableAccount(table, addresses)]
        message = MessageV0.try_compile(cluster.payer, instructions, tables, cluster.svm.latest_blockhash())
        assert message.address_table_lookups
        return {"chain": "solana", "transaction": base64.b64encode(to_bytes_versioned(message)).decode()}

    program = Pubkey.from_string("AddressLookupTab1e1111111111111111111111111")
    cluster.svm.set_account(table, Account(SOL, b"\1\0\0\0" + b"\xff" * 8 + bytes(44) + bytes(WRAPPED), program))
    cluster.svm.warp_to_slot(cluster.svm.get_clock().slot + 1)
    cluster.load(OWN_ACCOUNTS)
    wrap = cluster.create_wrapped(), cluster.pay(SOL, cluster.wrapped), Instruction(
        TOKEN, b"\x11", [writable(cluster.wrapped)])
    signed = cluster.wallet.call("/sign", **request([WRAPPED], *wrap))["signed_transaction"]
    outcome = cluster.svm.send_transaction(VersionedTransaction.from_bytes(base64.b64decode(signed)))
    assert isinstance(outcome, TransactionMetadata), outcome
    assert cluster.svm.get_balance(cluster.payer) == 99 * SOL - 2_039_280 - 5000
    for refused in request([cluster.wrapped], wrap[0]), request([WRAPPED], pay_tokens(cluster, ANN)):
        assert "lookup table" in cluster.wallet.refuses("not_permitted", "/sign", **refused)["error"]


def test_only_listed_programs_pass_unread(cluster):
    table = Pubkey.from_string("AddressLookupTab1e1111111111111111111111111")
    # An active table of the wallet, and the instruction that deactivates it.
    own = Pubkey(b"\7" * 32)
    cluster.svm.set_account(own, Account(SOL, b"\1\0\0\0" + b"\xff" * 8 + bytes(9) + b"\1" + bytes(cluster.payer)
                                         + bytes(2), table))
    unknown = Instruction(table, b"\3\0\0\0", [writable(own), readable(cluster.payer, True)])
    cluster.load(LIMITS)
    refusal = cluster.refusal(cluster.pay(1), unknown)
    assert f"The program {table}" in refusal and "can't read instructions[1]" in refusal
    cluster.load(LIMITS | {"programs": [str(table)]})
    assert cluster.run(cluster.pay(SOL), unknown) == SOL + 5000
    assert cluster.svm.get_account(own).data[4:12] != b"\xff" * 8
    assert '"programs" field' in cluster.refusal(Instruction(THIEF, b"", []))
    assert "in instructions[0]" in cluster.refusal(cluster.pay(1, THIEF), unknown)


def test_members_approve_any_program_and_a_change_of_authority_needs_delegate(cluster):
    approve = Instruction(TOKEN, b"\4" + (5).to_bytes(8, "little"),
                         [writable(cluster.wrapped), readable(ANN), readable(cluster.payer, True)])
    hand_over = Instruction(TOKEN, b"\6\2\1" + bytes(ANN), [writable(cluster.wrapped), readable(cluster.payer, True)])
    cluster.load(OWN_ACCOUNTS)
    cluster.run(cluster.create_wrapped())
    assert 'requires "delegate"' in cluster.refusal(hand_over)
    cluster.load({"programs": ["*"], "approvals": 2})
    cluster.run(approve, approved=True)
    cluster.load({"allows": ["delegate"], "also": ["accounts"], "approvals": 2})
    cluster.run(cluster.create_wrapped(), hand_over, approved=True)
    assert cluster.svm.get_account(cluster.wrapped).data[32:64] == bytes(ANN)


def test_a_new_account_that_is_emptied_before_it_is_initialized_is_unread(cluster):
    create, initialize = system.create_nonce_account(cluster.payer, ANN, cluster.payer, SOL)
    empty = system.withdraw_nonce_account(
        {"nonce_pubkey": ANN, "authorized_pubkey": THIEF, "to_pubkey": THIEF, "lamports": SOL // 2})
    cluster.load(OWN_ACCOUNTS)
    assert "can't tell who controls" in cluster.refusal(create, empty, initialize)


def test_the_wallets_own_address_does_not_become_the_nonce_account_of_another(cluster):
    cluster.load(OWN_ACCOUNTS)
    assert "the wallet's own address" in cluster.refusal(
        *system.create_nonce_account(THIEF, cluster.payer, THIEF, 1_447_680))


def hand_overs(wallet):
    """Instructions that give an account to the thief, each with that account and its state before."""
    target, thief, signer = Pubkey(b"\7" * 32), bytes(THIEF), readable(wallet, True)
    seed = struct.pack("<Q", 1) + b"s"
    derived = Pubkey.create_with_seed(wallet, "s", THIEF)

    def case(program, before, tag, data, *accounts):
        instruction = Instruction(program, struct.pack("<I", tag) + data, [writable(target), *accounts])
        return [instruction], target, Account(1000 * SOL, before, program)

    def stake(authority, *call):
        return case(STAKE, (struct.pack("<IQ", 1, 2_282_880) + bytes(authority) * 2).ljust(200, b"\0"), *call)

    def vote(authority, *call):
        instructions, *rest = case(VOTE, bytes(3762), *call)
        initialize = Instruction(VOTE, bytes(4) + bytes(wallet) * 2 + bytes(authority) + b"\0",
                                 [writable(target), readable(RENT), readable(CLOCK), signer])
        return [initialize, *instructions], *rest

    withdrawer, clock, heir = struct.pack("<I", 1), readable(CLOCK), readable(THIEF, True)
    yield stake(wallet, 1, thief + withdrawer + b"ignored", clock, signer)
    yield stake(derived, 8, thief + withdrawer + seed + thief, signer, clock)
    yield stake(wallet, 10, withdrawer, clock, signer, heir)
    yield stake(derived, 11, withdrawer + seed + thief, signer, clock, heir)
    yield stake(wallet, 6, b"\0\0\1" + thief, signer)
    yield stake(wallet, 12, b"\0\0", signer, heir)
    yield vote(wallet, 1, thief + withdrawer, clock, signer)
    yield vote(wallet, 7, withdrawer, clock, signer, heir)
    yield vote(derived, 10, withdrawer + thief + seed + thief, clock, signer)
    yield vote(derived, 11, withdrawer + thief + seed, clock, signer, heir)
    for tag in 4, 7:
        yield case(LOADER, b"\1\0\0\0\1" + bytes(wallet), tag, b"", signer, heir)
    tokens = (bytes(WRAPPED) + bytes(wallet) + bytes(44) + b"\1").ljust(165, b"\0")
    revoke, set_owner = b"\2\1\5", b"\2\x23\6\2\1" + thief
    yield ([Instruction(TOKEN, b"\xff" + revoke + set_owner, [writable(target), signer] * 2)], target,
           Account(SOL, tokens, TOKEN))
    yield [system.allocate_with_seed(
        {"address": derived, "base": wallet, "seed": "s", "space": 0, "owner": THIEF})], derived, Account(
            SOL, b"", system.ID)
    for instructions in (
            [system.assign({"pubkey": wallet, "owner": THIEF})],
            [Instruction(system.ID, struct.pack("<IQQ", 13, 0, 0) + thief, [writable(wallet, True)])],
            [system.allocate({"pubkey": wallet, "space": 80}),
             system.initialize_nonce_account({"nonce_pubkey": wallet, "authority": THIEF})]):
        yield instructions, wallet, Account(SOL, b"", system.ID)
    yield [Instruction(system.ID, struct.pack("<IQQ", 0, SOL, 0) + thief + b"ignored",
                       [writable(ANN, True), writable(wallet, True)])], wallet, Account(0, b"", system.ID)


def test_what_gives_an_account_away_in_the_runtime_is_a_hand_over_in_the_intent(cluster, subtests):
    cluster.load({"allows": ["unread", "delegate"], "approvals": 2})
    svm = cluster.svm.with_sigverify(False)
    svm.airdrop(ANN, 100 * SOL)
    for number, (instructions, target, before) in enumerate(hand_overs(cluster.payer)):
        with subtests.test(number=number):
            svm.set_account(target, before)
            message = Message.new_with_blockhash(instructions, ANN, svm.latest_blockhash())
            signatures = [Signature.new_unique()] * message.header.num_required_signatures
            outcome = svm.send_transaction(VersionedTransaction.populate(message, signatures))
            assert isinstance(outcome, TransactionMetadata), outcome
            after = svm.get_account(target)
            assert after.owner == THIEF or bytes(THIEF) in after.data
            run = cluster.wallet.call("/sign", dry_run=True, **cluster.request(instructions))
            assert run["decision"] == "approval_required" and {"action": "delegate"} in run["intent"]["actions"]


@pytest.mark.parametrize("rule", [
    LIMITS | {"programs": [str(STAKE), str(VOTE), str(LOADER)]}, {"allows": ["unread"], "approvals": 2},
    {"programs": ["*"], "approvals": 2}, {"programs": [str(system.ID), str(TOKEN)], "approvals": 2}])
def test_no_list_of_programs_and_no_unread_stands_for_delegate(cluster, rule):
    cluster.load(rule)
    for instructions, _, _ in hand_overs(cluster.payer):
        assert 'requires "delegate"' in cluster.refusal(*instructions)


def test_delegate_and_a_program_permit_its_unread_hand_over_only_with_transaction(cluster):
    advance = system.advance_nonce_account({"nonce_pubkey": cluster.nonce, "authorized_pubkey": cluster.payer})
    (authorize, _, _), *_, (create, _, _) = hand_overs(cluster.payer)
    rule = {"allows": ["delegate"], "programs": [str(STAKE), str(system.ID)], "approvals": 1}
    for instructions in [advance, *authorize], [advance, *create]:
        cluster.load(rule)
        assert "doesn't allow this kind of operation (transaction)" in cluster.refusal(*instructions)
        cluster.load(rule, rule | {"allows": ["delegate", "transaction"], "approvals": 2})
        run = cluster.wallet.call("/sign", dry_run=True, **cluster.request(instructions))
        assert (run["decision"], run["rule"]) == ("approval_required", "rule 1")


@pytest.mark.parametrize("first", [{"programs": ["*"], "also": ["accounts"]}, {"allows": ["unread"]}])
@pytest.mark.parametrize("approvals", [1, 2])
def test_a_hand_over_does_not_pass_the_rule_for_its_program_to_fewer_approvals(cluster, first, approvals):
    cluster.load(first | {"approvals": 2}, {"allows": ["delegate", "unread"], "approvals": approvals})
    for instructions, _, _ in hand_overs(cluster.payer):
        is_read = instructions == [system.assign({"pubkey": cluster.payer, "owner": THIEF})]
        is_barred = approvals == 1 and ("programs" in first or not is_read)
        run = cluster.wallet.call("/sign", dry_run=True, **cluster.request(instructions))
        assert (run["decision"], run.get("rule")) == (
            ("not_permitted", None) if is_barred else ("approval_required", "rule 1"))


def test_other_instructions_of_those_programs_need_no_delegate(cluster):
    cluster.load({"programs": ["*"], "approvals": 2})
    deactivate, batch_that_pays_6 = (STAKE, b"\5\0\0\0"), (TOKEN, b"\xff\3\x09\3" + b"\6" * 8)
    for program, data in deactivate, batch_that_pays_6, (TOKEN, b"\xff\xff\xff"), (TOKEN, b"\xff\1"):
        request = cluster.request([Instruction(program, data, [writable(ANN)] * 4)])
        assert cluster.wallet.call("/sign", dry_run=True, **request)["decision"] == "approval_required"


def pay_tokens(cluster, owner, is_checked=True):
    account, amount = get_associated_token_address(owner, WRAPPED), struct.pack("<Q", SOL)
    return Instruction(TOKEN, b"\x0c" + amount + b"\x09" if is_checked else b"\3" + amount, [
        writable(cluster.wrapped), *[readable(WRAPPED)] * is_checked, writable(account), readable(cluster.payer, True)])


@pytest.mark.parametrize("receivers", [{"to": ["Ann"]}, {}])
def test_the_screen_and_the_audit_log_name_the_owner_of_a_token_account(cluster, receivers):
    cluster.load({"max_amount": "5 WSOL", "max_fee": "0.01 SOL"} | receivers)
    request, stranger = (cluster.request([pay_tokens(cluster, owner)]) for owner in (ANN, THIEF))
    assert "owner" not in cluster.wallet.call("/sign", dry_run=True, **stranger)["intent"]["actions"][0]
    assert f'the receiver is {ANN} ("Ann")' in " ".join(cluster.wallet.call("/sign", dry_run=True, **request)["words"])
    cluster.wallet.call("/sign", **request)
    trial = cluster.shared
    rows = csv.DictReader(trial.run("", "renclave audit show first.jsonl --csv").stdout.splitlines())
    row = [row for row in rows if row["action"] == "pay"][-1]
    assert (row["to"], row["owner"], row["name"]) == (str(get_associated_token_address(ANN, WRAPPED)), str(ANN), "Ann")
    assert f'of {ANN} ("Ann")' in " ".join(trial.run("", "renclave audit show first.jsonl").stdout.split())


@pytest.mark.parametrize("fields", [{"to": ["Ann"]}, {"contract": "WSOL"}, {}])
def test_the_refusal_of_a_plain_transfer_names_the_checked_one(cluster, fields):
    cluster.load({"max_amount": "5 WSOL", "max_fee": "0.01 SOL"} | fields)
    assert "Use TransferChecked" in cluster.refusal(pay_tokens(cluster, ANN, is_checked=False))
