# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""PSBTs of Litecoin and Dogecoin, which embit builds, reads and verifies."""

import random as randomness

import pytest
from calls import Wallet
from chain_trial import replaced
from embit.finalizer import finalize_psbt
from embit.psbt import PSBT
from embit.script import Script
from psbts import COIN, PHRASE, PREFIXES, Lock, Multisig, cosigner, effects, single, spend
from run_length import TRANSACTIONS
from wallet_chains import holds, number

# The coin type, the purposes, and MAX_MONEY of each chain's amount.h.
CHAINS = {"litecoin": (2, [44, 49, 84], 84_000_000 * COIN), "dogecoin": (3, [44], 10_000_000_000 * COIN)}
# What comes before a hash, its length, and what follows it. Dogecoin has only the first two.
FORMS = [("76a914", 20, "88ac"), ("a914", 20, "87"), ("0014", 20, ""), ("0020", 32, ""), ("5120", 32, "")]
DOGE = "m/44h/3h/0h"


@pytest.fixture(scope="module")
def wallet(share, development_ceremony):
    return Wallet(share(development_ceremony, has_audit_log=False).instance, PHRASE, seed_phrase=PHRASE)


@pytest.fixture
def random():
    return randomness.Random(35)


def stranger(random, forms=FORMS[:2]):
    head, length, tail = random.choice(forms)
    return Lock(Script(bytes.fromhex(head) + random.randbytes(length) + bytes.fromhex(tail)))


def random_psbt(wallet, random, chain):
    (coin_type, purposes, most), account = CHAINS[chain], random.randrange(2)

    def own(branch):
        return single(wallet, f"m/{random.choice(purposes)}h/{coin_type}h/{account}h/{branch}/{random.randrange(8)}")

    inputs = [(own(random.randrange(2)), 100 + number(random, 64) % (most // 4 - 100))
              for _ in range(random.randint(1, 4))]
    ends = sorted(random.sample(range(1, sum(amount for _, amount in inputs) + 1), random.randint(1, 5)))
    forms = FORMS if "bech32" in PREFIXES[chain] else FORMS[:2]
    return spend(inputs, [(own(1) if random.random() < 0.3 else stranger(random, forms), end - start)
                          for start, end in zip([0, *ends], ends)], random)


@pytest.mark.parametrize("chain", CHAINS)
@pytest.mark.random
def test_the_intent_of_random_psbts_is_what_embit_reads_and_their_signatures_hold(wallet, chain):
    largest = 0
    for seed in range(TRANSACTIONS // 4):
        text = random_psbt(wallet, randomness.Random(f"{chain} {seed}"), chain).to_string()
        psbt, judged = PSBT.from_string(text), wallet.call("/sign", chain=chain, transaction=text, dry_run=True)
        assert effects(judged) == [("change" if each.bip32_derivations else "pay",
                                    each.script_pubkey.address(PREFIXES[chain]), each.value)
                                   for each in psbt.outputs], seed
        intent, payer = judged["intent"], psbt.utxo(0).script_pubkey.address(PREFIXES[chain])
        assert (intent["chain"], intent["from"], intent["fee"]["amount"]) == (chain, payer, str(psbt.fee())), seed
        answer = wallet.call("/sign", chain=chain, transaction=text)
        signed = PSBT.from_string(answer["psbt"])
        assert signed.tx.serialize() == psbt.tx.serialize(), seed
        assert all(holds(signed, None, index) for index in range(len(psbt.inputs))), seed
        final = finalize_psbt(signed)
        assert (answer["signed_transaction"], answer["transaction_id"]) == (str(final), final.txid().hex()), seed
        largest = max(largest, *(each.value for each in psbt.outputs))
    assert chain != "dogecoin" or largest > 21_000_000 * COIN


@pytest.mark.parametrize("chain", CHAINS)
def test_an_amount_may_be_the_most_that_the_chain_permits_and_no_more(wallet, random, chain):
    coin_type, _, most = CHAINS[chain]
    own = single(wallet, f"m/44h/{coin_type}h/0h/0/0")
    exact, more = (spend([(own, amount)], [(stranger(random), amount)], random) for amount in (most, most + 1))
    assert holds(PSBT.from_string(wallet.call("/sign", chain=chain, transaction=str(exact))["psbt"]), None, 0)
    wallet.refuses("out_of_range", "/sign", chain=chain, transaction=str(more))


@pytest.mark.parametrize(("inputs", "outputs"), [
    ([10**18] * 19, [COIN]), ([10**18], [10**18] * 18 + [2**64 - 18 * 10**18 + COIN]), ([10**18] * 19, [10**18] * 19),
    ([2**63, 2**63 + COIN], [COIN]), ([COIN], [2**64 - 1, 2])])
def test_dogecoin_refuses_sums_beyond_64_bits_and_goes_on_signing(wallet, random, inputs, outputs):
    own, change = single(wallet, f"{DOGE}/0/0"), single(wallet, f"{DOGE}/1/0")
    for receiver in stranger(random), change:
        psbt = spend([(own, each) for each in inputs], [(receiver, each) for each in outputs], random)
        wallet.refuses("out_of_range", "/sign", chain="dogecoin", transaction=str(psbt))
    wallet.call("/sign", chain="dogecoin", transaction=str(spend([(own, COIN)], [(change, COIN)], random)))


@pytest.mark.parametrize("purpose", [49, 84, 86])
@pytest.mark.parametrize("is_usual_path", [True, False])
def test_dogecoin_refuses_segwit_inputs(wallet, random, purpose, is_usual_path):
    own = single(wallet, f"m/{purpose if is_usual_path else 44}h/3h/0h/0/0", purpose)
    psbt = spend([(own, COIN)], [(stranger(random), COIN)], random)
    wallet.refuses("not_supported", "/sign", chain="dogecoin", transaction=str(psbt))


def test_dogecoin_refuses_inputs_of_a_segwit_multisig_wallet(wallet, random):
    vault = Multisig([wallet, cosigner("second")], account="m/48h/3h/0h/2h")
    psbt = spend([(vault.lock(0, 0), COIN)], [(stranger(random), COIN)], random)
    wallet.refuses("not_supported", "/sign", chain="dogecoin", transaction=str(psbt))


@pytest.mark.parametrize("purpose", [49, 84, 86])
@pytest.mark.parametrize("is_usual_path", [True, False])
def test_on_dogecoin_change_in_a_segwit_script_is_a_payment(wallet, random, purpose, is_usual_path):
    """Without SegWit, anyone can spend such an output."""
    change = single(wallet, f"m/{purpose if is_usual_path else 44}h/3h/0h/1/0", purpose)
    psbt = spend([(single(wallet, f"{DOGE}/0/0"), COIN)], [(change, COIN)], random)
    judged = wallet.call("/sign", chain="dogecoin", transaction=str(psbt), dry_run=True)
    assert [(action, amount) for action, _, amount in effects(judged)] == [("pay", COIN)]


@pytest.mark.parametrize(("chain", "coin_type"), [
    ("litecoin", 0), ("litecoin", 3), ("dogecoin", 0), ("dogecoin", 2), ("bitcoin", 2), ("litecoin_regtest", 2)])
def test_a_key_signs_only_for_the_chain_of_its_coin_type(wallet, random, chain, coin_type):
    psbt = spend([(single(wallet, f"m/44h/{coin_type}h/0h/0/0"), COIN)], [(stranger(random), COIN)], random)
    wallet.refuses("wrong_coin_type", "/sign", chain=chain, transaction=str(psbt))


@pytest.mark.parametrize("chain", ["litecoin_testnet", "litecoin_regtest"])
def test_the_test_networks_of_litecoin_sign_psbts_and_no_digests(wallet, random, chain):
    psbt = spend([(single(wallet, "m/84h/1h/0h/0/0"), COIN)], [(stranger(random), COIN)], random)
    assert holds(PSBT.from_string(wallet.call("/sign", chain=chain, transaction=str(psbt))["psbt"]), None, 0)
    wallet.refuses("not_supported", "/sign", chain=chain, digest="11" * 32)


def with_mweb(wallet, random, coin_type):
    """PSBTs that show MWEB, each in another way."""
    def plain(receiver=None):
        own = single(wallet, f"m/84h/{coin_type}h/0h/0/0")
        return spend([(own, COIN)], [(receiver or stranger(random), COIN)], random)

    def marked(psbt, transaction):
        """The mark follows the version, and an empty part of MWEB stands before the lock time."""
        old = transaction.serialize()
        new = old[:4] + b"\0\x08" + old[4:-4] + b"\0" + old[-4:]
        return replaced(psbt.serialize(), bytes([len(old)]) + old, bytes([len(new)]) + new).hex()

    kernels, other = plain(), plain()
    kernels.unknown[b"\x92"] = b"\1"
    return {"a kernel": str(kernels), "a peg-in": str(plain(stranger(random, [("5920", 32, "")]))),
            "the block's own script": str(plain(stranger(random, [("5820", 32, "")]))),
            "a marked transaction": marked(other, other.tx),
            "a marked previous transaction": marked(other, other.inputs[0].non_witness_utxo)}


@pytest.mark.parametrize(("chain", "coin_type"), [("litecoin", 2), ("litecoin_testnet", 1), ("litecoin_regtest", 1)])
def test_litecoin_refuses_mweb_by_name(wallet, random, chain, coin_type):
    for name, psbt in with_mweb(wallet, random, coin_type).items():
        assert "MWEB" in wallet.refuses("not_supported", "/sign", chain=chain, transaction=psbt)["error"], name


def test_the_marks_of_mweb_mean_nothing_on_bitcoin(wallet, random):
    psbts = with_mweb(wallet, random, 0)
    for name in "a kernel", "a peg-in":
        assert wallet.call("/sign", chain="bitcoin", transaction=psbts[name])["signed_transaction"]
