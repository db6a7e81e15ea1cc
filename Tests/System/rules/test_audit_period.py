# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""`audit show --period-only` shows what the whole check shows of a period, and finds every change within it."""

import datetime
import json
import time

import pytest
from calls import SMALL, entries, payment
from instances import wait_until
from people import restart

NOTICE = "PERIOD ONLY: the rest of the log wasn't verified"


def text_of(milliseconds):
    moment = datetime.datetime.fromtimestamp(milliseconds // 1000, datetime.UTC)
    return f"{moment:%Y-%m-%dT%H:%M:%S}.{milliseconds % 1000:03}Z"


class Log:
    """Two files. Each step has a time of its own, and is a single payment unless its name says otherwise."""

    STEPS = ("a", "b", "c", "batch", "d", "e", "f", "new run", "g", "h", "new file", "i", "j", "k", "l")

    def __init__(self, shared):
        self.trial, instance, members = shared, shared.instance, shared.members
        self.began, self.paid = {}, {}
        members.load(instance, SMALL)
        for nonce, step in enumerate(self.STEPS):
            last = entries(instance)[-1]["time_ms"]
            wait_until("the clock has moved on", lambda last=last: time.time() * 1000 > last + 1)
            self.began[step] = last + 1
            if step == "new run":
                restart(instance)
                self.trial.unlock(instance)
                members.load(instance, SMALL)
            if step == "new file":
                (self.trial.folder / "first.jsonl").rename(self.trial.folder / "old.jsonl")
                instance.restart("gateway")
            caller = members.caller(instance)
            if step == "batch":
                answer = caller.call("/sign/batch", requests=[payment(value, nonce=nonce) for value in range(1, 5)])
                self.paid[step] = answer["results"][0]["transaction_id"]
            else:
                self.paid[step] = caller.call("/sign", **payment(nonce=nonce))["transaction_id"]
        self.files = {name: (self.trial.folder / f"{file}.jsonl").read_text().splitlines()
                      for name, file in (("old", "old"), ("new", "first"))}

    def place(self, step):
        """The file and the index of a step's payment."""
        return next((name, index) for name, lines in self.files.items() for index, line in enumerate(lines)
                    if self.paid[step] in line)

    def write(self, step="a", change=lambda lines, _index: lines):
        """Write both files, and change the one that has this step."""
        changed, index = self.place(step)
        for name, lines in self.files.items():
            written = change(lines, index) if name == changed else lines
            self.trial.write(name, "".join(f"{line}\n" for line in written))

    def show(self, since, until, options="--period-only", code=0, files="old new"):
        period = " ".join(f"--{name} {text_of(self.began[step])}"
                          for name, step in (("since", since), ("until", until)) if step)
        return self.trial.run("", f"renclave audit show {files} {period} {options}", code)

    def steps_in(self, shown):
        return [step for step, paid in self.paid.items() if paid in shown.stdout]


@pytest.fixture(scope="module")
def log(share, ceremony):
    return Log(share(ceremony))


def removed(count=1):
    return lambda lines, index: lines[:index] + lines[index + count:]


def replaced(old, new):
    return lambda lines, index: [*lines[:index], lines[index].replace(old, new), *lines[index + 1:]]


def cut(lines, index):
    return lines[:index]


def doubled(lines, index):
    return lines[:index + 1] + lines[index:]


CHANGED = replaced('"payouts"', '"slow"')
EARLIER = replaced('"time_ms":1', '"time_ms":')
LATER = replaced('"time_ms":1', '"time_ms":2')


@pytest.mark.parametrize(("since", "until"), [
    ("c", "batch"), ("batch", "d"), ("d", "f"), ("f", "h"), ("new run", "g"), ("h", "j"), ("new file", None),
    ("k", None), (None, "c"), ("e", "e")])
def test_it_shows_what_the_whole_check_shows_of_the_period(log, since, until):
    log.write()
    shown = log.show(since, until)
    notice, _, rest = shown.stdout.partition("\n")
    assert notice.startswith(NOTICE) and rest == log.show(since, until, "").stdout
    first, end = (Log.STEPS.index(step) if step else None for step in (since, until))
    assert log.steps_in(shown) == [*Log.STEPS[first:end]]


@pytest.mark.parametrize("form", ["--json", "--csv"])
def test_the_notice_stays_out_of_what_programs_read(log, form):
    log.write()
    shown = log.show("d", "f", f"--period-only {form}")
    assert NOTICE in shown.stderr and shown.stdout == log.show("d", "f", form).stdout


def test_it_needs_a_period(log):
    assert "--period-only requires --since or --until" in log.show(None, None, code=2).stderr


@pytest.mark.parametrize(("step", "change"), [("b", CHANGED), ("b", removed()), ("j", CHANGED)])
def test_a_change_outside_the_period_is_not_found(log, step, change):
    log.write(step, change)
    assert log.steps_in(log.show("d", "f")) == ["d", "e"]
    assert "FLAW" in log.show("d", "f", "", 1).stdout


@pytest.mark.parametrize(("step", "change", "words"), [
    pytest.param("e", CHANGED, "has been modified", id="changed"),
    pytest.param("e", doubled, "duplicates an earlier entry", id="doubled"),
    pytest.param("e", replaced("{", ""), "has been modified", id="no entry"),
    pytest.param("d", removed(), "does not follow", id="first removed"),
    pytest.param("e", removed(), "does not follow", id="middle removed"),
    pytest.param("f", removed(), "does not follow", id="last removed"),
    pytest.param("d", removed(3), "does not follow", id="all removed"),
    pytest.param("d", EARLIER, "has been modified", id="first dated before the period"),
    pytest.param("e", EARLIER, "has been modified", id="middle dated before the period"),
    pytest.param("f", LATER, "has been modified", id="last dated after the period"),
    pytest.param("batch", removed(5), "does not follow", id="removed with the entries before"),
    pytest.param("d", cut, "whose first entry is missing|does not follow", id="file cut before the period"),
    pytest.param("e", cut, "whose first entry is missing|does not follow", id="file cut in the period")])
def test_a_change_in_the_period_is_a_flaw(log, step, change, words):
    log.write(step, change)
    shown = log.show("d", "new run", code=1).stdout
    assert "slow" not in shown and any(each in shown.split("FLAW: ")[1] for each in words.split("|"))


def test_a_flaw_names_the_line_of_the_file(log):
    log.write("j", CHANGED)
    assert f"FLAW: Line {log.place('j')[1] + 1} of new has been modified" in log.show("j", None, code=1).stdout


def test_a_last_line_that_is_cut_off_is_a_flaw(log):
    log.write()
    log.trial.run("", "truncate --size -10 new")
    shown = log.show("k", None, code=1)
    assert "is truncated" in shown.stdout and log.steps_in(shown) == ["k"]


def test_a_period_without_the_start_of_its_run_is_not_shown(log):
    log.write("a", lambda lines, _index: lines[1:])
    shown = log.show("d", "f", code=1)
    assert "whose first entry is missing" in shown.stdout and not log.steps_in(shown)


def test_an_earlier_file_is_needed_only_if_the_period_may_begin_in_it(log):
    log.write()
    assert log.steps_in(log.show("j", None, files="new")) == ["j", "k", "l"]
    assert "earlier log files first" in log.show("h", None, code=1, files="new").stderr


def test_a_period_may_end_within_a_batch(log):
    """The entry at its edge is then covered by a later one."""
    log.write()
    index = log.place("batch")[1]
    for line in log.files["old"][index:index + 4]:
        command = f"renclave audit show old --json --until {text_of(json.loads(line)['time_ms'])}"
        assert log.trial.run("", f"{command} --period-only").stdout == log.trial.run("", command).stdout
