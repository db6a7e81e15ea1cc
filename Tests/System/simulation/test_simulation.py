# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Random days of a company, with real gateways, enclaves and members' tools. After each step:

1. no window has more than its limit;
2. a freeze holds at each enclave that knows or has confirmed it, until two members agree to resume;
3. two members have seen what a proposal changes against the rules that it replaces;
4. once the faults end, following the printed hints brings payments back.

A seed fixes the choices, but not the races between processes. A failure prints every step and screen.
"""

import collections
import itertools
import os
import random

import pytest
from people import has_key
from server_world import ServerWorld
from world import World

FIRST_SEED = int(os.environ.get("RENCLAVE_SIMULATION_FIRST_SEED", "0"))
SEEDS = range(FIRST_SEED, FIRST_SEED + int(os.environ.get("RENCLAVE_SIMULATION_SEEDS", "1")))
SERVER_SEEDS = range(FIRST_SEED, FIRST_SEED + int(os.environ.get("RENCLAVE_SIMULATION_SERVER_SEEDS", "1")))
STEPS = int(os.environ.get("RENCLAVE_SIMULATION_STEPS", "10"))
SERVER_STEPS = int(os.environ.get("RENCLAVE_SIMULATION_STEPS", "6"))
FAULTS = "kill_gateway", "kill_enclave", "stop", "hide", "fill_disk", "restart", "crash"
OTHERS = ("blackout", "rolling_restart", "rotate_log", "lose_freeze_file", "revive", "grant", "unlock", "draft_rules",
          "change_rules", "change_member", "freeze", "alarm", "recover", "propose", "approve_proposal",
          "drop_proposal", "unfreeze", "back_up_record", "restore_record", "skip_versions", "freeze_with_old_file")
# Steps are slow, and chance seldom puts the right ones in a row. So each seed has a fleet's size, and most have a plot
# that repeats between random steps. Who acts, where, and what breaks during a question is always random.
THEMES = [
    (3, ["rolling_restart", "alarm", "recover"]), (1, ["freeze", "change_rules", "freeze", "blackout", "recover"]),
    (2, ["propose", "blackout", "freeze", "approve_proposal", "recover"]), (3, ["crash", "recover"]), (3, []),
    (2, ["draft_rules", "freeze", "blackout", "recover"]), (2, []),
    (3, ["propose", "approve_proposal", "propose", "drop_proposal", "blackout", "recover"]),
    (2, ["back_up_record", "freeze", "restore_record", "lose_freeze_file", "blackout", "unfreeze", "recover"]),
    (2, ["skip_versions", "propose", "skip_versions", "change_rules", "approve_proposal", "recover"]),
    (2, ["change_member", "freeze_with_old_file", "blackout", "recover"])]
# Their number is odd, so each comes with and without AUTO_UNLOCK.
SERVER_THEMES = [
    (2, ["tear_state", "alarm", "recover"]), (1, ["blackout", "freeze", "long_blackout", "recover"]),
    (3, ["age_state", "grant", "recover", "forget_state", "recover"]), (3, []),
    (3, ["stop", "freeze", "blackout", "freeze", "recover"]), (2, ["break_disk", "rolling_restart", "recover"]),
    (3, ["rolling_restart", "alarm", "recover"])]


class Day:
    """Each step is a method."""

    faults, others = FAULTS, OTHERS

    def __init__(self, world, seed):
        self.world, self.random = world, random.Random(f"day {seed}")
        self.desks = collections.defaultdict(lambda: self.random.choice(world.machines))

    def live(self, plot, chance, steps):
        planned = itertools.cycle(plot)
        self.world.check()
        assert all(self.world.signed.values())
        for _ in range(steps):
            self.take(next(planned) if plot and chance.random() < 0.7 else chance.choice(self.faults + self.others))
        self.take("recover")

    def take(self, step):
        world, chance = self.world, self.random.random
        world.at_question = lambda _: chance() < 0.15 and self._run(self.random.choice(self.faults))
        world.stops_machines = lambda: self.random.choice(["no", "planned", "kill"])
        world.has_copies, world.accepts_pause = lambda: chance() < 0.7, lambda: chance() < 0.3
        self._run(step)
        world.check()

    def _run(self, step):
        print(f"== {step}")
        getattr(self, step)()

    def _victim(self):
        """Mostly the holder."""
        anyone = self.random.choice(self.world.machines)
        victim = (self.world.holder or anyone) if self.random.random() < 0.7 else anyone
        print(f"  of {victim}")
        return victim

    def _gateway(self):
        return self.random.choice([each for each in self.world.machines if each.is_reachable] or self.world.machines)

    def _members(self):
        return self.random.sample(self.world.people, 2)

    def kill_gateway(self):
        self._victim().end("gateway")

    def kill_enclave(self):
        self._victim().end("enclave")

    def stop(self):
        self._victim().end(is_planned=True)

    def hide(self):
        self._victim().relay.is_cut = True

    def fill_disk(self):
        self._victim().fill_disk()

    def restart(self, machine=None, is_planned=True):
        machine = machine or self._victim()
        machine.end(is_planned=is_planned)
        machine.revive()
        self.world.settle()

    def crash(self):
        self.restart(is_planned=False)

    def rolling_restart(self):
        for machine in self.world.machines:
            self.restart(machine)

    def blackout(self):
        for machine in self.world.machines:
            machine.end()
        for machine in self.world.machines:
            machine.revive()
        self.world.unlock(self._gateway(), *self._members())

    def rotate_log(self):
        self._victim().rotate_log()

    def lose_freeze_file(self):
        self.world.lose_freeze_file(self._victim())

    def revive(self):
        self.world.mend()

    def grant(self):
        for person in self._members()[:self.random.choice([1, 2, 2, 2])]:
            self.world.grant(self._gateway(), person)

    def alarm(self, faults=("kill_gateway", "hide", "crash")):
        """Members act on a fault at once, while it lasts."""
        self._run(self.random.choice(faults))
        machine = self._gateway()
        for person in self._members():
            self.world.grant(machine, person)

    def unlock(self):
        self.world.unlock(self._gateway(), *self._members()[:self.random.choice([1, 2])])

    def draft_rules(self):
        self.world.draft_rules(self._gateway(), *self._members())

    def change_rules(self):
        self.world.change_rules(self._gateway(), *self._members())

    def propose(self):
        self.world.propose(self._gateway(), self._members()[0])

    def _proposal(self):
        """Mostly the newest."""
        if not self.world.proposals:
            self.propose()
        proposals = [*self.world.proposals]
        return proposals[-1:] if self.random.random() < 0.8 else self.random.sample(proposals, len(proposals[:1]))

    def approve_proposal(self):
        for proposal in self._proposal():
            for person in self._members():
                self.world.approve_proposal(self._gateway(), person, proposal)

    def drop_proposal(self):
        for proposal in self._proposal():
            self.world.tool(self._members()[0], self._gateway(), "inbox", "reject", proposal, "--reason", "no")

    def change_member(self):
        machine, leaving = self._gateway(), self._members()[0]
        if machine.is_reachable and not machine.is_full and has_key(machine):
            self.world.change_member(machine, leaving)

    def freeze(self):
        self.world.freeze(self._gateway(), self._members()[0])

    def freeze_with_old_file(self):
        person = self._members()[0]
        self.world.freeze(self._gateway(), person, "--quorum", self.world.old_files.get(person, person.file))

    def unfreeze(self):
        self.world.unfreeze(self._gateway(), *self._members()[:self.random.choice([1, 2, 2])])

    def back_up_record(self):
        for person in self.world.people:
            self.world.back_up_record(person)

    def restore_record(self):
        self.world.restore_record(self._members()[0])

    def skip_versions(self):
        """The next rules leave a gap."""
        self.world.members.version += 2
        self.draft_rules() if self.random.random() < 0.5 else self.change_rules()

    def recover(self):
        self.world.recover(*((self.desks[person], person) for person in self._members()))


class ServerDay(Day):
    faults = *FAULTS, "forget_state", "age_state", "tear_state", "break_disk"
    others = *OTHERS, "long_blackout", "power_cut"

    def __init__(self, world, seed):
        super().__init__(world, seed)
        world.waits_an_hour = lambda: self.random.random() < 0.5

    def forget_state(self):
        self._victim().erase()

    def age_state(self):
        self._victim().stay_off_for_an_hour()

    def tear_state(self):
        self._victim().lose_power_while_writing(self.random.randrange(2))

    def break_disk(self):
        self._victim().break_disk()

    def power_cut(self):
        """A blackout after which no member comes."""
        for machine in self.world.machines:
            machine.end()
        for machine in self.world.machines:
            machine.revive()

    def long_blackout(self):
        for machine in self.world.machines:
            machine.stay_off_for_an_hour()
        self.blackout()

    def alarm(self):
        super().alarm(["kill_gateway", "hide", "kill_enclave"])

    def change_member(self):
        if not any(each.has_bad_disk for each in self.world.machines):
            super().change_member()


@pytest.mark.random
@pytest.mark.parametrize("seed", SEEDS)
def test_limits_and_freezes_hold_and_the_hints_bring_payments_back(homes, stack, seed):
    size, plot = THEMES[seed % len(THEMES)]
    Day(World(homes, stack, size).begin(), seed).live(plot, random.Random(seed), STEPS)


@pytest.mark.random
@pytest.mark.parametrize("seed", SERVER_SEEDS)
def test_the_same_holds_on_servers(server_homes, folder, stack, seed):
    (size, plot), auto_unlock = SERVER_THEMES[seed % len(SERVER_THEMES)], seed % 2 == 0
    world = ServerWorld(server_homes(folder, auto_unlock), stack, size, auto_unlock)
    ServerDay(world.begin(), seed).live(plot, random.Random(seed), SERVER_STEPS)
