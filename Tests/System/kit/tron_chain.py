# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""The blocks, accounts and pool behind tron_node.py.

Checks, their order, fees and error texts follow java-tron 4.8.3: Wallet, Manager, BandwidthProcessor, ReceiptCapsule,
TransferActuator and VMActuator. No bytecode runs, used resources never recover, each account has only one key, and
there are no maintenance periods. Addresses are hex with the prefix 41, amounts are sun, and times are milliseconds.
"""

import contextlib
import dataclasses
import hashlib
import itertools
import time
from collections.abc import Callable, Iterable
from typing import NamedTuple

from tronpy.exceptions import BadSignature
from tronpy.keys import Signature, keccak256, to_base58check_address, to_hex_address
from tronpy.proto import tron_pb2

TRX, SLOT, DAY = 10**6, 3_000, 86_400_000
USDT = to_hex_address("TR7NHqjeKQxGTCi8q8ZY4pL8otSzgjLj6t")
GENESIS = {"tron": "00000000000000001ebf88508a03865c71d452e25f4d51194196a1d22b6653dc",
           "tron-nile": "0000000000000000d698d4192c56cb6be724a558448e2684802de4d6cd8690dc",
           "tron-shasta": "0000000000000000de1aa88295e1fcf982742f773e0419c5a9c134c994a9059e"}
PARAMETERS = {"getCreateAccountFee": 100_000, "getTransactionFee": 1_000, "getCreateNewAccountFeeInSystemContract": TRX,
              "getCreateNewAccountBandwidthRate": 1, "getEnergyFee": 100, "getForbidTransferToContract": 0,
              "getMaxFeeLimit": 15_000 * TRX, "getFreeNetLimit": 600, "getMemoFee": TRX,
              "getConsensusLogicOptimization": 0}
TRANSFER_ENERGY, NEW_HOLDER_ENERGY, REVERT_ENERGY, READ_ENERGY = 64_285, 130_285, 8_624, 4_062
FULL_BLOCK = 400  # token transfers, which are half a megabyte of JSON
LONGEST_IDLE = 30_000
RESULT_BYTES = 64  # Every transaction also pays bandwidth for the result that a block adds to it.
TRANSFER, BALANCE_OF = keccak256(b"transfer(address,uint256)")[:4], keccak256(b"balanceOf(address)")[:4]
DECIMALS = keccak256(b"decimals()")[:4]
TRANSFER_EVENT = keccak256(b"Transfer(address,address,uint256)").hex()
EXPIRED = "TRANSACTION_EXPIRATION_ERROR", "Transaction expired"
KINDS = {"TransferContract": tron_pb2.TransferContract, "TriggerSmartContract": tron_pb2.TriggerSmartContract}


class Rejection(Exception):
    """The code and the message of a failed broadcast."""

    def __init__(self, code: str, message: str) -> None:
        super().__init__(message)
        self.code = code


def invalid(reason: str) -> Rejection:
    return Rejection("CONTRACT_VALIDATE_ERROR", f"Contract validate error : {reason}")


class Transaction:
    """`call` is its first contract, or None for a kind that isn't modelled. `token` is None for TRX."""

    def __init__(self, signed: bytes) -> None:
        whole = tron_pb2.Transaction.FromString(signed)
        self.signed, self.raw, self.signatures = signed, whole.raw_data, list(whole.signature)
        self.id = hashlib.sha256(self.raw.SerializeToString()).hexdigest()
        self.bandwidth = tron_pb2.Transaction(raw_data=self.raw, signature=self.signatures).ByteSize() + RESULT_BYTES
        self.kind = self.call = self.sender = self.to = self.amount = self.token = None
        for contract in self.raw.contract[:1]:
            self.kind = contract.ContractType.Name(contract.type)
            if self.kind in KINDS and contract.parameter.type_url.endswith(f"/protocol.{self.kind}"):
                self.call = KINDS[self.kind].FromString(contract.parameter.value)
                self.sender = self.call.owner_address.hex()
        if self.call and self.kind == "TransferContract":
            self.to, self.amount = self.call.to_address.hex(), self.call.amount
        elif self.call:
            self.token, (self.to, self.amount) = self.call.contract_address.hex(), arguments(self.call.data)

    def verify(self, controllers: dict[str, str]) -> None:
        if not self.call:
            raise invalid("the mock runs only TransferContract and TriggerSmartContract")
        problem = None
        if len(self.signatures) != 1:
            problem = (f"Signature count is {len(self.signatures)} more than key counts of permission : 1"
                       if self.signatures else "miss sig or contract")
        elif self.raw.contract[0].Permission_id not in (0, 2):
            problem = "permission isn't exit"
        elif not 65 <= len(signature := self.signatures[0]) <= 68:
            problem = f"Signature size is {len(signature)}"
        else:
            try:
                key = Signature(signature[:65]).recover_public_key_from_msg_hash(bytes.fromhex(self.id))
                if key.to_hex_address() != controllers.get(self.sender, self.sender):
                    problem = (f"{self.id} is signed by {key.to_base58check_address()} "
                               "but it is not contained of permission.")
            except BadSignature as error:
                problem = str(error)
        if problem:
            raise Rejection("SIGERROR", f"Validate signature error: {problem}")


def arguments(data: bytes) -> tuple[str, int]:
    """The address and the number after a selector. The VM reads missing bytes as zeros."""
    data = data.ljust(68, b"\0")
    return "41" + data[16:36].hex(), int.from_bytes(data[36:68])


class Token(NamedTuple):
    """With `moves` off, `transfer` succeeds without changing a balance or emitting an event."""

    returns: bool = True
    moves: bool = True


class Run(NamedTuple):
    """The outcome of a contract call."""

    result: str
    energy: int
    output: str = ""
    logs: tuple[dict, ...] = ()


class Receipt(NamedTuple):
    """`resources` has the fields of java-tron's ResourceReceipt. `run` is None for TRX."""

    transaction: Transaction
    fee: int
    resources: dict
    run: Run | None

    @property
    def result(self) -> str:
        return self.run.result if self.run else "SUCCESS"


class State(dict):
    """Numbers by (name, address). Active accounts have a balance.

    A name is "balance", a resource, a token, or "operation_time": that of the block before the last own transaction.
    """

    def __missing__(self, _key: tuple[str, str]) -> int:
        return 0

    def is_active(self, address: str) -> bool:
        return ("balance", address) in self

    def burn(self, address: str, fee: int) -> int:
        if self["balance", address] < fee:
            raise Rejection("BANDWITH_ERROR", "Account resource insufficient error.")
        self["balance", address] -= fee
        return fee


@dataclasses.dataclass
class Block:
    number: int
    id: str
    time: int
    state: State  # Empty blocks share their parent's.
    receipts: list[Receipt]


class TronChain:
    """`solid_lag` is the distance from the head to the newest solid block, which never moves back.

    A pooled transaction is dropped after `pool_timeout`. That is block time here, and wall time in java-tron.
    """

    def __init__(self, genesis: str, solid_lag: int) -> None:
        self.solid_lag, self.pool_timeout, self.parameters = solid_lag, 60_000, dict(PARAMETERS)
        self.contracts: dict[str, Token | None] = {USDT: Token(returns=False)}
        self.blacklist: set[str] = set()  # As with USDT, these accounts can receive tokens but not send them.
        self.controllers: dict[str, str] = {}  # the key in an account's permissions, if it isn't its own
        self.second_keys: dict[str, str] = {}  # another key in an account's permissions, which never signs here
        self.clock: Callable[[], float] = time.time
        self.traffic_per_block = 0  # or FULL_BLOCK: strangers' transfers, which change no state
        self._traffic: dict[str, tuple[Block, int]] = {}
        self.blocks = [Block(0, genesis, 0, State({("balance", USDT): 0}), [])]
        self.places: dict[str, tuple[Block, Receipt]] = {}
        self.pool: dict[Transaction, int] = {}  # with the head's time on arrival
        self.solid, self._serials, now = 0, itertools.count(), self._current_slot()
        for moment in range(now - 400 * SLOT, now + 1, SLOT):
            self._append(moment, self.head.state, [])
        self.pending = self.head.state  # after the pool's transactions

    @property
    def head(self) -> Block:
        return self.blocks[-1]

    def _append(self, moment: int, state: State, receipts: list[Receipt]) -> None:
        number, digest = len(self.blocks), hashlib.sha256(f"{self.head.id} {moment} {next(self._serials)}".encode())
        self.blocks.append(Block(number, f"{number:016x}{digest.hexdigest()[16:]}", moment, state, receipts))
        self.places |= {receipt.transaction.id: (self.head, receipt) for receipt in receipts}
        self.solid = max(self.solid, number - self.solid_lag)

    def mine(self, transactions: Iterable[Transaction] = (), missed_slots: int = 0) -> Block:
        """Leaves out invalid transactions. `refresh_pool` must follow."""
        state, receipts = self._apply_valid(transactions)
        self._append(max(self.head.time + SLOT, self._current_slot()) + missed_slots * SLOT, state, receipts)
        return self.head

    def _current_slot(self) -> int:
        """The first slot at or after the clock."""
        return -(-int(self.clock() * 1000) // SLOT) * SLOT

    def keep_time(self) -> None:
        """Adds an empty block to an idle chain, so that it doesn't look behind. The pool stays as it is."""
        if self._current_slot() - self.head.time > LONGEST_IDLE:
            self.mine()

    def contents(self, block: Block) -> list[Receipt]:
        """With the strangers' transfers."""
        traffic = [stranger_transfer(block, index) for index in range(self.traffic_per_block if block.number else 0)]
        self._traffic |= {each.transaction.id: (block, index) for index, each in enumerate(traffic)}
        return traffic + block.receipts

    def find(self, name: str) -> tuple[Block, Receipt] | None:
        if place := self._traffic.get(name):
            return place[0], stranger_transfer(*place)
        return self.places.get(name)

    def undo(self) -> list[Transaction]:
        """Removes the head. `refresh_pool` must follow."""
        assert self.head.number > self.solid, "A reorg cannot remove a solid block."
        return [self.places.pop(each.transaction.id)[1].transaction for each in self.blocks.pop().receipts]

    def add(self, name: str, address: str, amount: int) -> None:
        """Changes every block's state, so that lagging nodes see the change and a reorg keeps it."""
        for state in {id(block.state): block.state for block in self.blocks}.values():
            state[name, address] += amount
        self.refresh_pool()

    def submit(self, transaction: Transaction, keeps: bool = True) -> None:
        """Checks a broadcast, and pools it if `keeps` is set."""
        if not transaction.raw.contract:
            raise invalid("No contract!")
        if transaction.raw.expiration < self.head.time + SLOT:
            raise Rejection(*EXPIRED)
        transaction.verify(self.controllers)
        state, _ = self._apply(transaction, self.pending, {each.id for each in self.pool})
        if keeps:
            self.pending, self.pool[transaction] = state, self.head.time

    def refresh_pool(self) -> None:
        self.pending, receipts = self._apply_valid(
            each for each, arrival in self.pool.items() if self.head.time - arrival < self.pool_timeout)
        self.pool = {each.transaction: self.pool[each.transaction] for each in receipts}

    def _apply_valid(self, transactions: Iterable[Transaction]) -> tuple[State, list[Receipt]]:
        state, receipts = self.head.state, {}
        for each in transactions:
            with contextlib.suppress(Rejection):
                state, receipts[each.id] = self._apply(each, state, receipts)
        return state, list(receipts.values())

    def _apply(self, transaction: Transaction, before: State, earlier: Iterable[str]) -> tuple[State, Receipt]:
        raw, sender, state = transaction.raw, transaction.sender, State(before)
        if len(raw.contract) != 1:
            raise invalid(f"tx {transaction.id} contract size should be exactly 1")
        referenced = self.blocks[int.from_bytes(raw.ref_block_bytes)::65_536] if len(raw.ref_block_bytes) == 2 else []
        if not referenced or referenced[-1].id[16:32] != raw.ref_block_hash.hex():
            raise Rejection("TAPOS_ERROR", "Tapos check error.")
        # Only the parent's time counts, so the block itself can be later than the expiration.
        margin = SLOT if self.parameters["getConsensusLogicOptimization"] else 1
        if not margin <= raw.expiration - self.head.time <= DAY:
            raise Rejection(*EXPIRED)
        if transaction.id in self.places or transaction.id in earlier:
            raise Rejection("DUP_TRANSACTION_ERROR", "Dup transaction.")
        if not state.is_active(sender):
            raise invalid(f"account [{to_base58check_address(sender)}] does not exist")
        resources, state["operation_time", sender] = self._pay_bandwidth(transaction, state), self.head.time
        fee = resources.get("net_fee", 0) + state.burn(sender, self.parameters["getMemoFee"] if raw.data else 0)
        if transaction.token is None:
            return state, Receipt(transaction, fee + self._transfer(transaction, state), resources, None)
        run, energy = self._trigger(transaction, state)
        return state, Receipt(transaction, fee + energy["energy_fee"], energy | resources | {"result": run.result}, run)

    def _pay_bandwidth(self, transaction: Transaction, state: State) -> dict:
        """One source pays for all bytes. Free bandwidth cannot pay for an activation."""
        sender, size, parameters = transaction.sender, transaction.bandwidth, self.parameters
        limits = {"net_used": state["net", sender], "free_net_used": parameters["getFreeNetLimit"]}
        fee = size * parameters["getTransactionFee"]
        if transaction.token is None and not state.is_active(transaction.to):
            del limits["free_net_used"]
            size, fee = size * parameters["getCreateNewAccountBandwidthRate"], parameters["getCreateAccountFee"]
        for used, limit in limits.items():
            if state[used, sender] + size <= limit:
                state[used, sender] += size
                return {"net_usage": size}
        return {"net_fee": state.burn(sender, fee)}

    def _transfer(self, transaction: Transaction, state: State) -> int:
        """Returns the activation fee."""
        sender, to, amount = transaction.sender, transaction.to, transaction.amount
        fee = 0 if state.is_active(to) else self.parameters["getCreateNewAccountFeeInSystemContract"]
        for fails, reason in [
                (len(to) != 42 or not to.startswith("41"), "Invalid toAddress!"),
                (to == sender, "Cannot transfer TRX to yourself."),
                (amount <= 0, "Amount must be greater than 0."),
                (to in self.contracts and self.parameters["getForbidTransferToContract"],
                 "Cannot transfer TRX to a smartContract."),
                (state["balance", sender] < amount + fee,
                 "Validate TransferContract error, balance is not sufficient.")]:
            if fails:
                raise invalid(reason)
        state["balance", sender] -= amount + fee
        state["balance", to] += amount
        return fee

    def _trigger(self, transaction: Transaction, state: State) -> tuple[Run, dict]:
        """`fee_limit` caps all energy at the burn price, also the staked part."""
        sender, fee_limit, price = transaction.sender, transaction.raw.fee_limit, self.parameters["getEnergyFee"]
        if transaction.token not in self.contracts:
            raise invalid("No contract or not a smart contract")
        if not 0 <= fee_limit <= self.parameters["getMaxFeeLimit"]:
            raise invalid(f"feeLimit must be >= 0 and <= {self.parameters['getMaxFeeLimit']}")
        staked = max(0, state["energy", sender] - state["energy_used", sender])
        limit = min(staked + state["balance", sender] // price, fee_limit // price)
        run = self.run(transaction.call, state, limit)
        used = min(staked, run.energy)
        state["energy_used", sender] += used
        return run, {"energy_usage": used, "energy_fee": state.burn(sender, (run.energy - used) * price),
                     "energy_usage_total": run.energy}

    def run(self, call: tron_pb2.TriggerSmartContract, state: State, limit: int = 100_000_000) -> Run:
        """Changes `state` only on success. A contract that isn't a token reverts every call."""
        sender, address, (to, amount) = call.owner_address.hex(), call.contract_address.hex(), arguments(call.data)
        token, run = self.contracts[address], Run("REVERT", REVERT_ENERGY)
        selector = call.data[:4] if token and not call.call_value else None
        if selector == BALANCE_OF:
            run = Run("SUCCESS", READ_ENERGY, f"{state[address, to]:064x}")
        elif selector == DECIMALS:
            run = Run("SUCCESS", READ_ENERGY, f"{6:064x}")
        elif selector == TRANSFER and sender not in self.blacklist and amount <= state[address, sender]:
            energy = TRANSFER_ENERGY if state[address, to] or not amount else NEW_HOLDER_ENERGY
            event = transfer_event(address, sender, to, amount)
            run = Run("SUCCESS", energy, f"{token.returns:064x}", (event,) if token.moves else ())
        if run.energy > limit:
            return Run("OUT_OF_ENERGY", limit)
        if run.logs:
            state[address, sender] -= amount
            state[address, to] += amount
        return run


def transfer_event(token: str, sender: str, to: str, amount: int) -> dict:
    return {"address": token[2:], "topics": [TRANSFER_EVENT, sender[2:].zfill(64), to[2:].zfill(64)],
            "data": f"{amount:064x}"}


def stranger_transfer(block: Block, index: int) -> Receipt:
    """It has the fields and the size of a USDT transfer, but no valid signature."""
    noise = hashlib.sha512(f"{block.id} {index}".encode()).digest()
    call = tron_pb2.TriggerSmartContract(owner_address=b"\x41" + noise[:20], contract_address=bytes.fromhex(USDT),
                                         data=TRANSFER + bytes(12) + noise[20:40] + (10**6).to_bytes(32))
    parameter = {"type_url": "type.googleapis.com/protocol.TriggerSmartContract", "value": call.SerializeToString()}
    sent = Transaction(tron_pb2.Transaction(signature=[noise + b"\1"], raw_data={
        "contract": [{"type": "TriggerSmartContract", "parameter": parameter}], "ref_block_bytes": noise[40:42],
        "ref_block_hash": noise[42:50], "expiration": block.time + 60_000, "timestamp": block.time,
        "fee_limit": 30 * TRX}).SerializeToString())
    run = Run("SUCCESS", TRANSFER_ENERGY, "00" * 32, (transfer_event(USDT, sent.sender, sent.to, sent.amount),))
    return Receipt(sent, 0, {"energy_usage": run.energy, "energy_usage_total": run.energy, "net_usage": sent.bandwidth,
                             "result": run.result}, run)
