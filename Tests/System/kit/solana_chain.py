# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Solana's blocks around LiteSVM, which verifies and executes transactions but has no blocks of its own.

It follows Agave 4.5.2 under Alpenglow: slots as in runtime/src/slot_params.rs, finality as in
core/src/commitment_service.rs, and blockhashes as in accounts-db/src/blockhash_queue.rs. There are no forks, durable
nonces or lookup tables. The setup methods, such as `fund`, leave no transaction, and their result is final at once.
"""

import collections
import dataclasses
import json
import os
import struct
import threading
import time
from collections.abc import Callable, Iterator

from solana_cluster import ACCOUNTS, SOL, TOKEN, readable, writable
from solders import compute_budget
from solders.account import Account
from solders.hash import Hash
from solders.instruction import Instruction
from solders.keypair import Keypair
from solders.litesvm import LiteSVM
from solders.message import Message, to_bytes_versioned
from solders.pubkey import Pubkey
from solders.transaction import VersionedTransaction

TOKEN_2022 = Pubkey.from_string("TokenzQdBNbLqP5VEhdkAS6EPFLC1PHnBqCXEpPxuEb")
USDC = Pubkey.from_string("EPjFWdd5AufqSSqeM2qN1xzybapC8G4wEGGkZwyTDt1v")
BLOCKHASH_AGE = 150  # blocks
FINALITY, TOWER_FINALITY = 0, 32  # blocks behind the newest. An older local validator still runs TowerBFT.
FIRST_SLOT, FIRST_HEIGHT, SLOT_SECONDS = 400_000_000, 378_000_000, 0.2
FIRST_BLOCKS = 40
TOKEN_ACCOUNT_SIZE, DECIMALS_OFFSET = 165, 44
USUAL_LAG = 2  # blocks by which a healthy backend can be behind another
LONGEST_IDLE = 8  # seconds; a signer accepts a finalized block that is almost twice as old

Address = Pubkey | str


def key(address: Address) -> Pubkey:
    return Pubkey.from_string(str(address))


def token_amount(account: Account) -> int:
    return int.from_bytes(account.data[64:72], "little")


def unit_price(transaction: VersionedTransaction) -> int:
    """In micro-lamports per compute unit."""
    message = transaction.message
    return next((int.from_bytes(each.data[1:], "little") for each in message.instructions
                 if message.account_keys[each.program_id_index] == compute_budget.ID and each.data[:1] == b"\3"), 0)


@dataclasses.dataclass
class Block:
    height: int
    slot: int
    time: float
    hash: Hash = dataclasses.field(default_factory=lambda: Hash(os.urandom(32)))
    executed: list[str] = dataclasses.field(default_factory=list)  # signatures

    @property
    def last_valid_height(self) -> int:
        """What nodes report. The block after that height still accepts the hash, because its parent has age 0."""
        return self.height + BLOCKHASH_AGE


@dataclasses.dataclass(frozen=True)
class Outcome:
    """`err` has the form of JSON-RPC."""

    err: dict | str | None
    fee: int = 0
    units: int = 0
    logs: tuple[str, ...] = ()

    @staticmethod
    def of(result) -> "Outcome":
        meta = result.meta() if hasattr(result, "meta") else result
        err = json.loads(result.to_json())["err"] if hasattr(result, "err") else None
        return Outcome(err, meta.fee(), meta.compute_units_consumed(), tuple(meta.logs()))


@dataclasses.dataclass(frozen=True)
class Mined:
    """`before` and `after` have one account for each of the message's keys."""

    transaction: VersionedTransaction
    block: Block
    outcome: Outcome
    before: list[Account | None]
    after: list[Account | None]
    index: int  # in its block

    @property
    def position(self) -> tuple[int, int]:
        return self.block.height, self.index

    @property
    def signature(self) -> str:
        return str(self.transaction.signatures[0])


class SolanaChain:
    """A block is confirmed at once, and finalized `finality` blocks later. Every seventh block follows skipped slots.

    The first block is an hour old, and the others lead up to the present. A new block has the time of `clock`, or its
    parent's plus 0.2 seconds per slot if that is later. Votes are no transactions, so most blocks are empty.
    """

    def __init__(self, finality: int = FINALITY) -> None:
        self.lock, self.finality = threading.RLock(), finality
        self.svm = LiteSVM().with_blockhash_check(False).with_transaction_history(0)
        self.clock: Callable[[], float] = time.time
        self.slot_seconds = SLOT_SECONDS  # With 0, no block is ahead of the clock.
        self.lowest_price = 0  # Leaders drop a transaction that offers fewer micro-lamports per compute unit.
        self.blocks: list[Block] = []
        self.pending: list[VersionedTransaction] = []
        self.by_signature: dict[str, Mined] = {}
        self.by_address: dict[Pubkey, list[Mined]] = collections.defaultdict(list)
        self._by_hash: dict[Hash, Block] = {}
        self._by_message: dict[bytes, Mined] = {}
        self._earlier: dict[Pubkey, list[tuple[int, Account | None]]] = collections.defaultdict(list)
        self._issuer = Keypair()
        self.fund(self._issuer.pubkey(), 1000 * SOL)
        self._append(Block(FIRST_HEIGHT, FIRST_SLOT, time.time() - 3600))
        for _ in range(FIRST_BLOCKS):
            self._grow()
        for block in self.blocks[1:]:
            block.time = self.blocks[0].time + 3600 - (self.head.slot - block.slot) * SLOT_SECONDS

    @property
    def head(self) -> Block:
        return self.blocks[-1]

    def ancestor(self, block: Block, count: int) -> Block:
        return self.blocks[max(0, block.height - count - FIRST_HEIGHT)]

    def _append(self, block: Block) -> None:
        self.blocks.append(block)
        self._by_hash[block.hash] = block

    def _grow(self) -> None:
        parent = self.head
        slots = 3 if parent.height % 7 == 0 else 1
        self._append(Block(parent.height + 1, parent.slot + slots,
                           max(self.clock(), parent.time + slots * self.slot_seconds)))

    def pass_blocks(self, count: int = 1) -> None:
        """The first block executes the pending transactions. Those that it can't include are lost."""
        with self.lock:
            for _ in range(count):
                parent, pending, self.pending = self.head, self.pending, []
                self._grow()
                for transaction in pending:
                    if not self._obstacle(transaction, parent) and unit_price(transaction) >= self.lowest_price:
                        self._execute(transaction)

    def pass_time(self, seconds: float, blocks: int = 1) -> None:
        """The blocks so far end this long ago. Empty ones are spread up to the present, between skipped slots."""
        with self.lock:
            self.redate(self.clock() - seconds - self.head.time)
            for _ in range(blocks):
                parent, slots = self.head, max(1, round(seconds / blocks / SLOT_SECONDS))
                self._append(Block(parent.height + 1, parent.slot + slots, parent.time + seconds / blocks))

    def redate(self, seconds: float) -> None:
        for block in self.blocks:
            block.time += seconds

    def keep_time(self) -> None:
        """Redate the newest blocks, so that an idle chain doesn't look behind. New ones would expire transactions."""
        now, newest = self.clock(), self.blocks[-1 - self.finality - USUAL_LAG:]
        if now - newest[0].time > LONGEST_IDLE:
            for block in newest:
                block.time = max(block.time, now)

    def history(self, address: Pubkey) -> Iterator[Mined]:
        """Newest first."""
        return reversed(self.by_address.get(address, []))

    def submit(self, raw: bytes) -> str:
        """Hand a transaction to the next block's leader, past all nodes. Return its signature."""
        transaction = VersionedTransaction.from_bytes(raw)
        with self.lock:
            self.pending.append(transaction)
        return str(transaction.signatures[0])

    def mined(self) -> list[Mined]:
        """Oldest first, including those that failed."""
        with self.lock:
            return list(self.by_signature.values())

    def _obstacle(self, transaction: VersionedTransaction, parent: Block) -> str | None:
        """Why the child of `parent` can't include the transaction."""
        origin = self._by_hash.get(transaction.message.recent_blockhash)
        if not origin or not origin.height <= parent.height <= origin.last_valid_height:
            return "BlockhashNotFound"
        return "AlreadyProcessed" if to_bytes_versioned(transaction.message) in self._by_message else None

    def _execute(self, transaction: VersionedTransaction) -> None:
        addresses = transaction.message.account_keys
        before = [*map(self.account, addresses)]
        outcome = Outcome.of(self.svm.send_transaction(transaction))
        after = [*map(self.account, addresses)]
        if outcome.err and before[0] == after[0]:
            return  # No fee was paid, so the transaction isn't in the block.
        mined = Mined(transaction, self.head, outcome, before, after, len(self.head.executed))
        self.head.executed.append(mined.signature)
        self.by_signature[mined.signature] = self._by_message[to_bytes_versioned(transaction.message)] = mined
        for address, old, new in zip(addresses, before, after):
            self.by_address[address].append(mined)
            if old != new:
                self._earlier[address].append((self.head.height, old))

    def simulate(self, transaction: VersionedTransaction, block: Block, verifies: bool, checks_age: bool) -> Outcome:
        """Run it on the accounts as they were after `block`."""
        if checks_age and (obstacle := self._obstacle(transaction, block)):
            return Outcome(obstacle)
        changed = {each: self.account(each) for each in transaction.message.account_keys if self._earlier.get(each)}
        self._store({address: self.account(address, block) for address in changed})
        try:
            return Outcome.of(self.svm.with_sigverify(verifies).simulate_transaction(transaction))
        finally:
            self.svm.with_sigverify(True)
            self._store(changed)

    def _store(self, accounts: dict[Pubkey, Account | None]) -> None:
        for address, account in accounts.items():
            self.svm.set_account(address, account or Account.default())

    def account(self, address: Address, block: Block | None = None) -> Account | None:
        """The account as it was after `block`, or as it is now."""
        with self.lock:
            for height, old in self._earlier.get(key(address), []) if block else []:
                if height > block.height:
                    return old
            account = self.svm.get_account(key(address))
            return account if account and account.lamports else None

    def set_account(self, address: Address, account: Account) -> None:
        with self.lock:
            self.svm.set_account(key(address), account)
            self._earlier.pop(key(address), None)

    def balance(self, address: Address) -> int:
        account = self.account(address)
        return account.lamports if account else 0

    def fund(self, address: Address, lamports: int) -> None:
        """Add to the balance of a wallet."""
        with self.lock:
            self.set_account(address, Account(self.balance(address) + lamports, b"", Pubkey.default()))

    def create_mint(self, address: Address = USDC, decimals: int = 6, program: Pubkey = TOKEN,
                    fee_basis_points: int = 0, multiplier: float = 0) -> Pubkey:
        """Only Token-2022 can charge a transfer fee, or scale the amounts that wallets show."""
        issuer = bytes(self._issuer.pubkey())
        data = struct.pack("<I32sQB?I32s", 1, issuer, 0, decimals, True, 1, issuer)
        if fee_basis_points:
            fee = struct.pack("<QQH", 0, 2**64 - 1, fee_basis_points)  # from epoch 0, with no maximum
            data = data.ljust(TOKEN_ACCOUNT_SIZE, b"\0") + struct.pack("<BHH72x", 1, 1, 108) + fee + fee
        elif multiplier:
            scale = struct.pack("<32sdqd", issuer, multiplier, 0, multiplier)  # ScaledUiAmountConfig
            data = data.ljust(TOKEN_ACCOUNT_SIZE, b"\0") + struct.pack("<BHH", 1, 25, len(scale)) + scale
        with self.lock:
            self.set_account(address, Account(self.svm.minimum_balance_for_rent_exemption(len(data)), data, program))
        return key(address)

    def token_account(self, owner: Address, mint: Address = USDC) -> Pubkey:
        """The address of the associated token account, which need not exist."""
        seeds = key(owner), self.account(mint).owner, key(mint)
        return Pubkey.find_program_address([*map(bytes, seeds)], ACCOUNTS)[0]

    def token_balance(self, owner: Address, mint: Address = USDC) -> int:
        account = self.account(self.token_account(owner, mint))
        return token_amount(account) if account else 0

    def give_tokens(self, owner: Address, amount: int, mint: Address = USDC) -> Pubkey:
        """Mint base units into the owner's token account, which is created if needed. Return its address."""
        issuer, program, account = self._issuer.pubkey(), self.account(mint).owner, self.token_account(owner, mint)
        self._run_as_issuer(
            Instruction(ACCOUNTS, b"\1", [writable(issuer, True), writable(account),
                                          *map(readable, (key(owner), key(mint), Pubkey.default(), program))]),
            Instruction(program, struct.pack("<BQ", 7, amount),
                        [writable(key(mint)), writable(account), readable(issuer, True)]))
        return account

    def freeze(self, owner: Address, mint: Address = USDC, frozen: bool = True) -> None:
        self._run_as_issuer(Instruction(self.account(mint).owner, bytes([10 if frozen else 11]), [
            writable(self.token_account(owner, mint)), readable(key(mint)), readable(self._issuer.pubkey(), True)]))

    def _run_as_issuer(self, *instructions: Instruction) -> None:
        message = Message(instructions, self._issuer.pubkey())
        with self.lock:
            outcome = Outcome.of(self.svm.send_transaction(VersionedTransaction(message, [self._issuer])))
            assert not outcome.err, outcome
            for address in message.account_keys:
                self._earlier.pop(address, None)
