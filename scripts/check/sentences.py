#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Check that no Swift source searches or compares a text that was written for people.

    scripts/check/sentences.py

Such code breaks silently when someone rewords the text. The check knows these texts only by the names of their
properties, so it finds the usual forms, not all of them.
"""

import pathlib
import re
import sys

ROOT = pathlib.Path(__file__).resolve().parents[2]
TEXT = r"\.(sentence|message|hint|explanation|label)\??"
# No other values have these names, so they also count as variables and as keys of JSON.
PROSE = r"\b(sentence|explanation)\b"
SEARCH = r"\.(hasPrefix|hasSuffix|contains|replacing|firstRange|split)\("
READING = re.compile("|".join([
    rf'{TEXT}({SEARCH}| [=!]= #?"[^"])',
    rf'{PROSE}("\))?\??{SEARCH}',
    r"\.sentence [=!]= (?!nil)",
    # Comparing two explanations only shows whether there is something new to print.
    rf"(?<!explanation) [=!]= [\w.?$]*{PROSE}",
    rf'\b(in|parsing): [\w.?$("]*{PROSE}',
]))


def findings(path: str, source: str) -> list[str]:
    return [f"{path}:{number}: reads a text that is meant for people; use a typed cause or an enum"
            for number, line in enumerate(source.splitlines(), 1) if READING.search(line)]


def main() -> int:
    found = [finding for file in sorted((ROOT / "Sources").rglob("*.swift"))
             for finding in findings(str(file.relative_to(ROOT)), file.read_text("utf-8"))]
    for finding in found:
        print(finding, file=sys.stderr)
    return 1 if found else 0


if __name__ == "__main__":
    sys.exit(main())
