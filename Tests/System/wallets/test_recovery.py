# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Every wallet can be recovered, and no one is given an address from which nothing can be spent."""

import json

import pytest
from calls import Wallet
from embit import bip32, bip39
from eth_account import Account
from instances import ask, wait_until

KEYS = "--key keys/renclave/trial/alice.secret keys/renclave/trial/carol.secret"


@pytest.fixture(scope="module")
def development(share, development_ceremony):
    """A trial that signs everything, and its instance."""
    shared = share(development_ceremony, has_audit_log=False)
    return shared, shared.instance


@pytest.fixture
def run(development):
    trial, instance = development
    return lambda command, code=0: trial.run(instance.url, command, code)


@pytest.mark.parametrize("language", ["english", "japanese"])
def test_a_sealed_wallet_is_recovered_without_an_enclave(development, run, language):
    run(f"renclave wallet new {language}.wallet --language {language} --strength 160")
    phrase = json.loads(run(f"renclave wallet export {language}.wallet --json").stdout)["seed_phrase"]
    run(f"jq -r .wallet {language}.wallet >bare")
    for file in f"{language}.wallet", "bare":
        ran = development[0].run("", f"renclave recover trial.quorum {file} {KEYS}")
        assert ran.stdout.strip() == phrase and "passphrase" not in ran.stderr
    assert "a different wallet" in run(f"renclave recover trial.quorum bare --language czech {KEYS}", 1).stderr
    run("sed -i 's/.$//' bare")
    assert "modified or truncated" in run(f"renclave recover trial.quorum bare {KEYS}", 1).stderr


def test_a_derived_phrase_is_recovered_in_any_language(development, run):
    expected = Wallet(development[1]).call("/generate-seed", seed_type="a", seed_data="1", language="spanish")
    ran = run(f"renclave recover trial.quorum --type a --data 1 --language spanish {KEYS}")
    assert ran.stdout.strip() == expected["seed_phrase"]


def test_a_wrong_or_missing_passphrase_gives_no_address_signature_or_phrase(development, run):
    run("echo right >right; echo wrong >wrong; renclave wallet new hidden.wallet --passphrase-file right")
    for command in ("address --chain ethereum", "account --chain bitcoin", "export",
                    "sign --chain ethereum --message a --yes"):
        run(f"renclave wallet {command} hidden.wallet --passphrase-file right")
        for option in "", "--passphrase-file wrong":
            ran = run(f"renclave wallet {command} hidden.wallet {option}", 1)
            assert "doesn't match its wallet_id" in ran.stderr and not ran.stdout
        run(f"renclave wallet {command} hidden.wallet --passphrase-file wrong --wallet-id any")
    file = json.loads(run("cat hidden.wallet").stdout)
    wallet = Wallet(development[1], wallet=file["wallet"], wallet_id=file["wallet_id"])
    assert wallet.refuses("bad_wallet", "/derive-address", chain="ethereum")["field"] == "wallet_id"
    address = wallet.call("/derive-address", chain="ethereum", passphrase="right")["address"]
    recovered = run(f"renclave recover trial.quorum hidden.wallet {KEYS}")
    assert "also needs its passphrase" in recovered.stderr
    root = bip32.HDKey.from_seed(bip39.mnemonic_to_seed(recovered.stdout.strip(), "right"))
    assert Account.from_key(root.derive("m/44'/60'/0'/0/0").secret).address == address


@pytest.mark.parametrize(("command", "chain", "path", "warns"), [
    ("address --count 2", "ethereum", "m/44h/60h", True), ("address --count 2", "ethereum", "m/44h/60h/0h", False),
    ("account", "bitcoin", "m/84h/1h/0h", True), ("account", "bitcoin", "m/48h/0h/0h/1h", True),
    ("account", "bitcoin", "m/48h/0h/0h/2h", False), ("account", "litecoin", "m/86h/2h/0h", False),
    ("account", "dogecoin", "m/48h/3h/0h/2h", True), ("account", "ethereum", "m/44h/60h" + "/0" * 7, True),
    ("account", "bitcoin", "m/84h/0h/0h", False)])
def test_every_path_that_cannot_be_signed_for_has_a_warning(development, run, command, chain, path, warns):
    ran = run(f"renclave wallet {command} --type a --data 1 --chain {chain} --path {path} --json")
    route, count = ("/derive-account", {}) if command == "account" else ("/derive-address", {"count": 2})
    answer = Wallet(development[1], seed_type="a", seed_data="1").call(route, chain=chain, path=path, **count)
    assert ["can't sign" in each for each in (ran.stderr, ran.stdout, answer.get("hint", ""))] == [warns] * 3


def test_the_enclave_says_whether_a_phrase_needed_the_key(development):
    trial, instance = development
    recipient = trial.public_key("alice")
    for name, fields in ("derived", r'"seed\u005ftype":"a","seed_data":"1"'), ("random", '"passphrase":"seed_type"'):
        body = f'{{{fields},"recipient":"{recipient}"}}'
        assert ask(instance.port, "POST", "/generate-seed", body, {"X-Request-Id": name})[0] == 200

        def lines(name=name):
            log = (trial.folder / "first.log").read_text().splitlines()
            return [line for line in log if "renclave-host" in line and f"request_id={name}" in line]

        wait_until("the gateway logs the call", lines)
        assert ("used the quorum key" in lines()[0]) == (name == "derived")
