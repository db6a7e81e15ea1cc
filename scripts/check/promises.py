#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Check that the test suites, test files and scripts named in docs/security.md exist.

    scripts/check/promises.py

On that page, all text in quotation marks is the name of a suite.
"""

import pathlib
import re
import sys

PAGE = pathlib.Path("docs/security.md")


def main():
    sources = "".join(file.read_text("utf-8") for file in pathlib.Path("Tests").rglob("*.swift"))
    suites = set(re.findall(r'@Suite\(\s*"([^"]+)"', sources))
    named = {" ".join(name.split()) for name in re.findall(r'"([^"]+)"', PAGE.read_text("utf-8"))}
    missing = sorted(named - suites)
    if missing or not named:
        print(f"FAIL {PAGE} names suites that do not exist, or none at all", *missing, sep="\n     ")
        sys.exit(1)
    files = set(re.findall(r"`((?:Tests|scripts|docker/scripts)/[^` ]+)`", PAGE.read_text("utf-8")))
    if missing := sorted(file for file in files if not pathlib.Path(file).exists()):
        print(f"FAIL {PAGE} names files that do not exist", *missing, sep="\n     ")
        sys.exit(1)
    print(f"check-promises: ok, {len(named)} suites, {len(files)} files")


if __name__ == "__main__":
    main()
