# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Change whose derivation has a fingerprint of zeros, beside inputs that have the true one."""

import random

import pytest
from calls import Wallet
from embit.psbt import DerivationPath
from psbts import COIN, PHRASE, Lock, cosigner, effects, single, spend
from regtest import Custody

CHAIN, ACCOUNT, ZEROS = "bitcoin_regtest", "m/84h/1h/0h", bytes(4)
US, THIEF = Wallet(None, PHRASE), cosigner("thief")
SHOP = Lock(single(cosigner("shop"), f"{ACCOUNT}/0/0").script)
STARTS = pytest.mark.parametrize("start", [0, 3], ids=["at the master key", "at the account"])


@pytest.fixture(scope="module")
def custody(share, development_ceremony):
    custody = Custody(share(development_ceremony), CHAIN)
    custody.load({"name": "small", "to": [SHOP.address(CHAIN)], "max_value": "1 BTC", "max_fee": "1000"})
    return custody


def claimed(lock, fingerprint, start):
    (key, origin), = lock.origins.items()
    return Lock(lock.script, {key: DerivationPath(fingerprint, origin.derivation[start:])})


def payment(change, start):
    fingerprint = US.key(ACCOUNT).my_fingerprint if start else US.fingerprint
    coin = claimed(single(US, f"{ACCOUNT}/0/0"), fingerprint, start)
    return spend([(coin, 5 * COIN)], [(SHOP, COIN), (claimed(change, ZEROS, start), 4 * COIN - 1000)], random.Random(1))


@STARTS
def test_it_is_change_if_the_wallet_derives_its_key(custody, start):
    change = single(US, f"{ACCOUNT}/1/4")
    psbt = payment(change, start)
    assert effects(custody.sign(psbt, dry_run=True))[1] == ("change", change.address(CHAIN), 4 * COIN - 1000)
    assert "signed_transaction" in custody.sign(psbt)


@STARTS
def test_the_key_of_another_wallet_is_refused(custody, start):
    custody.refuses("foreign_key", payment(single(THIEF, f"{ACCOUNT}/1/4"), start))


@pytest.mark.parametrize(("reason", "start"), [("not_permitted", 0), ("foreign_key", 3)])
def test_another_account_of_the_wallet_gets_no_change(custody, reason, start):
    custody.refuses(reason, payment(single(US, "m/84h/1h/1h/1/4"), start))
