# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""An instance as in production: its rules of trust, 50 rules, a budget, a caller, and an audit log on the disk."""

import base64
import contextlib
import decimal
import functools
import hashlib
import itertools
import json
import pathlib
import tempfile
from collections.abc import Callable, Iterator

from bench_load import SIGNED, Load
from company import PRODUCTION, Company
from instances import ROOT, Failure, Instance, ask, find_executables
from members import Members
from servers import ServerInstance
from solders.hash import Hash
from solders.message import Message
from solders.pubkey import Pubkey
from solders.system_program import TransferParams, transfer

RULES, ADDRESSES, BATCH = 50, 100, 100
TRANSACTION = {"chainId": 1, "nonce": 0, "to": "0x9858EfFD232B4033E47d90003D41EC34EcaEda94",
               "value": "10000000000000000", "gas": 21000, "maxFeePerGas": "30000000000",
               "maxPriorityFeePerGas": "1000000000"}
FIELDS = json.dumps({"chain": "ethereum", "transaction": TRANSACTION})[1:-1].replace('"nonce": 0', '"nonce": %d')
LIMIT = 1_000_000  # the budget, in whole coins


class Payouts:
    """A caller's Ethereum transfers. Each has a new nonce, so the budget counts and remembers each."""

    coin = {"symbol": "ETH", "chain": "ethereum", "chain_id": 1}
    network = {"chain": "ethereum", "chain_ids": [1]}
    cost = decimal.Decimal("0.01063")  # a transfer with its fee
    mark = SIGNED
    approvers: tuple[dict, ...] = ()
    wallets: tuple[dict, ...] = ()

    def __init__(self, trial: Company, instance: Instance) -> None:
        self.trial, self.instance, self.members = trial, instance, Members(trial, instance)
        self.transfers = 0

    def receivers(self, count: int) -> list[str]:
        """The last one gets the transfers."""
        return [f"0x{number:040d}" for number in range(1, count)] + [TRANSACTION["to"]]

    def rules(self, count: int = RULES, addresses: int = ADDRESSES) -> list[dict]:
        """Only the last one matches. The others are for the same caller, wallets and chain, and fail at the amount."""
        symbol = self.coin["symbol"]
        rule = {"callers": ["payouts"], "seed_types": ["hot"], **self.network, "max_fee": f"0.01 {symbol}",
                "budgets": ["daily"]}
        return [*(rule | {"name": f"up to {limit}", "max_value": str(limit)} for limit in range(1, count)),
                rule | {"name": "payouts", "max_value": f"1 {symbol}", "to": self.receivers(addresses)}]

    def load_rules(self, rules: list[dict]) -> None:
        budget = {"name": "daily", "limit": f"{LIMIT} {self.coin['symbol']}", "window": "24h"}
        named = {name: value for name, value in (("approvers", self.approvers), ("wallets", self.wallets)) if value}
        self.members.load_with_grant(self.instance, *rules, assets=[self.coin], budgets=[budget], **named)

    def next_nonce(self) -> int:
        self.transfers += 1
        return self.transfers

    def fields(self) -> str:
        return FIELDS % self.next_nonce()

    def singles(self, wallet: Callable[[], int] = lambda: 0) -> Load:
        return Load(self.instance, "/sign", lambda: f'{{"seed_type":"hot","seed_data":"{wallet()}",{self.fields()}}}',
                    self.members.header, self.mark)

    def in_turn(self, wallets: int) -> Load:
        return self.singles(itertools.cycle(range(wallets)).__next__)

    def batches(self) -> Load:
        def body() -> str:
            requests = ",".join(f"{{{self.fields()}}}" for _ in range(BATCH))
            return f'{{"seed_type":"hot","seed_data":"0","requests":[{requests}]}}'

        return Load(self.instance, "/sign/batch", body, self.members.header, self.mark, BATCH)

    def entries(self) -> int:
        with open(self.instance.settings["AUDIT_FILE"], "rb") as log:
            return sum(1 for _ in log)

    def check(self) -> None:
        """Each transfer must be in the budget and in the log."""
        left = json.loads(ask(self.instance.port, "GET", "/budgets", tls=self.instance.trust)[2])["budgets"][0]["left"]
        if decimal.Decimal(left.split()[0]) != LIMIT - self.cost * self.transfers or self.entries() < self.transfers:
            raise Failure(f"{self.instance.name} has {left} left and {self.entries()} entries after "
                          f"{self.transfers} transfers")


class SolanaPayouts(Payouts):
    """The same with transfers of 0.01 SOL from one wallet. Each has a new blockhash."""

    coin = {"symbol": "SOL", "chain": "solana"}
    network = {"chain": "solana"}
    cost = decimal.Decimal("0.010005")
    mark = '"signed_transaction":"A'

    def receivers(self, count: int) -> list[str]:
        return [str(Pubkey(hashlib.sha256(b"receiver %d" % number).digest())) for number in reversed(range(count))]

    @functools.cached_property
    def _payer(self) -> Pubkey:
        wallet = self.members.caller(self.instance, seed_type="hot", seed_data="0")
        return Pubkey.from_string(wallet.call("/derive-address", chain="solana")["address"])

    def message(self, number: int) -> str:
        """The bytes to sign, in base64."""
        payment = TransferParams(from_pubkey=self._payer, to_pubkey=Pubkey.from_string(self.receivers(1)[0]),
                                 lamports=10_000_000)
        blockhash = Hash.hash(b"block %d" % number)
        return base64.b64encode(bytes(Message.new_with_blockhash([transfer(payment)], self._payer, blockhash))).decode()

    def fields(self) -> str:
        return f'"chain":"solana","transaction":"{self.message(self.next_nonce())}"'


class OnServer(Company):
    """The same members, with a key on a server that unlocks itself."""

    @contextlib.contextmanager
    def unlocked(self, name: str, **settings: str) -> Iterator[Instance]:
        # Its state must be on a disk, where its user can reach it.
        with tempfile.TemporaryDirectory(dir="/var/tmp", prefix="renclave-bench-") as disk:
            server = ServerInstance(name, pathlib.Path(disk), find_executables(), self._settings | settings, True)
            with server.running():
                self.unlock(server)
                yield server

    def unlock(self, instance: ServerInstance) -> None:
        self.run("", "for name in alice bob carol; do renclave join trial --name $name --no-passphrase; done")
        started = self.run(instance.url, f"renclave ceremony start trial --need 2 --machine {instance.machine_file} "
                                         "--json alice.pub bob.pub carol.pub")
        words = json.loads(started.stdout)["words"]
        for command in f"approve --words '{words}'", "unlock":
            self.run(instance.url, f"for name in alice bob; do renclave {command} trial.quorum --as $name; done")


@contextlib.contextmanager
def production(folder: pathlib.Path, addresses: int = ADDRESSES, level: type[Company] = Company,
               chain: type[Payouts] = Payouts, has_rules: bool = True) -> Iterator[Payouts]:
    """Each has a quorum key of its own, because members grant a budget to only one enclave."""
    trial = level(folder, PRODUCTION | {"LOG_LEVEL": "info"})
    # The folder for temporary files may be in memory.
    with tempfile.TemporaryDirectory(dir=ROOT / ".build", prefix="bench-") as disk, \
            trial.unlocked(folder.name, AUDIT_FILE=f"{disk}/audit.jsonl") as instance:
        payouts = chain(trial, instance)
        if has_rules:
            payouts.load_rules(payouts.rules(addresses=addresses))
        yield payouts
        if has_rules:
            payouts.check()
