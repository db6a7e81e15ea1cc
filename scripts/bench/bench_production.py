# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""An instance as in production: its rules of trust, 50 rules, a budget, a caller, and an audit log on the disk."""

import contextlib
import decimal
import itertools
import json
import pathlib
import tempfile
from collections.abc import Callable, Iterator

from bench_load import Load
from instances import ROOT, Failure, Instance, ask, find_executables
from rules_trial import Members
from servers import ServerInstance
from wallet_trial import PRODUCTION, Trial

RULES, ADDRESSES, BATCH = 50, 100, 100
TRANSACTION = {"chainId": 1, "nonce": 0, "to": "0x9858EfFD232B4033E47d90003D41EC34EcaEda94",
               "value": "10000000000000000", "gas": 21000, "maxFeePerGas": "30000000000",
               "maxPriorityFeePerGas": "1000000000"}
FIELDS = json.dumps({"chain": "ethereum", "transaction": TRANSACTION})[1:-1].replace('"nonce": 0', '"nonce": %d')
COST, LIMIT = decimal.Decimal("0.01063"), 1_000_000  # ETH: a transfer with its fee, and the budget
NAMES = {"assets": [{"symbol": "ETH", "chain": "ethereum", "chain_id": 1}],
         "budgets": [{"name": "daily", "limit": f"{LIMIT} ETH", "window": "24h"}]}


def payment_rules(count: int, addresses: int) -> list[dict]:
    """Only the last one matches. The others are for the same caller, wallets and chain, and fail at the amount."""
    rule = {"callers": ["payouts"], "seed_types": ["hot"], "chain": "ethereum", "chain_ids": [1],
            "max_fee": "0.01 ETH", "budgets": ["daily"]}
    receivers = [f"0x{number:040d}" for number in range(1, addresses)] + [TRANSACTION["to"]]
    return [*(rule | {"name": f"up to {limit}", "max_value": str(limit)} for limit in range(1, count)),
            rule | {"name": "payouts", "max_value": "1 ETH", "to": receivers}]


class Payouts:
    """A caller's Ethereum transfers. Each has a new nonce, so the budget counts and remembers each."""

    def __init__(self, trial: Trial, instance: Instance) -> None:
        self.trial, self.instance, self.members = trial, instance, Members(trial, instance)
        self.transfers = 0

    def load_rules(self, rules: list[dict]) -> None:
        self.members.version += 1
        self.trial.write("rules.json", self.members.document(*rules, **NAMES))
        self.trial.run(self.instance.url, "for name in alice bob; do renclave rules approve rules.json --as $name "
                                          "--yes; done; renclave rules load rules.json")

    def next_nonce(self) -> int:
        self.transfers += 1
        return self.transfers

    def fields(self) -> str:
        return FIELDS % self.next_nonce()

    def singles(self, wallet: Callable[[], int] = lambda: 0) -> Load:
        return Load(self.instance, "/sign", lambda: f'{{"seed_type":"hot","seed_data":"{wallet()}",{self.fields()}}}',
                    self.members.header)

    def in_turn(self, wallets: int) -> Load:
        return self.singles(itertools.cycle(range(wallets)).__next__)

    def batches(self) -> Load:
        def body() -> str:
            requests = ",".join(f"{{{self.fields()}}}" for _ in range(BATCH))
            return f'{{"seed_type":"hot","seed_data":"0","requests":[{requests}]}}'

        return Load(self.instance, "/sign/batch", body, self.members.header, results=BATCH)

    def entries(self) -> int:
        with open(self.instance.settings["AUDIT_FILE"], "rb") as log:
            return sum(1 for _ in log)

    def check(self) -> None:
        """Each transfer must be in the budget and in the log."""
        left = json.loads(ask(self.instance.port, "GET", "/budgets", tls=self.instance.trust)[2])["budgets"][0]["left"]
        if decimal.Decimal(left.split()[0]) != LIMIT - COST * self.transfers or self.entries() < self.transfers:
            raise Failure(f"{self.instance.name} has {left} left and {self.entries()} entries after "
                          f"{self.transfers} transfers")


class OnServer(Trial):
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
def production(folder: pathlib.Path, rules: int = RULES, addresses: int = ADDRESSES,
               level: type[Trial] = Trial) -> Iterator[Payouts]:
    """Each has a quorum key of its own, because members grant a budget to only one enclave."""
    trial = level(folder, PRODUCTION | {"LOG_LEVEL": "info"})
    # The folder for temporary files may be in memory.
    with tempfile.TemporaryDirectory(dir=ROOT / ".build", prefix="bench-") as disk, \
            trial.unlocked(folder.name, AUDIT_FILE=f"{disk}/audit.jsonl") as instance:
        payouts = Payouts(trial, instance)
        payouts.load_rules(payment_rules(rules, addresses))
        yield payouts
        payouts.check()
