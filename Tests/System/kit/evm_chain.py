# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Blocks whose transactions py-evm executes. A block keeps its state, so it can be read later, or undone."""

import contextlib
import dataclasses
import functools
import itertools
import time
from collections.abc import Iterable, Iterator

import rlp
from eth.abc import ComputationAPI, SignedTransactionAPI, StateAPI
from eth.constants import BLANK_ROOT_HASH
from eth.db.atomic import AtomicDB
from eth.vm.execution_context import ExecutionContext
from eth.vm.forks.prague import PragueVM
from eth.vm.message import Message
from eth_utils import keccak

CHAIN_ID, GAS_LIMIT, GWEI = 1337, 30_000_000, 10**9
FINALITY = 3  # blocks between the head and the finalized one
# What Amsterdam charges on top for new state, as geth 1.17.5 does. Before it, a new holder already cost 17,100 more.
NEW_ACCOUNT, NEW_HOLDER = 183_600, 97_920 - 17_100
TRANSFER, BALANCE_OF = bytes.fromhex("a9059cbb"), bytes.fromhex("70a08231")
SERIALS = itertools.count()  # no two blocks have one hash, not even the first ones of two chains


def unhex(text: str) -> bytes:
    return bytes.fromhex(text.removeprefix("0x"))


@dataclasses.dataclass(frozen=True)
class Transaction:
    """Addresses and the hash are in lower case. `cap` and `tip` are the two prices of gas."""

    raw: str
    hash: str
    sender: str
    nonce: int
    to: str | None
    value: int
    data: bytes
    gas: int
    cap: int
    tip: int
    signed: SignedTransactionAPI = dataclasses.field(compare=False, repr=False)

    @property
    def cost(self) -> int:
        return self.value + self.gas * self.cap


@functools.lru_cache(4096)
def decoded(raw: str) -> Transaction:
    content = unhex(raw)
    if content[0] == 3 and isinstance(fields := rlp.decode(content[1:])[0], list):
        content = b"\3" + rlp.encode(fields)  # without its blobs
    signed = PragueVM.get_transaction_builder().decode(content)
    return Transaction(raw, f"0x{keccak(content).hex()}", f"0x{signed.sender.hex()}", signed.nonce,
                       f"0x{signed.to.hex()}" if signed.to else None, signed.value, signed.data, signed.gas,
                       signed.max_fee_per_gas, signed.max_priority_fee_per_gas, signed)


@dataclasses.dataclass
class Receipt:
    transaction: Transaction
    block: int
    place: int
    succeeded: bool
    gas_used: int
    price: int
    logs: tuple[tuple[bytes, tuple[int, ...], bytes], ...]  # the contract, the topics and the data of each


@dataclasses.dataclass
class Block:
    number: int
    hash: str
    base_fee: int
    root: bytes
    receipts: list[Receipt]
    time: int = dataclasses.field(default_factory=lambda: int(time.time()))  # many blocks can share a second


class EVMChain:
    """`base_fee` is that of the next block, and `finality` is as FINALITY. Only one thread at a time may use it."""

    def __init__(self) -> None:
        self._database, self.base_fee, self.finality, self.finalized = AtomicDB(), GWEI, FINALITY, 0
        self.blocks = [Block(0, self._new_hash(), self.base_fee, BLANK_ROOT_HASH, [], int(time.time()) - 3600)]
        self.receipts: dict[str, Receipt] = {}
        self.is_amsterdam = False
        self._reader = functools.lru_cache(16)(self._state)

    @property
    def head(self) -> Block:
        return self.blocks[-1]

    @staticmethod
    def _new_hash() -> str:
        return f"0x{keccak(next(SERIALS)).hex()}"

    def _state(self, root: bytes) -> StateAPI:
        context = ExecutionContext(b"\xc0" * 20, self.head.time, len(self.blocks), 0, bytes(32), GAS_LIMIT, (),
                                   CHAIN_ID, self.base_fee, 0)
        return PragueVM.get_state_class()(self._database, context, root)

    def nonce(self, address: str, block: Block | None = None) -> int:
        return self._reader((block or self.head).root).get_nonce(unhex(address))

    def balance(self, address: str, block: Block | None = None) -> int:
        return self._reader((block or self.head).root).get_balance(unhex(address))

    def code(self, address: str, block: Block | None = None) -> bytes:
        return self._reader((block or self.head).root).get_code(unhex(address))

    @contextlib.contextmanager
    def edited(self) -> Iterator[StateAPI]:
        """The state of the head, to change without a transaction."""
        state = self._state(self.head.root)
        yield state
        state.persist()
        self.head.root = state.state_root

    def call(self, to: str, data: bytes, sender: str = "00" * 20, block: Block | None = None,
             state: StateAPI | None = None, code: bytes | None = None) -> ComputationAPI:
        """Run a contract, or other code in its place. Only a given state keeps the changes."""
        state = state or self._state((block or self.head).root)
        message = Message(GAS_LIMIT, unhex(to), unhex(sender), 0, data, code or state.get_code(unhex(to)))
        context = state.get_transaction_context_class()(0, unhex(sender))
        return state.computation_class.apply_message(state, message, context)

    def state_gas(self, to: str | None, value: int, data: bytes, block: Block | None = None,
                  state: StateAPI | None = None) -> int:
        """What py-evm doesn't know to charge under Amsterdam's rules."""
        if not (self.is_amsterdam and to):
            return 0
        state = state or self._state((block or self.head).root)
        if data.startswith(TRANSFER):
            return 0 if any(self.call(to, BALANCE_OF + data[4:36], state=state).output) else NEW_HOLDER
        return NEW_ACCOUNT if value and state.account_is_empty(unhex(to)) else 0

    def _apply(self, each: Transaction, state: StateAPI, number: int, place: int) -> Receipt:
        sender, price = each.signed.sender, min(each.cap, self.base_fee + each.tip)
        before, extra = state.get_balance(sender), self.state_gas(each.to, each.value, each.data, state=state)
        start = state.snapshot() if extra else None
        computation = state.apply_transaction(each.signed)
        moved = each.value if computation.is_success and each.to != each.sender else 0
        gas_used = (before - moved - state.get_balance(sender)) // price + extra
        if gas_used > each.gas:
            state.revert(start)
            state.increment_nonce(sender)
            state.delta_balance(sender, -each.gas * price)
            return Receipt(each, number, place, False, each.gas, price, ())
        state.delta_balance(sender, -extra * price)
        return Receipt(each, number, place, computation.is_success, gas_used, price, computation.get_log_entries())

    def mine(self, transactions: Iterable[Transaction] = ()) -> Block:
        """Each must be valid after those before it. An empty block costs no time."""
        block = Block(len(self.blocks), self._new_hash(), self.base_fee, self.head.root, [])
        if transactions := [*transactions]:
            state = self._state(block.root)
            for place, each in enumerate(transactions):
                state.lock_changes()
                block.receipts.append(self._apply(each, state, block.number, place))
            state.persist()
            block.root = state.state_root
        self.blocks.append(block)
        self.receipts |= {receipt.transaction.hash: receipt for receipt in block.receipts}
        self.finalized = max(self.finalized, block.number - self.finality)
        return block

    def undo(self) -> list[Transaction]:
        """Remove the last block, and return its transactions."""
        assert self.head.number > self.finalized
        return [self.receipts.pop(receipt.transaction.hash).transaction for receipt in self.blocks.pop().receipts]
