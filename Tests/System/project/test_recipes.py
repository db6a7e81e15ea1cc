# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""A reader follows each page of docs/recipes on one trial. The chain's own code then checks what was signed.

A comment above a block of a page says what the reader does with it:

    <!-- run -->        types it, and it succeeds
    <!-- run funded --> first funds the address in the file "address", on the node in NODE
    <!-- refused -->    types it, and its last command ends with the status 1
    <!-- save NAME -->  saves it as a file
    <!-- output -->     sees it after the block before. "…" stands for any text, and line breaks do not count
    <!-- rules NAME --> finds these fields in examples/rules/NAME.json
"""

import contextlib
import json
import os
import re
import signal
import subprocess

import pytest
from embit import ec, script
from embit.psbt import PSBT
from embit.transaction import Transaction
from evm import DOLLAR, ETHER, NOBODY, Chain, compiled, parts
from evm_chain import decoded, unhex
from geth_node import GethNode
from instances import ROOT
from payer import call_data
from safe_eth.eth.contracts import get_multi_send_call_only_V1_4_1_contract, get_safe_V1_4_1_contract
from solana_cluster import SOL
from solana_node import SolanaNode
from tron_account import USDT
from tron_node import TronNode

BLOCK = re.compile(r"<!-- (run|refused|save|output|rules) ?(\S*) -->\n+```\w+\n(.*?)```", re.DOTALL)
USDC, BASE_USDC = "0xA0b86991c6218b36c1d19D4a2e9Eb0cE3606eB48", "0x833589fCD6eDb6E08f4c7C32D4f71b54bdA02913"
ANN, BEN, SELLER = ("0x" + digit * 40 for digit in "245")


def blocks(page):
    text = (ROOT / f"docs/recipes/{page}.md").read_text()
    found = BLOCK.findall(text)
    assert len(found) == text.count("<!--"), "a comment marks no block"
    return found


def fits(shown, printed):
    pieces = " ".join(shown.split()).split("…")
    return re.fullmatch(".*".join(re.escape(piece.strip()) for piece in pieces), " ".join(printed.split()))


class Reader:
    """Has one shell in an empty folder."""

    def __init__(self, shared, folder):
        self.folder = folder
        self.environment = shared.environment(shared.instance.url) | {
            "EXAMPLES": str(ROOT / "examples/rules"), "PYTHONPATH": str(ROOT / "clients/python/src"),
            "PYTHONDONTWRITEBYTECODE": "1"}

    def follow(self, page, fund=None):
        commands, shown = [], {}
        for mark, name, text in blocks("index") + blocks(page):
            if mark == "save":
                (self.folder / name).write_text(text)
            elif mark == "rules":
                example = json.loads((ROOT / f"examples/rules/{name}.json").read_text())
                assert example | json.loads(text) == example
            elif mark == "output":
                shown[len(commands) - 1] = text
            else:
                body = text if mark == "run" else f"set +e\n(set -e\n{text})\nstatus=$?\nset -e\n[[ $status == 1 ]]\n"
                pause = "echo; read -r\n" if name == "funded" else ""
                commands.append(f"{pause}{{\n{body}}} </dev/null >{len(commands)}.printed 2>&1\n")
        status = self.type("".join(commands), fund)
        assert status == 0, self.read(f"{len([*self.folder.glob('*.printed')]) - 1}.printed")
        for number, text in shown.items():
            printed = self.read(f"{number}.printed")
            assert fits(text, printed), f"The page shows:\n{text}\nBut the reader sees:\n{printed}"

    def type(self, commands, fund):
        """The shell has its own process group, so that a signer ends also if the page fails."""
        with subprocess.Popen(["bash", "-euo", "pipefail", "-c", commands], cwd=self.folder, env=self.environment,
                              stdin=subprocess.PIPE, stdout=subprocess.PIPE, process_group=0) as shell:
            try:
                if fund and shell.stdout.readline():
                    fund(self.read("address"))
                    shell.stdin.write(b"\n")
                shell.stdin.close()
                return shell.wait()
            finally:
                with contextlib.suppress(ProcessLookupError):
                    os.killpg(shell.pid, signal.SIGTERM)

    def follow_with_node(self, page, node, fund, block_seconds):
        self.environment["NODE"] = node.url
        with node.running(), node.mining(block_seconds):
            self.follow(page, fund)

    def read(self, name):
        return (self.folder / name).read_text().strip()


@pytest.fixture(scope="module")
def shared(share, development_ceremony):
    """Each recipe replaces the rules, and has budgets with its own names."""
    return share(development_ceremony)


@pytest.fixture
def reader(shared, folder):
    return Reader(shared, folder)


def token_at(chain, address, holder, contract="token"):
    chain.install(address, compiled(contract)["bytecode"])
    token = chain.eth.contract(address, abi=compiled(contract)["abi"]).functions
    token.mint(holder, 10**6 * DOLLAR).transact()
    return token


def test_the_payment_service_pays_ether_and_dollars(reader, monkeypatch):
    for module in "evm_chain", "geth_pool", "geth_node":
        monkeypatch.setattr(f"{module}.CHAIN_ID", 1)
    node = GethNode()
    chain = node.chain

    def fund(address):
        node.set_balance(address, 10 * ETHER)
        with node.lock, chain.edited() as state:
            state.set_code(unhex(USDC), chain.call(USDC, b"", code=unhex(compiled("token")["bytecode"])).output)
            chain.call(USDC, call_data("mint(address,uint256)", address, 10**6 * DOLLAR), state=state).raise_if_error()

    reader.follow_with_node("payment-service", node, fund, 0.25)
    dollars = int.from_bytes(chain.call(USDC, call_data("balanceOf(address)", ANN)).output)
    assert (chain.balance(ANN), dollars) == (ETHER // 10, 5250 * DOLLAR)


def test_the_real_safe_executes_a_payment_and_a_batch(reader):
    reader.follow("safe-treasury")
    chain, address = Chain(reader.read("address"), 1), "0x" + "11" * 20
    code = get_safe_V1_4_1_contract(chain.web3)
    chain.install(address, code.bytecode)
    chain.install("0x9641d764fc13c8B624c04430C7356C1C7C8102e2",
                  get_multi_send_call_only_V1_4_1_contract(chain.web3).bytecode)
    safe, token = chain.eth.contract(address, abi=code.abi).functions, token_at(chain, USDC, address)
    safe.setup([chain.owner], 1, NOBODY, b"", NOBODY, NOBODY, 0, NOBODY).transact()
    chain.fund(address)
    for name in "ether", "payroll":
        *fields, _nonce = json.loads(reader.read(f"{name}.json"))["message"].values()
        safe.execTransaction(*fields, bytes.fromhex(reader.read(f"{name}.signed").removeprefix("0x"))).transact()
    assert chain.eth.get_balance(ANN) == ETHER
    assert [token.balanceOf(each).call() for each in (ANN, BEN)] == [4200 * DOLLAR, 3800 * DOLLAR]


def test_a_seller_collects_what_the_agent_has_signed(reader):
    reader.follow("agent")
    payload = json.loads(reader.read("payment.json"))
    terms = payload["authorization"]
    token = token_at(Chain(terms["from"], 8453), BASE_USDC, terms["from"], "authorized")
    numbers = (int(terms[name]) for name in ("value", "validAfter", "validBefore"))
    token.transferWithAuthorization(
        terms["from"], terms["to"], *numbers, terms["nonce"], *parts(payload["signature"])).transact()
    assert token.balanceOf(SELLER).call() == DOLLAR // 10


def test_the_batcher_gets_a_transaction_with_blobs(reader):
    reader.follow("rollup")
    batch = decoded(reader.read("batch.signed"))
    assert (batch.sender, batch.to, batch.value) == (reader.read("address").lower(), "0xff" + "00" * 18 + "42", 0)
    assert len(batch.signed.blob_versioned_hashes) == 1


def test_the_witnesses_of_the_withdrawals_in_bitcoin_are_valid(reader):
    reader.follow("bitcoin")
    for name in "small", "large":
        psbt = PSBT.from_string(reader.read(f"{name}.psbt"))
        signed = Transaction.from_string(reader.read(f"{name}.signed"))
        signature, key = signed.vin[0].witness.items
        key, coin = ec.PublicKey.parse(key), psbt.utxo(0)
        assert signed.txid() == psbt.tx.txid() and script.p2wpkh(key) == coin.script_pubkey and signature[-1] == 1
        assert key.verify(ec.Signature.parse(signature[:-1]), signed.sighash_segwit(0, script.p2pkh(key), coin.value))


def test_the_creator_on_solana_gets_coins_and_dollars(reader):
    node, creator = SolanaNode(), "LbUiWL3xVV8hTFYBVdbTNrpDo41NKS6o3LHHuDzjfcY"
    node.chain.create_mint()

    def fund(address):
        node.chain.fund(address, 100 * SOL)
        node.chain.give_tokens(address, 10**6 * DOLLAR)

    reader.follow_with_node("solana", node, fund, 0.1)
    assert (node.chain.balance(creator), node.chain.token_balance(creator)) == (SOL // 2, 5250 * DOLLAR)


def test_both_sweeps_on_tron_reach_the_cold_wallet(reader):
    node, cold, trx = TronNode(), "TBXSw8fM4jpQkGc6zZjsVABFpVN7UvXPdV", 10**6

    def fund(address):
        node.fund(address, 120 * trx)
        node.fund_tokens(address, 1300 * DOLLAR)

    reader.follow_with_node("tron", node, fund, 0.25)
    assert (node.balance(cold), node.balance(cold, USDT), len(node.mined())) == (80 * trx, 1200 * DOLLAR, 2)
