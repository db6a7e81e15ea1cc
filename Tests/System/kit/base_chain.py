# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""py-evm with Base's ID, and a token at the address of its USDC."""

import contextlib

import evm_chain
import geth_node
import geth_pool
from evm import DOLLAR, ETHER, compiled
from evm_chain import GWEI, decoded, unhex
from imported_keys import ETHEREUM
from payer import call_data

BASE, USDC = 8453, "0x833589fCD6eDb6E08f4c7C32D4f71b54bdA02913"
NORTHWIND = "0x52908400098527886E0F7030069857D2E4169EE7"


@contextlib.contextmanager
def base_node(monkeypatch):
    """The old key has dollars and ether, and has paid before."""
    for module in evm_chain, geth_node, geth_pool:
        monkeypatch.setattr(module, "CHAIN_ID", BASE)
    with geth_node.GethNode().running() as node:
        chain = node.chain
        node.tip, chain.base_fee = GWEI // 1000, GWEI // 100
        node.set_balance(ETHEREUM.address, ETHER)
        with chain.edited() as state:
            state.set_code(unhex(USDC), chain.call(USDC, b"", code=unhex(compiled("token")["bytecode"])).output)
        mint_dollars(node, 50_000)
        earlier = {"chainId": BASE, "nonce": 0, "to": NORTHWIND, "value": 1, "gas": 21_000, "gasPrice": GWEI}
        node.mine(decoded(ETHEREUM.sign_transaction(earlier).raw_transaction.to_0x_hex()))
        with node.mining(0.05, on_demand=True):
            yield node


def mint_dollars(node: geth_node.GethNode, dollars: int) -> None:
    with node.lock, node.chain.edited() as state:
        node.chain.call(USDC, call_data("mint(address,uint256)", ETHEREUM.address, dollars * DOLLAR), state=state)


def dollar_payment(to: str, dollars: int, nonce: int = 0) -> dict:
    """An unsigned transfer of whole USDC."""
    return {"chainId": BASE, "nonce": nonce, "to": USDC, "value": 0, "gas": 100_000, "gasPrice": GWEI // 10,
            "data": f"0x{call_data('transfer(address,uint256)', to, dollars * DOLLAR).hex()}"}


def dollars_of(node: geth_node.GethNode, address: str) -> float:
    with node.lock:
        return int.from_bytes(node.chain.call(USDC, call_data("balanceOf(address)", address)).output) / DOLLAR
