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
SEARCH = r"\.(hasPrefix|hasSuffix|contains|replacing|firstRange|split)\("
READING = re.compile(rf'{TEXT}({SEARCH}| [=!]= #?"[^"])|\.sentence [=!]= (?!nil)')


def main() -> int:
    places = [
        f"{file.relative_to(ROOT)}:{number}"
        for file in sorted((ROOT / "Sources").rglob("*.swift"))
        for number, line in enumerate(file.read_text("utf-8").splitlines(), 1)
        if READING.search(line)
    ]
    for place in places:
        print(f"{place}: reads a text that is meant for people; use a typed cause or an enum", file=sys.stderr)
    return 1 if places else 0


if __name__ == "__main__":
    sys.exit(main())
