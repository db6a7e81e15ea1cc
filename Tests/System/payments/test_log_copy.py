# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""A signer keeps a copy of the audit log. LogCopyTests.swift has the cases of its files."""

import json

from instances import ROOT


def copied(directory):
    return b"".join(file.read_bytes() for file in sorted(directory.glob("audit-*/*.copy.jsonl")))


def has_paid(directory, name):
    return name in [json.loads(line).get("payment_id") for line in copied(directory).split(b"\n")[:-1]]


def fetches(payer):
    """The ranges of the log that the signers have fetched."""
    asked = [json.loads(body) for path, body in [*payer.gateway.bodies] if path == "/audit/lines"]
    return [(each["file"], each["from"]) for each in asked if each["file"] != "checkpoint"]


def test_an_upgraded_signer_copies_the_whole_log_and_then_fetches_each_entry_once(payer):
    payer.start(RENCLAVE_SIGNER_COPY="none").pay("before")
    payer.passes_log()
    payer.stop()
    assert not copied(payer.state)

    payer.start().until("the copy has caught up", lambda: has_paid(payer.state, "before"))
    assert json.loads(copied(payer.state).splitlines()[0])["number"] == 0
    payer.time.idle()
    payer.gateway.bodies.clear()
    payer.pay("after")
    payer.until("the copy has the payment", lambda: has_paid(payer.state, "after"))
    payer.time.run("log-copy", after=20)
    assert len(fetches(payer)) == len(set(fetches(payer))) > 0 and payer.metric("audit_copy_current") == 1


def test_a_copy_that_cannot_be_written_raises_an_alert_and_stops_no_payment(payer, folder):
    (blocked := folder / "copies").touch()
    payer.start(RENCLAVE_SIGNER_COPY=str(blocked)).pay("rent")
    payer.passes_log()
    payer.until("it reports the failure", lambda: "cannot copy the audit log" in payer.log())
    assert payer.metric("audit_copy_current") == 0
    blocked.unlink()
    payer.until("it has caught up", lambda: has_paid(blocked, "rent") and payer.metric("audit_copy_current"))


def test_a_copy_of_version_37_still_opens(trial):
    old = ROOT / "Tests/Vectors/files/37"
    ran = trial.run("", f"cd '{old}'; renclave audit verify copy --quorum trial.quorum")
    assert "All 7 entries" in ran.stdout and "from 2027-01-09 14:23:52 UTC to 2027-01-09 14:24:02 UTC" in ran.stderr
