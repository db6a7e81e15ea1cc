#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Check that the test suites, test files and scripts that the pages on security name exist.

    scripts/check/promises.py

On those pages, all text in quotation marks is the name of a suite.
"""

import pathlib
import re
import sys

PAGES = ["docs/security.md", *(f"docs/internals/{name}.md" for name in ("guarantees", "formats", "review"))]


def main():
    sources = "".join(file.read_text("utf-8") for file in pathlib.Path("Tests").rglob("*.swift"))
    suites = set(re.findall(r'@Suite\(\s*"([^"]+)"', sources))
    text = "".join(pathlib.Path(page).read_text("utf-8") for page in PAGES)
    named = {" ".join(name.split()) for name in re.findall(r'"([^"]+)"', text)}
    missing = sorted(named - suites)
    if missing or not named:
        print("FAIL the pages on security name suites that do not exist, or none at all", *missing, sep="\n     ")
        sys.exit(1)
    files = set(re.findall(r"`((?:Tests|scripts|docker/scripts)/[^` ]+)`", text))
    if missing := sorted(file for file in files if not pathlib.Path(file).exists()):
        print("FAIL the pages on security name files that do not exist", *missing, sep="\n     ")
        sys.exit(1)
    print(f"check-promises: ok, {len(named)} suites, {len(files)} files")


if __name__ == "__main__":
    main()
