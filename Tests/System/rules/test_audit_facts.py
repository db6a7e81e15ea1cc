# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""The audit log tells who got how much of what, and the tool filters it, sums it, and writes it for spreadsheets."""

import csv
import io
import json
import random
import time

import pytest
from calls import SMALL, entries, payment
from embit.psbt import PSBT
from embit.script import Script
from embit.transaction import TransactionOutput
from instances import ROOT, ask, wait_until
from wallet_chains import psbt_of

ANN, TOKEN, ETHER = "0x" + "11" * 20, "0x" + "22" * 20, 10**18
NAMES = {"assets": [{"symbol": "USD", "chain": "ethereum", "chain_id": 1, "contract": TOKEN, "decimals": 6}],
         "addresses": [{"name": "Ann", "chain": "ethereum", "address": ANN}]}
NOTES = ["invoice 7", '=HYPERLINK("http://x","y")', "+1", "a,b;\"c\"\n=2", "\t@SUM(A1)", "007"]


def dollars(amount):
    return payment(0, to=TOKEN, data=f"0xa9059cbb{ANN[2:]:0>64}{amount:064x}")


def with_outputs(wallet, count):
    psbt = psbt_of(wallet, random.Random(1), [84])
    transaction = psbt.tx
    transaction.vout[:] = [TransactionOutput(1000, Script(b"\0\x14" + place.to_bytes(20))) for place in range(count)]
    many = PSBT(transaction)
    many.inputs = psbt.inputs
    return many


@pytest.fixture(scope="module")
def day(share, ceremony):
    """Six payments of 0.5 ETH with notes, two of dollars from another wallet, and one that is refused."""
    day = share(ceremony)
    day.members.load(day.instance, SMALL | {"max_value": str(ETHER)}, SMALL | {
        "name": "dollars", "contract": "USD", "method": "transfer(address,uint256)", "max_amount": "100 USD"}, **NAMES)
    first, second = (day.members.caller(day.instance, seed_type="hot", seed_data=data) for data in "12")
    day.answers = [first.call("/sign", note=note, **payment(ETHER // 2, nonce=nonce))
                   for nonce, note in enumerate(NOTES)]
    day.answers += [second.call("/sign", **dollars(amount)) for amount in (1_500_000, 250_000)]
    first.refuses("not_permitted", "/sign", note="oops", **payment(9 * ETHER))
    day.show = lambda options="": day.run("", f"renclave audit show first.jsonl {options}").stdout
    return day


def test_an_entry_has_the_chain_the_payer_the_receiver_the_amount_the_fee_and_the_note(day):
    entry = next(entry for entry in entries(day.instance) if entry["kind"] == "signature")
    ether = {"asset": "coin", "symbol": "ETH", "decimals": 18}
    assert (entry["note"], entry["transaction_id"]) == (NOTES[0], day.answers[0]["transaction_id"])
    assert entry["intent"] == {
        "kind": "transaction", "chain": "ethereum", "chain_id": 1, "from": day.answers[0]["address"],
        "actions": [{"action": "pay", "to": ANN, "name": "Ann", "amount": str(ETHER // 2)} | ether],
        "fee": {"amount": "21000"} | ether}
    day.run("", "renclave audit verify first.jsonl")
    day.run("", "sed 's/500000000000000000/5/' first.jsonl >changed.jsonl; renclave audit verify changed.jsonl",
                  1)


def test_totals_count_what_was_signed_and_no_refusal(day):
    shown = " ".join(day.show().split())
    assert f'pay 9 ETH to {ANN} ("Ann")' in shown and r'note: "a,b;\"c\"\n=2"' in shown
    assert shown.endswith("Totals Signed 1.75 USD on Ethereum Signed 3 ETH on Ethereum "
                          "Fees, at most 0.000000000000168 ETH on Ethereum")


def test_what_is_signed_again_counts_once_also_in_a_later_period(share, development_ceremony):
    shared, phrase = share(development_ceremony), "abandon " * 11 + "about"
    wallet = shared.members.caller(shared.instance, phrase=phrase, seed_phrase=phrase)
    outputs = {"chain": "bitcoin", "transaction": with_outputs(wallet, 20).to_string()}
    for request in [payment(ETHER), outputs, payment(ETHER, nonce=1)] * 2:
        wallet.call("/sign", **request)

    def show(options=""):
        return shared.run("", f"renclave audit show first.jsonl {options}").stdout

    shown = " ".join(show().split())
    assert "Signed 0.0002 BTC on bitcoin Signed 2 ETH on Ethereum" in shown and shown.count("already signed") == 3
    assert sum(row["action"] == "pay" for row in csv.DictReader(io.StringIO(show("--csv")))) == 22
    activity = json.loads(ask(shared.instance.port, "GET", "/activity")[2])
    assert [each.get("earlier_actions") for each in activity["signatures"]] == [None, 16, None]
    assert sum(float(each["amount"]) for day in activity["days"] for each in day["totals"]) == pytest.approx(2.0002)
    later = int(time.time()) + 1
    wait_until("the next period begins", lambda: time.time() > later)
    wallet.call("/sign", **payment(ETHER))
    shown = show(time.strftime("--since %Y-%m-%dT%H:%M:%SZ", time.gmtime(later)))
    assert "already signed earlier" in shown and "Totals" not in shown


def test_the_same_id_on_a_test_network_hides_no_payment_and_a_new_name_adds_none(share, development_ceremony):
    shared, phrase = share(development_ceremony), "abandon " * 11 + "about"
    wallet = shared.members.caller(shared.instance, phrase=phrase, seed_phrase=phrase)
    real, template = (psbt_of(wallet, random.Random(1), [86], coin) for coin in (0, 1))
    decoy = PSBT(real.tx)
    for name in "witness_utxo", "taproot_bip32_derivations", "taproot_internal_key", "bip32_derivations":
        setattr(decoy.inputs[0], name, getattr(template.inputs[0], name))
    psbts = {"bitcoin_testnet": decoy, "bitcoin": real}
    assert len({wallet.call("/sign", chain=chain, transaction=psbt.to_string())["transaction_id"]
                for chain, psbt in psbts.items()}) == 1
    rule = {"name": "coins", "callers": ["payouts"], "wallets": [wallet.call("/wallets")["wallet_id"]],
            "chain": "bitcoin", "max_value": "1000000000", "max_fee": "100000"}
    shared.members.load(shared.instance, rule, addresses=[
        {"name": "Ann", "chain": "bitcoin", "address": real.tx.vout[0].script_pubkey.address()}])
    wallet.call("/sign", chain="bitcoin", transaction=real.to_string())
    table = shared.run("", "renclave audit show first.jsonl --csv").stdout
    assert [row["chain"] for row in csv.DictReader(io.StringIO(table)) if row["action"] == "fee"] == [*psbts]
    activity = json.loads(ask(shared.instance.port, "GET", "/activity")[2])
    assert [each["intent"]["chain"] for each in reversed(activity["signatures"])] == [*psbts]


def test_entries_are_filtered_by_time_wallet_caller_and_asset(day):
    def count(options):
        return sum(json.loads(line)["kind"] == "signature" for line in day.show(f"--json {options}").splitlines())

    wallet = [entry["wallet_id"] for entry in entries(day.instance) if entry["kind"] == "signature"][-1]
    assert [*map(count, ("--since 2020-01-01 --until 2200-01-01T00:00:00Z", "--since 2200-01-01", "--until 2020-01-01",
                         f"--wallet {wallet[:16]}", f"--wallet {day.answers[0]['address']}", "--caller slow",
                         "--asset usd", f"--asset {TOKEN}"))] == [8, 0, 0, 2, 6, 0, 2, 2]
    assert "ETH" not in day.show("--asset USD")
    assert "--since" in day.run("", "renclave audit show first.jsonl --since yesterday", 2).stderr


def test_in_csv_a_note_stays_text(day):
    rows = [row for row in csv.DictReader(io.StringIO(day.show("--csv"))) if row["action"] == "pay"]
    assert [(row["amount"], row["symbol"], row["transaction_id"]) for row in rows] == [
        (amount, symbol, answer["transaction_id"])
        for (amount, symbol), answer in zip([("0.5", "ETH")] * 6 + [("1.5", "USD"), ("0.25", "USD")], day.answers)]
    assert [row["note"] for row in rows[:6]] == [
        "invoice 7", '\'=HYPERLINK("http://x","y")', "'+1", 'a,b;"c"\ufffd=2', "'\ufffd@SUM(A1)", "'007"]


def test_a_note_has_at_most_256_bytes(day):
    day.members.caller(day.instance).refuses("out_of_range", "/sign", note="é" * 129, **payment())


def test_every_output_of_a_large_payment_is_in_the_log_and_a_new_gateway_continues_it(share, development_ceremony):
    shared, phrase = share(development_ceremony), "abandon " * 11 + "about"
    wallet = shared.members.caller(shared.instance, phrase=phrase, seed_phrase=phrase)
    signed = wallet.call("/sign", chain="bitcoin", transaction=with_outputs(wallet, 900).to_string())
    shared.instance.stop("gateway")
    shared.instance.start("gateway")
    shared.instance.wait(lambda: wallet.ask("/sign", payment())[0] == 200)
    shown = shared.run("", "renclave audit show first.jsonl --csv --asset BTC").stdout
    rows = [row for row in csv.DictReader(io.StringIO(shown)) if row["action"] == "pay"]
    assert len({row["to"] for row in rows}) == 900
    assert {(row["amount"], row["transaction_id"]) for row in rows} == {("0.00001", signed["transaction_id"])}


def test_a_log_of_version_3_is_continued(trial):
    old = ROOT / "Tests/Vectors/files/3"
    (trial.folder / "old.jsonl").write_bytes((old / "account.jsonl").read_bytes())
    with trial.unlocked("later", AUDIT_FILE=str(trial.folder / "old.jsonl")) as instance:
        instance.wait(lambda: sum(entry["kind"] == "start" for entry in entries(instance)) == 2)
        lines = entries(instance)
    assert all(entry["previous"] == before["hash"] for before, entry in zip(lines, lines[1:]))
    shown = trial.run("", f"renclave audit show '{old}/account.jsonl' --quorum '{old}/trial.quorum' --csv").stdout
    assert [row["caller"] for row in csv.DictReader(io.StringIO(shown))] == [
        entry["caller"] for entry in lines if entry["kind"] == "signature"]
