# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""`audit archive` moves old files, and readers start after them unless they need them."""

import datetime
import json
import os
import re
import shutil

from calls import SMALL, entries, payment
from fleet_faults import copies_at, log_of, rotate, wait_for_copies
from instances import ROOT, ask
from members import Members


def after_last_entry(instance):
    time = entries(instance)[-1]["time_ms"] + 1
    return f"{datetime.datetime.fromtimestamp(time // 1000, datetime.UTC):%Y-%m-%dT%H:%M:%S}.{time % 1000:03}Z"


def pay_in_four_files(trial, stack):
    """Return an instance, a peer with its copies, and a time before each payment."""
    first, peer = (trial.new_instance(name, AUDIT_FILE=str(trial.folder / f"{name}.jsonl")) for name in ("one", "two"))
    stack.enter_context(first.running())
    trial.unlock(first)
    members = Members(trial, first)
    members.load(first, SMALL)
    peer.settings |= {"PEERS": first.url, "EXPECTED_QUORUM_KEY": members.quorum_key}
    stack.enter_context(peer.running())
    times = []
    for number in range(4):
        if number:
            rotate(first, number)
        times.append(after_last_entry(first))
        members.caller(first).call("/sign", payment_id=f"invoice-{number}", **payment(nonce=number))
        wait_for_copies(first, peer)
    return first, peer, times


def declares_a_cut(first, peer, report, since):
    """A gateway that declares a cut in its checkpoint still can't shorten a period."""
    log = log_of(first)
    last_line = log.read_text().splitlines(True)[-1]
    with open(f"{log}.checkpoint", "a") as checkpoint:
        checkpoint.write(last_line)
    first.stop("gateway")
    said = report("--since 2100-01-01", 1, at=peer)[1]
    assert "Its most recent entries may be missing" in said and "begins at" not in said
    log.write_text(log.read_text().removesuffix(last_line))
    assert "were archived or removed" in report(f"{log} --since {since}", 1)[1]


def test_readers_start_after_archived_files_and_fail_if_they_need_them(trial, stack):
    first, peer, times = pay_in_four_files(trial, stack)
    log, archive = log_of(first), f"renclave audit archive {log_of(first)} --to old"

    def report(options="", code=0, at=first):
        ran = trial.run(at.url, f"renclave audit show --payments --csv {options}", code)
        return "".join(sorted(re.findall(r"invoice-(\d)", ran.stdout))), ran.stderr

    assert "nothing to archive" in trial.run("", archive).stdout
    oldest = log.with_suffix(".jsonl.1")
    whole = oldest.read_bytes()
    for damaged in whole.replace(b"invoice-0", b"invoice-9"), b"".join(whole.splitlines(True)[:-1]):
        oldest.write_bytes(damaged)
        assert "Nothing was archived" in trial.run("", f"{archive} --before {times[1]}", 1).stderr
    oldest.unlink()
    assert report(f"--since {times[1]}")[0] == "123" and "--archive" in report(code=1)[1]
    trial.run(first.url, f"renclave audit verify --since {times[1]}")
    for _as_after_a_crash in range(2):
        oldest.write_bytes(whole)
        trial.run("", f"{archive} --before {times[1]}")
        assert [each.read_bytes() for each in trial.home.glob("old/*.jsonl")] == [whole] and not oldest.exists()
    second = log.with_suffix(".jsonl.2")
    aside = second.rename(trial.home / "aside")
    assert "between the checkpoint and" in trial.run("", f"{archive} --before 2100-01-01", 1).stderr
    assert "FLAW: " in report(f"--archive old --since {times[3]}", 1)[1]
    aside.rename(second)
    if os.geteuid() == 0:
        os.chown(log, -1, 4242)
    assert trial.run("", f"{archive} --before 2100-01-01").stdout.count("moved it") == 2
    assert os.stat(f"{log}.checkpoint").st_gid == log.stat().st_gid
    earliest = min(trial.home.glob("old/*.jsonl"))
    earliest.rename(aside)
    assert "Restore the missing files" in report("--archive old", 1)[1]
    assert report(f"--archive old --since {times[1]}")[0] == "123"
    aside.rename(earliest)
    for files in "", log:
        for said in trial.run(first.url, f"renclave audit verify --head {files}", 1).stderr, report(files, 1)[1]:
            assert "--archive" in said and "--since" in said
        assert "START: " in trial.run(first.url, f"renclave audit verify --head {files} --since {times[3]}").stdout
        assert report(f"{files} --since {times[3]}")[0] == "3"
        assert "were archived or removed" in report(f"{files} --since {times[2]}", 1)[1]
        paid, said = report(f"{files} --archive old")
        assert paid == "0123" and "START" not in said
    period = ask(peer.port, "POST", "/audit/period", b'{"since_ms":0,"until_ms":1}')[2]
    assert [each.get("archived") for each in json.loads(period)["logs"]] == [None, True]
    assert report(at=peer)[0] == "0123"
    shutil.copy(f"{log}.rules", f"{log_of(peer)}.rules")
    trial.run("", f"renclave audit archive {log_of(peer)} --to old --before 2100-01-01")
    assert len(copies_at(peer, first)) == 2
    rotate(peer, 1)
    assert "moved it" in trial.run("", f"renclave audit archive {log_of(peer)} --to old --before 2100-01-01").stdout
    paid, said = report("--archive old", at=peer)
    assert paid == "0123" and "START" not in said and "INCOMPLETE" not in said
    report(f"--since {times[0]}", 1, at=peer)
    declares_a_cut(first, peer, report, times[3])
    os.unlink(f"{log}.checkpoint")
    shutil.copy(max((trial.home / "old").glob("*.jsonl"), key=lambda each: "invoice-2" in each.read_text()), second)
    assert "isn't the beginning of a log" in trial.run("", f"{archive} --before 2100-01-01").stderr


def test_the_checkpoint_of_version_26_opens(trial):
    old = ROOT / "Tests/Vectors/files/26/archive"
    ran = trial.run("", f"renclave audit show {old}/audit.jsonl --json --quorum {old}/trial.quorum "
                        "--since 2026-12-28T11:20:14.779Z")
    assert [json.loads(line)["number"] for line in ran.stdout.splitlines()] == [11] and "START: " in ran.stderr
