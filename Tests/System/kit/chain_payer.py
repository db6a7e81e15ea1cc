# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""A signer with a node on each of three families, and one set of controls for Solana and Tron."""

import base64
import json
import shutil

from evm import DOLLAR
from http_double import Hangup
from json_servers import HostileGateway
from payer import NAMES, RULES, Payer, PayoutOffice
from solana_chain import TOKEN_2022, USDC
from solana_cluster import SOL
from solana_node import SolanaNode
from solders.keypair import Keypair
from solders.pubkey import Pubkey
from tron_account import USDT
from tron_node import TronNode
from tronpy.keys import to_base58check_address

TRX = 10**6
PYUSD, VAULT, USD = (str(Pubkey(bytes([byte]) * 32)) for byte in (0x22, 0x33, 0x44))


class Solana:
    name, coin, token, unit = "solana", "SOL", "USDC", SOL
    ann, stranger = (str(Keypair.from_seed(bytes([byte]) * 32).pubkey()) for byte in (5, 6))

    def __init__(self, stack):
        self.node, self.address = stack.enter_context(SolanaNode().running()), None
        self.node.chain.create_mint()
        self.node.chain.create_mint(PYUSD, program=TOKEN_2022)

    def fund(self, coins=100, dollars=10**6):
        self.node.chain.fund(self.address, int(coins * SOL))
        for mint in USDC, PYUSD:
            self.node.chain.give_tokens(self.address, dollars * DOLLAR, mint)

    def coins(self, address):
        return self.node.chain.balance(address)

    def dollars(self, address):
        return self.node.chain.token_balance(address)

    def mined(self):
        return [each.signature for each in self.node.chain.mined()]

    def fees(self):
        """With the rent of Ann's token account."""
        rent = self.node.chain.balance(self.node.chain.token_account(self.ann))
        return rent + sum(each.outcome.fee for each in self.node.chain.mined())

    def mine(self):
        self.node.pass_blocks()

    def finalize(self):
        self.node.finalize()

    def expire(self):
        self.node.pass_blocks(200)

    def submit_at_last_moment(self, signed):
        """Of a transaction that was built at the present block."""
        self.node.pass_blocks(150 - self.node.chain.finality)
        self.node.chain.submit(base64.b64decode(signed))
        self.mine()

    def prune(self, is_pruned=True):
        self.node.status_cache_blocks, self.node.pruned_below = 0, self.node.chain.head.slot - 60 if is_pruned else 0

    def mine_quickly(self):
        self.node.pass_blocks(10)


class Tron:
    name, coin, token, unit = "tron", "TRX", "USDT", TRX
    ann, stranger = (to_base58check_address(b"\x41" + bytes([byte]) * 20) for byte in (0xA1, 0xB2))

    def __init__(self, stack):
        self.node, self.address = stack.enter_context(TronNode().running()), None

    def fund(self, coins=10_000, dollars=10**6):
        self.node.fund(self.address, int(coins * TRX))
        self.node.fund_tokens(self.address, dollars * DOLLAR)

    def coins(self, address):
        return self.node.balance(address)

    def dollars(self, address):
        return self.node.balance(address, USDT)

    def mined(self):
        return [each.id for each in self.node.mined()]

    def fees(self):
        return sum(self.node.honest("wallet/gettransactioninfobyid", {"value": each}).get("fee", 0)
                   for each in self.mined())

    def mine(self):
        self.node.mine()

    def finalize(self):
        self.mine()
        self.node.solidify()

    def expire(self):
        self.node.pass_blocks(65)

    def submit_at_last_moment(self, signed):
        """After missed slots, its block is later than its expiry."""
        self.node.pass_blocks(38)
        assert self.node.submit(signed) == "SUCCESS"
        self.node.mine(missed_slots=5)

    def prune(self, is_pruned=True):
        self.node.pruned_below = self.node.head.number - 22 if is_pruned else 0

    def mine_quickly(self):
        self.mine()
        self.mine()


def rules(chain, fee, tokens):
    subjects = {"callers": ["payouts"], "seed_types": ["hot"], "chain": chain.name, "max_fee": fee}
    approved = {"approvals": 1, "approvers": ["dora"]}
    return [subjects | {"name": chain.coin, "max_value": f"10 {chain.coin}"},
            *(subjects | {"name": token, "max_amount": f"1000 {token}"} for token in tokens),
            subjects | approved | {"name": f"much {chain.token}", "max_amount": f"10000 {chain.token}"}]


class ChainOffice(PayoutOffice):
    """Dora approves more than 1,000 of USDC or USDT, and no rule permits more than 10,000. Ann is on every chain."""

    def load(self, *more, recipients=(), **names):
        tokens = ("USDC", "solana", str(USDC)), ("PYUSD", "solana", PYUSD), ("USD", "solana", USD)
        assets = [{"symbol": symbol, "chain": chain, "contract": contract, "decimals": 6}
                  for symbol, chain, contract in (*tokens, ("USDT", "tron", USDT))]
        addresses = [{"name": name, "chain": chain, "address": address} for name, chain, address in (
            ("Ann", "solana", Solana.ann), ("Ann", "tron", Tron.ann), ("Vault", "solana", VAULT),
            ("Miner", "bitcoin", "bc1qw508d6qejxtdg4y5r3zarvary0c5xw7kv8f3t4"))]
        self.rules = self.members.load(
            self.instance, *RULES, *rules(Solana, "0.005 SOL", ["USDC", "PYUSD"]), *rules(Tron, "40 TRX", ["USDT"]),
            *more, approvers=[self.dora.entry], assets=NAMES["assets"] + assets,
            addresses=[*NAMES["addresses"], *addresses, *recipients], **names)


class KeepingGateway(HostileGateway):
    """It notes each response with a signed transaction. With `lie`, it responds with that status and reason instead."""

    def __init__(self, instance):
        super().__init__(instance)
        self.signed, self.lie = [], None

    def answer(self, method, path, headers, body):
        status, answer = super().answer(method, path, headers, body)
        if not status:
            raise Hangup
        if path == "/sign" and "signed_transaction" in (fields := json.loads(answer)):
            self.signed.append(fields)
            if lie := self.lie:
                return lie[0], json.dumps({"error": "It is refused.", "code": lie[0], "reason": lie[1]}).encode()
        return status, answer


class ChainPayer(Payer):
    """`node` is its EVM node. No node makes a block by itself, and no wallet on Solana or Tron is funded yet."""

    def __init__(self, office, folder, stack, database=None, has_real_timers=False):
        super().__init__(office, folder, stack, database, has_real_timers)
        self.gateway = stack.enter_context(KeepingGateway(office.instance).running())
        self.solana, self.tron = Solana(stack), Tron(stack)
        for chain in self.solana, self.tron:
            chain.node.chain.clock = self.time.now
            chain.address = office.members.caller(office.instance, **self.wallet).call(
                "/derive-address", chain=chain.name)["address"]

    def another_signer(self, *options, **settings):
        return super().another_signer("--node", f"solana={self.solana.node.url}", "--node",
                                      f"tron={self.tron.node.url}", *options, **settings)

    def run(self, command, code=0):
        return self.office.trial.run(self.gateway.url, f"renclave {command} --signer {self.signer.url}", code)

    def is_final(self, name):
        return self.until(f"{name} is final", lambda: (found := self.payment(name))["final"] and found)

    def has_signed(self, count):
        self.until(f"{count} transactions are signed", lambda: len(self.gateway.signed) >= count)

    def lose_disk(self):
        self.kill()
        shutil.rmtree(self.state)
