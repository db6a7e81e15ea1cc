# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""The page "Move an existing key", under production's rules, on py-evm with Base's id and a token at USDC's address."""

import evm_chain
import geth_node
import geth_pool
import pytest
from company import marked_commands
from eth_account import Account
from evm import DOLLAR, ETHER, compiled
from evm_chain import GWEI, decoded, unhex
from imported_keys import ETHEREUM, SECRET
from payer import call_data

BASE, USDC = 8453, "0x833589fCD6eDb6E08f4c7C32D4f71b54bdA02913"
NORTHWIND = "0x52908400098527886E0F7030069857D2E4169EE7"


@pytest.fixture
def base(monkeypatch):
    """The old key has dollars and ether, and has paid before."""
    for module in evm_chain, geth_node, geth_pool:
        monkeypatch.setattr(module, "CHAIN_ID", BASE)
    with geth_node.GethNode().running() as node:
        chain = node.chain
        node.tip, chain.base_fee = GWEI // 1000, GWEI // 100
        node.set_balance(ETHEREUM.address, ETHER)
        with chain.edited() as state:
            state.set_code(unhex(USDC), chain.call(USDC, b"", code=unhex(compiled("token")["bytecode"])).output)
            chain.call(USDC, call_data("mint(address,uint256)", ETHEREUM.address, 50_000 * DOLLAR), state=state)
        earlier = {"chainId": BASE, "nonce": 0, "to": NORTHWIND, "value": 1, "gas": 21_000, "gasPrice": GWEI}
        node.mine(decoded(ETHEREUM.sign_transaction(earlier).raw_transaction.to_0x_hex()))
        with node.mining(0.05):
            yield node


def test_the_page_leads_from_a_keystore_to_a_mined_payment_under_a_daily_limit(trial, instance, base):
    trial.write("keystore.json", Account.encrypt(SECRET, "open up", iterations=2**12))
    trial.write("password.txt", "open up\n")
    commands = marked_commands("docs/guides/import.md", instance.url)
    assert "jq" not in commands and "{" not in commands
    shown = trial.run(instance.url, f"NODE={base.url}\n{commands}").stdout
    _, paid = base.mined()
    assert (paid.sender, paid.to, paid.signed.chain_id) == (ETHEREUM.address.lower(), USDC.lower(), BASE)
    assert f'"invoice-4711" is mined, as transaction {paid.hash}' in shown and "17500 USDC left" in shown, shown
    assert shown.count(ETHEREUM.address) >= 2, "the import and the list show the address"
    with base.lock:
        assert int.from_bytes(base.chain.call(USDC, call_data("balanceOf(address)", NORTHWIND)).output) == 2500 * DOLLAR

    def forecast(amount):
        trial.write("list.csv", f"id,to,amount\nnext,Northwind,{amount} USDC\n")
        ran = trial.run(instance.url, f"renclave send --file list.csv --dry-run --node {base.url} --wallet hot "
                                      "--caller payouts.pem")
        return ran.stdout + ran.stderr

    assert ["approv" in forecast(amount) for amount in (17_500, 17_501)] == [False, True]
