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
from solders.hash import Hash
from solders.instruction import AccountMeta, Instruction
from solders.message import Message
from solders.pubkey import Pubkey
from solders.token.associated import get_associated_token_address

USDC, NORTHWIND, STRANGER = "0x833589fCD6eDb6E08f4c7C32D4f71b54bdA02913", "0x" + "33" * 20, "0x" + "44" * 20
CONTOSO, MINT, SOURCE = (Pubkey(bytes([byte] * 32)) for byte in (5, 6, 7))
TOKEN_PROGRAM = Pubkey.from_string("TokenkegQfeZyiNwAJbNbGKPFXCWuBvf9Ss623VQ5DA")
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
NAMES = {
    "wallets": [{"name": "Treasury", "seed_type": "hot", "seed_data": "1"}, {"name": "Cold"} | COLD],
    "assets": [{"symbol": "ETH", "chain": "ethereum", "chain_id": 8453},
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
    recorded = json.dumps({"approvals": texts, "rules": words[first_rule:]}, indent=1)
    recorded = re.sub(r'\{\s+("label": .*)\s+("text": .*)\s+\}', r"{\1 \2}", recorded)
    # Hashes and the wallets' addresses depend on the quorum key, which is new in each run.
    recorded = re.sub(r'"[0-9a-f]{32,64}"', lambda digits: re.sub(r"\w", "0", digits[0]), recorded)
    for digit, own in enumerate([address(), cold, deposit, solana, noble], 5):
        recorded = recorded.replace(own, ("0x" if own.startswith("0x") else "") + str(digit) * 40)
    snapshot(recorded + "\n", ROOT / "Tests/Console/texts.json")
