# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""A backend that is tested in the sandbox sees what it would see on a real EVM."""

from evm_chain import FINALITY, unhex
from instances import wait_until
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
