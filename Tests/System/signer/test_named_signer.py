# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""The signer and `renclave send` with names and imported keys."""

import json

import pytest
from approvers import Office
from eth_account import Account
from eth_account.messages import encode_defunct
from evm import DOLLAR, ETHER, compiled
from named_wallets import create, import_key
from signer_process import running_signer
from solders.keypair import Keypair
from tronpy.keys import PrivateKey

OLD, SOL, TRX = Account.from_key(b"\x11" * 32), Keypair.from_seed(b"\x22" * 32), PrivateKey(b"\x33" * 32)
FEES, ANN = {"name": "fees", "seed_type": "cold", "seed_data": "1"}, "0x" + "11" * 20
HELLO = {"chain": "ethereum", "message": "hello"}


class NamedWallets(Office):
    """Every wallet may sign messages. Only `old` and `fees` may pay."""

    def __init__(self, bench, chain):
        super().__init__(bench.members, bench.instance)
        self.chain, self.minter = chain, {"from": chain.eth.accounts[0]}
        code = chain.eth.contract(**compiled("token"))
        receipt = chain.eth.get_transaction_receipt(code.constructor().transact(self.minter))
        self.token = chain.eth.contract(receipt.contractAddress, abi=code.abi)
        self.hot, self.cold = create(self.trial, "hot"), create(self.trial, "cold")
        self.others = [FEES, import_key(self.trial, "old", OLD.key, "ethereum"),
                       import_key(self.trial, "sol", SOL.secret(), "solana"),
                       import_key(self.trial, "trx", TRX.to_bytes(), "tron")]
        self.load(self.hot, self.cold)

    def load(self, *wallets):
        place = {"chain": "ethereum", "chain_id": self.chain.id}
        paying = {"callers": ["payouts"], "wallets": ["old", "fees"], "chain": "ethereum",
                  "chain_ids": [self.chain.id], "max_fee": "0.1 ETH"}
        dollars = paying | {"contract": "USDC", "method": "transfer(address,uint256)"}
        messages = [{"name": chain, "callers": ["payouts"], "wallets": names, "chain": chain, "allows": ["message"]}
                    for chain, names in (("ethereum", ["hot", "cold", "old", "fees"]), ("solana", ["sol"]),
                                         ("tron", ["trx"]))]
        self.members.write(
            paying | {"name": "ether", "max_value": "1 ETH"}, dollars | {"name": "dollars", "budgets": ["daily"]},
            dollars | {"name": "others", "callers": ["slow"], "budgets": ["theirs"]}, *messages,
            wallets=[*wallets, *self.others],
            budgets=[{"name": name, "limit": "100 USDC", "window": "24h"} for name in ("daily", "theirs")],
            assets=[place | {"symbol": "ETH"},
                    place | {"symbol": "USDC", "contract": self.token.address, "decimals": 6}])
        self.members.load_file(self.instance)

    def signer(self, *arguments, gateway=None):
        return running_signer(self.trial, gateway or self.instance.url, "--caller", "payouts.pem", *arguments)

    def run(self, words, code=0):
        return self.trial.run(self.instance.url, f"renclave {words} --caller payouts.pem", code)

    def address(self, wallet):
        return self.run(f"wallet address {wallet} --chain ethereum").stdout.strip()

    def fund(self, address):
        with self.chain.lock:
            self.chain.fund(address)
            self.token.functions.mint(address, 1000 * DOLLAR).transact(self.minter)


@pytest.fixture(scope="module")
def office(bench, chain):
    return NamedWallets(bench, chain)


@pytest.fixture(scope="module")
def mixed(office, hostile):
    """`fees` is given by its type and data, and `trx` by its file."""
    with office.signer("sol", "old", "hot", "trx.wallet", "--type", "cold", "--data", "1", "--count", "2",
                     gateway=hostile.url) as signer:
        yield signer


def signer_of(signature):
    return Account.recover_message(encode_defunct(text="hello"), signature=bytes.fromhex(signature.removeprefix("0x")))


def test_an_imported_key_is_one_account_for_json_rpc_and_web3signer(office, mixed):
    accounts = mixed.result("eth_accounts")
    assert accounts[:2] == [OLD.address, office.address("hot.wallet")] and len(accounts) == 5
    assert signer_of(mixed.result("personal_sign", "0x" + b"hello".hex(), OLD.address)) == OLD.address
    fields = {"chainId": office.chain.id, "nonce": 0, "to": ANN, "value": 1, "gas": 21000, "gasPrice": 1}
    expected = OLD.sign_transaction(fields)
    call = {"jsonrpc": "2.0", "id": 1, "method": "eth_signTransaction", "params": [fields | {"from": OLD.address}]}
    assert [each["result"] for each in mixed.ask("", [call, call])[1]] == [expected.raw_transaction.to_0x_hex()] * 2
    assert mixed.ask("api/v1/eth1/publicKeys")[1][0] == OLD._key_obj.public_key.to_hex()


def test_a_body_without_a_wallet_gets_the_first_that_has_keys_for_its_chain(office, mixed):
    assert mixed.ask("derive-address", {})[1]["address"] == str(SOL.pubkey())
    assert mixed.ask("derive-address", {"chain": "ethereum"})[1]["address"] == OLD.address
    assert "xpub" in mixed.ask("derive-account", {"chain": "bitcoin"})[1]
    on_solana = HELLO | {"chain": "solana"}
    alone = mixed.ask("sign", on_solana)[1]["signature"]
    assert alone.removeprefix("0x") == bytes(SOL.sign_message(b"hello")).hex()
    first, second = mixed.ask("sign/batch", {"requests": [on_solana, HELLO]})[1]["results"]
    assert (first["signature"], signer_of(second["signature"])) == (alone, OLD.address)
    assert mixed.ask("sign", HELLO | {"path": "m/44'/60'/0'/0/0"})[1]["reason"] == "not_supported"


def test_a_client_gets_by_name_only_the_wallets_of_the_signer(office, mixed, gateway):
    hot, tron = office.address("hot.wallet"), TRX.public_key.to_base58check_address()
    assert signer_of(mixed.ask("sign", HELLO | {"wallet_name": "hot"})[1]["signature"]) == hot
    assert mixed.ask("sign", HELLO | {"wallet_name": "trx", "chain": "tron"})[1]["address"] == tron
    fees = mixed.ask("derive-address", {"wallet_name": "fees", "chain": "ethereum"})[1]
    assert fees["address"] == office.address("fees")
    requests = [HELLO, HELLO | {"wallet_name": "old"}, HELLO | {"wallet_name": "cold"}]
    *signed, refused = mixed.ask("sign/batch", {"wallet_name": "hot", "requests": requests})[1]["results"]
    assert [signer_of(each["signature"]) for each in signed] == [hot, OLD.address]
    assert (refused["reason"], refused["field"]) == ("bad_wallet", "wallet_name")
    for path, body in ("sign", HELLO), ("derive-address", {"chain": "tron"}), ("sign/batch", {"requests": [HELLO]}):
        assert mixed.ask(path, body | {"wallet_name": "cold"})[1]["reason"] == "bad_wallet"
        assert mixed.ask(path, body | {"wallet_name": "hot", "passphrase": "x"})[1]["reason"] == "unknown_field"
    assert mixed.ask("wallets/address", {"wallet_name": "cold", "chain": "tron"})[0] == 404
    assert "wallet_name" not in repr(gateway.bodies) and office.cold["wallet"] not in repr(gateway.bodies)


def test_the_signature_of_another_wallet_is_caught_for_a_name(mixed, gateway):
    other = mixed.ask("sign", HELLO | {"wallet_name": "hot"})[1]
    gateway.changes["/sign"] = lambda _: other
    assert mixed.ask("sign", HELLO | {"wallet_name": "old"})[1]["reason"] == "forged_answer"


def test_a_running_signer_keeps_its_wallet_when_the_name_moves(office, stack):
    signer, first = stack.enter_context(office.signer("hot")), office.address("hot.wallet")
    stack.callback(office.load, office.hot, office.cold)
    office.load(office.cold | {"name": "hot"}, office.hot | {"name": "cold"})
    assert office.address("hot") == office.address("cold.wallet")
    assert signer.result("eth_accounts") == [first]
    for source in {}, {"wallet_name": "hot"}:
        assert signer.ask("derive-address", source | {"chain": "ethereum"})[1]["address"] == first
        assert signer_of(signer.ask("sign", source | HELLO)[1]["signature"]) == first


def test_a_signer_with_only_a_solana_key_has_no_accounts_and_takes_no_node(office):
    with office.signer("sol.wallet") as signer:
        assert signer.result("eth_accounts") == signer.ask("api/v1/eth1/publicKeys")[1] == []
        assert signer.ask("derive-address", {"chain": "solana"})[1]["address"] == str(SOL.pubkey())
        assert signer.ask("sign", HELLO)[1]["reason"] == "not_supported"
    start = "signer --listen 127.0.0.1:0"
    assert "key for ethereum" in office.run(f"{start} sol --node {office.chain.url}", 1).stderr
    assert "no derivation paths" in office.run(f"{start} old --count 2", 1).stderr


def test_send_pays_a_coin_and_a_token_with_a_named_key_and_its_budget_falls(office, mixed):
    def left():
        return {budget["name"]: budget["left"] for budget in mixed.ask("budgets")[1]["budgets"]}

    office.fund(OLD.address)
    assert left() == {"daily": "100 USDC"}
    own = f"--to {ANN} --node {office.chain.url} --wallet old --state journal --confirmations 1 --yes"
    office.run(f"send 0.5 ETH --id coin {own}")
    office.run(f"send 60 USDC --id token {own}")
    assert "doesn't have enough left" in office.run(f"send 60 USDC --id more {own}", 1).stderr
    with office.chain.lock:
        assert office.chain.eth.get_balance(ANN) == ETHER // 2
        assert office.token.functions.balanceOf(ANN).call(office.minter) == 60 * DOLLAR
    assert left() == {"daily": "40 USDC"}


def test_the_forecast_knows_named_derived_and_imported_wallets(office, folder):
    office.trial.write("bare", json.loads((office.trial.folder / "old.wallet").read_text())["wallet"])
    with office.signer("bare", "fees", "hot", "--type", "cold", "--data", "2", "--node", office.chain.url, "--state",
                     str(folder)) as signer:
        rows = [{"id": "a", "to": ANN, "amount": "0.1 ETH"}]
        checks = [signer.ask("payments/check", {"from": each, "payments": rows})[1]
                  for each in signer.result("eth_accounts")]
    assert [each["payments"][0]["forecast"] for each in checks] == ["permitted"] * 2 + ["not_permitted"] * 2
