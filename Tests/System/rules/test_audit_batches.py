# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Readers of the audit log show and count an entry of a batch only if the signature of its last entry covers it."""

import csv
import hashlib
import io
import json
import subprocess

import pytest
from calls import SMALL, payment
from instances import ROOT, find_executables, wait_until

UNCOVERED = "is not covered by a signature"


def without_hash(line):
    return line[:line.index(',"hash":"')] + "}"


def forged(line, **changes):
    """An entry without a signature, whose hash fits its content."""
    text = json.dumps(json.loads(without_hash(line)) | changes, separators=(",", ":"))
    return f'{text[:-1]},"hash":"{hashlib.sha256(text.encode()).hexdigest()}"}}'


def forged_after(line, count):
    for _ in range(count):
        entry = json.loads(line)
        yield (line := forged(line, number=entry["number"] + 1, previous=entry["hash"], text="signed a forgery"))


class Log:
    """Its lines end with a batch of four payments, and a single payment."""

    def __init__(self, shared):
        self.trial = shared
        shared.members.load(shared.instance, SMALL)
        caller = shared.members.caller(shared.instance)
        answer = caller.call("/sign/batch", requests=[payment(nonce=nonce) for nonce in range(4)])
        self.trial.write("answer.json", answer)
        self.paid = [each["transaction_id"] for each in (*answer["results"], caller.call("/sign", **payment(2)))]
        self.lines = (shared.folder / "first.jsonl").read_text().splitlines()
        self.first = next(place for place, line in enumerate(self.lines) if self.paid[0] in line)

    def write(self, lines):
        self.trial.write("copy", "".join(f"{line}\n" for line in lines))

    def shown(self, code):
        """Which payments each form of `audit show` has."""
        texts = [self.trial.run("", f"renclave audit show copy {form}", code).stdout
                 for form in ("", "--json", "--csv")]
        assert not any("forgery" in text for text in texts)
        places, = {tuple(place for place, paid in enumerate(self.paid) if paid in text) for text in texts}
        return [*places]

    def flaw(self):
        return self.trial.run("", "renclave audit verify copy", 1).stderr


@pytest.fixture(scope="module")
def log(share, ceremony):
    return Log(share(ceremony))


def test_a_whole_batch_is_verified_and_shown(log):
    assert ["signature" in json.loads(line) for line in log.lines[log.first:][:4]] == [False, False, False, True]
    log.write(log.lines)
    verified = log.trial.run("", "renclave audit verify copy --receipt answer.json").stdout
    assert f"All {len(log.lines)} entries" in verified and log.shown(0) == [0, 1, 2, 3, 4]


@pytest.mark.parametrize(("change", "words", "shown"), [
    pytest.param(lambda a, b, c, d: [a, b.replace('"payouts"', '"slow"'), c, d], UNCOVERED, [2, 3, 4], id="changed"),
    pytest.param(lambda a, b, c, d: [a, forged(b, text="forgery"), c, d], UNCOVERED, [2, 3, 4], id="hashed again"),
    pytest.param(lambda a, b, c, d: [a, c, d], UNCOVERED, [2, 3, 4], id="removed"),
    pytest.param(lambda a, b, c, d: [b, c, d], "does not follow", [1, 2, 3, 4], id="first removed"),
    pytest.param(lambda a, b, c, d: [a, b, c], UNCOVERED, [4], id="last removed"),
    pytest.param(lambda a, b, c, d: [a, *forged_after(a, 2), d], UNCOVERED, [3, 4], id="replaced"),
    pytest.param(lambda a, b, c, d: [a, b, c, d[:-130] + "11" * 64 + '"}'], UNCOVERED, [4], id="false signature")])
def test_only_what_a_signature_covers_is_shown(log, change, words, shown):
    log.write([*log.lines[:log.first], *change(*log.lines[log.first:][:4]), *log.lines[log.first + 4:]])
    assert f"Line {log.first + 1} of copy {words}" in log.flaw() and log.shown(1) == shown


def test_a_log_that_ends_within_a_batch_says_so(log):
    log.write(log.lines[:log.first + 3])
    assert ("ends before the last entry of its batch. "
            f"This also applies to the following lines, through line {log.first + 3}.") in log.flaw()
    assert log.shown(1) == []


@pytest.mark.parametrize(("count", "words"), [(1, "the file ends before"), (1200, "more unsigned lines in a row")])
def test_forged_entries_at_the_end_are_not_shown(log, count, words):
    log.write([*log.lines, *forged_after(log.lines[-1], count)])
    assert words in log.flaw() and log.shown(1) == [0, 1, 2, 3, 4]


def test_a_false_signature_is_found_far_from_the_start_of_a_file(log):
    """There, all cores verify the signatures before the chain is checked."""
    log.write([*log.lines[:-1], *["x" * 60_000] * 20, log.lines[-1][:-130] + "11" * 64 + '"}', log.lines[-1]])
    shown = log.trial.run("", "renclave audit show copy", 1).stdout
    assert f"Line {len(log.lines) + 20} of copy has been modified" in shown
    assert shown.split("FLAW")[-1].count(log.paid[-1]) == shown.count(log.paid[-1]) == 1


def test_a_start_without_its_signature_proves_nothing(log):
    log.write([log.lines[0][:log.lines[0].index(',"signature":"')] + "}", *log.lines[1:]])
    assert "Line 1 of copy starts a run but has no signature" in log.flaw() and log.shown(1) == []


def test_an_entry_without_a_signature_is_no_receipt(log):
    log.trial.write("unsigned.json", log.lines[log.first])
    assert "isn't a receipt" in log.trial.run("", "renclave audit verify first.jsonl --receipt unsigned.json", 1).stderr


def test_follow_waits_for_the_rest_of_a_batch(log):
    log.write(log.lines[:log.first + 2])
    shown, before = log.trial.folder / "shown", json.loads(log.lines[log.first - 1])["hash"]
    with shown.open("w") as output, subprocess.Popen(
            [find_executables() / "renclave", "audit", "follow", "copy", "--json"], stdout=output, stderr=output,
            cwd=log.trial.folder, env=log.trial.environment("")) as follower:
        try:
            wait_until("it shows the entry before the batch", lambda: before in shown.read_text(), 0.05)
            assert log.paid[0] not in shown.read_text()
            with (log.trial.folder / "copy").open("a") as file:
                file.writelines(f"{line}\n" for line in log.lines[log.first + 2:])
            wait_until("it shows the last payment", lambda: log.paid[-1] in shown.read_text(), 0.05)
        finally:
            follower.terminate()
    assert [line for line in shown.read_text().splitlines() if line.startswith("{")] == log.lines


def test_a_log_of_version_8_still_opens(log):
    def run(command):
        old = ROOT / "Tests/Vectors/files/8"
        return log.trial.run("", f"cd '{old}'; renclave audit {command} --quorum trial.quorum").stdout

    results = json.loads((ROOT / "Tests/Vectors/files/8/answer.json").read_text())["results"]
    assert "All 13 entries" in run("verify audit.jsonl --receipt answer.json")
    rows = [row for row in csv.DictReader(io.StringIO(run("show audit.jsonl --csv"))) if row["action"] == "pay"]
    assert [row["smallest_units"] for row in rows] == ["1", "2", "3", "4"]
    assert [row["transaction_id"] for row in rows[:3]] == [results[place]["transaction_id"] for place in (0, 2, 3)]
