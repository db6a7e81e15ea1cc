# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""The JSON-RPC methods of a Solana node.

Shapes, limits and error codes follow Agave 4.5.2 (rpc/src/rpc.rs and rpc-client-api/src/custom_error.rs), and for
holes solana-rpc/superbank 0.8.1 (crates/superbank-rpc/src/handlers/blocks.rs). The error messages are our own, so a
client can rely only on the codes. The only encoding is base64, except that getTransaction also has json.
"""

import base64
import bisect
import itertools
import operator
import struct
from collections.abc import Callable
from typing import Any

from embit import base58
from solana_chain import (
    DECIMALS_OFFSET,
    TOKEN_2022,
    TOKEN_ACCOUNT_SIZE,
    Block,
    Mined,
    Outcome,
    key,
    token_amount,
)
from solana_cluster import TOKEN
from solders.account import Account
from solders.message import Message
from solders.pubkey import Pubkey
from solders.signature import Signature
from solders.transaction import SanitizeError, VersionedTransaction

CLEANED_UP, PREFLIGHT_FAILED, NOT_AVAILABLE, SKIPPED, NOT_IN_ARCHIVE = -32001, -32002, -32004, -32007, -32009
NO_HISTORY, NOT_INDEXED, UNSUPPORTED_VERSION, BEHIND, INVALID = -32011, -32014, -32015, -32016, -32602
UNKNOWN_CURSOR = -32020
EPOCH_SLOTS, PACKET_SIZE, VERSION_1_SIZE, VERSION_1 = 432_000, 1232, 4096, b"\x81"
SLOT = operator.attrgetter("slot")
CLOCK, SYSVARS = "SysvarC1ock11111111111111111111111111111111", "Sysvar1111111111111111111111111111111111111"

Config = dict | None


class RPCError(Exception):
    def __init__(self, message: str, code: int = INVALID, data: dict | None = None) -> None:
        super().__init__(message)
        self.code, self.data = code, data


def option(config: Config, name: str, default: Any = None) -> Any:
    value = (config or {}).get(name)
    return default if value is None else value


def require_at_most(count: int, limit: int) -> None:
    if count > limit:
        raise RPCError(f"{count} exceeds the limit of {limit}")


def require_base64(config: Config, default: str | None = None) -> None:
    if option(config, "encoding", default) != "base64":
        raise RPCError("This node supports only the encoding base64")


def encoded(data: bytes) -> list[str]:
    return [base64.b64encode(data).decode(), "base64"]


def decoded(text: str, config: Config) -> VersionedTransaction:
    require_base64(config)
    raw = base64.b64decode(text, validate=True)
    require_at_most(len(raw), VERSION_1_SIZE if raw.startswith(VERSION_1) else PACKET_SIZE)
    transaction = VersionedTransaction.from_bytes(raw)
    try:
        transaction.sanitize()
    except SanitizeError as error:
        raise RPCError(f"The transaction is malformed: {error}") from error
    return transaction


def as_json(transaction: VersionedTransaction) -> dict:
    message, header = transaction.message, transaction.message.header
    return {"signatures": [*map(str, transaction.signatures)], "message": {
        "header": {"numRequiredSignatures": header.num_required_signatures,
                   "numReadonlySignedAccounts": header.num_readonly_signed_accounts,
                   "numReadonlyUnsignedAccounts": header.num_readonly_unsigned_accounts},
        "accountKeys": [*map(str, message.account_keys)], "recentBlockhash": str(message.recent_blockhash),
        "instructions": [{"programIdIndex": each.program_id_index, "accounts": [*each.accounts],
                          "data": base58.encode(each.data), "stackHeight": 1} for each in message.instructions]}}


def require_reached(block: Block, config: Config) -> Block:
    if block.slot < option(config, "minContextSlot", 0):
        raise RPCError("The node is behind minContextSlot", BEHIND, {"contextSlot": block.slot})
    return block


def in_context(block: Block, value: Any) -> dict:
    return {"context": {"apiVersion": "4.5.2", "slot": block.slot}, "value": value}


def blockhash(block: Block) -> dict:
    return {"blockhash": str(block.hash), "lastValidBlockHeight": block.last_valid_height}


def clock(block: Block) -> Account:
    """The slot, the start of its epoch, the epoch, that of the leader schedule, and the time."""
    epoch = block.slot // EPOCH_SLOTS
    return Account(1_169_280, struct.pack("<QqQQq", block.slot, 0, epoch, epoch + 1, int(block.time)), key(SYSVARS))


def status(outcome: Outcome) -> dict:
    return {"err": outcome.err, "status": {"Err": outcome.err} if outcome.err else {"Ok": None}}


def simulation(outcome: Outcome) -> dict:
    return {"err": outcome.err, "logs": list(outcome.logs), "unitsConsumed": outcome.units, "accounts": None,
            "returnData": None, "innerInstructions": None, "replacementBlockhash": None}


class View:
    """The chain as one call to a SolanaNode sees it."""

    def __init__(self, node: Any) -> None:
        self.node, self.chain = node, node.chain
        self.head = self.chain.ancestor(self.chain.head, node.lag())
        self.finalized = self.chain.ancestor(self.head, self.chain.finality)
        self.indexed = self.chain.ancestor(self.head, node.index_lag)

    def tip(self, config: Config, allows_processed: bool = True) -> Block:
        """The newest block with the call's commitment, which is `finalized` by default."""
        commitment = option(config, "commitment", "finalized")
        if commitment not in ("finalized", "confirmed") and not (commitment == "processed" and allows_processed):
            raise RPCError(f"This method doesn't support the commitment {commitment}")
        return require_reached(self.finalized if commitment == "finalized" else self.head, config)

    def history_tip(self, config: Config) -> Block:
        """Finalized history ends with the last block whose statuses are written."""
        self.require_history()
        tip = self.tip(config, allows_processed=False)
        is_finalized = option(config, "commitment", "finalized") == "finalized"
        return require_reached(min(tip, self.indexed, key=SLOT), config) if is_finalized else tip

    def require_history(self) -> None:
        if not self.node.has_history:
            raise RPCError("This node keeps no transaction history", NO_HISTORY)

    def stores(self, block: Block) -> bool:
        is_lost = block.slot in self.node.gap or block.slot in self.node.hole
        return not is_lost and (self.node.has_archive or block.slot >= self.node.pruned_below)

    def in_history(self, mined: Mined | None, tip: Block) -> bool:
        return bool(mined) and self.stores(mined.block) and mined.block.slot <= min(tip.slot, self.indexed.slot)

    def in_index(self, mined: Mined | None, tip: Block) -> bool:
        return self.in_history(mined, tip) and mined.block.slot not in self.node.unindexed

    def confirmation(self, mined: Mined) -> str:
        return "finalized" if mined.block.slot <= self.finalized.slot else "confirmed"

    def latest_blockhash(self, config: Config = None) -> dict:
        return in_context(self.tip(config), blockhash(self.tip(config)))

    def epoch(self, config: Config = None) -> dict:
        block = self.tip(config)
        return {"absoluteSlot": block.slot, "blockHeight": block.height, "epoch": block.slot // EPOCH_SLOTS,
                "slotIndex": block.slot % EPOCH_SLOTS, "slotsInEpoch": EPOCH_SLOTS,
                "transactionCount": sum(each.block.slot <= block.slot for each in self.chain.mined())}

    def accounts(self, addresses: list[str], config: Config = None) -> dict:
        require_at_most(len(addresses), self.node.most_accounts)
        require_base64(config, "base64")
        block, part = self.tip(config), option(config, "dataSlice")
        cut = slice(part["offset"], part["offset"] + part["length"]) if part else slice(None)
        found = [clock(block) if address == CLOCK else self.chain.account(address, block) for address in addresses]
        return in_context(block, [each and {
            "lamports": each.lamports, "owner": str(each.owner), "data": encoded(each.data[cut]),
            "executable": each.executable, "rentEpoch": 2**64 - 1, "space": len(each.data)} for each in found])

    def priority_fees(self, addresses: list[str] | None = None) -> list[dict]:
        require_at_most(len([*map(key, addresses or [])]), 128)
        recent = {self.chain.ancestor(self.head, count).slot for count in range(150)}
        return [{"slot": slot, "prioritizationFee": self.node.priority_fee} for slot in sorted(recent)]

    def simulate(self, text: str, config: Config = None) -> dict:
        transaction, block = decoded(text, config), self.tip(config)
        verifies, replaces = option(config, "sigVerify", False), option(config, "replaceRecentBlockhash", False)
        if verifies and replaces:
            raise RPCError("sigVerify and replaceRecentBlockhash exclude each other")
        outcome = self.chain.simulate(transaction, block, verifies, checks_age=not replaces)
        return in_context(block, simulation(outcome) | {"replacementBlockhash": blockhash(block) if replaces else None})

    def send(self, text: str, config: Config = None) -> str:
        """Without preflight, a bad signature, an expired blockhash and a duplicate all look like success."""
        transaction, skips = decoded(text, config), option(config, "skipPreflight", False)
        block = self.tip({"commitment": "processed" if skips else option(config, "preflightCommitment"),
                          "minContextSlot": option(config, "minContextSlot")})
        if not skips and (outcome := self.chain.simulate(transaction, block, verifies=True, checks_age=True)).err:
            raise RPCError(f"Preflight failed: {outcome.err}", PREFLIGHT_FAILED, simulation(outcome))
        self.node.forward(bytes(transaction))
        return str(transaction.signatures[0])

    def find(self, signature: str) -> Mined | None:
        return self.chain.by_signature.get(str(Signature.from_string(signature)))

    def statuses(self, signatures: list[str], config: Config = None) -> dict:
        """The commitment is `processed` by default."""
        require_at_most(len(signatures), 256)
        if searches := option(config, "searchTransactionHistory", False):
            self.require_history()
        config = (config or {}) | {"commitment": option(config, "commitment", "processed")}
        tip = self.history_tip(config) if searches and config["commitment"] == "finalized" else self.tip(config)
        return in_context(tip, [self._status(self.find(each), searches, tip) for each in signatures])

    def _status(self, mined: Mined | None, searches: bool, tip: Block) -> dict | None:
        forgotten = self.finalized.height - self.node.status_cache_blocks
        is_cached = (mined and forgotten < mined.block.height <= tip.height and mined.block.slot not in self.node.hole)
        if not is_cached and not (searches and self.in_index(mined, self.finalized)):
            return None
        confirmation = self.confirmation(mined)
        return status(mined.outcome) | {
            "slot": mined.block.slot, "confirmationStatus": confirmation,
            "confirmations": None if confirmation == "finalized" else self.head.height - mined.block.height}

    def signatures(self, address: str, config: Config = None) -> list[dict]:
        """Newest first. Missing history is no error, unless `before` or `until` is in it."""
        limit = option(config, "limit", 1000)
        if not 1 <= limit <= 1000:
            raise RPCError("The limit must be between 1 and 1000")
        tip = self.history_tip(config)
        found = (each for each in self.chain.history(key(address)) if self.in_index(each, tip))
        before, until = (self._cursor(option(config, name), tip) for name in ("before", "until"))
        if before:
            found = (each for each in found if each.position < before.position)
        if until:
            found = itertools.takewhile(lambda each: each.position > until.position, found)
        return self.node.listing.applied((
            {"signature": each.signature, "slot": each.block.slot, "err": each.outcome.err, "memo": None,
             "blockTime": int(each.block.time), "confirmationStatus": self.confirmation(each)}
            for each in itertools.islice(found, limit)), "signature")

    def _cursor(self, signature: str | None, tip: Block) -> Mined | None:
        mined = self.find(signature) if signature else None
        if signature and not self.in_index(mined, tip):
            raise RPCError(f"The node doesn't have the transaction {signature}", UNKNOWN_CURSOR)
        return mined

    def transaction(self, signature: str, config: Config = None) -> dict | None:
        tip, mined = self.history_tip(config), self.find(signature)
        if not (is_json := option(config, "encoding", "json") == "json"):
            require_base64(config)
        if not self.in_history(mined, tip):
            return None
        version = "legacy" if isinstance(mined.transaction.message, Message) else int(
            bytes(mined.transaction).startswith(VERSION_1))
        newest = option(config, "maxSupportedTransactionVersion")
        knows_versions = newest is not None
        if version != "legacy" and not (knows_versions and version <= newest):
            raise RPCError("This transaction needs maxSupportedTransactionVersion", UNSUPPORTED_VERSION)
        meta = status(mined.outcome) | {
            "fee": mined.outcome.fee, "computeUnitsConsumed": mined.outcome.units, "costUnits": mined.outcome.units,
            "logMessages": list(mined.outcome.logs), "innerInstructions": None, "rewards": [],
            "loadedAddresses": {"writable": [], "readonly": []}}
        for prefix, accounts in ("pre", mined.before), ("post", mined.after):
            meta[f"{prefix}Balances"] = [each.lamports if each else 0 for each in accounts]
            # Agave records them only if a token program is among the keys.
            meta[f"{prefix}TokenBalances"] = [
                self._token_balance(each) | {"accountIndex": index} for index, each in enumerate(accounts)
                if is_token_account(each) and each.owner in mined.transaction.message.account_keys]
        content = as_json(mined.transaction) if is_json else encoded(bytes(mined.transaction))
        return {"slot": mined.block.slot, "blockTime": int(mined.block.time), "meta": meta,
                "transaction": content} | ({"version": version} if knows_versions else {})

    def _token_balance(self, account: Account) -> dict:
        mint, amount = Pubkey(account.data[:32]), token_amount(account)
        decimals = self.chain.account(mint).data[DECIMALS_OFFSET]
        whole, fraction = divmod(amount, 10**decimals)
        return {"mint": str(mint), "owner": str(Pubkey(account.data[32:64])), "programId": str(account.owner),
                "uiTokenAmount": {"amount": str(amount), "decimals": decimals,
                                  "uiAmount": amount / 10**decimals if amount else None,
                                  "uiAmountString": f"{whole}.{fraction:0{decimals}}".rstrip("0").rstrip(".")}}

    def blocks_from(self, slot: int) -> list[Block]:
        return self.chain.blocks[bisect.bisect_left(self.chain.blocks, slot, key=SLOT):]

    def slots(self, start: int, limit: int, config: Config = None) -> list[int]:
        """Pruned slots and gaps are left out without an error. This works without transaction history.

        Agave's limit counts blocks, but superbank's counts slots.
        """
        require_at_most(limit, 500_000)
        tip = self.tip(config, allows_processed=False)
        last = min(tip.slot, start + limit - 1) if self.node.is_superbank else tip.slot
        stored = (each.slot for each in self.blocks_from(start) if each.slot <= last and self.stores(each))
        return [*itertools.islice(stored, limit)]

    def first_slot(self) -> int:
        return next((each.slot for each in self.chain.blocks if self.stores(each)), 0)

    def stored_block(self, slot: int, tip: Block) -> Block:
        if self.indexed.slot < slot <= tip.slot:
            raise RPCError(f"The statuses of slot {slot} aren't written yet", NOT_INDEXED)
        block = self.blocks_from(slot)[0] if slot <= tip.slot else None
        if block and block.slot == slot and self.stores(block):
            return block
        if slot > self.finalized.slot:
            raise RPCError(f"There is no block at slot {slot} yet", NOT_AVAILABLE)
        is_pruned = slot < max(self.node.pruned_below, self.chain.blocks[0].slot)
        if self.node.is_superbank or slot in self.node.hole or (is_pruned and self.node.has_archive):
            raise RPCError(f"Slot {slot} is empty, or in a gap of the archive", NOT_IN_ARCHIVE)
        if is_pruned:
            raise RPCError(f"Slot {slot} is pruned; the ledger starts at {self.first_slot()}", CLEANED_UP)
        raise RPCError(f"Slot {slot} is empty, or in a gap of the ledger", SKIPPED)

    def block_time(self, slot: int) -> int:
        """Superbank doesn't tell a slot that it hasn't reached from one that was skipped."""
        if self.node.is_superbank and slot > self.finalized.slot:
            raise RPCError(f"Slot {slot} is empty, or in a gap of the archive", NOT_IN_ARCHIVE)
        return int(self.stored_block(slot, self.head).time)

    def block(self, slot: int, config: Config = None) -> dict | None:
        """The first block after a gap is null, because its parent's hash is unknown."""
        self.require_history()
        if (details := option(config, "transactionDetails")) not in ("none", "signatures"):
            raise RPCError("This node supports only transactionDetails: none or signatures")
        tip = self.tip({"commitment": option(config, "commitment")}, allows_processed=False)
        block = self.stored_block(slot, tip)
        parent = self.chain.ancestor(block, 1)
        if parent.slot in self.node.gap:
            return None
        found = {"blockHeight": block.height, "blockTime": int(block.time), "blockhash": str(block.hash),
                 "parentSlot": parent.slot, "previousBlockhash": str(parent.hash)}
        if details == "signatures":
            found["signatures"] = [*block.executed]
        return found | ({"rewards": []} if option(config, "rewards", True) else {})


def is_token_account(account: Account | None) -> bool:
    """With extensions, the byte after the basic size tells an account (2) from a mint (1)."""
    return (bool(account) and account.owner in (TOKEN, TOKEN_2022) and len(account.data) >= TOKEN_ACCOUNT_SIZE
            and account.data[TOKEN_ACCOUNT_SIZE:TOKEN_ACCOUNT_SIZE + 1] in (b"", b"\2"))


METHODS: dict[str, Callable[..., Any]] = {
    "getGenesisHash": lambda view: view.node.genesis,
    "getLatestBlockhash": View.latest_blockhash,
    "getEpochInfo": View.epoch,
    "getMultipleAccounts": View.accounts,
    "getRecentPrioritizationFees": View.priority_fees,
    "simulateTransaction": View.simulate,
    "sendTransaction": View.send,
    "getSignatureStatuses": View.statuses,
    "getSignaturesForAddress": View.signatures,
    "getTransaction": View.transaction,
    "getBlocksWithLimit": View.slots,
    "getBlock": View.block,
    "getBlockTime": View.block_time,
    "getFirstAvailableBlock": View.first_slot,
}
