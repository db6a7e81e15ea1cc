# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""The enclave as one signer of a 2-of-3 wallet: what a rule's descriptor permits, and what it does not."""

import dataclasses
import json
import random
import re

import pytest
from calls import Wallet
from embit import ec
from embit.descriptor import Descriptor
from embit.descriptor.checksum import add_checksum
from embit.psbt import PSBT
from instances import ROOT
from psbts import COIN, PHRASE, TPUB, Lock, Multisig, cosigner, effects, single, spend
from regtest import Custody

CHAIN = "bitcoin_regtest"
US, SECOND, THIRD, THIEF = Wallet(None, PHRASE), cosigner("second"), cosigner("third"), cosigner("thief")
VAULT, OTHER = Multisig([US, SECOND, THIRD]), Multisig([US, SECOND, THIEF])
SHOP = Lock(single(cosigner("shop"), "m/84h/1h/0h/0/0").script)
PLAIN = {"name": "small", "to": [SHOP.address(CHAIN)], "max_value": "1 BTC", "max_fee": "1000"}
SMALL = PLAIN | {"descriptor": VAULT.descriptor}
LARGE = {"name": "large", "descriptor": VAULT.descriptor, "approvals": 2}
OWN_KEY = single(US, "m/84h/1h/0h/0/0")


@pytest.fixture(scope="module")
def custody(share, development_ceremony):
    return Custody(share(development_ceremony), CHAIN)


def payment(change=None, amount=COIN, inputs=None):
    """Each input brings 5 coins. The fee is 1000 satoshis."""
    inputs = inputs or [VAULT.lock(0, 7), VAULT.lock(1, 2)]
    outputs = [(SHOP, amount), (change or VAULT.lock(1, 3), 5 * COIN * len(inputs) - amount - 1000)]
    return spend([(lock, 5 * COIN) for lock in inputs], outputs, random.Random(48))


def has_only_our_signatures(text):
    psbt = PSBT.from_string(text)
    for index, scope in enumerate(psbt.inputs):
        (key, signature), = scope.partial_sigs.items()
        assert scope.bip32_derivations[key].fingerprint == US.fingerprint and signature[-1] == 1
        assert key.verify(ec.Signature.parse(signature[:-1]), psbt.sighash(index))
    return True


def shown(label, text):
    """The addresses in the lines of a screen that begin with this label."""
    return re.findall(rf"(?m)^\s*{label}\b.*?(bcrt1\w+)", text)


def test_the_account_of_bip48_gives_the_key_for_the_descriptor(custody):
    account = custody.wallet.call("/derive-account", chain=CHAIN, path=VAULT.account)
    assert f"[{account['fingerprint']}/48h/1h/0h/2h]{account['xpub']}" == VAULT.key(US)


@pytest.mark.parametrize("descriptor", [
    add_checksum(VAULT.descriptor), VAULT.descriptor.replace("48h/1h/0h/2h", "48'/1'/0'/2'"),
    Multisig([THIRD, US, SECOND]).descriptor], ids=["checksum", "apostrophes", "order"])
def test_each_spelling_of_the_descriptor_names_the_wallet(custody, descriptor):
    custody.load(PLAIN | {"descriptor": descriptor})
    assert has_only_our_signatures(custody.sign(payment())["psbt"])


@pytest.mark.parametrize("ending", ["/0/*", "/**", ""])
def test_each_ending_of_the_keys_stands_for_both_branches(custody, ending):
    custody.load(PLAIN | {"descriptor": add_checksum(VAULT.descriptor.replace("/<0;1>/*", ending))})
    receiving = Descriptor.from_string(VAULT.descriptor.replace("<0;1>", "0"))
    assert receiving.derive(7).script_pubkey() == VAULT.lock(0, 7).script
    assert has_only_our_signatures(custody.sign(payment())["psbt"])
    custody.refuses("not_permitted", payment(VAULT.lock(2, 3)))


@pytest.mark.parametrize("rule", [
    PLAIN, {"name": "approved", "approvals": 2}, {"name": "joint", "approvals": 2, "also": ["foreign_inputs"]},
    LARGE | {"descriptor": OTHER.descriptor}, LARGE | {"descriptor": Multisig(VAULT.signers, 3).descriptor}],
    ids=["limits", "approvals", "foreign inputs", "another cosigner", "another threshold"])
def test_a_rule_without_the_descriptor_of_the_wallet_does_not_match(custody, rule):
    custody.load(rule)
    psbt = spend([(VAULT.lock(0, 0), COIN)], [(SHOP, COIN - 1000)], random.Random(48))
    assert "descriptor" in custody.refuses("not_permitted", psbt)["error"]


def test_each_wallet_gets_its_own_rule(custody):
    custody.load(PLAIN, SMALL | {"name": "other", "descriptor": OTHER.descriptor}, SMALL | {"name": "vault"})
    psbts = [payment(OWN_KEY, inputs=[OWN_KEY]), payment(OTHER.lock(1, 0), inputs=[OTHER.lock(0, 0)]), payment()]
    assert [custody.sign(psbt, dry_run=True).get("rule") for psbt in psbts] == ["small", "other", "vault"]


@pytest.mark.parametrize(("branch", "index"), [(1, 0), (0, 5), (1, 100_000)])
def test_change_does_not_count_against_the_limit(custody, branch, index):
    custody.load(SMALL, LARGE)
    change = VAULT.lock(branch, index)
    assert effects(custody.sign(payment(change), dry_run=True)) == [
        ("pay", SHOP.address(CHAIN), COIN), ("change", change.address(CHAIN), 9 * COIN - 1000)]
    signed = custody.sign(payment(change))
    assert has_only_our_signatures(signed["psbt"]) and "signed_transaction" not in signed
    custody.refuses("approval_required", payment(change, COIN + 1))


NO_CHANGE = {
    "a cosigner's key swapped": OTHER.lock(1, 3),
    "a lower threshold": Multisig(VAULT.signers, 1).lock(1, 3),
    "a higher threshold": Multisig(VAULT.signers, 3).lock(1, 3),
    "a fourth key": Multisig([*VAULT.signers, THIEF]).lock(1, 3),
    "a far index": VAULT.lock(1, 100_001),
    "another branch": VAULT.lock(2, 3),
    "another account": Multisig(VAULT.signers, account="m/48h/1h/1h/2h").lock(1, 3),
    "a true description of another script": dataclasses.replace(VAULT.lock(1, 3), script=OTHER.lock(1, 3).script),
    "a far index that claims a near one": dataclasses.replace(VAULT.lock(1, 3), script=VAULT.lock(1, 10**9).script),
    "our key alone": single(US, f"{VAULT.account}/1/3", 84),
    "our own account": OWN_KEY,
}


@pytest.mark.parametrize("case", NO_CHANGE)
def test_change_that_the_descriptor_does_not_confirm_is_a_payment(custody, case):
    custody.load(SMALL, LARGE)
    psbt = payment(NO_CHANGE[case])
    assert effects(custody.sign(psbt, dry_run=True))[1:] == [("pay", NO_CHANGE[case].address(CHAIN), 9 * COIN - 1000)]
    custody.refuses("approval_required", psbt)


def test_a_psbt_with_our_signature_is_refused(custody):
    custody.load(SMALL, LARGE)
    custody.refuses("already_signed", custody.sign(payment())["psbt"])


@pytest.mark.parametrize(("reason", "inputs"), [
    ("not_permitted", [OWN_KEY]), ("not_permitted", [VAULT.lock(0, 0), OTHER.lock(0, 0)]),
    ("not_supported", [VAULT.lock(0, 0), OWN_KEY])], ids=["one key", "two multisig wallets", "both kinds"])
def test_a_rule_with_a_descriptor_signs_no_other_input_of_ours(custody, reason, inputs):
    custody.load(SMALL, LARGE)
    custody.refuses(reason, payment(inputs=inputs))


def test_inputs_need_their_previous_transactions(custody):
    custody.load(SMALL, LARGE)
    psbt = payment()
    psbt.inputs[1].non_witness_utxo = None
    custody.refuses("missing_utxo", psbt)


def test_members_see_change_as_change_and_false_change_as_a_payment(custody):
    custody.load(SMALL, LARGE)
    shop, own, false = (lock.address(CHAIN) for lock in (SHOP, VAULT.lock(1, 3), OTHER.lock(1, 3)))
    for psbt, paid, change in (payment(amount=2 * COIN), [shop], [own]), (payment(OTHER.lock(1, 3)), [shop, false], []):
        wanted = custody.refuses("approval_required", psbt)
        given = custody.members.approvals(wanted)
        screen = custody.trial.run("", "renclave approve-operation wanted.json --as carol --yes").stderr
        assert (shown("Pay", screen), shown("Change", screen)) == (paid, change), screen
        assert has_only_our_signatures(custody.sign(psbt, **given)["psbt"])


def test_the_tool_prints_the_psbt_until_the_threshold_is_there_and_then_the_transaction(custody):
    custody.load(SMALL, LARGE)

    def run(psbt):
        custody.trial.write("payment.psbt", str(psbt))
        return custody.trial.run(custody.instance.url, f"renclave wallet sign hot.wallet --chain {CHAIN} "
                                 "--caller payouts.pem --transaction payment.psbt --yes")

    psbt = payment()
    first = run(psbt)
    assert has_only_our_signatures(first.stdout.strip()) and SHOP.address(CHAIN) in shown("Pay", first.stderr)
    assert psbt.sign_with(THIRD.key("m")) == 2
    assert run(psbt).stdout.strip() == custody.sign(psbt)["signed_transaction"]


def test_members_can_approve_a_spend_without_a_descriptor_as_unread(custody):
    custody.load({"name": "anything", "allows": ["unread"], "approvals": 2})
    given = custody.members.approvals(custody.refuses("approval_required", payment()))
    assert has_only_our_signatures(custody.sign(payment(), **given)["psbt"])


def changed(old, new):
    assert old in VAULT.descriptor
    return {"descriptor": VAULT.descriptor.replace(old, new, 1)}


KEY = SECOND.key(VAULT.account)
TEXT = KEY.to_public().to_base58(TPUB)
BAD_RULES = {  # and what the refusal must mention
    "a wrong checksum": ({"descriptor": VAULT.descriptor + "#qqqqqqqq"}, "checksum"),
    "a threshold of 0": (changed("(2,", "(0,"), "threshold"),
    "a threshold above the keys": (changed("(2,", "(4,"), "threshold"),
    "another kind of script": (changed("wsh(", "sh("), "wsh("),
    "a missing bracket": (changed("))", ")"), "wsh("),
    "different endings": (changed("/<0;1>/*", "/0/*"), "same suffix"),
    "one key without an ending": (changed("/<0;1>/*", ""), "same suffix"),
    "the change branch": ({"descriptor": VAULT.descriptor.replace("<0;1>", "1")}, "receiving"),
    "a further step": ({"descriptor": VAULT.descriptor.replace("<0;1>", "5/0")}, "same suffix"),
    "the checksum of another form": ({"descriptor": add_checksum(VAULT.descriptor).replace("<0;1>", "0")}, "checksum"),
    "a mistyped key": (changed(TEXT, TEXT[:-2] + TEXT[:-3:-1]), "key"),
    "a private key": (changed(TEXT, KEY.to_base58(bytes.fromhex("04358394"))), "key"),
    "a key twice": ({"descriptor": Multisig([US, SECOND, SECOND]).descriptor}, "duplicate key"),
    "a chain without SegWit": ({"chain": "dogecoin"}, "descriptor"),
    "another family": ({"chain": "solana"}, "descriptor"),
}


@pytest.mark.parametrize("case", BAD_RULES)
def test_checking_rules_names_the_mistake_in_a_descriptor(custody, case):
    fields, mention = BAD_RULES[case]
    custody.trial.write("draft.json", custody.members.document(custody.subjects | LARGE | fields))
    said = custody.trial.run("", "renclave rules check draft.json", 1).stderr
    assert "rules[0].descriptor" in said and mention in said and "tprv8" not in said, said


def test_checking_rules_offline_knows_the_change(custody):
    custody.trial.write("draft.json", custody.members.document(custody.subjects | SMALL))
    for change, code in (VAULT.lock(1, 3), 0), (OTHER.lock(1, 3), 1):
        custody.trial.write("request.json", json.dumps({
            "wallet_id": custody.subjects["wallets"][0], "chain": CHAIN, "transaction": str(payment(change))}))
        custody.trial.run("", "renclave rules check draft.json request.json --caller payouts", code)


def test_rules_of_version_16_still_open(custody):
    files = ROOT / "Tests/Vectors/files"
    custody.trial.run("", f"cd '{files}'; renclave rules check 16/descriptor/rules.json --quorum 6/trial.quorum")
