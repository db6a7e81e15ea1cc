# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""A reader who follows a tutorial or a recipe in one shell, and compares the output with the page.

A comment above a block says what the reader does with it:

    <!-- run -->        types it, and it succeeds
    <!-- run funded --> first funds the address in the file "address"
    <!-- refused -->    types it, and its last command exits with status 1
    <!-- save NAME -->  saves it as a file
    <!-- output -->     sees it after the previous block. "…" stands for any text, and line breaks are ignored
    <!-- rules NAME --> sets these fields in rules.json. They must match examples/rules/NAME.json

The reader replaces the argument ID with the first ID that the previous block printed.
"""

import contextlib
import json
import os
import re
import shlex
import signal
import subprocess

from instances import ROOT

BLOCK = re.compile(r"<!-- (run|refused|save|output|rules) ?(\S*) -->\n+```\w+\n(.*?)```", re.DOTALL)


def blocks(page, changes=None):
    """`changes` maps texts of the page, such as ports, to what the reader types instead."""
    text = (ROOT / f"docs/{page}.md").read_text()
    if changes:
        assert all(old in text for old in changes)
        text = re.sub("|".join(map(re.escape, changes)), lambda found: changes[found[0]], text)
    found = BLOCK.findall(text)
    assert len(found) == text.count("<!--"), "a comment marks no block"
    return found


def fits(shown, printed):
    pieces = " ".join(shown.split()).split("…")
    return re.fullmatch(".*".join(re.escape(piece.strip()) for piece in pieces), " ".join(printed.split()))


def edit_rules(name, fields):
    example = json.loads((ROOT / f"examples/rules/{name}.json").read_text())
    assert example | json.loads(fields) == example
    return f"jq --argjson fields {shlex.quote(fields)} '. + $fields' rules.json >edited\nmv edited rules.json\n"


class PageReader:
    def __init__(self, folder, environment, shell=("bash",)):
        self.folder, self.environment, self.shell = folder, environment, shell

    def follow(self, *pages, setup="", afterward="", funders=(), changes=None):
        """Run the pages between the commands in `setup` and `afterward`, and return the output.

        Each "run funded" block calls the next of `funders`.
        """
        commands, shown = [], {}
        for mark, name, text in (block for page in pages for block in blocks(page, changes)):
            if mark == "save":
                (self.folder / name).write_text(text)
            elif mark == "output":
                shown[len(commands) - 1] = text
            else:
                commands.append(self._command(len(commands), mark, name, text))
        if afterward:
            commands.append(self._command(len(commands), "run", "", afterward))
        status = self._type(setup + "".join(commands), funders)
        printed = [self.read(f"{number}.printed") for number in range(len([*self.folder.glob("*.printed")]))]
        print(*printed, sep="\n-----\n")
        assert status == 0, printed[-1:]
        for number, text in shown.items():
            assert fits(text, printed[number]), f"The page shows:\n{text}\nBut the reader sees:\n{printed[number]}"
        return "\n".join(printed)

    def read(self, name):
        return (self.folder / name).read_text().strip()

    def _command(self, number, mark, name, text):
        body = text.replace(" ID ", f" \"$(grep -owE -m1 '[0-9a-f]{{32}}' {number - 1}.printed)\" ")
        if mark == "rules":
            body = edit_rules(name, text)
        elif mark == "refused":
            body = f"set +e\n(set -e\n{body})\nstatus=$?\nset -e\n[[ $status == 1 ]]\n"
        pause = "echo; read -r\n" if name == "funded" else ""
        return f"{pause}{{\n{body}}} </dev/null >'{self.folder}/{number}.printed' 2>&1\n"

    def _type(self, commands, funders):
        """The shell has its own process group, so that a signer stops even if the page fails."""
        with subprocess.Popen(
                [*self.shell, "-euo", "pipefail", "-c", commands], cwd=self.folder, env=self.environment,
                stdin=subprocess.PIPE, stdout=subprocess.PIPE, bufsize=0, process_group=0) as shell:
            try:
                for fund in funders:
                    if shell.stdout.readline():
                        fund(self.read("address"))
                        shell.stdin.write(b"\n")
                shell.stdin.close()
                return shell.wait()
            finally:
                with contextlib.suppress(ProcessLookupError):
                    os.killpg(shell.pid, signal.SIGTERM)
