# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Only approved rules are loaded, they go with the key, and they decide what is signed and exported."""

import hashlib
import json
import random

import pytest
from calls import LARGE, SMALL, Wallet, information, payment
from instances import ROOT, ask, wait_until
from wallet_chains import psbt_of

PHRASE = "abandon " * 11 + "about"


def test_only_rules_that_enough_members_approved_for_this_key_are_loaded(instance, members, subtests):
    gateway, body = Wallet(instance), members.approve(SMALL)
    alice, bob = body["approvals"]
    for reason, approvals in (("not_enough_approvals", [alice, alice]),
                              ("unknown_member", [alice, bob | {"member_alias": "stranger"}]),
                              ("bad_approval", [alice, bob | {"member_alias": "carol"}])):
        with subtests.test(reason):
            gateway.refuses(reason, "/rules", **body | {"approvals": approvals})
    for reason, change in (("bad_approval", {"version": 9}), ("bad_rules", {"rule": []}),
                           ("other_quorum_key", {"quorum_key": "00" * 32}),
                           ("rules_expired", {"valid_until": "2020-01-01T00:00:00Z"})):
        with subtests.test(reason):
            gateway.refuses(reason, "/rules", **body | {"document": json.dumps(members.document(SMALL) | change)})
    members.caller(instance).refuses("rules_required", "/sign", **payment())


def test_the_same_rules_load_again_and_older_ones_do_not(trial, instance, members):
    gateway, older = Wallet(instance), members.approve(SMALL)
    gateway.call("/rules", **members.load(instance, SMALL, LARGE))
    gateway.refuses("older_rules", "/rules", **older)
    assert "alice, bob" in trial.run(instance.url, "renclave rules show").stdout


def test_rules_check_finds_rules_that_overlap_or_cannot_be_reached(trial, members):
    members.version = 1
    trial.write("rules.json", members.document(SMALL, LARGE))
    assert "overlaps" in trial.run("", "renclave rules check rules.json").stderr
    trial.write("hidden.json", members.document(SMALL, SMALL | {"name": "smaller", "max_value": "5"}))
    assert "unreachable" in trial.run("", "renclave rules check hidden.json", 1).stderr


@pytest.fixture
def wallet(trial, instance, members):
    """The caller of hot.wallet, under rules that permit its payments, and exports to Alice."""
    trial.run(instance.url, f"echo {PHRASE} | renclave wallet import hot.wallet --phrase-file -")
    sealed, alice = json.loads((trial.folder / "hot.wallet").read_text()), trial.public_key("alice")
    base = {"callers": ["payouts"], "wallets": [sealed["wallet_id"]]}
    members.load(
        instance, SMALL, base | {"name": "out", "seed_types": ["hot"], "allows": ["export"], "recipients": [alice]},
        base | {"name": "coins", "chain": "bitcoin", "max_value": "25000000", "max_fee": "1000"},
        *(base | {"name": chain, "chain": chain, "max_value": str(10**18), "max_fee": str(10**18)}
          for chain in ("ethereum", "solana")))
    return members.caller(instance, phrase=PHRASE, wallet=sealed["wallet"])


def test_a_caller_imports_a_wallet_under_rules(trial, instance, members):
    members.load(instance, SMALL, LARGE)
    unread = "renclave wallet import hot.wallet --key-file missing.json --chain ethereum"
    assert "--caller" in trial.run(instance.url, unread, 1).stderr
    assert "--quorum" in trial.run(instance.url, f"env -u RENCLAVE_QUORUM {unread}", 2).stderr
    trial.run(instance.url, f"echo {PHRASE} | renclave wallet import hot.wallet --phrase-file - --caller payouts.pem")


def test_a_phrase_leaves_only_for_a_recipient_of_a_rule(trial, instance, members, wallet):
    alice, bob = trial.public_key("alice"), trial.public_key("bob")
    for caller, route in (wallet, "/wallets/export"), (members.caller(instance), "/generate-seed"):
        assert caller.call(route, recipient=alice)["receipt"]
        caller.refuses("not_permitted", route, recipient=bob)
        Wallet(instance, **caller.source).refuses("caller_required", route, recipient=alice)


def test_the_change_of_a_bitcoin_payment_does_not_count(wallet):
    psbt = psbt_of(wallet, random.Random(1), [84])
    wallet.call("/sign", chain="bitcoin", transaction=psbt.to_string())
    psbt.outputs[1].bip32_derivations.clear()
    wallet.refuses("not_permitted", "/sign", chain="bitcoin", transaction=psbt.to_string())


@pytest.mark.parametrize("command", [
    "examples/call.sh /sign request.json",
    """PYTHONPATH=examples:clients/python/src python -B -c 'import renclave, renclave_client
assert renclave.call("/derive-address", "hot.wallet", chain="solana")["address"]'"""], ids=["curl", "Python"])
def test_the_examples_sign_their_calls(trial, instance, members, wallet, command):
    trial.write("request.json", wallet.source | payment())
    trial.run(instance.url, f"""export RENCLAVE_CALLER=payouts.pem RENCLAVE_QUORUM_KEY={members.quorum_key}
        ln -s '{ROOT}/examples' '{ROOT}/clients' .; {command}""")


def test_rules_go_with_the_key_and_a_fleet_takes_the_newest(trial, instance, members):
    old = members.load(instance, SMALL)
    with trial.new_instance("second", PEERS=instance.url, EXPECTED_QUORUM_KEY=members.quorum_key).running() as second:
        wait_until("it has the key", lambda: information(second).get("rules"))
        assert information(second)["rules"]["version"] == members.version
        members.caller(second).refuses("audit_unavailable", "/sign", **payment())
        members.load(instance, SMALL, LARGE)
        wait_until("it has the new rules", lambda: information(second)["rules"]["version"] == members.version, 0.05)
        Wallet(second).refuses("older_rules", "/rules", **old)


def test_a_new_enclave_takes_no_older_rules(trial, instance, members):
    old, new = members.approve(SMALL), members.approve(SMALL, LARGE)
    with trial.unlocked("second") as second:
        Wallet(second).refuses("older_rules", "/rules", **old)
        Wallet(second).call("/rules", **new)


def test_a_gateway_that_forwards_the_key_cannot_replace_or_drop_its_rules(trial, instance, members):
    def step(gateway, name, **fields):
        return gateway.call(f"/enclave/{name}", **fields)["result"].popitem()[1]

    old = members.load(instance, SMALL)
    members.load(instance, SMALL, LARGE)
    with trial.new_instance("second").running() as second:
        source, target = Wallet(instance), Wallet(second)
        manifest = json.loads(ask(instance.port, "GET", "/enclave/manifest")[2])
        envelope = {"manifest_envelope": manifest["manifest_envelope"]}
        step(target, "share-manifest", **envelope)
        document = step(target, "generate-attestation", nonce=step(source, "export-challenge")["nonce"])
        key = step(source, "export-key", **envelope, **document)
        rules = key.pop("rules")
        lower = {"version": members.version - 1, "hash": hashlib.sha256(old["document"].encode()).hexdigest()}
        for change in old, old | lower:
            target.refuses("bad_signature", "/enclave/inject-key", **key, rules=rules | change)
        target.call("/enclave/inject-key", **key)
        target.refuses("older_rules", "/rules", **old)
        members.caller(second).refuses("rules_required", "/sign", **payment())
        recipient = trial.public_key("alice")
        members.caller(second).refuses("rules_required", "/generate-seed", recipient=recipient)
