# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""A company with budgets: its machines, its members at their terminals, and a model of what is true."""

import concurrent.futures
import itertools
import json
import re
import shutil
import time

from budget_trial import ASSETS, DAILY, ETHER, PAYOUTS, SUBJECTS, TOKEN
from calls import Wallet, information, payment
from instances import MEMBER_ENVIRONMENT, PATIENCE, find_executables, wait_until
from machines import Machine
from people import FILE, CompanyWithHomes, has_key
from terminal import converse
from witness import Witness, now

QUICK = {"name": "quick", "limit": "100 USD", "window": "10s"}
TOKENS = SUBJECTS | {"name": "tokens", "chain_ids": [1], "contract": "USD", "method": "transfer(address,uint256)",
                     "max_fee": "1", "budgets": ["quick"]}
LIMITS = {"ETH": (10 * ETHER, 86_400), "USD": (100 * 10**6, 10)}  # with the window in seconds
QUESTION = re.compile(
    r"(to confirm|yes or no|(additional|further) files|Enter to skip|or nothing|count all as spent): $")
ARE_ALL_GONE = re.compile("Are they all|Are all the other enclaves"
                          "|(Have they all|and any copy of a machine,) been wiped|Are you sure that no copy of")


class World(CompanyWithHomes):
    """Steps may fail, as they do for people. Only a broken promise is an assertion."""

    def __init__(self, folder, stack, size):
        self.nonces = itertools.count()
        self.signed = {symbol: [] for symbol in LIMITS}  # amount, and the times of request and response
        self.freeze_knowers = set()  # of a freeze that must hold
        self.frozen_at = 0  # when that freeze was made
        self.witness = Witness()
        self.backups = {}  # by member: the files of their record, and the freezes that they had made
        self.old_files = {}  # by member: their quorum file before a change of members
        self.enclaves_at_approval = {}  # by member
        self.at_question = lambda question: None
        self.stops_machines = lambda: "no"  # or "planned", or "kill"
        self.has_copies, self.accepts_pause = lambda: False, lambda: False
        self.said = ""
        self.proposals, self.loaded_proposals = {}, set()  # the version of each id; ids
        self.enclaves_at_change = set()  # of members
        self.version_of_former_members = None  # peers refuse these rules
        super().__init__(folder, stack, size)

    @property
    def machines(self):
        return self.instances

    def new_instance(self, name):
        return Machine(name, self.folder, self._stack)

    def _start_first(self):
        if len(self.machines) > 1:
            for machine in self.machines:
                machine.settings["PEERS"] = ",".join(each.url for each in self.machines)
        self.first.revive()

    def begin(self, **fields):
        """Load the first rules, and start the other machines."""
        self.change_rules(self.first, self.alice, self.bob, **fields)
        self.mend()
        return self

    @property
    def holder(self):
        return next((each for each in self.machines if each.status.get("custody") == "held"), None)

    def mend(self):
        """End all faults."""
        for machine in self.machines:
            machine.relay.is_cut = False
            machine.revive()
            machine.fill_disk(False)
        self.settle()

    def settle(self):
        """Wait until empty enclaves have the key, if a healthy peer can give it."""
        def can_join(machine):
            return not machine.is_full and not machine.share_givers and machine.is_locked

        def is_settled():
            givers = [each for each in self.machines if each.is_reachable and has_key(each)]
            return not givers or any(each.is_full for each in givers) or not any(map(can_join, self.machines))

        wait_until("the enclaves join", is_settled, 0.05)

    # The caller

    def pay(self, machine, amount, symbol="ETH"):
        """Return the response."""
        fields = {"value": str(amount)} if symbol == "ETH" else {
            "value": 0, "to": TOKEN, "data": f"0xa9059cbb{7:064x}{amount:064x}"}
        asked = time.monotonic()
        status, response = self.wallet(machine).ask("/sign", payment(nonce=next(self.nonces), gasPrice=0, **fields))
        if status == 200:
            assert not self.freeze_knowers, f"{machine} signed during a freeze that {self.freeze_knowers} know of"
            self.signed[symbol].append((amount, asked, time.monotonic()))
        return response or {"reason": "no response"}

    def check(self):
        """A thief asks every gateway for just more than is left, then for a little. No window may pass its limit."""
        for machine in self.machines:
            if self.witness.check(machine):
                assert "reason" in self.pay(machine, 1), f"{machine} signs although it knows of an open freeze"
        too_much = LIMITS["ETH"][0] - sum(each[0] for each in self.signed["ETH"]) + 1
        # Alone, because a small payment before it would hide a small error in the count.
        for wishes in [(too_much, "ETH")], [(ETHER // 1000, "ETH"), (30 * 10**6, "USD")]:
            calls = [(machine, *wanted) for machine in self.machines for wanted in wishes]
            with concurrent.futures.ThreadPoolExecutor(len(calls)) as pool:
                print("  paid:", *pool.map(lambda call: self.pay(*call).get("reason", "-"), calls))
        for symbol, (limit, window) in LIMITS.items():
            for _, start, _ in self.signed[symbol]:
                total = sum(amount for amount, asked, done in self.signed[symbol]
                            if start <= asked and done <= start + window)
                assert total <= limit, f"{total} of {symbol} were signed in one window, whose limit is {limit}"

    # The members

    def tool(self, person, machine, *arguments):
        """Run the tool at a terminal, answer truthfully, and return what it showed."""
        has_named_files = False

        def answer(text):
            nonlocal has_named_files
            if not QUESTION.search(text):
                return None
            self.at_question(text)
            typed = self.answer(person, machine, text, has_named_files)
            has_named_files |= "/" in typed
            return typed

        environment = MEMBER_ENVIRONMENT | {
            "HOME": str(person.home), "RENCLAVE_URL": machine.url, "RENCLAVE_QUORUM": FILE}
        began = now()
        code, shown = converse([find_executables() / "renclave", *arguments], environment, person.home, answer)
        print(f"  {person.name} at {machine}:", *arguments, "\n" + re.sub(r"renclave:\S+", "", shown)[-2500:])
        assert code in (0, 1), shown
        if re.search("You're approving (a grant|the limits)|You're renewing", shown):
            self.enclaves_at_approval[person] = {each.processes.get("enclave") for each in self.machines}
        self.witness.watch(person, arguments, began, shown)
        if self.freeze_knowers and self.witness.is_resumed(self.frozen_at):
            self.freeze_knowers = set()
        self.said += shown
        return shown

    def answer(self, person, machine, text, has_named_files):
        """It also knows the questions of earlier releases, so that their executables can be tried."""
        files = " ".join(log for each in self.machines for log in each.logs)
        if re.search("sure that this proposal was never loaded|Was it never loaded", text):
            return "no" if re.search(r"approved the proposal (\w+)", text)[1] in self.loaded_proposals else "yes"
        if ARE_ALL_GONE.search(text):
            running = self._unlisted(person, machine, text)
            if "gone or restarted?" in text and person in self.enclaves_at_approval:
                running = [each for each in running if each.processes["enclave"] in self.enclaves_at_approval[person]]
            if running and (way := self.stops_machines()) == "no":
                return "no"
            for each in running:
                each.end(is_planned=way == "planned")
            return "yes"
        if "Are these the latest rules" in text:  # not always true, so that no promise rests on this answer
            return "yes"
        if "Name the audit logs" in text:
            return files
        if re.search('Type "?copy', text.splitlines()[-1]):  # it could cost one more budget
            return files if not has_named_files and self.has_copies() else ""
        asks_for_more = re.search("(additional|further) files", text)
        if asks_for_more and (has_named_files or "MISSING" not in text):
            return "yes"
        if asks_for_more or re.search("names of the (missing files|files that are missing)", text):
            return files if not has_named_files and self.has_copies() else ""
        return "no" if re.search("(Block|Stop) all payments", text) and not self.accepts_pause() else "yes"

    def _unlisted(self, person, machine, text):
        """The machines whose enclaves must be stopped."""
        listed = re.findall(r"The enclave \(the run (\w+).*\) can keep running", text)

        def is_harmless(each):
            if each.is_locked:
                return each is machine or person not in each.share_givers
            return each.status.get("run", "")[:8] in listed

        return [each for each in self.machines if "enclave" in each.processes and not is_harmless(each)]

    def unlock(self, machine, *people):
        for person in people:
            present = {person, *(each for each in self.machines if each.is_reachable)}
            if machine.is_locked and machine.is_reachable:
                machine.share_givers.add(person)
                present |= machine.share_givers
            shown = self.tool(person, machine, "unlock", FILE)
            if "The key is loaded" in shown:
                self.witness.check_knows(machine, person)
                if not present & self.freeze_knowers:
                    self.freeze_knowers = set()
        return shown

    def grant(self, machine, person):
        return self.tool(person, machine, "budget", "grant", "--yes")

    def _write_rules(self, person, budgets=(DAILY, QUICK), rules=(PAYOUTS, TOKENS), valid_until=None, **fields):
        valid_until = valid_until or f"{2101 + self.members.version}-01-01"
        self.write_rules(person, *rules, **{"valid_until": valid_until, "assets": ASSETS, "budgets": budgets} | fields)

    def propose(self, machine, person, **fields):
        """The person approves at once."""
        self._write_rules(person, **fields)
        shown = self.tool(person, machine, "rules", "propose")
        self.members.version = json.loads((person.home / "rules.json").read_text())["version"]
        if proposed := re.search(r"Ask the members to run: renclave inbox approve (\w+)", shown):
            self.proposals[proposed[1]] = self.members.version

    def approve_proposal(self, machine, person, proposal):
        self.tool(person, machine, "inbox", "approve", proposal)
        versions = [information(each).get("rules", {}).get("version") for each in self.machines]
        if self.proposals[proposal] in versions:
            self.loaded_proposals.add(proposal)

    def draft_rules(self, machine, *people, **fields):
        """The last person has all approvals."""
        self._write_rules(people[0], **fields)
        (people[0].home / "rules.json.approvals").write_text("")
        for before, person in zip([people[0], *people], people):
            before.send("rules.json", person)
            before.send("rules.json.approvals", person)
            self.tool(person, machine, "rules", "approve", "rules.json", "--yes")

    def change_rules(self, machine, *people, **fields):
        self.draft_rules(machine, *people, **fields)
        return self.tool(people[-1], machine, "rules", "load", "rules.json")

    def load_without_grant(self, machine, person):
        lines = (person.home / "rules.json.approvals").read_text().splitlines()
        Wallet(machine).call("/rules", document=(person.home / "rules.json").read_text(),
                             approvals=[*map(json.loads, lines)])

    def freeze(self, machine, person, *options):
        began = now()
        shown = self.tool(person, machine, "freeze", "--yes", *options)
        if keepers := self._keepers_of_freeze(shown):
            self.freeze_knowers, self.frozen_at = {person, *(each for each in keepers if not each.is_full)}, began
        return shown

    def unfreeze(self, machine, *people):
        for person in people:
            shown = self.tool(person, machine, "unfreeze")
        return shown

    def _record(self, person):
        """Without the record of the grant, whose loss the budgets don't survive."""
        files = person.home.glob(".local/state/renclave/rules-*/*")
        return [file for file in files if not file.name.startswith("grant-")]

    def back_up_record(self, person):
        files = {file: file.read_bytes() for file in self._record(person)}
        self.backups[person] = files, [*self.witness.freezes[person]]

    def restore_record(self, person):
        """From the last backup. Without one, the record is lost."""
        files, freezes = self.backups.get(person, ({}, []))
        for file in self._record(person):
            file.unlink()
        for file, content in files.items():
            file.write_bytes(content)
        self.witness.freezes[person] = [*freezes]
        self.freeze_knowers.discard(person)

    def _keepers_of_freeze(self, shown):
        """The machines that have confirmed a freeze; none unless that is all which could sign."""
        confirmed = re.findall(r"^(?:Frozen:|Confirmed by) the run (\w+)", shown, re.MULTILINE)
        with_key = [each for each in self.machines if "enclave" in each.processes and not each.is_locked]
        return with_key if all(each.status.get("run", "")[:8] in confirmed for each in with_key) else []

    def lose_freeze_file(self, machine):
        machine.end()
        machine.lose_freeze_files()
        self.freeze_knowers.discard(machine)
        machine.revive()

    def change_member(self, machine, leaving):
        """Only an enclave that got the key under the present members can change them."""
        is_unlocked_since = machine.share_givers and machine.processes["enclave"] not in self.enclaves_at_change
        if self.enclaves_at_change and not is_unlocked_since:
            return
        self.enclaves_at_change = {each.processes.get("enclave") for each in self.machines}
        self.version_of_former_members = self.members.version
        staying = [each for each in self.people if each is not leaving]
        self.old_files = {each: shutil.copy(each.file, each.home / "old.quorum") for each in staying}
        self.people = [*staying, self.replace(leaving, f"member{next(self.nonces)}", *staying, at=machine)]

    def recover(self, *places):
        """End the faults. Two members, each a pair with the gateway that they use, follow the printed hints."""
        self.at_question, self.stops_machines = lambda question: None, lambda: "kill"
        self.has_copies = self.accepts_pause = lambda: False
        rounds, end = 0, time.monotonic() + 3 * PATIENCE
        while True:
            self.mend()
            wait_until("the newest rules reach all enclaves", self._have_rules_spread, 0.1)
            refusals = [(each, response) for each in self.machines if "reason" in (response := self.pay(each, 1))]
            if not refusals:
                return
            assert rounds < 8 and time.monotonic() < end, f"the hints do not bring payments back: {refusals}"
            rounds += self._follow(*refusals[0], places)

    def _have_rules_spread(self):
        statuses = [status for each in self.machines if (status := each.status)]
        newest = max((status["rules_version"] for status in statuses), default=0)
        # A proposal that waits has the highest version, so the newest rules in force can be older.
        wanted = newest if self.members.version in self.proposals.values() else self.members.version
        in_force = [status["rules_version"] == wanted and "rules_valid_until_ms" in status for status in statuses]
        return all(in_force) or not any(in_force) or wanted <= (self.version_of_former_members or 0)

    def _follow(self, machine, refusal, places):
        """Return whether members had anything to do, other than to wait."""
        hint, people, before = refusal.get("hint", ""), [person for _, person in places], len(self.said)
        print("  hint:", machine, refusal["reason"], hint)
        if refusal["reason"] == "over_budget" and "kill the enclave that holds it" in self.said:
            self.holder.erase()
        elif "restart this enclave" in hint:
            machine.end("enclave")
        elif "renclave unlock" in hint and machine.is_locked:
            self.unlock(machine, *people)
        elif "renclave unfreeze" in hint:
            self.unfreeze(machine, *people)
        elif hint.endswith("run: renclave status"):
            self._bring_back_rules(machine, people)
        elif "renclave rules" in hint:
            self.change_rules(machine, *people)
        elif "renclave budget grant" in hint:
            for place in places:
                self.grant(*place)
        else:
            return False
        return self._follow_tool(machine, self.said[before:], people)

    def _bring_back_rules(self, machine, people):
        """The members who are present may not have all approvals of the last rules."""
        shown = self.tool(people[0], machine, "status")
        if "renclave unlock" in shown:
            shown = self.unlock(machine, *people)
        if re.search("approve a higher version|renclave rules (new|get --force)", shown):
            self.change_rules(machine, *people)

    def _follow_tool(self, machine, shown, people):
        if split := re.search(r"(?:for different enclaves|or your approval): (.*)", shown):
            others = re.findall(r"the run (\w+)", split[1])[1:]
            for each in self.machines:
                if each.status.get("run", "")[:8] in others:
                    each.end("enclave") if "for different enclaves" in split[0] else each.erase()
        elif re.search("restart the enclave", shown, re.IGNORECASE):
            machine.end("enclave")
        elif re.search("Run renclave rules|Load the (newer )?rules first", shown):
            self.change_rules(machine, *people)
        elif "Try again in a minute" in shown:
            wait_until("the challenge lapses", lambda: all(
                each.status.get("custody") != "expected" for each in self.machines), 0.5, 2 * PATIENCE)
        return True
