# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Records a real enclave's texts in Tests/Console/texts.json, for the tests of their readers in Node and Swift."""

import base64
import json
import re

from calls import payment
from cosmos_account import CosmosAccount
from cosmpy.crypto.address import Address
from instances import ROOT
from solders.compute_budget import set_compute_unit_limit, set_compute_unit_price
from solders.hash import Hash
from solders.instruction import AccountMeta, Instruction
from solders.message import Message
from solders.pubkey import Pubkey
from solders.token.associated import get_associated_token_address
from tron_account import USDT, TronAccount

USDC, NORTHWIND, STRANGER = "0x833589fCD6eDb6E08f4c7C32D4f71b54bdA02913", "0x" + "33" * 20, "0x" + "44" * 20
CONTOSO, MINT, SOURCE = (Pubkey(bytes([byte] * 32)) for byte in (5, 6, 7))
TOKEN_PROGRAM = Pubkey.from_string("TokenkegQfeZyiNwAJbNbGKPFXCWuBvf9Ss623VQ5DA")
ACCOUNT_PROGRAM = Pubkey.from_string("ATokenGPvbdGVxr1b2hvZbsiqW5xWH25efTNsLJA8knL")
LIKE_CONTOSO = Pubkey.from_string(str(CONTOSO)[:8] + "abababab" + str(CONTOSO)[16:])
ON_TRON = "T9yD14Nj9j7xAB4dbGeiX9h8unkKHxuWwb"
COLD, DEPOSIT = {"seed_type": "vault", "seed_data": "1"}, {"seed_type": "Northwind", "seed_data": "1"}
HOT = {"callers": ["payouts"], "wallets": ["Treasury"]}
BASE, HELD = {"chain": "ethereum", "chain_ids": [8453]}, HOT | {"approvals": 2}
RULES = [
    HOT | BASE | {"name": "suppliers", "contract": "USDC", "method": "transfer(address,uint256)",
                  "max_amount": "10000 USDC", "to": ["Northwind"], "max_fee": "0.001 ETH"},
    HELD | {"name": "coins", "chain": "ethereum"}, HELD | BASE | {"name": "calls", "method": "*"},
    HELD | BASE | {"name": "safe", "allows": ["typed_data"], "contract": "0x" + "5a" * 20, "primary_type": "SafeTx",
                   "also": ["batches"], "max_amount": "100 USDC"},
    HELD | BASE | {"name": "orders", "allows": ["typed_data"], "contract": STRANGER, "primary_type": "Order"},
    HELD | {"name": "noble", "chain": "cosmos", "chain_ids": ["noble-1"], "max_amount": "2000 USDC"},
    HELD | {"name": "solana", "chain": "solana", "max_amount": "2000 USDC", "to": ["Contoso"]}]
# Their words aren't recorded.
LIST_RULES = [HELD | {"name": "anyone", "chain": "solana", "max_amount": "9000 USDC"},
              HELD | {"name": "sol", "chain": "solana"}, HELD | {"name": "trx", "chain": "tron"},
              HELD | {"name": "usdt", "chain": "tron", "contract": "USDT", "method": "transfer(address,uint256)"}]
NAMES = {
    "wallets": [{"name": "Treasury", "seed_type": "hot", "seed_data": "1"}, {"name": "Cold"} | COLD],
    "assets": [{"symbol": "ETH", "chain": "ethereum", "chain_id": 8453},
               {"symbol": "USDT", "chain": "tron", "contract": USDT, "decimals": 6},
               {"symbol": "USDC", "chain": "cosmos", "chain_id": "noble-1", "contract": "uusdc", "decimals": 6},
               {"symbol": "USDC", "chain": "solana", "contract": str(MINT), "decimals": 6},
               {"symbol": "USDC", "chain": "ethereum", "chain_id": 8453, "contract": USDC, "decimals": 6}],
    "addresses": [{"name": "Northwind", "chain": "ethereum", "address": NORTHWIND},
                  {"name": "Contoso", "chain": "solana", "address": str(CONTOSO)}]}


def dollars(amount, to=NORTHWIND, value=0, selector="a9059cbb", memo=b""):
    return payment(value, chainId=8453, to=USDC, data=f"0x{selector}{to[2:]:0>64}{amount * 10**6:064x}{memo.hex()}")


def with_fee_in_tokens(payer):
    noble = CosmosAccount(other=("noble", "noble-1"))
    noble.address = payer
    parts = noble.parts(noble.send(str(Address(bytes(20), "noble")), 10**6, "uusdc"), fee=f"{1000 * 10**6}uusdc")
    parts.auth_info.signer_infos[0].ClearField("public_key")
    return {"chain": "cosmos", "transaction": noble.document(parts)}


def to_token_account(payer):
    keys = [SOURCE, MINT, get_associated_token_address(CONTOSO, MINT), payer]
    transfer = Instruction(TOKEN_PROGRAM, b"\x0c" + (1500 * 10**6).to_bytes(8, "little") + b"\x06",
                           [AccountMeta(key, key == payer, key != MINT) for key in keys])
    message = Message.new_with_blockhash([transfer], payer, Hash.default())
    return {"chain": "solana", "transaction": base64.b64encode(bytes(message)).decode(),
            "flexible": {"id": "invoice-1", "max_fee": "10000"}}


def like_the_signer_on_solana(payer, to, dollars=None):
    """The instructions of SolanaTransfer.swift. Without `dollars`, it pays 1.5 SOL."""
    system, reference, account = Pubkey.default(), Pubkey(bytes([8] * 32)), get_associated_token_address(to, MINT)

    def step(program, data, *keys):
        return Instruction(program, data, [
            AccountMeta(key, key == payer, key in (payer, SOURCE, account if dollars else to)) for key in keys])

    steps = [step(system, b"\2\0\0\0" + (15 * 10**8).to_bytes(8, "little"), payer, to, reference)]
    if dollars:
        steps = [step(ACCOUNT_PROGRAM, b"\1", payer, account, to, MINT, system, TOKEN_PROGRAM),
                 step(TOKEN_PROGRAM, b"\x0c" + (dollars * 10**6).to_bytes(8, "little") + b"\6",
                      SOURCE, MINT, account, payer, reference)]
    message = Message.new_with_blockhash(
        [set_compute_unit_limit(100_000), set_compute_unit_price(1), *steps], payer, Hash.default())
    return {"chain": "solana", "transaction": base64.b64encode(bytes(message)).decode(),
            "flexible": {"id": "invoice-2", "max_fee": "3000000"}}


def rows_of_lists(solana, tron):
    account, flexible = TronAccount(), {"flexible": {"id": "invoice-3", "max_fee": "30000000"}}
    account.address = tron
    return {"SOL": like_the_signer_on_solana(solana, CONTOSO),
            "new token account": like_the_signer_on_solana(solana, CONTOSO, 3000),
            "owner like Contoso": like_the_signer_on_solana(solana, LIKE_CONTOSO, 20),
            "TRX": {"chain": "tron", "transaction": account.payment(ON_TRON, 2_500_000)},
            "USDT": {"chain": "tron", "transaction": account.payment(ON_TRON, 10**8, USDT)} | flexible}


def with_fields(*names):
    return {"chain": "ethereum", "typed_data": {
        "types": {"Order": [{"name": name, "type": "uint256"} for name in names]}, "primaryType": "Order",
        "domain": {"chainId": 8453, "verifyingContract": STRANGER}, "message": dict.fromkeys(names, 1)}}


def test_the_recorded_texts_are_what_the_enclave_writes(own_office, snapshot):
    office = own_office
    office.load(*RULES, **NAMES)

    def address(chain="ethereum", **wallet):
        return office.members.caller(office.instance, **wallet).call("/derive-address", chain=chain)["address"]

    cold, deposit, solana = address(**COLD), address(**DEPOSIT), address("solana")
    noble = str(Address(Address(address("cosmos")), "noble"))
    requests = {
        "token": dollars(125_000), "memo": dollars(50_000, STRANGER, memo=b"Northwind"),
        "look-alike": dollars(9000, STRANGER[:-4] + "3333"), "token and coins": dollars(1, value=10**15),
        "allowance": dollars(7, selector="095ea7b3"), "unknown call": dollars(1, selector="12345678"),
        "unknown chain": payment(10**15, chainId=999_999),
        "own wallet": dollars(20_000, cold) | {"to_wallet": COLD},
        "unnamed own wallet": payment(10**15, chainId=8453, to=deposit) | {"to_wallet": DEPOSIT},
        "payroll": json.loads((ROOT / "Tests/Fixtures/requests/safe-batch-141.json").read_text())["request"],
        "fee in tokens": with_fee_in_tokens(noble), "token account": to_token_account(Pubkey.from_string(solana)),
        "typed data": with_fields("Pay", "Gas")}
    texts = {name: office.inbox.text(office.ask(request)) | {"valid_until_ms": 0} for name, request in requests.items()}
    words = office.inbox.call("/overview")[1]["rules"]["words"]
    first_rule = [line["text"] for line in words].index("suppliers")
    office.load(*LIST_RULES, **NAMES)
    texts |= {name: office.inbox.text(office.ask(request)) | {"valid_until_ms": 0}
              for name, request in rows_of_lists(Pubkey.from_string(solana), address("tron")).items()}
    recorded = json.dumps({"approvals": texts, "rules": words[first_rule:]}, indent=1)
    recorded = re.sub(r'\{\s+("label": .*)\s+("text": .*)\s+\}', r"{\1 \2}", recorded)
    # Hashes and the wallets' addresses depend on the quorum key, which is new in each run.
    recorded = re.sub(r'"[0-9a-f]{32,64}"', lambda digits: re.sub(r"\w", "0", digits[0]), recorded)
    for digit, own in enumerate([address("tron"), address(), cold, deposit, solana, noble], 4):
        recorded = recorded.replace(own, ("0x" if own.startswith("0x") else "") + str(digit) * 40)
    snapshot(recorded + "\n", ROOT / "Tests/Console/texts.json")
