#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Write a manual page (section 1) for each executable, from the executable's own help.

    scripts/package/manual-pages.py DIRECTORY EXECUTABLE...

SOURCE_DATE_EPOCH sets the date, for reproducible output.
"""

import os
import re
import subprocess
import sys
import time

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "../lib"))
from command_help import read_help


def escaped(text):
    """Text for roff: no line begins a request, and hyphens stay hyphens."""
    return re.sub(r"^(?=[.'])", r"\\&", text.replace("\\", "\\e").replace("-", "\\-"), flags=re.MULTILINE)


def paragraphs(text):
    """Blocks with indented lines keep their lines."""
    for block in re.findall(r"(?:^.*\S.*\n?)+", text, re.MULTILINE):
        lines = escaped(block.strip("\n"))
        yield f".PP\n.nf\n{lines}\n.fi" if re.search("^ ", lines, re.MULTILINE) else f".PP\n{lines}"


def spelled(argument):
    """`-o`, `--output <file>` or `<target>`, in the fonts of manual pages."""
    flags = ", ".join(f"\\fB{escaped(flag)}\\fR" for flag in argument.flags)
    value = f"\\fI{escaped(argument.value_name)}\\fR" if argument.value_name else ""
    return f"{flags} {value}".strip()


def synopsis(command):
    parts = []
    for argument in command.arguments:
        form = spelled(argument) + (" ..." if argument.is_repeating else "")
        if not argument.is_optional:
            parts.append(form)
        elif not argument.flags:
            parts.append(f"[{form}]")
        elif "[\\fIoptions\\fR]" not in parts:
            parts.insert(0, "[\\fIoptions\\fR]")
    return " ".join([f".br\n\\fB{escaped(' '.join(command.path))}\\fR", *parts])


def options(command):
    for argument in command.arguments:
        if argument.description:
            yield f".TP\n{spelled(argument)}\n{escaped(argument.description)}"


def page(name, command, version, date):
    commands = command.leaves()
    yield f'.TH {name.upper()} 1 "{date}" "renclave {version}" "renclave"\n.SH NAME'
    yield f"{escaped(name)} \\- {escaped(command.abstract.rstrip('.'))}\n.SH SYNOPSIS"
    yield from map(synopsis, commands)
    if command.discussion:
        yield ".SH DESCRIPTION"
        yield from paragraphs(command.discussion)
    yield ".SH COMMANDS" if len(commands) > 1 else ".SH OPTIONS"
    for one in commands:
        if len(commands) > 1:
            yield f".SS {escaped(' '.join(one.path[1:]))}\n{escaped(one.abstract)}"
            yield from paragraphs(one.discussion)
        yield from options(one)


date = time.strftime("%Y-%m-%d", time.gmtime(int(os.environ.get("SOURCE_DATE_EPOCH", time.time()))))
os.makedirs(sys.argv[1], exist_ok=True)
for executable in sys.argv[2:]:
    name = os.path.basename(executable)
    command = read_help(executable)
    version = subprocess.check_output([executable, "--version"], text=True).strip()
    with open(os.path.join(sys.argv[1], f"{name}.1"), "w", encoding="utf-8") as file:
        print(*page(name, command, version, date), sep="\n", file=file)
