# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""People who follow the manual word for word, each at the terminal of their own machine.

They share no folder. They have a call, in which each says the words and addresses on their own screen.
"""

import collections.abc
import contextlib
import json
import re
import shutil

from http_double import JSONServer
from instances import ROOT
from terminal import HIDDEN

MOST_COMMANDS = 17  # from a fresh server to a payment, counted for each person who types one
QUESTION = "Type yes to confirm: "
COMPARED = r"(?:[a-z]{3,8} ){7}[a-z]{3,8}|0x[0-9a-fA-F]{40}"
# What a person reads to the others from their own screen.
SAID = re.compile(rf"^(?:Words +|Address +|Read these words to each member who approves: |)({COMPARED})$", re.MULTILINE)
# What a screen asks them to compare.
ASKED = re.compile(rf"(?:^Words +|^    |NEW TO YOU: |with the words: |^  (?:Caller|Wallet) \S+ +)({COMPARED})$",
                   re.MULTILINE)


class Backend(JSONServer):
    """It receives the signer's events."""

    def __init__(self) -> None:
        super().__init__()
        self.types: list[str] = []

    def answer(self, _method, _path, _headers, body):
        self.types.append(json.loads(body)["type"])
        return 200, b""


class Call:
    def __init__(self):
        self.heard, self.comparisons = set(), 0
        self.urls: dict[str, str] = {}  # by a word in the question

    def listen(self, screen):
        self.heard |= set(SAID.findall(screen))

    def answer(self, name, text):
        """What this person types after a text, or None. They confirm only what they have heard in the call."""
        if text.endswith(HIDDEN):
            question = text.splitlines()[-1]
            return next((url for word, url in self.urls.items() if word in question), f"the long passphrase of {name}")
        if not text.endswith(QUESTION):
            return None
        # The author of a change is the first to see its words.
        asked = set() if "Approve this change" in text else set(ASKED.findall(text))
        self.comparisons += len(asked)
        return "yes" if asked <= self.heard else "no"


class Readers:
    """Each block of commands has a comment that says who types it. A subclass has the terminals."""

    def __init__(self, folder, pages):
        self.folder, self.call = folder, Call()
        text = "".join((ROOT / f"docs/{name}.md").read_text() for name in pages)
        self.blocks = re.findall(r"<!-- ([^\n]*) -->\n```\w+\n(.*?)```", text, re.DOTALL)
        self.placeholders = {}
        self.begin_task()

    def begin_task(self):
        self.commands, self.files, self.screens = [], [], ""

    def home(self, name):
        (self.folder / name).mkdir(exist_ok=True)
        return self.folder / name

    def converse(self, name, command, answer):
        """Run a line at that person's terminal, as `terminal.converse` does."""
        raise NotImplementedError

    @contextlib.contextmanager
    def aside(self) -> collections.abc.Iterator[None]:
        """What people type meanwhile is no part of the manual's task."""
        commands, screens = list(self.commands), self.screens
        yield
        self.commands, self.screens = commands, screens

    def fetch(self, file, folder):
        """Copy a file from the administrator's directory."""
        shutil.copy(self.home("administrator") / file, folder)

    def invite(self, *names):
        for name in names:
            self.fetch(f"{name}.invitation", self.home(name))
            self.files.append(f"{name}.invitation")

    def take(self, words):
        """The first unused block with these words."""
        block = next(block for block in self.blocks if words in block[1])
        self.blocks.remove(block)
        return block

    def follow(self, words):
        who, commands = self.take(words)
        return "".join(self.type(name, line.replace("alice.", f"{name}."))
                       for name in who.split() for line in commands.splitlines())

    def type(self, name, line, code=0):
        if line.endswith(" ID"):
            line = self.next_step(name)
        for placeholder, value in self.placeholders.items():
            line = line.replace(placeholder, value)
        ended, shown = self.converse(name, line, lambda text: self.call.answer(name, text))
        print(f"{name}$ {line}\n{shown}", flush=True)
        assert code in (None, ended), shown
        self.call.listen(shown)
        self.screens += shown
        if not re.search("renclave (status|doctor|inbox$)", line):
            self.commands.append(line)
        return shown

    def status(self, name):
        return self.type(name, f"{'sudo ' * (name == 'administrator')}renclave status", code=None)

    def next_step(self, name):
        """The first command that `renclave status` suggests; None if it has none for this person."""
        found = re.search(r"^Next .*:\n +(.*)", self.status(name), re.MULTILINE)
        return found and found[1]
