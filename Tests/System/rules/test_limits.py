# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Rules permit no more than they say."""

import json
import random

import pytest
import rlp
from calls import LARGE, SMALL, Wallet, information, payment
from embit import script
from embit.psbt import PSBT
from embit.transaction import Transaction, TransactionInput, TransactionOutput
from instances import ask, wait_until
from wallet_chains import SCRIPTS, claim

PHRASE = "abandon " * 11 + "about"
EXCHANGE = script.Script(b"\0\x14" + bytes(20))
TOKEN = "0x" + "22" * 20
PERMIT = {"chain": "ethereum", "typed_data": {
    "types": {"Permit": [{"name": "spender", "type": "address"}, {"name": "value", "type": "uint256"}]},
    "primaryType": "Permit", "domain": {"chainId": 1, "verifyingContract": TOKEN},
    "message": {"spender": "0x" + "66" * 20, "value": str(2**256 - 1)}}}
BASE = {"name": "rule", "callers": ["payouts"], "seed_types": ["hot"]}


def imported(trial, instance, options=""):
    trial.run(instance.url, f"echo {PHRASE} | renclave wallet import hot.wallet --phrase-file - {options}")
    return json.loads((trial.folder / "hot.wallet").read_text())


def spending(wallet, inputs, change, filler=0):
    """Pay 50,000 satoshis to the exchange. Inputs and change are amounts by their paths."""
    def output(path, amount):
        kind = SCRIPTS.get(int(path[2:].split("'")[0]), script.p2wpkh)
        return TransactionOutput(amount, kind(wallet.public_key(path)))

    source, others = random.Random(1), [TransactionOutput(1, EXCHANGE)] * filler
    previous = [Transaction(vin=[TransactionInput(source.randbytes(32), 0)], vout=[output(*each), *others])
                for each in inputs.items()]
    psbt = PSBT(Transaction(2, [TransactionInput(each.txid(), 0) for each in previous],
                            [TransactionOutput(50_000, EXCHANGE), *(output(*each) for each in change.items())]))
    for scope, path, each in zip(psbt.inputs, inputs, previous):
        claim(scope, wallet, path)
        scope.non_witness_utxo = each
    for scope, path in zip(psbt.outputs[1:], change):
        claim(scope, wallet, path)
    return {"chain": "bitcoin", "transaction": psbt.to_string()}


def test_change_never_moves_money_between_accounts(trial, instance, members):
    sealed = imported(trial, instance)
    members.load(instance, BASE | {"wallets": [sealed["wallet_id"]], "chain": "bitcoin", "to": [EXCHANGE.address()],
                                   "max_value": "100000", "max_fee": "10000"})
    wallet, rest = members.caller(instance, phrase=PHRASE, wallet=sealed["wallet"]), 5 * 10**8 - 51_000
    for account in "m/1234567891'/0'/987654321'", "m/84'/0'/987654321'", "m/85'/0'/0'", "m/84'/0'/0":
        inputs = {"m/84'/0'/0'/0/0": 5 * 10**8, f"{account}/0/0": 546}
        wallet.refuses("not_permitted", "/sign", **spending(wallet, inputs, {f"{account}/1/0": rest}))
        wallet.refuses("not_permitted", "/sign", **spending(
            wallet, inputs, {f"{account}/1/0": 546, f"{account}/1/1": 546, "m/84'/0'/0'/1/0": rest - 546}))
        wallet.call("/sign", **spending(wallet, inputs, {f"{account}/1/0": 546, "m/84'/0'/0'/1/0": rest}))
    for purpose in SCRIPTS:
        wallet.call("/sign", **spending(wallet, {"m/84'/0'/0'/0/0": 5 * 10**8}, {f"m/{purpose}'/0'/0'/1/0": rest}))


def test_max_body_bytes_holds_for_a_sweep_and_its_refusal_names_the_setting(trial, instance, members):
    sealed = imported(trial, instance)
    members.load(instance, BASE | {"wallets": [sealed["wallet_id"]], "chain": "bitcoin", "max_value": "100000",
                                   "max_fee": "10000000"})
    with trial.unlocked("large", MAX_BODY_BYTES=str(4 << 20), AUDIT_FILE=str(trial.folder / "large.jsonl")) as large:
        wallet = members.caller(large, phrase=PHRASE, wallet=sealed["wallet"])
        sweep = spending(wallet, {f"m/84'/0'/0'/0/{n}": 10_000 for n in range(100)}, {}, filler=300)
        assert len(sweep["transaction"]) > 1 << 20
        wallet.call("/sign", **sweep)
        large.stop("gateway")
        large.settings["MAX_BODY_BYTES"] = str(8 << 20)
        large.start("gateway")
        large.wait()
        assert "MAX_BODY_BYTES" in wallet.refuses("body_too_large", "/sign", message="a" * (5 << 20))["hint"]
    refusal = ask(instance.port, "POST", "/sign", headers={"Content-Length": str(2 << 20)})[2]
    assert "MAX_BODY_BYTES" in json.loads(refusal)["hint"]


def test_a_rule_with_limits_matches_no_typed_data_that_the_enclave_cannot_read(trial, instance, members):
    typed = BASE | {"chain": "ethereum", "chain_ids": [1], "contract": TOKEN, "primary_type": "Permit"}
    members.load(instance, typed | {
        "allows": ["transaction", "typed_data"], "method": "transfer(address,uint256)", "to": ["0x" + "11" * 20],
        "max_amount": "100", "max_fee": "100"})
    assert "limits" in members.caller(instance).refuses("not_permitted", "/sign", **PERMIT)["error"]
    trial.write("order.json", members.document(typed | {"allows": ["typed_data"], "primary_type": "Order",
                                                        "to": ["0x" + "11" * 20]}))
    assert "so no request will ever match" in trial.run("", "renclave rules check order.json").stderr
    members.load(instance, typed | {"allows": ["typed_data"]})
    members.caller(instance).call("/sign", **PERMIT)


@pytest.mark.parametrize("fields", [
    {"allows": ["message"], "chain": "ethereum"}, {"allows": ["digest"], "chain": "tron"},
    {"allows": ["typed_data"], "chain": "ethereum", "chain_ids": [1], "contract": TOKEN, "primary_type": "Permit"}])
def test_rules_check_warns_of_what_is_signed_unread_without_approvals(trial, members, fields):
    members.version = 1
    for more, count in ({}, 1), ({"approvals": 2}, 0):
        trial.write("rules.json", members.document(BASE | fields | more))
        assert trial.run("", "renclave rules check rules.json").stderr.count("without approvals") == count


def test_a_rule_names_every_chain_of_its_key(trial, members):
    members.version = 1
    for chain, other in ("osmosis", "cosmos"), ("cosmos", "osmosis"):
        trial.write("rules.json", members.document(BASE | {"allows": ["digest"], "chain": chain}))
        assert other in trial.run("", "renclave rules check rules.json").stdout


def test_an_export_is_judged_by_the_wallet_without_its_passphrase(trial, instance, members):
    trial.write("passphrase", "hidden")
    sealed, recipient = imported(trial, instance, "--passphrase-file passphrase"), trial.public_key("alice")
    plain = json.loads(trial.run(
        instance.url, "renclave wallet account hot.wallet --chain bitcoin --wallet-id any --json").stdout)["wallet_id"]
    rule = {"name": "out", "callers": ["payouts"], "allows": ["export"], "recipients": [recipient]}
    members.load(instance, rule | {"wallets": [sealed["wallet_id"]]})
    wallet = members.caller(instance, wallet=sealed["wallet"], passphrase="hidden")
    assert plain in wallet.refuses("not_permitted", "/wallets/export", recipient=recipient)["hint"]
    members.load(instance, rule | {"wallets": [plain]})
    wallet.call("/wallets/export", recipient=recipient)


def test_new_rules_do_not_refill_a_callers_minute(instance, members):
    members.load(instance, SMALL | {"callers": ["slow"]})
    slow = members.caller(instance, "slow")
    slow.call("/sign", **payment())
    members.load(instance, SMALL | {"callers": ["slow"]})
    slow.refuses("rate_limited", "/sign", **payment())


def test_the_last_nonce_is_refused(instance, members):
    members.load(instance, SMALL)
    members.caller(instance).call("/sign", **payment(nonce=2**64 - 2))
    unsigned = rlp.encode([2**64 - 1, 1, 21000, b"\x11" * 20, 1, b"", 1, 0, 0])
    for transaction in payment(nonce=2**64 - 1)["transaction"], unsigned.hex():
        refusal = members.caller(instance).refuses("out_of_range", "/sign", chain="ethereum", transaction=transaction)
        assert refusal["field"] == "transaction.nonce"


def test_a_large_jump_of_versions_is_refused_and_a_draft_can_be_forgotten(trial, instance, members):
    members.load(instance, SMALL)
    trial.write("draft.json", members.document(SMALL) | {"version": 2**53})
    approve = "renclave rules approve draft.json --as alice --yes"
    assert "--allow-jump" in trial.run("", approve, 1).stderr
    trial.run("", f"{approve} --allow-jump")
    with pytest.raises(AssertionError, match=f"renclave rules forget {2**53}"):
        members.approve(SMALL)
    trial.run("", "renclave rules forget draft.json --yes")
    with trial.unlocked("second") as second:
        assert information(second)["rules"]["version"] == 1
    members.load(instance, SMALL)


def test_rules_take_a_day_and_any_visible_name_and_changed_line_ends_are_named(trial, instance, members):
    members.version = 1
    text = json.dumps(members.document(SMALL | {"name": "Gehälter"}) | {"valid_until": "2100-06-30"}, indent=1)
    trial.write("rules.json", text)
    trial.run("", "for name in alice bob; do renclave rules approve rules.json --as $name --yes; done")
    trial.write("rules.json", text.replace("\n", "\r\n"))
    assert "line endings" in trial.run(instance.url, "renclave rules load rules.json", 1).stderr
    trial.write("rules.json", text)
    trial.run(instance.url, "renclave rules load rules.json")
    assert information(instance)["rules"]["valid_until_ms"] == 4_117_996_800_000
    members.caller(instance).call("/sign", **payment())
    assert "Gehälter" in trial.run("", "renclave audit show first.jsonl").stdout


def test_ready_to_sign_demands_rules_and_an_audit_log(trial, members):
    def reason(instance):
        return json.loads(ask(instance.port, "GET", "/readyz")[2] or '{"reason":"down"}').get("reason")

    for log, last in ({"AUDIT_FILE": str(trial.folder / "ready.jsonl")}, None), ({}, "audit: AUDIT_FILE is not set"):
        instance = trial.new_instance("ready", READY_STATE="ReadyToSign", **log)
        instance.is_ready = lambda instance=instance: "state" in information(instance)
        with instance.running():
            assert reason(instance).startswith("state")
            trial.unlock(instance)
            if log:
                assert reason(instance).startswith("rules")
                Wallet(instance).call("/rules", **members.approve(SMALL, LARGE))
            wait_until("it has decided", lambda instance=instance, last=last: reason(instance) == last)
