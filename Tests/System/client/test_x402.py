# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""The stock x402 client buys from a seller over HTTP until the budget refuses. A chain settles each purchase."""

import base64
import http.server
import json
import struct

import pytest
import solders.rpc.requests
from client_trial import marked_code
from eth_account import Account
from eth_account.messages import encode_typed_data
from evm import compiled, parts
from http_double import JSONServer
from instances import ROOT
from renclave_client import NotPermitted, OverBudget, Signer
from renclave_client.x402 import EvmSigner, SolanaSigner
from signer_process import run_with_client, running_signer
from solders.account import Account as SolanaAccount
from solders.keypair import Keypair
from solders.litesvm import LiteSVM
from solders.message import to_bytes_versioned
from solders.pubkey import Pubkey
from solders.token.associated import get_associated_token_address
from solders.transaction import VersionedTransaction
from solders.transaction_metadata import TransactionMetadata
from web3 import EthereumTesterProvider, Web3
from x402 import x402ClientSync
from x402.http import utils
from x402.http.clients import x402_requests
from x402.http.clients.requests import PaymentError
from x402.mechanisms.evm.exact import register_exact_evm_client
from x402.schemas import PaymentRequired, PaymentRequirements

EXAMPLE = json.loads((ROOT / "examples/rules/x402-agent.json").read_text())
USDC, BASE, SHOP, PRICE = EXAMPLE["assets"][0]["contract"], 8453, Web3.to_checksum_address("5e" * 20), 250_000
MINT = Pubkey.from_string("EPjFWdd5AufqSSqeM2qN1xzybapC8G4wEGGkZwyTDt1v")
TOKEN_PROGRAM = Pubkey.from_string("TokenkegQfeZyiNwAJbNbGKPFXCWuBvf9Ss623VQ5DA")


class Seller(JSONServer):
    """It demands its `terms`, and answers once settle(payload) has returned."""

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            if payment := self.headers.get("PAYMENT-SIGNATURE"):
                self.server.settle(utils.decode_payment_signature_header(payment).payload)
                self.send_response(200)
            else:
                self.send_response(402)
                self.send_header("PAYMENT-REQUIRED", utils.encode_payment_required_header(
                    PaymentRequired(accepts=[self.server.terms])))
            self.end_headers()
            self.wfile.write(b"sunny" if payment else b"{}")

        def log_message(self, *_):
            pass

    def __init__(self, settle, **terms):
        super().__init__()
        self.settle = settle
        self.terms = PaymentRequirements(scheme="exact", amount=str(PRICE), max_timeout_seconds=300, **terms)


class Base:
    """py-evm with Base's id, and a token at the address of its USDC."""

    def __init__(self, buyer):
        provider = EthereumTesterProvider()
        chain = provider.ethereum_tester.backend.chain
        chain.chain_id = BASE
        state = chain.get_vm().state
        code = compiled("authorized")
        self.eth = Web3(provider).eth
        state.set_code(bytes.fromhex(USDC[2:]), self.eth.call({"data": code["bytecode"]}))
        state.persist()
        chain.header = chain.header.copy(state_root=state.state_root)
        chain.mine_block()
        self.eth.default_account = self.eth.accounts[0]
        self.token = self.eth.contract(USDC, abi=code["abi"]).functions
        self.token.mint(buyer, 100 * PRICE).transact()

    def settle(self, payload):
        terms = payload["authorization"]
        numbers = (int(terms[name]) for name in ("value", "validAfter", "validBefore"))
        self.token.transferWithAuthorization(
            terms["from"], terms["to"], *numbers, terms["nonce"], *parts(payload["signature"])).transact()


class Cluster(JSONServer):
    """LiteSVM with a mint at the address of USDC, behind the two calls that the client makes."""

    def __init__(self, buyer):
        super().__init__()
        self.svm, self.facilitator, self.shop = LiteSVM(), Keypair(), Pubkey(b"\5" * 32)
        self.svm.airdrop(self.facilitator.pubkey(), 10**9)
        self.svm.set_account(MINT, SolanaAccount(10**9, bytes(44) + b"\6\1" + bytes(36), TOKEN_PROGRAM))
        for owner, amount in (Pubkey.from_string(buyer), 100 * PRICE), (self.shop, 0):
            data = bytes(MINT) + bytes(owner) + struct.pack("<Q", amount) + bytes(36) + b"\1" + bytes(56)
            self.svm.set_account(get_associated_token_address(owner, MINT), SolanaAccount(10**9, data, TOKEN_PROGRAM))
        self.values = {
            "getLatestBlockhash": {"blockhash": str(self.svm.latest_blockhash()), "lastValidBlockHeight": 1},
            "getAccountInfo": {"data": [base64.b64encode(self.svm.get_account(MINT).data).decode(), "base64"],
                               "owner": str(TOKEN_PROGRAM), "lamports": 1, "executable": False, "rentEpoch": 0}}

    def answer(self, _method, _path, _headers, body):
        call = json.loads(body)
        result = {"context": {"slot": 1}, "value": self.values[call["method"]]}
        return 200, json.dumps({"jsonrpc": "2.0", "id": call["id"], "result": result}).encode()

    def settle(self, payload):
        self.last = VersionedTransaction.from_bytes(base64.b64decode(payload["transaction"]))
        fee = self.facilitator.sign_message(to_bytes_versioned(self.last.message))
        outcome = self.svm.send_transaction(
            VersionedTransaction.populate(self.last.message, [fee, self.last.signatures[1]]))
        assert isinstance(outcome, TransactionMetadata), outcome

    def earned(self):
        return int.from_bytes(self.svm.get_account(get_associated_token_address(self.shop, MINT)).data[64:72], "little")


@pytest.fixture
def agent(trial, instance, members, stack):
    """agent(rule, assets) is a signer without a node, whose budget is enough for three purchases."""
    def agent(rule, assets):
        budgets = [EXAMPLE["budgets"][0] | {"limit": "0.8 USDC"}]
        members.load_with_grant(instance, rule | {"callers": ["payouts"]}, assets=assets, budgets=budgets)
        return stack.enter_context(
            running_signer(trial, instance.url, "--type", "agent", "--data", "1", "--caller", "payouts.pem"))

    return agent


def refusal_of_purchase(session, seller):
    with pytest.raises(PaymentError) as raised:
        session.get(seller.url)
    return raised.value.__cause__


def test_the_client_buys_on_an_evm_chain_until_the_budget_refuses(agent, trial, stack):
    running = agent(EXAMPLE["rules"][0], EXAMPLE["assets"])
    signer = Signer(running.url)
    chain = Base(signer.address())
    seller = stack.enter_context(Seller(chain.settle, network=f"eip155:{BASE}", asset=USDC, pay_to=SHOP,
                                        extra={"name": "USD Coin", "version": "2"}).running())
    trial.write("page.py", marked_code("docs/guides/x402.md").replace("https://seller.example", seller.url))
    assert run_with_client(trial, running, "page.py") == "sunny\n"

    session = x402_requests(register_exact_evm_client(x402ClientSync(), EvmSigner(signer)))
    assert [session.get(seller.url).text for _ in range(2)] == ["sunny"] * 2
    refusal = refusal_of_purchase(session, seller)
    assert isinstance(refusal, OverBudget) and refusal.left == "0.05 USDC"
    seller.terms.max_timeout_seconds = 100 * 365 * 86_400
    assert 'See the rule\'s "max_lifetime" field.' in str(refusal_of_purchase(session, seller))
    seller.terms.max_timeout_seconds, seller.terms.amount = 300, str(PRICE + 1)
    assert isinstance(refusal_of_purchase(session, seller), NotPermitted)
    assert chain.token.balanceOf(SHOP).call() == 3 * PRICE
    assert [budget.left for budget in signer.budgets()] == ["0.05 USDC"]


def test_the_client_signs_for_permit2_as_it_does_with_a_private_key(agent):
    class Recorder(EvmSigner):
        def sign_typed_data(self, domain, types, primary_type, message):
            structs = {name: [vars(field) for field in fields] for name, fields in types.items()}
            self.content = encode_typed_data(domain, structs, message)
            return super().sign_typed_data(domain, types, primary_type, message)

    rule = EXAMPLE["rules"][1] | {"to": [SHOP]}
    signer = Recorder(Signer(agent(rule, EXAMPLE["assets"]).url))
    terms = PaymentRequirements(scheme="exact", network=f"eip155:{BASE}", asset=USDC, amount=str(PRICE), pay_to=SHOP,
                                max_timeout_seconds=300, extra={"assetTransferMethod": "permit2"})
    client = register_exact_evm_client(x402ClientSync(), signer)
    payload = client.create_payment_payload(PaymentRequired(accepts=[terms])).payload
    assert Account.recover_message(signer.content, signature=payload["signature"]) == signer.address
    terms.pay_to = USDC
    with pytest.raises(NotPermitted, match='See the rule\'s "to" field'):
        client.create_payment_payload(PaymentRequired(accepts=[terms]))


@pytest.mark.filterwarnings("ignore:Client is deprecated")  # x402's own use of solana
def test_the_client_buys_on_solana_until_the_budget_refuses(agent, stack, monkeypatch):
    # x402's release of solana imports a request that it never makes here. Our solders, with the newer runtime that the
    # tests of rules need, lacks it.
    monkeypatch.setattr(solders.rpc.requests, "GetStakeActivation", object, raising=False)
    from x402.mechanisms.svm.exact import register_exact_svm_client

    rule = json.loads((ROOT / "docs/guides/x402.md").read_text().split("```json")[-1].split("```")[0])
    assets = [{"symbol": "USDC", "chain": "solana", "contract": str(MINT), "decimals": 6}]
    signer = SolanaSigner(Signer(agent(rule, assets).url))
    cluster = stack.enter_context(Cluster(signer.address).running())
    seller = stack.enter_context(Seller(
        cluster.settle, network="solana:5eykt4UsFv8P8NJdTREpY1vzqKqZKvdp", asset=str(MINT), pay_to=str(cluster.shop),
        extra={"feePayer": str(cluster.facilitator.pubkey())}).running())
    session = x402_requests(register_exact_svm_client(x402ClientSync(), signer, rpc_url=cluster.url))
    assert [session.get(seller.url).text for _ in range(3)] == ["sunny"] * 3
    assert isinstance(refusal_of_purchase(session, seller), OverBudget)
    assert cluster.earned() == 3 * PRICE
    unsigned = VersionedTransaction.populate(cluster.last.message, [cluster.last.signatures[0]] * 2)
    assert signer.sign_transaction(unsigned) == cluster.last
