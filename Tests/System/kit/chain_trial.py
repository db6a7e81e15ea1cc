# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""What the tests of Tron, XRP, Stellar, Cosmos, Aptos and Sui share.

Each has a module with a class of accounts, which knows only the chain's own library and the test phrase's key:

    chain, address, coin      its network, its first address, and the coin's symbol and decimals
    stranger(rng)             another address
    payment(to, amount, …)    a transaction, as POST /sign takes it; `sequence` tells equal ones apart
    unread(), handover()      one that the enclave cannot read, and one that gives the account away
    answer(transaction)       the fields of the answer, signed by the library
    verify(transaction, …)    has the library check an answer of the enclave
"""

import base64
import collections
import dataclasses
import random

from embit import bip32, bip39
from run_length import TRANSACTIONS
from solders.keypair import Keypair

PHRASE = "abandon " * 11 + "about"
SEED = bip39.mnemonic_to_seed(PHRASE)
COUNT = TRANSACTIONS // 2
UNREAD = {"action": "unread"}


def secp256k1_secret(coin_type):
    return bip32.HDKey.from_seed(SEED).derive(f"m/44h/{coin_type}h/0h/0/0").secret


def ed25519_secret(path):
    return bytes(Keypair.from_seed_and_derivation_path(SEED, path))[:32]


def to_base64(content):
    return base64.b64encode(content).decode()


def number(rng, bits=63):
    """Above zero, of any length, and often at the end of a length."""
    length = rng.randint(1, bits)
    return rng.choice([2**length - 1, 2**(length - 1), *[rng.randrange(1, 2**length)] * 4])


def words(rng, most):
    """1 to `most` bytes of UTF-8."""
    text = "x" + "".join(rng.choices('abc XYZ 0189 -:"\\\né€', k=rng.randrange(most)))
    return text.encode()[:most].decode(errors="ignore")


@dataclasses.dataclass(eq=False)
class IfKnown:
    """A field that the intent may leave out, but must not get wrong."""

    values: tuple

    def __eq__(self, other):
        return other is None or other in self.values


def if_known(*values):
    return IfKnown(values)


def action(word, to=None, amount=None, asset="coin"):
    return {"action": word, "to": to} | ({} if amount is None else {"asset": asset, "amount": str(amount)})


def memo(content):
    return {"action": "memo", "bytes": len(content)}


def facts(part):
    names = ["action"] if part["action"] == "unread" else ["action", "to", "asset", "amount", "bytes"]
    return {name: part.get(name) for name in names}


def compare(wallet, account, transaction, decoded):
    """The intent is what the library has decoded, and the library accepts the answer. Returns the actions' words."""
    request = {"chain": account.chain, "transaction": transaction}
    intent = wallet.call("/sign", dry_run=True, **request)["intent"]
    assert [*map(facts, intent["actions"])] == [*map(facts, decoded["actions"])], request
    assert (intent["kind"], intent["chain"], intent["from"], intent.get("chain_id"), intent["fee"]["amount"]) == (
        "transaction", account.chain, decoded["from"], decoded.get("chain_id"), str(decoded["fee"])), request
    for part in *intent["actions"], intent["fee"]:
        assert part.get("asset") != "coin" or (part["symbol"], part["decimals"]) == account.coin, request
    answer = wallet.call("/sign", **request)
    assert answer["address"] == account.address
    account.verify(transaction, answer)
    return {part["action"] for part in intent["actions"]}


def compare_random(wallet, accounts, kinds, decode):
    """`kinds` maps builders to their weights. Each gets its share of the transactions. Returns the actions' words."""
    turns, seen = [build for build, weight in kinds.items() for _ in range(weight)], collections.Counter()
    for seed in range(COUNT):
        rng = random.Random(seed)
        account = rng.choice(accounts)
        transaction = turns[seed % len(turns)](account, rng)
        seen.update(compare(wallet, account, transaction, decode(account, transaction)))
    return set(seen)


def refuses(wallet, account, transaction, reason, *says):
    """Neither a dry run nor a signature passes, and the message has each of these words."""
    for dry_run in True, False:
        status, answer = wallet.ask("/sign", {"chain": account.chain, "transaction": transaction, "dry_run": dry_run})
        assert (status, answer.get("reason")) == (422 if reason == "foreign_key" else 400, reason), answer
        assert all(word in answer["error"] for word in says), (answer, transaction)


def refuses_every_part(wallet, account, content, encode):
    """No beginning of a transaction is one."""
    for length in range(1, len(content)):
        status, answer = wallet.ask("/sign", {"chain": account.chain, "transaction": encode(content[:length])})
        assert (status, answer.get("reason")) == (400, "bad_transaction"), (length, answer)


def replaced(content, old, new):
    assert content.count(old) == 1
    return content.replace(old, new)
