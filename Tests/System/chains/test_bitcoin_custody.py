# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""A real Bitcoin node in regtest mines spends of a multisig wallet, sweeps, and transactions of two wallets."""

import pytest
from embit.descriptor.checksum import add_checksum
from psbts import COIN, TPUB, Multisig, cosigner, effects, single
from regtest import Custody, funded_node

CHAIN = "bitcoin_regtest"
COLD = single(cosigner("cold"), "m/84h/1h/0h/0/0").address(CHAIN)
RULE = {"name": "to cold", "to": [COLD], "max_value": "1 BTC", "max_fee": "0.001 BTC"}
TPRV = bytes.fromhex("04358394")


@pytest.fixture(scope="module")
def node(shared_folder):
    with funded_node("bitcoind", shared_folder) as node:
        yield node


@pytest.fixture(scope="module")
def custody(share, development_ceremony):
    return Custody(share(development_ceremony), CHAIN)


def create_wallet(node, name, descriptor, size=5):
    node.call("createwallet", wallet_name=name, disable_private_keys="tprv" not in descriptor, blank=True)
    result, = node.call("importdescriptors", [
        {"desc": add_checksum(descriptor), "active": True, "range": size, "timestamp": "now"}], wallet=name)
    assert result["success"], result


def watch_account(node, custody, name, number, size=5):
    """Give the node a watch-only wallet of an account, and return its first addresses."""
    path = f"m/84h/1h/{number}h"
    create_wallet(node, name, custody.wallet.call("/derive-account", chain=CHAIN, path=path)["descriptor"], size)
    return custody.wallet.call("/derive-address", chain=CHAIN, path=f"{path}/0/0", count=size)["addresses"]


@pytest.mark.parametrize("function", ["sortedmulti", "multi"])
@pytest.mark.parametrize("turn", ["first", "last"])
def test_the_node_mines_a_2_of_3_with_the_enclave_as_one_signer(node, custody, turn, function):
    name = f"{turn}-{function}"
    second = cosigner(name)
    vault = Multisig([second, custody.wallet, cosigner("third")], function=function)
    key = second.key(vault.account)
    create_wallet(node, name, vault.descriptor.replace(key.to_public().to_base58(TPUB), key.to_base58(TPRV)))
    receiving, = (each for each in node.call("listdescriptors", wallet=name)["descriptors"] if not each["internal"])
    custody.load(RULE | {"descriptor": receiving["desc"] if turn == "first" else vault.descriptor})
    coins = node.fund(name, [node.call("getnewaddress", "", "bech32", wallet=name) for _ in range(2)], 2)
    built = node.call("walletcreatefundedpsbt", coins, {COLD: 1}, 0, {"changePosition": 1}, wallet=name)
    change = "change", vault.lock(1, 0).address(CHAIN), 3 * COIN - round(built["fee"] * COIN)
    assert effects(custody.sign(built["psbt"], dry_run=True)) == [("pay", COLD, COIN), change]
    if turn == "first":
        signed = custody.sign(built["psbt"])
        assert "signed_transaction" not in signed and not node.call("finalizepsbt", signed["psbt"])["complete"]
        node.mines(node.call("walletprocesspsbt", signed["psbt"], wallet=name)["hex"])
    else:
        half = node.call("walletprocesspsbt", built["psbt"], wallet=name)
        signed = custody.sign(half["psbt"])
        assert not half["complete"] and node.call("finalizepsbt", signed["psbt"])["hex"] == signed["signed_transaction"]
        assert node.mines(signed["signed_transaction"]) == signed["transaction_id"]


def test_one_transaction_sweeps_the_addresses_of_100_customers(node, custody):
    custody.load(RULE)
    addresses = watch_account(node, custody, "customers", 1, size=100)
    coins = [coin for start in range(0, 100, 10) for coin in node.fund("customers", addresses[start:start + 10], 0.01)]
    built = node.call("sendall", recipients=[COLD], fee_rate=2, options={"psbt": True}, wallet="customers")
    signed = custody.sign(built["psbt"])
    assert len(node.call("decoderawtransaction", signed["signed_transaction"])["vin"]) == len(coins) == 100
    assert node.mines(signed["signed_transaction"]) == signed["transaction_id"]
    assert node.call("listunspent", 0, wallet="customers") == []


@pytest.mark.parametrize(("turn", "account"), [("first", 2), ("last", 3)])
def test_a_transaction_of_two_wallets_is_final_only_when_both_have_signed(node, custody, turn, account):
    ours, theirs = f"ours-{turn}", f"theirs-{turn}"
    first, change, *_ = watch_account(node, custody, ours, account)
    create_wallet(node, theirs, f"wpkh({cosigner(theirs).key('m').to_base58(TPRV)}/84h/1h/0h/0/*)")
    coins = node.fund(theirs, [node.call("getnewaddress", "", "bech32", wallet=theirs)], 0.5)
    psbt = node.call("createpsbt", coins + node.fund(ours, [first], 3), [{COLD: 1}, {change: 2.4999}])
    psbt = node.call("walletprocesspsbt", psbt, False, wallet=ours)["psbt"]
    psbt = node.call("walletprocesspsbt", psbt, turn == "last", wallet=theirs)["psbt"]
    custody.load(RULE)
    custody.refuses("foreign_key" if turn == "first" else "already_signed", psbt)
    custody.load(RULE | {"also": ["foreign_inputs"]})
    signed = custody.sign(psbt)
    if turn == "first":
        assert "signed_transaction" not in signed and not node.call("finalizepsbt", signed["psbt"])["complete"]
        node.mines(node.call("walletprocesspsbt", signed["psbt"], wallet=theirs)["hex"])
    else:
        assert node.mines(signed["signed_transaction"]) == signed["transaction_id"]
