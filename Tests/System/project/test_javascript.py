# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""New JavaScript and TypeScript is linted, and type-checked unless it's a test."""

import pathlib
import shutil

import javascript
import pytest
from instances import ROOT
from javascript import CONSOLE
from needs import lacks_tool

UNTYPED = "export function double(amount) {\n  return 2 * amount;\n}\n"
TYPED = f"/** @param {{number}} amount */\n{UNTYPED}"
DEBUGGER = "debugger;\n"


@pytest.fixture
def check(tmp_path, monkeypatch, capfd):
    """check(name, text) adds a file to a project that has the console, and returns the exit code and the output."""
    if not javascript.find_biome() or not shutil.which("tsc"):
        lacks_tool('Biome or tsc is missing; install micromamba, and run "make setup"')
    shutil.copy(ROOT / "biome.jsonc", tmp_path)
    shutil.copytree(ROOT / CONSOLE, tmp_path / CONSOLE)
    monkeypatch.chdir(tmp_path)

    def check(name, text):
        pathlib.Path(name).parent.mkdir(parents=True, exist_ok=True)
        pathlib.Path(name).write_text(text)
        return javascript.main([name]), "".join(capfd.readouterr())

    return check


@pytest.mark.parametrize(("name", "text"), [
    ("examples/typed.mjs", TYPED), ("Tests/untyped.mjs", UNTYPED), (f"{CONSOLE}main.js", DEBUGGER)])
def test_typed_source_an_untyped_test_and_an_exempt_file_pass(check, name, text):
    code, output = check(name, text)
    assert code == 0, output


@pytest.mark.parametrize(("name", "text", "rule"), [
    ("examples/untyped.mjs", UNTYPED, "TS7006"), ("Tests/new.mjs", DEBUGGER, "noDebugger"),
    ("clients/typescript/src/new.ts", DEBUGGER, "noDebugger")])
def test_a_new_file_fails_with_the_rule_that_it_breaks(check, name, text, rule):
    code, output = check(name, text)
    assert code == 1 and rule in output


def test_a_new_console_file_sees_the_names_of_the_others_and_gets_only_its_own_errors(check):
    with open(f"{CONSOLE}main.js", "a") as old:
        old.write("const plantedCount = 1;\n")
    code, output = check(f"{CONSOLE}new.js", "plantedCount.toUpperCase();\n")
    assert code == 1 and output.count("error TS") == 1 and "TS2339" in output


def test_every_exempt_file_still_exists():
    assert [name for name in javascript.UNCHECKED if not name.startswith("#") and not (ROOT / name).exists()] == []
