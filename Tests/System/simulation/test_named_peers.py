# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""A lost grant's payments still count when its holder has left the DNS, as a dead container or pod does."""

import concurrent.futures
import json
import subprocess

import pytest
from budget_trial import ETHER, left
from instances import ask, free_port, wait_until
from machines import Machine, Relay
from needs import lacks_tool
from people import FILE
from world import World

GRANT = "budget", "grant", "--quorum", FILE, "--yes", "--machines-gone", "--spent-from-gateway"
UNSHARE = "unshare", "--map-root-user", "--mount"


class NamedWorld(World):
    """Its gateways find each other through a hosts file of their own, and never ask a name server."""

    def __init__(self, folder, stack, names):
        if subprocess.run([*UNSHARE, "true"], check=False).returncode:
            lacks_tool("user namespaces are not available")
        self.names, self.port, self.records = names, free_port(), {}
        (folder / "nsswitch.conf").write_text("hosts: files\n")
        super().__init__(folder, stack, len(names))

    def new_instance(self, name):
        stack = self._stack
        machine, address = Machine(name, self.folder, stack), f"127.0.0.{len(self.records) + 2}"
        relay = stack.enter_context(Relay(machine.port, (address, self.port)))
        stack.callback(relay.shutdown)
        self.records[machine] = f"{address} {self.names[len(self.records)]}\n"
        self._publish()
        peers = ",".join(f"http://{name}:{self.port}" for name in dict.fromkeys(self.names))
        mounts = 'for file in hosts nsswitch.conf; do mount --bind "$0/$file" "/etc/$file"; done; exec "$@"'
        machine.settings["HOST_ALLOWED_NAMES"] = ",".join(dict.fromkeys(self.names))
        machine.settings["AUDIT_COPY_QUOTA_MB"] = "0"  # a lost log must be noticed also without a copy
        machine.commands["gateway"][:0] = [*UNSHARE, "sh", "-ec", mounts, self.folder, "env", f"PEERS={peers}"]
        return machine

    def _publish(self):
        (self.folder / "hosts").write_text("".join(self.records.values()))

    def remove(self, machine, is_planned=False):
        machine.end(is_planned=is_planned)
        del self.records[machine]
        self._publish()


def wait_for_rules(world):
    wait_until("all enclaves have the rules",
               lambda: all("rules_valid_until_ms" in each.status for each in world.machines))


@pytest.fixture
def named(homes, stack):
    def named(*names):
        world = NamedWorld(homes, stack, names)
        world.mend()
        # A log that begins after the first grant would cause a warning of its own.
        wait_until("all logs have begun", lambda: all(each.log.stat().st_size for each in world.machines))
        world.begin()
        wait_for_rules(world)
        assert "reason" not in world.pay(world.first, 8 * ETHER)
        return world

    return named


@pytest.mark.parametrize(("names", "words"), [
    (("one", "two"), "did not send its log"),
    (("fleet", "fleet"), "No audit log shows which enclave accepted the last grant"),
], ids=["a name each", "one name"])
def test_a_holder_that_left_the_dns_has_not_spent_nothing(named, names, words):
    world = named(*names)
    gone, survivor = world.machines
    world.remove(gone)
    assert words in world.alice.run(survivor, *GRANT, code=1).stderr
    for person in world.alice, world.bob:
        person.run(survivor, *GRANT, "--spent", gone.log)
    assert left(survivor)[0] == "2 ETH"


def test_payments_that_an_earlier_replacement_counted_are_not_forgotten_by_the_next(named):
    world = named("fleet", "fleet")
    gone, survivor = world.machines
    world.remove(gone)
    for person in world.alice, world.bob:
        person.run(survivor, *GRANT, "--spent", gone.log)
    assert "reason" not in world.pay(survivor, ETHER)
    survivor.end("enclave")
    survivor.revive()
    for person in world.alice, world.bob:
        person.run(survivor, "unlock", FILE)
    assert "are missing payments that you counted" in world.alice.run(survivor, *GRANT, code=1).stderr


def test_the_log_of_the_run_that_received_the_grant_is_required(named):
    world = named("fleet", "fleet")
    first, second = world.machines
    first.end(is_planned=True)
    wait_until("the peer has the grant", lambda: world.holder is second)
    world.mend()
    wait_for_rules(world)
    assert "reason" not in world.pay(second, ETHER)
    world.remove(second)
    assert "whose audit log is missing" in world.alice.run(first, *GRANT, code=1).stderr


def test_complete_logs_behind_one_name_give_figures_and_no_concurrent_report_lacks_a_peer(named):
    world = named("fleet", "fleet")
    first, second = world.machines
    first.end(is_planned=True)
    wait_until("the peer has the grant", lambda: world.holder is second)
    assert "reason" not in world.pay(second, ETHER)
    second.end("enclave")
    world.mend()
    for person in world.alice, world.bob:
        person.run(first, "unlock", FILE)
    wait_for_rules(world)
    for person in world.alice, world.bob:
        person.run(first, *GRANT)
    assert left(first)[0] == "1 ETH"
    with concurrent.futures.ThreadPoolExecutor(10) as pool:
        reports = pool.map(lambda _: json.loads(ask(first.port, "GET", "/audit/files")[2]), range(100))
        assert {sum("gateway" in log for log in report["logs"]) for report in reports} == {2}
