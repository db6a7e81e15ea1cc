# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""The same controls for an EVM chain, Solana and Tron, with people who have keys of their own."""

import base64
import hashlib
import itertools
import math
import struct

from embit import bip32, bip39
from eth_account import Account
from eth_utils import to_checksum_address
from evm import DOLLAR, ETHER, compiled
from evm_chain import CHAIN_ID, FINALITY, GWEI, decoded, unhex
from geth_node import GethNode
from payer import TOKEN, call_data
from solana_chain import USDC, key
from solana_cluster import ACCOUNTS, SOL, readable, writable
from solana_cluster import TOKEN as TOKEN_PROGRAM
from solana_node import SolanaNode
from solders import system_program
from solders.instruction import Instruction
from solders.keypair import Keypair
from solders.message import Message
from solders.pubkey import Pubkey
from solders.transaction import Transaction
from tron_chain import TRANSFER, TRX, USDT
from tron_node import TronNode
from tronpy.keys import PrivateKey, to_hex_address
from tronpy.proto import tron_pb2


def secp256k1_key(phrase, coin_type):
    return bip32.HDKey.from_seed(bip39.mnemonic_to_seed(phrase)).derive(f"m/44h/{coin_type}h/0h/0/0").key.secret


class Ledger:
    """A customer has money from the start. Amounts are in the smallest unit, and a secret has 32 bytes."""

    CUSTOMER = b"\7" * 32

    def pay(self, secret, to, amount, is_token=True):
        """With a key outside the enclave. Return the transaction's ID."""
        name = self.submit(self.signed(secret, self.unsigned(self.address_of(secret), to, amount, is_token)))
        self.mine()
        return name

    def deposit(self, to, dollars=0, coins=0):
        for amount, is_token in (dollars * DOLLAR, True), (int(coins * self.unit), False):
            if amount:
                self.pay(self.CUSTOMER, to, amount, is_token)

    def omit(self, name, times=math.inf):
        """The node leaves a transaction out of this many lists of events or signatures. 0 ends that."""
        self.node.listing.omitted[name.removeprefix("0x")] = times

    def repeat(self, name):
        """The node lists a transaction's events, or its signature, twice."""
        self.node.listing.repeated.add(name.removeprefix("0x"))

    def lag(self, blocks):
        """Every read sees the chain this many blocks back."""
        self.node.lag = lambda: blocks

    def requests(self):
        return len(self.node.request_paths)


class EVM(Ledger):
    name, network, coin, token, unit, float = str(CHAIN_ID), "ethereum", "ETH", "USD", ETHER, 1
    terms = f"--chain-id {CHAIN_ID} --coin ETH --token USD --contract {TOKEN} --decimals 6"

    def __init__(self, stack):
        self.node = stack.enter_context(GethNode().running())
        self.node.set_balance(self.address_of(self.CUSTOMER), 1000 * ETHER)
        self.add_token(TOKEN)

    def add_token(self, address):
        chain = self.node.chain
        with self.node.lock, chain.edited() as state:
            state.set_code(unhex(address), chain.call(address, b"", code=unhex(compiled("token")["bytecode"])).output)
            minting = call_data("mint(address,uint256)", self.address_of(self.CUSTOMER), 10**9 * DOLLAR)
            chain.call(address, minting, state=state).raise_if_error()

    def address_of(self, secret):
        return Account.from_key(secret).address

    def secret_of(self, phrase):
        return secp256k1_key(phrase, 60)

    def call(self, sender, to, data=b"", value=0):
        with self.node.lock:
            return {"chainId": CHAIN_ID, "nonce": self.node.chain.nonce(sender), "to": to_checksum_address(to),
                    "value": value, "data": f"0x{data.hex()}", "gas": 150_000, "maxFeePerGas": 3 * GWEI,
                    "maxPriorityFeePerGas": GWEI}

    def unsigned(self, sender, to, amount, is_token=True):
        return (self.call(sender, TOKEN, call_data("transfer(address,uint256)", to, amount)) if is_token
                else self.call(sender, to, value=amount))

    def signed(self, secret, transaction):
        return f"0x{Account.sign_transaction(transaction, secret).raw_transaction.hex()}"

    def submit(self, signed):
        with self.node.lock:
            self.node.pool.add(decoded(signed))
        return decoded(signed).hash

    def mine(self):
        self.node.mine()

    def finalize(self):
        self.mine()
        self.node.pass_blocks(FINALITY)

    def mining(self):
        """On demand, because otherwise a slow command would outlast the states that the node keeps."""
        return self.node.mining(0.05, on_demand=True)

    def count(self):
        return len(self.node.mined())

    def coins(self, address):
        with self.node.lock:
            return self.node.chain.balance(address)

    def dollars(self, address):
        with self.node.lock:
            return int.from_bytes(self.node.chain.call(TOKEN, call_data("balanceOf(address)", address)).output)

    def fee(self, name):
        receipt = self.node.chain.receipts[name]
        return receipt.gas_used * receipt.price

    def prune(self):
        self.node.pruned_below = self.node.chain.head.number

    def forget_history(self):
        self.node.pruned_below = self.node.chain.head.number + 1


class Solana(Ledger):
    name, network, coin, token, unit, float = "solana", "solana", "SOL", "USDC", SOL, 1
    terms = "--chain solana --token USDC"

    def __init__(self, stack):
        self.node = stack.enter_context(SolanaNode().running())
        self.chain = self.node.chain
        self.chain.create_mint()
        self.chain.fund(self.address_of(self.CUSTOMER), 1000 * SOL)
        self.chain.give_tokens(self.address_of(self.CUSTOMER), 10**9 * DOLLAR)

    def address_of(self, secret):
        return str(Keypair.from_seed(secret).pubkey())

    def secret_of(self, phrase):
        return Keypair.from_seed_and_derivation_path(bip39.mnemonic_to_seed(phrase), "m/44'/501'/0'/0'").secret()

    def unsigned(self, sender, to, amount, is_token=True):
        sender, to = key(sender), key(to)
        source, destination = (self.chain.token_account(each) for each in (sender, to))
        instructions = [
            Instruction(ACCOUNTS, b"\1", [writable(sender, True), writable(destination),
                                          *map(readable, (to, USDC, Pubkey.default(), TOKEN_PROGRAM))]),
            Instruction(TOKEN_PROGRAM, struct.pack("<BQB", 12, amount, 6),
                        [writable(source), readable(USDC), writable(destination), readable(sender, True)]),
        ] if is_token else [system_program.transfer({"from_pubkey": sender, "to_pubkey": to, "lamports": amount})]
        return base64.b64encode(bytes(Message.new_with_blockhash(instructions, sender, self.chain.head.hash))).decode()

    def signed(self, secret, transaction):
        message = Message.from_bytes(base64.b64decode(transaction))
        return base64.b64encode(bytes(Transaction([Keypair.from_seed(secret)], message, message.recent_blockhash)))

    def submit(self, signed):
        return self.chain.submit(base64.b64decode(signed))

    def mine(self):
        self.node.pass_blocks()

    def finalize(self):
        """The books end a little before the finalized block."""
        self.node.pass_blocks(40 + self.chain.finality)

    def mining(self):
        """On demand, so that no transaction expires while a slow command builds it."""
        return self.node.mining(0.1, on_demand=True)

    def count(self):
        return len(self.chain.mined())

    def coins(self, address):
        return self.chain.balance(address)

    def dollars(self, address):
        return self.chain.token_balance(address)

    def fee(self, name):
        """With the rent of a new token account."""
        mined = self.chain.by_signature[name]
        return mined.outcome.fee + sum(new.lamports for old, new in zip(mined.before, mined.after)
                                       if new and new.data and not old)

    def prune(self):
        self.node.pruned_below = self.chain.head.slot - 45

    def forget_history(self):
        self.node.pruned_below = self.chain.head.slot + 1


class Tron(Ledger):
    name, network, coin, token, unit, float = "tron", "tron", "TRX", "USDT", TRX, 2000
    terms = "--chain tron --token USDT"

    def __init__(self, stack):
        self.node, self._serials = stack.enter_context(TronNode().running()), itertools.count()
        self.node.fund(self.address_of(self.CUSTOMER), 10**6 * TRX)
        self.node.fund_tokens(self.address_of(self.CUSTOMER), 10**9 * DOLLAR)

    def address_of(self, secret):
        return PrivateKey(secret).public_key.to_base58check_address()

    def secret_of(self, phrase):
        return secp256k1_key(phrase, 195)

    def unsigned(self, sender, to, amount, is_token=True):
        owner, recipient = (bytes.fromhex(to_hex_address(each)) for each in (sender, to))
        call = tron_pb2.TriggerSmartContract(
            owner_address=owner, contract_address=bytes.fromhex(USDT),
            data=TRANSFER + recipient[1:].rjust(32, b"\0") + amount.to_bytes(32),
        ) if is_token else tron_pb2.TransferContract(owner_address=owner, to_address=recipient, amount=amount)
        head, raw, kind = self.node.head, tron_pb2.Transaction().raw_data, type(call).__name__
        raw.contract.add(type=kind, parameter={"type_url": f"type.googleapis.com/protocol.{kind}",
                                               "value": call.SerializeToString()})
        raw.ref_block_bytes, raw.ref_block_hash = bytes.fromhex(head.id[12:16]), bytes.fromhex(head.id[16:32])
        raw.expiration, raw.timestamp, raw.fee_limit = head.time + 60_000, next(self._serials), 30 * TRX * is_token
        return raw.SerializeToString().hex()

    def signed(self, secret, transaction):
        whole, raw = tron_pb2.Transaction(), bytes.fromhex(transaction)
        whole.raw_data.ParseFromString(raw)
        whole.signature.append(bytes.fromhex(PrivateKey(secret).sign_msg_hash(hashlib.sha256(raw).digest()).hex()))
        return whole.SerializeToString().hex()

    def submit(self, signed):
        assert self.node.submit(signed) == "SUCCESS"
        return hashlib.sha256(tron_pb2.Transaction.FromString(bytes.fromhex(signed)).raw_data.SerializeToString()
                              ).hexdigest()

    def mine(self):
        self.node.mine()

    def finalize(self):
        self.mine()
        self.node.solidify()

    def mining(self):
        return self.node.mining(0.3, on_demand=True)

    def count(self):
        return len(self.node.mined())

    def coins(self, address):
        return self.node.balance(address)

    def dollars(self, address):
        return self.node.balance(address, USDT)

    def fee(self, name):
        return self.node.chain.places[name][1].fee

    def prune(self):
        self.node.pruned_below = self.node.head.number - 22

    def forget_history(self):
        self.node.receipts_from = self.node.head.number + 1
