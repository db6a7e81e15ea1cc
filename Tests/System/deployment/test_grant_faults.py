# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""A fleet keeps its grant through the faults of one instance, and calls no person for them."""

import json
import subprocess

import pytest
from budget_trial import PAYOUTS, ether, left, load
from calls import LARGE, SMALL, payment
from fleet_faults import BudgetFleet, custody, fill_disk, stalled
from instances import ask, wait_until

GRANT = "renclave budget grant"
FREE = SMALL | {"seed_types": ["free"]}


def test_the_grant_leaves_a_full_disk_and_goes_to_no_other(trial, stack):
    fleet = BudgetFleet(trial, stack, 3)
    holder, full, healthy = fleet.instances
    wallet = fleet.members.caller(healthy)
    wallet.call("/sign", **ether(4, 0))
    fill_disk(full)
    fleet.members.caller(full).refuses("audit_unavailable", "/sign", **payment(chainId=5))
    fill_disk(holder)
    wait_until("it pays", lambda: wallet.ask("/sign", ether(1, 1))[0] == 200, 0.2)
    assert (custody(healthy), left(healthy)) == ("held", ["5 ETH"])
    wait_until("both tell", lambda: len(fleet.events.of("audit.unwritable")) == 2, 0.05)
    assert {event["from"] for event in fleet.events.of("audit.unwritable")} == {holder.name, full.name}
    assert not fleet.events.of("members.needed")


def test_a_gateway_that_restarts_gives_no_grant_to_a_peer_with_a_full_disk(trial, stack):
    fleet = BudgetFleet(trial, stack, 2)
    holder, full = fleet.instances
    fill_disk(full)
    fleet.members.caller(full).refuses("audit_unavailable", "/sign", **payment(chainId=5))
    assert json.loads(trial.run(full.url, "renclave status --json").stdout)["obstacle"] == "audit_log"
    holder.restart("gateway")
    assert [custody(holder), custody(full)] == ["held", "none"]
    fleet.members.caller(holder).call("/sign", **ether(1, 0))


def test_a_holder_that_is_away_calls_no_approver(trial, stack):
    fleet = BudgetFleet(trial, stack, 2, LARGE)
    holder, other = fleet.instances
    wallet = fleet.members.caller(other)
    with stalled(holder, "gateway"):
        refusals = [wallet.refuses("busy", "/sign", **ether(1, 0))]
    holder.kill("gateway")
    refusals.append(wallet.refuses("busy", "/sign/batch", requests=[ether(1, 0)]))
    assert all(each["code"] == 503 and str(holder.port) in each["error"] and GRANT in each["hint"] for each in refusals)
    holder.start("gateway")
    holder.wait()
    wallet.call("/sign", **ether(1, 0))
    assert json.loads(ask(other.port, "GET", "/inbox")[2])["requests"] == []
    assert not fleet.events.of("members.needed")


def test_a_holder_that_stays_away_blocks_no_approvals_and_the_hint_brings_the_budget_back(trial, stack):
    fleet = BudgetFleet(trial, stack, 2, LARGE | {"max_value": "2 ETH"})
    holder, other = fleet.instances
    wallet = fleet.members.caller(other)
    holder.kill("gateway", "enclave")
    assert fleet.events.wait("members.needed", cause="no_grant")["data"]["command"] == GRANT
    waiting = wallet.refuses("approval_required", "/sign", **ether(1, 0))
    assert GRANT in waiting["hint"] and GRANT in wallet.refuses("busy", "/sign", **ether(3, 1))["hint"]
    results = wallet.call("/sign/batch", requests=[ether(1, 0), ether(3, 1)])["results"]
    assert [(each["reason"], GRANT in each["hint"]) for each in results] == [
        ("approval_required", True), ("busy", True)]
    for name in "alice", "bob":
        trial.run(other.url, f"renclave inbox approve {waiting['request']} --as {name} --yes")
    wallet.call("/sign", **ether(1, 0))
    for name in "alice", "bob":
        trial.run(other.url, f"{GRANT} --as {name} --yes --machines-gone --spent tee0.jsonl --spent tee1.jsonl")
    wallet.call("/sign", **ether(3, 1))


def test_a_gateway_that_stops_waits_for_a_stalled_enclave_and_warns_if_that_is_in_vain(trial, stack):
    holder, other = BudgetFleet(trial, stack, 2).instances
    with stalled(holder, "enclave"), pytest.raises(subprocess.TimeoutExpired):
        holder.processes["gateway"].terminate()
        holder.processes["gateway"].wait(2.5)
    wait_until("the grant arrives", lambda: custody(other) == "held", 0.05)
    with stalled(other, "enclave"):
        other.stop("gateway")
    assert "any budget grant it holds cannot be handed over" in (trial.folder / "tee1.log").read_text()


def test_a_batch_that_finds_no_grant_counts_once_against_the_rate(trial, stack):
    fleet = BudgetFleet(trial, stack, 2)
    holder, other = fleet.instances
    fleet.members.callers[0]["calls_per_minute"] = 10
    load(fleet.members, other, PAYOUTS, FREE)
    holder.restart("enclave")
    wallet, free = fleet.members.caller(other), payment() | {"seed_type": "free", "seed_data": "1"}
    results = wallet.call("/sign/batch", requests=[*[free] * 7, ether(1, 0), *[free] * 3])["results"]
    assert [each.get("reason") for each in results] == [*[None] * 7, "no_grant", None, None, "rate_limited"]
