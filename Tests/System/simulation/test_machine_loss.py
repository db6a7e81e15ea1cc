# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Three instances and two signers on PostgreSQL pay a list, while each part in turn dies, hangs or loses its disk."""

import itertools
import re
import signal
from decimal import Decimal

import pytest
from approvers import Office
from budget_trial import left, start_fleet
from calls import entries, information
from evm import ETHER
from evm_chain import CHAIN_ID
from fleet_faults import copies_at, custody, lose_disk, stalled
from instances import wait_until
from payer import BEN, NAMES, SUBJECTS, Payer
from postgres import running_postgres
from run_length import run_length

PAYMENTS = run_length(short=40, long=300, variable="RENCLAVE_PAYMENTS")
UNIT = ETHER // 1000
# It leaves room for the fees, and for the payments that a new grant counts again when they're signed again.
LIMIT = (PAYMENTS * (PAYMENTS + 1) // 2 + PAYMENTS * PAYMENTS // 3) * UNIT
GRANT = "renclave budget grant --yes --machines-gone"
SIGNATURE = r'"kind":"signature".*'


def invoices(text):
    return {*map(int, re.findall(r"invoice-(\d+)", text))}


class Installation:
    """Invoice n pays n units. Its client sends it to the signer that is ready, until that reports it as mined."""

    def __init__(self, trial, folder, stack):
        self.instances, self.balancer, members = start_fleet(trial, stack)
        members.load_with_grant(self.instances[0], SUBJECTS | {"name": "ether", "budgets": ["daily"]}, **NAMES,
                                budgets=[{"name": "daily", "limit": f"{LIMIT / ETHER} ETH", "window": "24h"}])
        wait_until("all have the rules", lambda: all(
            information(each)["rules"]["version"] == members.version for each in self.instances))
        office = Office(members, self.balancer)
        office.folder = trial.folder
        self.trial, self.database = trial, stack.enter_context(running_postgres())
        self.payer = Payer(office, folder, stack, self.database.new_database(), has_real_timers=True).start()
        self.signers, self.count, self.paid, self.chose_copy = [self.payer.signer], 0, set(), False
        self.signers.append(self.payer.another_signer())
        self.paused, self.seen, self.members, self.nonces = None, set(), members, itertools.count()
        self.uncopied = set()

    @property
    def holder(self):
        return next(each for each in self.instances if custody(each) == "held")

    def find_sender(self):
        ready = [each for each in self.signers if each is not self.paused and each.ask("ready")[0] == 200]
        self.payer.signer = ready[0] if ready else self.payer.signer
        return ready

    def send(self, number):
        return self.payer.order(f"invoice-{number}", f"0.{number:03} ETH") or {}

    def begin(self, count):
        """Some of these are still open when the next fault comes."""
        wait_until("a signer is ready", self.find_sender, 0.1)
        self.count += count
        for number in range(self.count - count + 1, self.count + 1):
            self.send(number)

    def finish(self):
        def is_paid():
            if not self.find_sender():
                return False
            self.payer.settle()
            for number in sorted({*range(1, self.count + 1)} - self.paid):
                if (answer := self.send(number)).get("state") == "mined":
                    self.paid.add(number)
                    continue
                if (words := f"{answer.get('state')} {answer.get('reason')} {answer.get('hint')}") not in self.seen:
                    self.seen.add(words)
                    print(" ", answer)
                if self.follow(words):
                    break
            return len(self.paid) == self.count

        wait_until("all are paid", is_paid, 0.2)

    def confirm(self, option=""):
        """It can fail and be asked for again, because a standby that notices the restore late starts a new catch-up."""
        command = f"renclave payments confirm --yes {option} --signer {self.payer.signer.url} 2>&1 || true"
        print(" ", said := self.trial.run(self.balancer.url, command).stdout)
        return said

    def follow(self, hint):
        """Do what a refusal asks of people."""
        if "payments confirm" in hint:
            # There's no gap if the signer had read past the lost log before the database's disk was copied.
            if "add --accept-gaps" in (said := self.confirm()):
                # Which one depends on whether the signer or a peer's copy had got further in the lost log.
                assert "is only available as a copy" in said or "is no longer available" in said, said
                self.confirm("--accept-gaps")
            return True
        if "no_grant" in hint and not any(custody(each) == "held" for each in self.instances):
            said = self.trial.run(self.instances[0].url, f"{GRANT} --as alice --spent-from-gateway", 1).stderr
            assert "add --spent-from-copies" in said, said
            for name in "alice", "bob":
                said = self.trial.run(self.instances[0].url, f"{GRANT} --as {name} --spent-from-copies")
            assert "is held" in said.stdout, said
            self.chose_copy = True
            return True
        return False

    def steal(self, amount):
        """A thief with the caller's key asks the holder of the grant. Return the reason of its refusal, if any."""
        return self.members.caller(self.holder).ask("/sign", {"chain": "ethereum", "transaction": {
            "chainId": CHAIN_ID, "nonce": next(self.nonces), "to": BEN, "value": str(amount), "gas": 21000,
            "gasPrice": 0}})[1].get("reason")

    def check_budget(self):
        """Only the payments that no copy has can have been forgotten."""
        assert self.steal(LIMIT - sum(self.paid - self.uncopied) * UNIT + 1) == "over_budget"

    def revive(self, instance):
        instance.start(*instance.commands.keys() - instance.processes.keys())
        instance.wait()

    # The faults. Each ends with everything running again.

    def kill_signer(self):
        self.signers.remove(self.payer.signer)
        self.payer.kill()
        self.finish()
        self.signers.append(self.payer.another_signer())

    def pause_signer(self):
        self.paused = self.payer.signer
        self.paused.process.send_signal(signal.SIGSTOP)
        try:
            self.begin(0)
            self.finish()
            offered = {*self.payer.node.offered}
        finally:
            self.paused.process.send_signal(signal.SIGCONT)
        wait_until("it is a standby", lambda: self.paused.ask("ready")[1] == {"status": "standby"}, 0.1)
        assert {*self.payer.node.offered} == offered
        self.paused = None

    def restart_database(self):
        self.database.crash()
        self.database.start()

    def pause_database(self):
        with self.database.paused():
            wait_until("no signer is ready", lambda: not self.find_sender(), 0.2)

    def kill_other_instance(self):
        other = next(each for each in self.instances if each is not self.holder)
        other.kill(*other.processes)
        self.finish()
        self.revive(other)

    def kill_gateway_of_holder(self):
        (holder := self.holder).kill("gateway")
        self.revive(holder)

    def pause_holder(self):
        with stalled(holder := self.holder, "gateway"):
            wait_until("HAProxy has noticed", lambda: not self.balancer.uses(holder), 0.2)

    def lose_disk_of_holder(self):
        assert not self.chose_copy
        (holder := self.holder).kill(*holder.processes)
        copies = "".join(file.read_text() for each in self.instances for file in copies_at(each, holder))
        signed = {entry["payment_id"] for entry in entries(holder) if entry["kind"] == "signature"}
        self.uncopied = invoices(" ".join(signed)) - invoices("\n".join(re.findall(SIGNATURE, copies)))
        lose_disk(holder)
        self.revive(holder)
        self.begin(1)

    def lose_disk_of_database(self):
        self.database.copy_disk()
        self.begin(3)
        self.database.start_from_copy()
        self.payer.until("it has noticed", lambda: re.search("journal (went back|may have lost)", self.payer.log()))


@pytest.mark.random
def test_each_id_is_mined_once_the_limit_holds_and_the_report_names_its_gap(trial, folder, stack):
    site = Installation(trial, folder, stack)
    faults = [site.kill_signer, site.pause_signer, site.restart_database, site.pause_database, site.kill_other_instance,
              site.kill_gateway_of_holder, site.pause_holder, site.lose_disk_of_holder, site.lose_disk_of_database]
    for fault in faults:
        print(fault.__name__)
        # The faults begin four payments themselves, and at least one must be new after the last fault.
        site.begin((PAYMENTS - 5) // len(faults))
        fault()
        site.finish()
        site.check_budget()
    site.begin(PAYMENTS - site.count)
    site.finish()
    assert sorted(value for value in site.payer.paid() if value) == [n * UNIT for n in range(1, PAYMENTS + 1)]
    site.check_budget()
    rest = Decimal(left(site.holder)[0].split()[0])
    assert site.chose_copy and [site.steal(int(rest * ETHER)), site.steal(UNIT)] == [None, "over_budget"]
    report = trial.run(site.balancer.url, "renclave audit show --payments --csv")
    assert invoices(report.stdout) >= site.paid - site.uncopied
    assert "INCOMPLETE: An audit log from" in report.stderr
