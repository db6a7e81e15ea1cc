# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""A reader follows each page of docs/recipes on one trial. The chain's own code then checks what was signed."""

import json

import pytest
from embit import ec, script
from embit.psbt import PSBT
from embit.transaction import Transaction
from evm import DOLLAR, ETHER, NOBODY, Chain, compiled, parts
from evm_chain import decoded, unhex
from geth_node import GethNode
from instances import ROOT
from page_reader import PageReader, fits
from payer import call_data
from safe_eth.eth.contracts import get_multi_send_call_only_V1_4_1_contract, get_safe_V1_4_1_contract
from solana_cluster import SOL
from solana_node import SolanaNode
from tron_account import USDT
from tron_node import TronNode

USDC, BASE_USDC = "0xA0b86991c6218b36c1d19D4a2e9Eb0cE3606eB48", "0x833589fCD6eDb6E08f4c7C32D4f71b54bdA02913"
ANN, BEN, SELLER = ("0x" + digit * 40 for digit in "245")
SOLANA_SELLER, TRX = "QWmroo4YnnMqYW3cnxWkFdaTxGD3P7vMSzwMHGbUzwF", 10**6
SWEEPER_STEALS_AND_SERVICE_PAYS = f"""
renclave send 100 USDT --to TKJebW6SdoJhgkKU13BeKCbrMzT6HeQhJ6 --id theft \
    --wallet hot --node "tron=$TRON_NODE" --yes && exit 1
start_signer hot --caller payouts.pem --node "ethereum=$ETHEREUM_NODE" --require-id
python - <<END
from renclave_client import Signer
signer = Signer()
signer.pay("250 USDC", to="{ANN}", id="payout-1002")
next(each for each in signer.follow_events() if each.type == "payment.mined" and each.data.id == "payout-1002")
END
renclave budget show
"""
BATCHER_BUMPS_AND_STEALS = f"""
wait "$SIGNER_PID" || true
start_signer --type batcher --data 1 --chain-id 1
jq '.maxFeePerGas *= 2 | .maxPriorityFeePerGas *= 2 | .maxFeePerBlobGas *= 2' batch.json | sign
renclave budget show
jq '.nonce = 1 | .to = "{SELLER}" | .value = 1 | del(.blobVersionedHashes, .maxFeePerBlobGas)' batch.json | sign
"""


@pytest.fixture(scope="module")
def shared(share, development_ceremony):
    """Each recipe replaces the rules, and has budgets with its own names."""
    return share(development_ceremony)


@pytest.fixture
def reader(shared, folder):
    return PageReader(folder, shared.environment(shared.instance.url) | {
        "RECIPES": str(ROOT / "examples/recipes"),
        "PYTHONPATH": str(ROOT / "clients/python/src"), "PYTHONDONTWRITEBYTECODE": "1"})


def token_at(chain, address, holder, contract="token"):
    chain.install(address, compiled(contract)["bytecode"])
    token = chain.eth.contract(address, abi=compiled(contract)["abi"]).functions
    token.mint(holder, 10**6 * DOLLAR).transact()
    return token


def test_the_payment_service_pays_on_ethereum_and_solana_and_sweeps_on_tron(reader, stack, monkeypatch):
    for module in "evm_chain", "geth_pool", "geth_node":
        monkeypatch.setattr(f"{module}.CHAIN_ID", 1)
    ethereum, solana, tron = GethNode(), SolanaNode(), TronNode()
    chain = ethereum.chain
    solana.chain.create_mint()
    for name, node in {"ETHEREUM": ethereum, "SOLANA": solana, "TRON": tron}.items():
        stack.enter_context(node.running())
        reader.environment[f"{name}_NODE"] = node.url

    def fund_on_ethereum(address):
        ethereum.set_balance(address, 10 * ETHER)
        with ethereum.lock, chain.edited() as state:
            state.set_code(unhex(USDC), chain.call(USDC, b"", code=unhex(compiled("token")["bytecode"])).output)
            chain.call(USDC, call_data("mint(address,uint256)", address, 10**6 * DOLLAR), state=state).raise_if_error()
        stack.enter_context(ethereum.mining(0.25, on_demand=True))

    def fund_on_solana(address):
        solana.chain.fund(address, 100 * SOL)
        solana.chain.give_tokens(address, 10**6 * DOLLAR)
        stack.enter_context(solana.mining(0.1, on_demand=True))

    def fund_on_tron(address):
        tron.fund(address, 500 * TRX)
        tron.fund_tokens(reader.read("deposit-address"), 1200 * DOLLAR)
        stack.enter_context(tron.mining(0.25, on_demand=True))

    shown = reader.follow("recipes/index", "recipes/payment-service", afterward=SWEEPER_STEALS_AND_SERVICE_PAYS,
                          funders=[fund_on_ethereum, fund_on_solana, fund_on_tron])
    assert fits("… In total at most 0.3 ETH … plus 20,000 USDC … plus 5 ETH per 24h …", shown)
    assert fits("… No rule covers this transfer … 19,750 USDC left …", shown)
    stack.close()
    dollars = int.from_bytes(chain.call(USDC, call_data("balanceOf(address)", ANN)).output)
    assert (chain.balance(ANN), dollars) == (ETHER // 10, 50_250 * DOLLAR)
    assert (solana.chain.balance(SOLANA_SELLER), solana.chain.token_balance(SOLANA_SELLER)) == (SOL // 2, 250 * DOLLAR)
    assert [tron.balance(reader.read(name), USDT) for name in ("deposit-address", "address")] == [0, 1200 * DOLLAR]
    assert len(tron.mined()) == 2, "the top-up and the sweep"


def test_the_real_safe_executes_a_payment_and_a_batch(reader):
    shown = reader.follow("recipes/index", "recipes/safe-treasury")
    assert fits("… Total 8,000 USDC … Call 3 of the batch … In total at most 10 ETH per 7d … no limit …", shown)
    assert "inbox approve" not in shown.partition("Call 3 of the batch")[2], "no one can approve the padded batch"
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
    shown = reader.follow("recipes/index", "recipes/agent")
    assert fits("… 24.9… USDC left … NotPermitted … max_amount … In total at most 25 USDC per 24h …", shown)
    payload = json.loads(reader.read("payment.json"))
    terms = payload["authorization"]
    token = token_at(Chain(terms["from"], 8453), BASE_USDC, terms["from"], "authorized")
    numbers = (int(terms[name]) for name in ("value", "validAfter", "validBefore"))
    token.transferWithAuthorization(
        terms["from"], terms["to"], *numbers, terms["nonce"], *parts(payload["signature"])).transact()
    assert token.balanceOf(SELLER).call() == DOLLAR // 10


def test_the_batcher_gets_a_transaction_with_blobs(reader):
    shown = reader.follow("recipes/index", "recipes/rollup", afterward=BATCHER_BUMPS_AND_STEALS)
    assert fits("… 4.99826928 ETH left … at most 5 ETH per 24h … 4.99653856 ETH left … not_permitted …", shown)
    batch = decoded(reader.read("batch.signed"))
    assert (batch.sender, batch.to, batch.value) == (reader.read("address").lower(), "0xff" + "00" * 18 + "42", 0)
    assert len(batch.signed.blob_versioned_hashes) == 1


def test_the_witnesses_of_the_withdrawals_in_bitcoin_are_valid(reader):
    shown = reader.follow("recipes/index", "recipes/bitcoin")
    assert fits("… 0.18998 BTC left … In total at most 0.2 BTC per 24h …", shown)
    for name in "small", "large":
        psbt = PSBT.from_string(reader.read(f"{name}.psbt"))
        signed = Transaction.from_string(reader.read(f"{name}.signed"))
        signature, key = signed.vin[0].witness.items
        key, coin = ec.PublicKey.parse(key), psbt.utxo(0)
        assert signed.txid() == psbt.tx.txid() and script.p2wpkh(key) == coin.script_pubkey and signature[-1] == 1
        assert key.verify(ec.Signature.parse(signature[:-1]), signed.sighash_segwit(0, script.p2pkh(key), coin.value))
