# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""A backend that is tested in the sandbox sees what it would see on a real EVM."""

import json

from bookkeeping import Business
from deposit_watch import DepositWatch
from evm_chain import FINALITY, unhex
from instances import wait_until
from ledgers import EVM
from payer import TOKEN, Payer, PayoutOffice
from sandbox import Sandbox

ALWAYS_REVERTS = bytes.fromhex("60006000fd")
STATES = {"Succeeds": ["sent", "mined", "mined"],
          "Reorg": ["sent", "mined", "sent", "mined", "mined"],
          "NeedsApproval": ["waiting", "sent", "mined", "mined"],
          "Fails": ["sent", "failed"],
          "Stuck": ["sent", "stuck", "mined", "mined"],
          "Cancelled": ["sent", "stuck", "sent", "cancelled"]}


def outlines(events):
    """Each payment's events, without the values that depend on the chain or the rules."""
    return {name: [(each["type"], data["state"], data["final"], data.get("reason"), data.get("nonce"), sorted(data))
                   for each in events if (data := each["data"])["id"] == name] for name in STATES}


def in_sandbox(sandbox):
    def reaches(name, field, value):
        wait_until(f"{name} has {field} {value}", lambda: sandbox.call(f"/payments/{name}")[field] == value, 0.05)

    for name in STATES:
        sandbox.call("/payments", {"id": name, "to": "Stuck" if name == "Cancelled" else name, "amount": "25 USDC"})
        if name == "NeedsApproval":
            sandbox.renclave(f"sandbox approve {name}")
        if name == "Cancelled":
            reaches(name, "state", "stuck")
            sandbox.call(f"/payments/{name}/cancel", {})
        reaches(name, "final", True)
    return sandbox.call("/events")["events"]


def on_evm(payer):
    def mine():
        payer.until("the node has the transaction", payer.node.pooled)
        payer.node.mine()
        payer.is_watched()

    def finalize(name):
        mine()
        payer.node.pass_blocks(FINALITY)
        payer.until(f"{name} is final", lambda: payer.payment(name)["final"])

    payer.start().mint()
    payer.order("Succeeds", "25 USD")
    finalize("Succeeds")

    payer.order("Reorg", "25 USD")
    mine()
    payer.node.undo()
    payer.node.pass_blocks()
    payer.reaches("Reorg", "sent")
    finalize("Reorg")

    payer.office.approve(payer.order("NeedsApproval", "2500 USD")["request"])
    finalize("NeedsApproval")

    payer.order("Fails", "25 USD")
    with payer.node.lock, payer.node.chain.edited() as state:
        state.set_code(unhex(TOKEN), ALWAYS_REVERTS)
    finalize("Fails")

    payer.stop()
    payer.start("--stuck-after", "1").mint()
    for name in ("Stuck", "Cancelled"):
        payer.order(name, "25 USD")
        payer.reaches(name, "stuck")
        if name == "Cancelled":
            payer.cancel(name)
        finalize(name)
    return payer.signer.ask("events")[1]["events"]


def test_each_outcome_has_the_same_states_and_events_as_on_py_evm(share, ceremony, folder, stack):
    (home := folder / "home").mkdir()
    with Sandbox.running(home) as sandbox:
        simulated = outlines(in_sandbox(sandbox))
    assert {name: [each[1] for each in events] for name, events in simulated.items()} == STATES
    company = share(ceremony)
    assert simulated == outlines(on_evm(Payer(PayoutOffice(company.members, company.instance), folder, stack)))


def story(ask, until, number):
    """A backend credits a customer's deposit. Its fields in each state, and its events, without the chain's values."""
    def reaches(state):
        path = f"deposits?highest={number}&state={state}"
        until(f"it is {state}", lambda: ask(path)["deposits"])
        return ask(path)["deposits"][0]

    received = reaches("received")
    seen = [received, ask(f"deposits/{received['id']}/credit", {}), reaches("swept")]
    events = [each for each in ask("events")["events"] if each.get("deposit_id") == received["id"]]
    return ([(each["state"], each["quantity"], sorted(each)) for each in seen],
            [(each["type"], sorted(each), sorted(each["data"])) for each in events])


def test_a_deposit_has_the_same_states_and_events_as_on_py_evm_and_only_real_ones_are_offered(
        trial, instance, folder, stack):
    (home := folder / "home").mkdir()
    with Sandbox.running(home) as sandbox:
        def deposit(words):
            return json.loads(sandbox.renclave(f"sandbox deposit {words} --json").stdout)["transaction_id"]

        deposit("1 100 USDC --outcome reorg")
        deposit("2 100 --outcome fake-token")
        small, ordinary = deposit("3 0.5 USDC"), deposit("5 100 USDC")
        simulated = story(sandbox.call, lambda what, condition: wait_until(what, condition, 0.2), 5)
        # By now, only the scan can bring this address's events.
        omitted = deposit("4 7 USDC --outcome omitted")
        wait_until("it is found", lambda: sandbox.call("deposits?highest=5&state=received")["deposits"], 0.2)
        states = {each["transaction_id"]: each["state"] for each in sandbox.call("deposits")["deposits"]}
        assert states == {small: "too_small", ordinary: "swept", omitted: "received"}
    assert [each[0] for each in simulated[1]] == ["deposit.received", "deposit.swept"]
    watch = DepositWatch(Business(trial, instance, EVM(stack)), stack).start(sweep_at=10)
    watch.receive(5, 100)
    assert simulated == story(lambda *call: watch.signer.ask(*call)[1], watch.until, 5)
