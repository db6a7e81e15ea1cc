#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Write a manual page (section 1) for each executable, from the executable's own help.

    scripts/package/manual-pages.py DIRECTORY EXECUTABLE...

SOURCE_DATE_EPOCH sets the date, for reproducible output.
"""

import json
import os
import re
import subprocess
import sys
import time

DASHES = {"long": "--", "short": "-", "longWithSingleDash": "-"}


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
    value = f"\\fI{escaped(argument.get('valueName', 'value'))}\\fR"
    if argument["kind"] == "positional":
        return value
    names = sorted(argument["names"], key=lambda name: name["kind"] == "long")
    flags = ", ".join(f"\\fB{escaped(DASHES[name['kind']] + name['name'])}\\fR" for name in names)
    return flags if argument["kind"] == "flag" else f"{flags} {value}"


def synopsis(command, path):
    parts = []
    for argument in command["arguments"]:
        form = spelled(argument) + (" ..." if argument["isRepeating"] else "")
        if not argument["isOptional"]:
            parts.append(form)
        elif argument["kind"] == "positional":
            parts.append(f"[{form}]")
        elif "[\\fIoptions\\fR]" not in parts:
            parts.insert(0, "[\\fIoptions\\fR]")
    return " ".join([f".br\n\\fB{escaped(' '.join(path))}\\fR", *parts])


def options(command):
    for argument in command["arguments"]:
        text = argument.get("abstract", "")
        if "defaultValue" in argument and argument["kind"] != "flag":
            text += f" (default: {argument['defaultValue']})"
        if text:
            yield f".TP\n{spelled(argument)}\n{escaped(text)}"


def leaves(command, path):
    """Every command without subcommands, with the words that call it."""
    below = [one for one in command.get("subcommands", []) if one["commandName"] != "help"]
    if not below:
        command["arguments"] = [one for one in command.get("arguments", []) if one["shouldDisplay"]]
        yield command, path
    for one in below:
        yield from leaves(one, [*path, one["commandName"]])


def page(name, command, version, date):
    commands = list(leaves(command, [name]))
    yield f'.TH {name.upper()} 1 "{date}" "renclave {version}" "renclave"\n.SH NAME'
    yield f"{escaped(name)} \\- {escaped(command['abstract'].rstrip('.'))}\n.SH SYNOPSIS"
    yield from (synopsis(one, path) for one, path in commands)
    if "discussion" in command:
        yield ".SH DESCRIPTION"
        yield from paragraphs(command["discussion"])
    yield ".SH COMMANDS" if len(commands) > 1 else ".SH OPTIONS"
    for one, path in commands:
        if len(commands) > 1:
            yield f".SS {escaped(' '.join(path[1:]))}\n{escaped(one['abstract'])}"
            yield from paragraphs(one.get("discussion", ""))
        yield from options(one)


date = time.strftime("%Y-%m-%d", time.gmtime(int(os.environ.get("SOURCE_DATE_EPOCH", time.time()))))
os.makedirs(sys.argv[1], exist_ok=True)
for executable in sys.argv[2:]:
    name = os.path.basename(executable)
    command = json.loads(subprocess.check_output([executable, "--experimental-dump-help"]))["command"]
    version = subprocess.check_output([executable, "--version"], text=True).strip()
    with open(os.path.join(sys.argv[1], f"{name}.1"), "w", encoding="utf-8") as file:
        print(*page(name, command, version, date), sep="\n", file=file)
