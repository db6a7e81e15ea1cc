# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""The JSON of xrpl-py and xrpl.js is signed as the bytes that it stands for."""

import random

import pytest
from chain_trial import COUNT, number, refuses
from xrp_account import ISSUER, XRPAccount, issued
from xrpl import models
from xrpl.core.addresscodec import classic_address_to_xaddress
from xrpl.core.binarycodec import encode
from xrpl.models.transactions import SignerEntry

XRP, USD = XRPAccount(), f"USD.{ISSUER}"
FRIEND = XRP.stranger(random.Random(0))
PAYMENT = models.Payment(account=XRP.address, destination=FRIEND, amount="5", fee="12", sequence=7)


def token(rng):
    digits = str(rng.randrange(1, 10**rng.randint(1, 16)))
    value = rng.choice([digits, f"{digits}000", f"0.00{digits}", f"{digits[0]}.{digits[1:]}0",
                        f"{digits}e{rng.randint(-80, 79)}", f"{digits}E+3"])
    currency = rng.choice(["USD", "eur", "B2$", "52" + rng.randbytes(19).hex().upper()])
    return models.IssuedCurrencyAmount(currency=currency, issuer=XRP.stranger(rng), value=value)


def transactions(rng):
    """Together they have every field that JSON may have."""
    def digits(count):
        return rng.randbytes(count).hex().upper()

    def whole():
        return number(rng, 32)

    other, drops = XRP.stranger(rng), str(number(rng, 56))
    common = {"account": XRP.address, "fee": str(number(rng, 30)), "last_ledger_sequence": whole(),
              "signing_pub_key": rng.choice(["", XRP.public_key])} | rng.choice([
                  {"sequence": whole(), "account_txn_id": digits(32), "source_tag": whole()},
                  {"sequence": 0, "ticket_sequence": whole(), "network_id": 21337, "memos": [models.Memo(
                      memo_data=digits(rng.choice([1, 192, 193, 449, 900])), memo_type="AB", memo_format="CD")]}])
    paths = [[models.PathStep(currency="XRP"), models.PathStep(currency="EUR", issuer=other, type=48)],
             [models.PathStep(account=other, type_hex="0000000000000001")]]
    return [
        models.Payment(destination=other, amount=drops, destination_tag=whole() - 1, invoice_id=digits(32), **common),
        models.Payment(destination=other, amount=token(rng), credential_ids=[digits(32)], domain_id=digits(32),
                       **common),
        models.Payment(destination=other, amount=token(rng), send_max=drops, deliver_min=token(rng), paths=paths,
                       flags=[models.PaymentFlag.TF_PARTIAL_PAYMENT], **common),
        models.TrustSet(limit_amount=token(rng), quality_in=whole(), quality_out=whole(), **common),
        models.TrustSet(limit_amount=models.IssuedCurrencyAmount(currency="USD", issuer=other, value=0), **common),
        models.AccountSet(set_flag=10, nftoken_minter=other, clear_flag=4, domain="ab", email_hash=digits(16),
                          message_key=digits(33), transfer_rate=0, tick_size=5, **common),
        models.SetRegularKey(regular_key=other, **common), models.AccountDelete(destination=other, **common),
        models.SignerListSet(signer_quorum=1, signer_entries=[
            SignerEntry(account=other, signer_weight=number(rng, 16), wallet_locator=digits(32))], **common),
        models.OfferCreate(taker_gets=drops, taker_pays=token(rng), expiration=whole(), **common),
        models.OfferCancel(offer_sequence=whole(), **common), models.TicketCreate(ticket_count=2, **common)]


@pytest.mark.random
def test_the_json_of_a_random_transaction_is_signed_as_xrpl_py_encodes_it(wallet):
    for seed in range(max(2, COUNT // 12)):
        for transaction in transactions(random.Random(seed)):
            printed = transaction.to_xrpl()
            XRP.verify(encode(printed), wallet.call("/sign", chain="xrp", transaction=printed))


def test_what_autofill_of_xrpl_js_returns_is_signed(wallet):
    printed = {"TransactionType": "Payment", "Account": XRP.address, "Amount": issued(USD, "25.5"),
               "Destination": FRIEND, "Flags": 0, "Sequence": 7, "Fee": "12", "LastLedgerSequence": 90_000_020}
    XRP.verify(encode(printed), wallet.call("/sign", chain="xrp", transaction=printed))


def bad_forms():
    """The fields that differ from those of a payment, the reason, and a word of the message."""
    return [
        ({"hash": "00" * 32}, "unknown_field", "transaction.hash"),
        ({"OfferSequence": 1}, "bad_transaction", "OfferSequence"),
        ({"Memos": [{"Memo": {"Text": "AB"}}]}, "unknown_field", "Memos[0].Memo.Text"),
        ({"Memos": [{"MemoData": "AB"}]}, "bad_transaction", "MemoData"),
        ({"Amount": issued(USD, 1) | {"scale": 2}}, "unknown_field", "Amount.scale"),
        *(({"Amount": amount}, "out_of_range", "Amount") for amount in ("2.5", "-1", str(10**17 + 1))),
        *(({"Amount": issued(USD, value)}, "out_of_range", "value") for value in ("1" * 17, "1e96", "1e-82")),
        *(({"Amount": issued(USD, value)}, "bad_encoding", "value") for value in ("", "-1", "1e", "1e99999", "NaN")),
        ({"Amount": issued(f"XRP.{ISSUER}", 1)}, "bad_encoding", "currency"),
        ({"Amount": 5}, "wrong_type", "Amount"), ({"DestinationTag": 2**32}, "out_of_range", "DestinationTag"),
        *(({"Paths": paths}, "bad_transaction", "Paths")
          for paths in ([], [[]], [[{}]], [[{"account": FRIEND, "type": 16}]])),
        ({"Fee": None}, "bad_transaction", "Fee"), ({"TxnSignature": "30"}, "already_signed", "already signed")]


def test_bad_json_is_refused_by_name(wallet, subtests):
    for fields, reason, word in bad_forms():
        with subtests.test(str(fields)):
            refuses(wallet, XRP, PAYMENT.to_xrpl() | fields, reason, word)


@pytest.mark.parametrize(("transaction", "reason", "call"), [
    (PAYMENT.to_dict(), "missing_field", "to_xrpl()"),
    (PAYMENT.to_xrpl() | {"TransactionType": "EscrowCreate", "FinishAfter": 5}, "not_supported", "encode()"),
    (PAYMENT.to_xrpl() | {"Amount": {"mpt_issuance_id": "00" * 24, "value": "5"}}, "unknown_field", "encode()"),
    (PAYMENT.to_xrpl() | {"DeliverMax": "5"}, "unknown_field", "autofill()"),
    (PAYMENT.to_xrpl() | {"Flags": {"tfPartialPayment": True}}, "wrong_type", "autofill()"),
    (PAYMENT.to_xrpl() | {"Destination": classic_address_to_xaddress(FRIEND, 7, False)}, "bad_encoding", "autofill()")])
def test_another_form_gets_the_call_that_gives_the_right_one(wallet, transaction, reason, call):
    assert call in wallet.refuses(reason, "/sign", chain="xrp", transaction=transaction)["hint"]
