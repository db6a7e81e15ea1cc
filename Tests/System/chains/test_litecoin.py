# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""A real Litecoin node in regtest builds PSBTs for a watch-only wallet, and mines what the enclave signs."""

import pytest
from embit.descriptor.checksum import add_checksum
from embit.psbt import PSBT
from psbts import COIN, Multisig, cosigner, effects, single
from regtest import Custody, funded_node

CHAIN = "litecoin_regtest"
KINDS = {44: "legacy", 49: "p2sh-segwit", 84: "bech32"}
SHOPS = {purpose: single(cosigner("shop"), f"m/{purpose}h/1h/0h/0/0").address(CHAIN) for purpose in KINDS}
RULE = {"name": "shops", "to": [*SHOPS.values()], "max_value": str(COIN // 2), "max_fee": "100000"}


@pytest.fixture(scope="module")
def node(shared_folder):
    with funded_node("litecoind", shared_folder) as node:
        yield node


@pytest.fixture(scope="module")
def custody(share, development_ceremony):
    return Custody(share(development_ceremony), CHAIN)


def watch(node, name, descriptors, **options):
    """Create a watch-only wallet from the descriptors of its two branches."""
    node.call("createwallet", name, True)
    results = node.call("importmulti", [
        {"desc": descriptor, "range": 9, "timestamp": "now", "watchonly": True, "internal": bool(branch)} | options
        for branch, descriptor in enumerate(descriptors)], wallet=name)
    assert [result["success"] for result in results] == [True, True], results


@pytest.mark.parametrize("purpose", KINDS, ids=KINDS.values())
def test_the_node_mines_a_payment_with_change_and_the_rule_holds(node, custody, purpose):
    kind, path = KINDS[purpose], f"m/{purpose}h/1h/0h"
    custody.load(RULE)
    account = custody.wallet.call("/derive-account", chain=CHAIN, path=path)
    assert "hint" not in account
    watch(node, kind, [account["descriptor"], account["change_descriptor"]], keypool=True)
    addresses = [node.call("getnewaddress", "", kind, wallet=kind) for _ in range(2)]
    assert addresses == custody.wallet.call("/derive-address", chain=CHAIN, path=f"{path}/0/0", count=2)["addresses"]
    coins = node.fund(kind, addresses, 1)

    def build(payment):
        options = {"change_type": kind, "changePosition": 1}
        return node.call("walletcreatefundedpsbt", coins, payment, 0, options, wallet=kind)

    assert "max_value" in custody.refuses("not_permitted", build({SHOPS[purpose]: "0.50000001"})["psbt"])["error"]
    assert node.miner in custody.refuses("not_permitted", build({node.miner: 0.5})["psbt"])["error"]
    built = build({SHOPS[purpose]: 0.5})
    fee, change = round(built["fee"] * COIN), node.call("decodepsbt", built["psbt"])["tx"]["vout"][1]
    judged = custody.sign(built["psbt"], dry_run=True)
    assert judged["intent"]["fee"]["amount"] == str(fee) and effects(judged) == [
        ("pay", SHOPS[purpose], COIN // 2), ("change", *change["scriptPubKey"]["addresses"], 3 * COIN // 2 - fee)]
    signed = custody.sign(built["psbt"])
    assert node.call("finalizepsbt", signed["psbt"])["hex"] == signed["signed_transaction"]
    assert node.mines(signed["signed_transaction"]) == signed["transaction_id"]


def test_the_node_mines_a_spend_of_a_multisig_wallet(node, custody):
    vault = Multisig([custody.wallet, cosigner("second"), cosigner("third")])
    custody.load(RULE | {"descriptor": vault.descriptor})
    watch(node, "vault", [add_checksum(vault.descriptor.replace("<0;1>", branch)) for branch in "01"])
    coins = node.fund("vault", [vault.lock(0, 0).address(CHAIN)], 2)
    built = node.call("walletcreatefundedpsbt", coins, {SHOPS[84]: 0.5}, 0,
                      {"changeAddress": vault.lock(1, 0).address(CHAIN)}, wallet="vault")
    psbt = PSBT.from_string(built["psbt"])
    assert psbt.sign_with(vault.signers[2].key("m")) == 1
    signed = custody.sign(psbt)
    assert node.mines(signed["signed_transaction"]) == signed["transaction_id"]
