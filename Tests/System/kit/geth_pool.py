# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""A pool of transactions with the rules and the error texts of geth.

They are those of go-ethereum v1.17.5: core/txpool/validation.go, core/txpool/errors.go, core/error.go, and
legacypool.go and list.go in core/txpool/legacypool. The pool has no limit of size, and takes no blobs.
"""

import collections
import itertools

from evm_chain import CHAIN_ID, GAS_LIMIT, EVMChain, Transaction

PRICE_BUMP, LEAST_TIP = 10, 1  # per cent, wei
NO_FUNDS = "insufficient funds for gas * price + value"


class Refusal(Exception):
    """An error of JSON-RPC. geth gives all errors of its pool the code -32000 (rpc/errors.go)."""

    def __init__(self, message: str, code: int = -32000) -> None:
        super().__init__(message)
        self.code = code


class GethPool:
    """A transaction is pending if no nonce before it is missing, and otherwise queued."""

    def __init__(self, chain: EVMChain) -> None:
        self.chain = chain
        self._senders: dict[str, dict[int, Transaction]] = collections.defaultdict(dict)

    def all(self) -> list[Transaction]:
        return [each for own in self._senders.values() for _, each in sorted(own.items())]

    def pending(self, sender: str) -> list[Transaction]:
        own = self._senders[sender]
        return [own[nonce] for nonce in itertools.takewhile(own.__contains__,
                                                            itertools.count(self.chain.nonce(sender)))]

    def add(self, new: Transaction) -> None:
        """A price below the base fee is no reason to refuse: such a transaction waits."""
        old = self._senders[new.sender].get(new.nonce)
        if old == new:
            raise Refusal("already known")
        self._require_valid(new)
        if new.nonce < (count := self.chain.nonce(new.sender)):
            raise Refusal(f"nonce too low: next nonce {count}, tx nonce {new.nonce}")
        self._require_funds(new)
        if old and not all(price > before and price >= before * (100 + PRICE_BUMP) // 100
                           for price, before in ((new.cap, old.cap), (new.tip, old.tip))):
            raise Refusal("replacement transaction underpriced")
        self._senders[new.sender][new.nonce] = new

    @staticmethod
    def _require_valid(new: Transaction) -> None:
        if new.gas > GAS_LIMIT:
            raise Refusal("exceeds block gas limit")
        if new.tip > new.cap:
            raise Refusal("max priority fee per gas higher than max fee per gas")
        if new.signed.chain_id != CHAIN_ID:
            raise Refusal("invalid sender: invalid chain id for signer")
        if new.gas < (least := new.signed.intrinsic_gas):
            raise Refusal(f"intrinsic gas too low: gas {new.gas}, minimum needed {least}")
        if new.gas < (floor := 21_000 + sum(40 if byte else 10 for byte in new.data)):
            raise Refusal(f"insufficient gas for floor data gas cost: gas {new.gas}, minimum needed {floor}")
        if new.tip < LEAST_TIP:
            raise Refusal(f"transaction gas price below minimum: gas tip cap {new.tip}, minimum needed {LEAST_TIP}")

    def _require_funds(self, new: Transaction) -> None:
        balance = self.chain.balance(new.sender)
        if balance < new.cost:
            raise Refusal(f"{NO_FUNDS}: balance {balance}, tx cost {new.cost}, overshot {new.cost - balance}")
        costs = {each.nonce: each.cost for each in self.pending(new.sender)}
        spent, more = sum(costs.values()), new.cost - costs.get(new.nonce, 0)
        if balance < spent + more:
            raise Refusal(f"{NO_FUNDS}: balance {balance}, queued cost {spent}, "
                          f"tx {'bumped' if new.nonce in costs else 'cost'} {more}, overshot {spent + more - balance}")

    def drop(self, *transactions: Transaction) -> None:
        for each in transactions:
            self._senders[each.sender].pop(each.nonce, None)

    def executable(self) -> list[Transaction]:
        """What the next block can have. A sender's first price below the base fee holds up the rest."""
        chosen, gas = [], GAS_LIMIT
        for sender in [*self._senders]:
            funds = self.chain.balance(sender)
            for each in self.pending(sender):
                if each.cap < self.chain.base_fee or each.cost > funds or each.gas > gas:
                    break
                chosen.append(each)
                funds, gas = funds - each.cost, gas - each.gas
        return chosen

    def follow_head(self) -> None:
        """Forget what has a used nonce, or costs more than its sender has."""
        self.drop(*(each for each in self.all()
                    if each.nonce < self.chain.nonce(each.sender) or each.cost > self.chain.balance(each.sender)))
