# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""A company that takes deposits on one chain, and pays from its wallet `hot`. Its rules come from the commands."""

import csv
import functools
import hashlib
import json
from decimal import Decimal

from evm import DOLLAR

PAYOUTS = "--caller payouts.pem"


class Business:
    """Payouts may pay anyone 1,000 dollars a day, and sweep deposits. Two members can export `hot` to Alice."""

    def __init__(self, trial, instance, ledger, has_default_fees=False):
        self.trial, self.instance, self.members, self.ledger = trial, instance, trial.members, ledger
        self.node, self.ann = f"--node {ledger.name}={ledger.node.url}", ledger.address_of(b"\5" * 32)
        fees = "" if has_default_fees else f"--daily-fees {10 * ledger.float}"
        self.run(f"""
            renclave wallet new hot.wallet
            renclave rules new {ledger.terms} --daily 1000 --no-ceiling --wallet hot.wallet
            renclave rules add recipient Ann {self.ann} --no-rule
            renclave rules add deposits {ledger.terms} --to hot --daily 1000000 {fees}
            renclave rules add deposits {ledger.terms.partition(' --token')[0]} --to hot --daily 1000000 {fees}""")
        self.change_rules({"name": "backup", "wallets": ["hot"], "allows": ["export"], "approvals": 2,
                           "recipients": [trial.public_key("alice")]})
        self.wallet = self.members.caller(instance, wallet_name="hot")
        self.hot = self.wallet.call("/derive-address", chain=ledger.network)["address"]

    def run(self, command, code=0):
        return self.trial.run(self.instance.url, command, code)

    def change_rules(self, *more):
        rules = json.loads((self.trial.home / "rules.json").read_text())
        added = [{"callers": ["payouts"]} | rule for rule in more]
        self.trial.write("rules.json", rules | {"version": rules["version"] + 1, "rules": rules["rules"] + added})
        return self.members.load_file(self.instance)

    def replace_hot_wallet(self):
        """Give the name `hot` to another wallet, so that the active rules no longer have the first."""
        rules = json.loads((self.trial.home / "rules.json").read_text())
        self.trial.write("rules.json", rules | {"wallets": [{"name": "hot", "seed_type": "new", "seed_data": "1"}]})
        self.change_rules()

    @functools.cache  # noqa: B019 - A business lives as long as its test.
    def deposit_address(self, customer):
        wallet = self.members.caller(self.instance, seed_type="deposit", seed_data=str(customer))
        return wallet.call("/derive-address", chain=self.ledger.network)["address"]

    def sweep_command(self, options, symbol=None):
        return f"renclave sweep {symbol or self.ledger.token} --to hot --gas-from hot {self.node} {PAYOUTS} {options}"

    def sweep(self, options, symbol=None, code=0):
        """The result for each customer."""
        with self.ledger.mining():
            ran = self.run(self.sweep_command(f"{options} --json", symbol), code)
        return {each["seed_data"]: each for each in json.loads(ran.stdout)["sweeps"]}

    def send(self, options):
        with self.ledger.mining():
            return self.run(f"renclave send {options} --wallet hot {self.node} {PAYOUTS} --yes")

    def sign(self, dollars, is_approved=False, **fields):
        """Without the signer, and without a broadcast."""
        request = {"chain": self.ledger.network,
                   "transaction": self.ledger.unsigned(self.hot, self.ann, dollars * DOLLAR)} | fields
        if is_approved:
            request |= self.members.approvals(self.wallet.refuses("approval_required", "/sign", **request))
        return self.wallet.call("/sign", **request)["signed_transaction"]

    def export(self):
        """The secret key of `hot`, as Alice gets it."""
        request = {"recipient": self.trial.public_key("alice")}
        refusal = self.wallet.refuses("approval_required", "/wallets/export", **request)
        fingerprint = hashlib.sha256(bytes.fromhex(request["recipient"])).hexdigest()
        request |= self.members.approvals(refusal, f"--recipient {fingerprint}")
        self.trial.write("answer.json", self.wallet.call("/wallets/export", **request))
        (self.trial.home / "request.json").write_text(json.dumps(self.wallet.source | request))
        opened = self.run(f"renclave wallet open answer.json --key {self.trial.secret_key('alice')} "
                          "--request request.json --quorum trial.quorum --json")
        return self.ledger.secret_of(json.loads(opened.stdout)["seed_phrase"])

    def reconcile(self, options="", code=0):
        self.ledger.finalize()
        return json.loads(self.run(f"renclave audit reconcile {self.node} --json {options}", code).stdout)

    def statement(self, name):
        with (self.trial.home / f"{name}.csv").open(encoding="utf-8") as file:
            return [*csv.DictReader(file)]

    def units(self, amount, symbol):
        return int(Decimal(amount).scaleb(6 if symbol == self.ledger.token else len(str(self.ledger.unit)) - 1))


def fund(business, dollars=500):
    business.ledger.deposit(business.hot, dollars=dollars, coins=business.ledger.float)


def found(result, kind="unexplained"):
    return [each.get("transaction_id", each["text"]) for each in result["findings"] if each["kind"] == kind]
