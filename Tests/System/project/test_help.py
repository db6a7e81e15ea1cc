# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""The tool's help, its suggestions, and the pages that are made from the help or must agree with it."""

import json
import re
import shlex
import subprocess
import sys

import pytest
from instances import ENVIRONMENT, ROOT, find_executables

LAST = "--end-of-example"


def run(*arguments, code=0):
    ran = subprocess.run([find_executables() / "renclave", *arguments], env=ENVIRONMENT, stdin=subprocess.DEVNULL,
                         capture_output=True, text=True, check=False)
    assert ran.returncode == code, f"{arguments}: {ran.stdout}{ran.stderr}"
    return ran


def walk(command, path):
    yield " ".join(path), command
    for each in command.get("subcommands", []):
        if each["commandName"] != "help":
            yield from walk(each, [*path, each["commandName"]])


@pytest.fixture(scope="module")
def commands():
    """By the words that call them, after "renclave"."""
    return dict(walk(json.loads(run("--experimental-dump-help").stdout)["command"], []))


def test_no_command_has_two_options_with_one_name(commands):
    """The debug build leaves out ArgumentParser's own check; see scripts/lib/swift-frontend.sh."""
    for words, command in commands.items():
        names = [(name["kind"], name["name"]) for each in command["arguments"] for name in each.get("names", [])]
        assert names and len(names) == len(set(names)), words


def examples(command):
    return re.findall(r"(?m)^  (?:sudo )?renclave .*", command.get("discussion", ""))


def has_room(commands, words):
    """Whether the command takes as many arguments as stand before the first option."""
    path = max((name.split() for name in commands if words[:len(name.split())] == name.split()), key=len)
    given = next((place for place, word in enumerate(words) if word.startswith("--")), len(words)) - len(path)
    places = [each for each in commands[" ".join(path)]["arguments"] if each["kind"] == "positional"]
    return given <= len(places) or any(each["isRepeating"] for each in places)


def test_the_help_begins_with_payments_and_every_command_is_in_a_group():
    page = run("--help").stdout
    assert page.startswith("OVERVIEW: Make payments within limits") and "Examples:\n  renclave send " in page
    assert re.findall(r"(?m)^(\w*) ?SUBCOMMANDS:", run("help", "all").stdout) == [
        "PAYMENT", "SANDBOX", "APPROVER", "MEMBER", "OPERATOR", "EXPERT"]


def listed(page):
    return set(re.findall(r"(?m)^  ([a-z]\S*)", page.partition("SUBCOMMANDS:")[2]))


def test_the_main_page_has_twenty_commands_and_help_all_and_completion_have_every_one(commands):
    (page,) = {run(*words).stdout for words in ([], ["help"], ["--help"], ["-h"])}
    assert len(listed(page)) == 20 and page.endswith("run: renclave help all\n")
    names = {name for name in commands if len(name.split()) == 1}
    assert listed(page) < names == listed(run("help", "all").stdout)
    assert names <= set(re.findall(r"_renclave_([a-z-]+)\(\)", run("--generate-completion-script", "bash").stdout))


def test_the_parser_accepts_every_example(commands, subtests):
    """The parser reports an unknown option last, after it has read and validated the rest. So nothing runs."""
    for line in sorted({line for command in commands.values() for line in examples(command)}):
        with subtests.test(line):
            words = shlex.split(line.partition("renclave ")[2].partition(" -- ")[0])
            assert run(*words, LAST, code=2).stderr.startswith(f"Error: Unknown option '{LAST}'")
            assert has_room(commands, words) and len(line) < 80


@pytest.mark.parametrize("wrong", ["send 5", "inbox reject 4b", "inbox show", "status --jsn", "payments --only x"])
def test_a_wrong_example_would_be_noticed(wrong):
    assert LAST not in run(*wrong.split(), LAST, code=2).stderr


def test_daily_commands_have_examples_of_their_own(commands):
    for name in ("send", "payments", "wallet sign", "signer", "inbox", "inbox approve", "freeze", "rules", "unlock",
                 "rules propose", "budget show", "status", "audit show"):
        assert examples(commands[name]), name
    for name, command in commands.items():
        assert all(f"renclave {name}" in line for line in examples(command)), name


@pytest.mark.parametrize("typed, meant", [
    ("wallets", "wallet"), ("rule", "rules"), ("inbox lst", "inbox list"), ("wallets new a.wallet", "wallet new"),
    ("rules add receiver", "rules add recipient"), ("rules ad recipient", "rules add recipient"), ("sned", "send"),
    ("help walet", "wallet"), ("walet --help", "wallet"), ("Status", "status"), ("init", "server init"),
    ("wallet create", "wallet new"), ("budget list", "budget show"), ("wallet sign-bach", "wallet sign-batch"),
    ("ceremoney", "ceremony"), ("sign", "wallet sign, or renclave signer")])
def test_a_mistyped_command_gets_a_suggestion(typed, meant):
    ran = run(*typed.split(), code=2)
    assert not ran.stdout and ran.stderr.endswith(f"Did you mean: renclave {meant}\n")


@pytest.mark.parametrize("noun, hint", [("", "help all"), ("inbox ", "--help"), ("rules add ", "--help")])
def test_a_word_that_resembles_no_command_is_not_repeated(noun, hint):
    said = run(*noun.split(), "hunter2", code=2).stderr
    assert said.endswith(f"run: renclave {noun}{hint}\n") and "hunter2" not in said


def test_the_manual_page_has_every_command_and_keeps_the_lines_of_examples(commands, tmp_path):
    subprocess.run([sys.executable, "-B", ROOT / "scripts/package/manual-pages.py", tmp_path,
                    find_executables() / "renclave"], check=True)
    page = (tmp_path / "renclave.1").read_text().replace("\\-", "-")
    assert re.findall(r"(?m)^\.SS (.*)", page) == [name for name, each in commands.items() if "subcommands" not in each]
    assert ".nf\nExamples:\n  renclave send " in page


def test_the_command_reference_matches_the_help(tmp_path, snapshot):
    subprocess.run([sys.executable, "-B", ROOT / "scripts/docs/commands.py", find_executables(), tmp_path / "cli.md"],
                   check=True)
    snapshot((tmp_path / "cli.md").read_text(), ROOT / "docs/reference/cli.md")


def test_the_command_reference_has_every_command_with_its_options(commands):
    """Checks the generator against the raw help: an option is in its command's section, or linked from there."""
    page = (ROOT / "docs/reference/cli.md").read_text()
    sections = dict(re.findall(r"(?ms)^#+ `renclave (.+?)`$(.*?)(?=^#|\Z)", page))
    assert set(sections) == set(commands) - {""}
    for name, command in commands.items():
        options = {f"--{flag['name']}" for each in command["arguments"] if each["shouldDisplay"]
                   for flag in each.get("names", []) if flag["kind"] == "long"} - {"--help", "--version"}
        assert "subcommands" in command or options <= set(re.findall(r"--[a-z0-9-]+", sections[name])), name
