# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""A PSBT with inputs of two wallets, as in a payjoin."""

import random

import pytest
from calls import Wallet
from embit.finalizer import finalize_psbt
from embit.psbt import PSBT
from wallet_chains import holds, psbt_of

PHRASE, OTHER = "abandon " * 11 + "about", "zoo " * 11 + "wrong"


@pytest.fixture(scope="module")
def shared(share, development_ceremony):
    return share(development_ceremony)


@pytest.mark.parametrize("keeps_derivation", [True, False])
def test_inputs_of_another_wallet_need_their_word_and_stay_unsigned(shared, keeps_derivation):
    members, instance = shared.members, shared.instance
    wallet, other = members.caller(instance, phrase=PHRASE, seed_phrase=PHRASE), Wallet(instance, OTHER)
    psbt, theirs = psbt_of(wallet, random.Random(1), [84]), psbt_of(other, random.Random(2), [84]).inputs[0]
    derivations = dict(theirs.bip32_derivations)
    if not keeps_derivation:
        theirs.bip32_derivations.clear()
    psbt.inputs.append(theirs)
    members.load(instance)
    rule = {"name": "joint", "callers": ["payouts"], "wallets": [wallet.call("/wallets")["wallet_id"]],
            "chain": "bitcoin",
            "approvals": 2}
    request = {"chain": "bitcoin", "transaction": psbt.to_string()}
    members.load(instance, rule)
    assert wallet.ask("/sign", request)[1]["reason"] == "foreign_key"
    members.load(instance, rule | {"also": ["foreign_inputs"]})
    wanted = wallet.refuses("approval_required", "/sign", **request)
    assert sum(word.startswith("Others spend") for word in wanted["operation"]["words"]) == 1
    answer = wallet.call("/sign", **request, **members.approvals(wanted))
    signed = PSBT.from_string(answer["psbt"])
    assert "signed_transaction" not in answer and holds(signed, None, 0) and not signed.inputs[1].partial_sigs
    signed.inputs[1].bip32_derivations.update(derivations)
    assert signed.sign_with(other.key("m")) == 1 and finalize_psbt(signed)
