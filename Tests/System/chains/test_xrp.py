# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Transactions of the XRP Ledger, against xrpl-py."""

import fractions
import json
import math
import pathlib
import random

import pytest
from chain_trial import (
    UNREAD,
    action,
    compare,
    compare_random,
    if_known,
    memo,
    number,
    refuses,
    replaced,
    words,
)
from signer_process import run_example
from xrp_account import ISSUER, XRPAccount, issued
from xrpl.core import binarycodec

XRP, USD = XRPAccount(), f"USD.{ISSUER}"
FRIEND = XRP.stranger(random.Random(0))
DEFINITIONS = json.loads((pathlib.Path(binarycodec.__file__).parent / "definitions/definitions.json").read_text())
TYPES = {name: field["type"] for name, field in DEFINITIONS["FIELDS"]}
HANDOVERS = {"SetRegularKey", "SignerListSet", "AccountDelete", "DelegateSet"}
# All that the library knows, except those that have a builder below, and those that only validators make.
OTHERS = sorted(DEFINITIONS["TRANSACTION_FORMATS"].keys() - HANDOVERS - {
    "common", "Payment", "TrustSet", "AccountSet", "Batch", "EnableAmendment", "SetFee", "UNLModify"})
DISABLE_MASTER, MINTER, PARTIAL, NO_RIPPLE, CLEAR_NO_RIPPLE = 4, 10, 0x20000, 0x20000, 0x40000


def some(rng, **fields):
    return {name: value for name, value in fields.items() if rng.random() < 0.3}


def token(account, rng, issuer=None):
    currency = rng.choice(["USD", "eur", "B2$", "52" + rng.randbytes(19).hex().upper()])
    value = f"{rng.randrange(1, 10**rng.randint(1, 16))}e{rng.choice([0, -2, -15, -16, rng.randint(-60, 30)])}"
    return issued(f"{currency}.{issuer or account.stranger(rng)}", value)


def money(account, rng):
    return str(number(rng, 56)) if rng.random() < 0.5 else token(account, rng)


def finished(account, rng, kind, **fields):
    memos = [{"Memo": {"MemoData": words(rng, 300).encode().hex()}} for _ in range(rng.randint(1, 2))]
    sequence = rng.choice([{"Sequence": number(rng, 32)}] * 3 + [{"Sequence": 0, "TicketSequence": number(rng, 32)}])
    return account.transaction(
        kind, Fee=str(number(rng, 30)), SigningPubKey=rng.choice([account.public_key, "", None]), **sequence, **fields,
        **some(rng, LastLedgerSequence=number(rng, 32), SourceTag=number(rng, 32), Memos=memos,
               AccountTxnID=rng.randbytes(32).hex()))


def payment(account, rng, **fields):
    optional = some(rng, DestinationTag=number(rng, 32) - 1, InvoiceID=rng.randbytes(32).hex(), Flags=2**31)
    return finished(account, rng, "Payment", Destination=account.stranger(rng),
                    **{"Amount": money(account, rng)} | optional | fields)


def trade(account, rng):
    wanted, stranger = token(account, rng), account.stranger(rng)
    paths = [[{"currency": "XRP"}, {"currency": "EUR", "issuer": stranger}], [{"account": stranger}]]
    most = rng.choice([None, money(account, rng), wanted | {"value": "1e20"}, token(account, rng, account.address)])
    return payment(account, rng, Amount=wanted, SendMax=most, **some(rng, Paths=paths),
                   **rng.choice([{}, {"Flags": PARTIAL}, {"Flags": PARTIAL, "DeliverMin": wanted}]))


def multi_purpose_token(account, rng):
    amount = {"mpt_issuance_id": rng.randbytes(24).hex().upper(), "value": str(number(rng))}
    return payment(account, rng, Amount=amount, **some(rng, SendMax=amount))


def trust_line(account, rng):
    limit = token(account, rng) | some(rng, value="0")
    terms = [{"QualityIn": 5}, {"QualityOut": 5}, *({"Flags": 1 << bit} for bit in (16, 20, 21, 22, 23))]
    return finished(account, rng, "TrustSet", LimitAmount=limit, **rng.choice(
        [{}, {"Flags": NO_RIPPLE}, {"Flags": CLEAR_NO_RIPPLE | 2**31}, rng.choice(terms)]))


def setting(account, rng):
    """The type and the fields of a transaction that may hand the account over."""
    stranger = account.stranger(rng)
    return rng.choice([
        ("SetRegularKey", {"RegularKey": stranger}), ("SetRegularKey", {}),
        ("SignerListSet", {"SignerQuorum": 0}), ("AccountDelete", {"Destination": stranger}),
        ("SignerListSet", {"SignerQuorum": 1,
                           "SignerEntries": [{"SignerEntry": {"Account": stranger, "SignerWeight": 1}}]}),
        ("DelegateSet", {"Authorize": stranger, "Permissions": [{"Permission": {"PermissionValue": "Payment"}}]}),
        ("AccountSet", {rng.choice(["SetFlag", "ClearFlag"]): DISABLE_MASTER}), ("AccountSet", {"ClearFlag": MINTER}),
        ("AccountSet", {"SetFlag": MINTER, "NFTokenMinter": stranger}),
        ("AccountSet", {"SetFlag": rng.choice([1, 2, 3, 8])}), ("AccountSet", {"Domain": "ab", "TickSize": 5})])


def account_setting(account, rng):
    kind, fields = setting(account, rng)
    return finished(account, rng, kind, **fields)


def batch(account, rng):
    parts = [("Payment", {"Destination": account.stranger(rng), "Amount": "5"}),
             rng.choice([setting(account, rng), ("TicketCreate", {"TicketCount": 2})])]
    common = {"Account": account.address, "Fee": "0", "Flags": 2**30, "SigningPubKey": "", "Sequence": 8}
    return finished(account, rng, "Batch", Flags=0x10000, RawTransactions=[
        {"RawTransaction": common | {"TransactionType": kind} | fields} for kind, fields in rng.sample(parts, 2)])


def value_of(account, rng, name):
    """None for a field that holds objects."""
    kind, stranger = TYPES[name], account.stranger(rng)
    issue = rng.choice([{"currency": "XRP"}, {"currency": "USD", "issuer": stranger},
                        {"mpt_issuance_id": rng.randbytes(24).hex().upper()}])
    if kind.startswith("Hash"):
        return rng.randbytes(int(kind[4:]) // 8).hex()
    return {"UInt8": 1, "UInt16": 2, "UInt32": 3, "UInt64": "4", "Int32": -5, "Number": "6.5", "AccountID": stranger,
            "Amount": money(account, rng), "Blob": rng.randbytes(number(rng, 8)).hex(), "Issue": issue,
            "Currency": "USD", "Vector256": [rng.randbytes(32).hex()] * 2, "XChainBridge": {
                "LockingChainDoor": stranger, "LockingChainIssue": {"currency": "XRP"}, "IssuingChainDoor": ISSUER,
                "IssuingChainIssue": {"currency": "USD", "issuer": ISSUER}}}.get(kind)


def other(account, rng, kind=None):
    fields = DEFINITIONS["TRANSACTION_FORMATS"][chosen := kind or rng.choice(OTHERS)]
    return finished(account, rng, chosen, **{
        field["name"]: value_of(account, rng, field["name"]) for field in fields
        if kind or field["optionality"] == 0 or rng.random() < 0.5})


def counted(amount):
    """The amount in the smallest unit, and its asset."""
    if isinstance(amount, str):
        return int(amount), "coin"
    return math.ceil(fractions.Fraction(amount["value"]) * 10**15), f"{amount['currency']}.{amount['issuer']}"


def hands_over(fields):
    return (fields["TransactionType"] in HANDOVERS or any(
        hands_over(inner["RawTransaction"]) for inner in fields.get("RawTransactions", []))
        or fields["TransactionType"] == "AccountSet"
        and bool({fields.get("SetFlag"), fields.get("ClearFlag")} & {DISABLE_MASTER, MINTER}))


def action_of(fields):
    if hands_over(fields):
        parts = [fields, *(inner["RawTransaction"] for inner in fields.get("RawTransactions", []))]
        return action("delegate", if_known(*(part.get(name) for part in parts if hands_over(part)
                                             for name in ("RegularKey", "Destination", "Authorize", "NFTokenMinter"))))
    if fields["TransactionType"] == "Payment" and "mpt_issuance_id" not in fields["Amount"]:
        amount, asset = counted(fields.get("SendMax", fields["Amount"]))
        is_any = asset.endswith(fields["Account"]) if "SendMax" in fields else "Paths" in fields
        return action("pay", fields["Destination"], amount, "token" if is_any else asset)
    if fields["TransactionType"] == "TrustSet" and not (
            fields.keys() & {"QualityIn", "QualityOut"} or fields.get("Flags", 0) & 0xf50000):
        return action("trust", if_known(fields["LimitAmount"]["issuer"]), *counted(fields["LimitAmount"]))
    return UNREAD


def does_more_than_hand_over(fields):
    if fields["TransactionType"] != "AccountSet":
        return fields["TransactionType"] == "Batch"
    settings = {field["name"] for field in DEFINITIONS["TRANSACTION_FORMATS"]["AccountSet"]}
    return bool(fields.keys() & settings - {"SetFlag", "ClearFlag", "NFTokenMinter"} or fields.get("Flags", 0) % 2**31
                or {fields.get("SetFlag"), fields.get("ClearFlag")} - {DISABLE_MASTER, MINTER, None})


def decode(_account, transaction):
    fields = binarycodec.decode(transaction)
    memos = [bytes.fromhex(each["Memo"]["MemoData"]) for each in fields.get("Memos", [])]
    memos += [str(fields["DestinationTag"])] if "DestinationTag" in fields else []
    rest = [UNREAD] * (hands_over(fields) and does_more_than_hand_over(fields))
    return {"from": fields["Account"], "fee": fields["Fee"], "chain_id": fields.get("NetworkID"),
            "actions": [action_of(fields), *rest, *map(memo, memos)]}


def test_the_intent_names_another_network(wallet):
    transaction = XRP.payment(FRIEND, 5, NetworkID=21337)
    compare(wallet, XRP, transaction, decode(XRP, transaction) | {"chain_id": 21337})


@pytest.mark.random
def test_random_transactions_are_read_as_xrpl_py_reads_them_and_it_accepts_their_signatures(wallet):
    kinds = {payment: 8, trade: 5, multi_purpose_token: 1, trust_line: 4, account_setting: 3, batch: 1, other: 3}
    assert compare_random(wallet, [XRP], kinds, decode) == {"pay", "trust", "delegate", "unread", "memo"}


def test_every_other_type_is_unread_with_all_its_plain_fields(wallet, subtests):
    for kind in OTHERS:
        with subtests.test(kind):
            transaction = other(XRP, random.Random(kind), kind)
            assert "unread" in compare(wallet, XRP, transaction, decode(XRP, transaction))


def test_the_largest_amount_of_a_token_does_not_count_as_a_small_one(wallet):
    transaction = XRP.payment(FRIEND, 1, USD, SendMax=issued(USD, "9999999999999999e80"))
    _, answer = wallet.ask("/sign", {"chain": "xrp", "transaction": transaction, "dry_run": True})
    assert int(answer["intent"]["actions"][0]["amount"]) == 9999999999999999 * 10**95


def with_every_field(kind, names):
    """A hand-over. Lists of objects have an element with all its fields."""
    rng = random.Random(kind)
    entry = {"Account": FRIEND, "SignerWeight": 1, "WalletLocator": "ab" * 32}
    fixed = {"SetFlag": MINTER, "SignerEntries": [{"SignerEntry": entry}], "Sequence": 7, "Fee": "12",
             "Permissions": [{"Permission": {"PermissionValue": "Payment"}}], "Account": XRP.address,
             "SigningPubKey": XRP.public_key}
    return XRP.transaction(kind, **{name: fixed.get(name) or value_of(XRP, rng, name) for name in names})


@pytest.mark.parametrize("kind", sorted(HANDOVERS | {"AccountSet"}))
def test_a_hand_over_may_have_the_fields_of_its_type_and_no_others(wallet, kind):
    formats = {name: {field["name"] for field in fields} for name, fields in DEFINITIONS["TRANSACTION_FORMATS"].items()}
    own = sorted(formats[kind] | formats["common"] - {"TransactionType", "TxnSignature"})
    transaction = with_every_field(kind, own)
    assert "delegate" in compare(wallet, XRP, transaction, decode(XRP, transaction))
    others = set().union(*(formats[name] for name in [*HANDOVERS, "AccountSet", "Payment"])) - {*own, "Paths"}
    for name in sorted(others):
        refuses(wallet, XRP, with_every_field(kind, [*own, name]), "bad_transaction", "unknown field", kind)


def bad_hand_overs():
    def signers(*entries):
        return XRP.transaction("SignerListSet", SignerQuorum=1, SignerEntries=[*entries])

    bad, key = "bad_transaction", XRP.transaction("SetRegularKey", RegularKey=FRIEND)
    parts = [{"RawTransaction": {"TransactionType": "SetRegularKey"} | more} for more in ({}, {"Amount": "5"})]
    return {
        "an unknown field of a signer": (signers({"SignerEntry": {"Account": FRIEND, "Amount": "5"}}), bad,
                                         "SignerEntries", "Amount"),
        "a memo among the signers": (signers({"Memo": {"Account": FRIEND}}), bad, "unknown field in SignerEntries"),
        "an unknown field of a permission": (XRP.transaction("DelegateSet", Authorize=FRIEND, Permissions=[
            {"Permission": {"Amount": "5"}}]), bad, "Permissions", "Amount"),
        "a short regular key": (key[:-44] + "8813" + key[-38:], bad, "RegularKey"),
        "an unknown field of a hand-over in a batch": (XRP.transaction("Batch", RawTransactions=parts), bad,
                                                       "SetRegularKey", "Amount")}


def bad_transactions():
    good, bad = XRP.payment(FRIEND, 5), "bad_transaction"
    sequence, amount, fee = "2400000007", "614000000000000005", "68400000000000000C"
    dollar, with_memo = XRP.payment(FRIEND, 10**15, USD), XRP.payment(FRIEND, 5, Memos=[{"Memo": {"MemoData": "AB"}}])
    return {
        "an unknown field": (replaced(good, sequence, sequence + "20F000000001"), bad, "unknown"),
        "a field of another type of transaction": (XRP.payment(FRIEND, 5, OfferSequence=1), bad, "unknown"),
        "an unknown type of field": (good + "01F000", bad, "unknown"),
        "two amounts": (replaced(good, amount, amount * 2), bad, "Amount", "twice"),
        "two texts in a memo": (replaced(with_memo, "7D01AB", "7D01AB" * 2), bad, "twice"),
        "the fee before the amount": (replaced(good, amount + fee, fee + amount), bad, "Amount", "order"),
        "an overlong field number": (replaced(good, sequence, "200400000007"), bad, "shortest"),
        "an overlong type number": (replaced(good, sequence, "040200000007"), bad, "shortest"),
        "a token's amount that is not normalized": (replaced(dollar, "D4838D7EA4C68000", "D840000000000001"), bad,
                                                    "Amount"),
        "a negative amount": (replaced(good, amount, "610000000000000005"), bad, "Amount"),
        "a negative amount of a token": (XRP.payment(FRIEND, -5, USD), bad, "Amount"),
        "a fee in a token": (XRP.payment(FRIEND, 5, Fee=issued(USD, 1)), bad, "Fee"),
        "no fee": (XRP.payment(FRIEND, 5, Fee=None), bad, "Fee"),
        "no receiver": (XRP.payment(None, 5), bad, "Destination"),
        "a short receiver": (good[:-44] + "8313" + good[-38:], bad, "Destination"),
        "the end of an object after the end": (good + "E1", bad),
        "a missing byte": (good[:-2], bad, "is truncated"),
        "a list without its end": (with_memo[:-2], bad, "is truncated"),
        "no hexadecimal digits": ("xyz", "bad_encoding"),
        "another owner": (XRP.payment(XRP.address, 5, Account=FRIEND), "foreign_key"),
        "another public key": (XRP.payment(FRIEND, 5, SigningPubKey="02" + "11" * 32), "foreign_key"),
        "a signed transaction": (XRP.answer(good)["signed_transaction"], "already_signed"),
        "signatures of others": (XRP.payment(FRIEND, 5, SigningPubKey="", Signers=[{"Signer": {
            "Account": FRIEND, "SigningPubKey": "02" + "11" * 32, "TxnSignature": "30"}}]), "already_signed")}


BAD = bad_transactions() | bad_hand_overs()


@pytest.mark.parametrize("name", BAD)
def test_bad_input_is_refused_by_name(wallet, name):
    refuses(wallet, XRP, *BAD[name])


def test_the_example_works(free):
    assert "pays" in run_example(free, free.instance.url, "send_xrp.py")
