# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""The forms in which Aptos's libraries print a transaction. TypeScript's follow the `serialize` of its classes."""

import random

import pytest
from aptos_account import USDC, AptosAccount, entry, parsed, serialized
from aptos_sdk import ed25519
from aptos_sdk.account import Account
from aptos_sdk.account_address import AccountAddress
from aptos_sdk.authenticator import AccountAuthenticator, Authenticator, Ed25519Authenticator, FeePayerAuthenticator
from aptos_sdk.transactions import FeePayerRawTransaction, MultiAgentRawTransaction, RawTransaction, SignedTransaction
from chain_trial import COUNT, action, facts, number, refuses

APTOS = AptosAccount()
FRIEND, SPONSOR = APTOS.stranger(random.Random(0)), Account.load_key("0x" + "07" * 32)
PAYMENT, PAYER = APTOS.payment(FRIEND, 5), SPONSOR.address()


def sponsored(transaction, payer=PAYER, others=()):
    return FeePayerRawTransaction(parsed(RawTransaction, transaction), [*others], payer)


def sign(wallet, transaction, **fields):
    return wallet.call("/sign", chain="aptos", transaction=transaction, **fields)


def test_a_simple_transaction_without_a_fee_payer_is_its_raw_transaction(wallet):
    APTOS.verify(PAYMENT, sign(wallet, f"0x{PAYMENT}00"))


@pytest.mark.random
def test_aptos_sdk_accepts_the_signatures_of_sponsored_payments_in_both_forms(wallet):
    for rng in map(random.Random, range(COUNT // 4 + 2)):
        to, amount, token = APTOS.stranger(rng), number(rng), rng.choice([None, USDC])
        payment = APTOS.payment(to, amount, token, number(rng, 64))
        whole = sponsored(payment)
        python = serialized(whole).hex()
        intent = sign(wallet, python, dry_run=True)["intent"]
        assert [*map(facts, intent["actions"])] == [facts(action("pay", to, amount, token or "coin"))]
        assert (intent["from"], intent["fee"]["amount"]) == (APTOS.address, "200000")
        answer = sign(wallet, python)
        assert sign(wallet, f"0x{payment}01{PAYER.address.hex()}")["signature"] == answer["signature"]
        assert not {"signed_transaction", "transaction_id"} & set(answer)
        own = AccountAuthenticator(Ed25519Authenticator(ed25519.PublicKey.from_str(answer["public_key"]),
                                                        ed25519.Signature(bytes.fromhex(answer["signature"]))))
        both = FeePayerAuthenticator(own, [], (PAYER, whole.sign(SPONSOR.private_key)))
        assert SignedTransaction(whole.inner(), Authenticator(both)).verify()


def test_the_fee_payer_may_be_left_open(wallet):
    whole = sponsored(PAYMENT, None)
    for form in serialized(whole).hex(), PAYMENT + "01" + "00" * 32:
        assert sign(wallet, form)["signature"] == APTOS.key.sign(whole.keyed()).data().hex()
        assert sign(wallet, form, dry_run=True)["words"][-1] == "Fee: at most 0.002 APT, paid by any sponsor"


def other_forms():
    raw, own = parsed(RawTransaction, PAYMENT), AccountAddress.from_str(APTOS.address)
    foreign = APTOS.transaction(entry("0x1::aptos_account::transfer", FRIEND, 5), sender=FRIEND)
    return {
        "a secondary signer": (serialized(MultiAgentRawTransaction(raw, [PAYER])).hex(), "not_supported"),
        "several agents without others": (serialized(MultiAgentRawTransaction(raw, [])).hex(), "not_supported"),
        "a secondary signer and a sponsor": (serialized(sponsored(PAYMENT, others=[PAYER])).hex(), "not_supported"),
        "TypeScript's secondary signer": (f"{PAYMENT}01{PAYER.address.hex()}00", "trailing_bytes"),
        "half a fee payer": (PAYMENT + "01" + "07" * 16, "trailing_bytes"),
        "the message of a transaction": (raw.keyed().hex(), "bad_transaction"),
        "the message of a sponsored one": (sponsored(PAYMENT).keyed().hex(), "bad_transaction"),
        "JSON": ('{"function": "0x1::aptos_account::transfer"}', "bad_encoding"),
    }, [serialized(sponsored(foreign, own)).hex(), f"{foreign}01{own.address.hex()}", foreign + "01" + "00" * 32]


OTHER_FORMS, OF_ANOTHER_SENDER = other_forms()


@pytest.mark.parametrize("name", OTHER_FORMS)
def test_another_form_is_refused_with_the_call_that_gives_the_right_one(wallet, name):
    transaction, reason = OTHER_FORMS[name]
    assert "bcsToHex" in wallet.refuses(reason, "/sign", chain="aptos", transaction=transaction)["hint"]


def test_the_wallet_is_never_the_sponsor_of_another_sender(wallet):
    for transaction in OF_ANOTHER_SENDER:
        refuses(wallet, APTOS, transaction, "foreign_key")
