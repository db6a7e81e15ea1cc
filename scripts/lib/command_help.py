# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Read an executable's commands and options from `--experimental-dump-help`, for the man pages and the manual."""

import json
import subprocess
from collections.abc import Iterator
from dataclasses import dataclass
from typing import Any

DASHES = {"long": "--", "short": "-", "longWithSingleDash": "-"}


@dataclass(frozen=True)
class Argument:
    flags: tuple[str, ...]
    """With their dashes, short ones first. A positional argument has none."""
    value_name: str | None
    """None for a flag that accepts no value."""
    description: str
    """Includes the default value."""
    choices: tuple[str, ...]
    is_optional: bool
    is_repeating: bool


@dataclass(frozen=True)
class Command:
    path: tuple[str, ...]
    """The words that run the command, starting with the executable's name."""
    abstract: str
    discussion: str
    arguments: tuple[Argument, ...]
    subcommands: tuple["Command", ...]

    def walk(self) -> Iterator["Command"]:
        """This command and all commands below it, in the order of the help."""
        yield self
        for subcommand in self.subcommands:
            yield from subcommand.walk()

    def leaves(self) -> list["Command"]:
        return [command for command in self.walk() if not command.subcommands]


def parse_argument(dump: dict[str, Any]) -> Argument:
    is_flag = dump["kind"] == "flag"
    names = sorted(dump.get("names", []), key=lambda name: name["kind"] == "long")
    default = f" (default: {dump['defaultValue']})" if "defaultValue" in dump and not is_flag else ""
    return Argument(
        flags=tuple(DASHES[name["kind"]] + name["name"] for name in names),
        value_name=None if is_flag else dump.get("valueName", "value"),
        description=dump.get("abstract", "") + default,
        choices=tuple(dump.get("allValues", [])),
        is_optional=dump["isOptional"],
        is_repeating=dump["isRepeating"])


def parse_command(dump: dict[str, Any], path: tuple[str, ...]) -> Command:
    return Command(
        path=path,
        abstract=dump["abstract"],
        discussion=dump.get("discussion", ""),
        arguments=tuple(parse_argument(each) for each in dump.get("arguments", []) if each["shouldDisplay"]),
        subcommands=tuple(parse_command(each, (*path, each["commandName"]))
                          for each in dump.get("subcommands", []) if each["commandName"] != "help"))


def read_help(executable: str) -> Command:
    dump = json.loads(subprocess.check_output([executable, "--experimental-dump-help"]))["command"]
    return parse_command(dump, (dump["commandName"],))
