#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Check that the test suites, test files and scripts that the pages on security name exist.

    scripts/check/promises.py

On those pages, all text in quotation marks is the name of a suite. Each guarantee also needs a test in the first
tier, and a journey there if it names Python tests. It must link to the heading under which its limits stand, which
`make docs` then finds.
"""

import pathlib
import re
import sys

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "test"))
import areas

INTERNALS = ("guarantees", "formats", "quorumos", "review", "weaknesses", "trial-security")
PAGES = ["docs/security.md", *(f"docs/internals/{name}.md" for name in INTERNALS)]


def suite_files() -> dict[str, list[str]]:
    """The files below Tests that declare each suite."""
    found: dict[str, list[str]] = {}
    for file in areas.SWIFT.rglob("*.swift"):
        for suite in re.findall(r'@Suite\(\s*"([^"]+)"', file.read_text("utf-8")):
            found.setdefault(suite, []).append(str(file.relative_to(areas.SWIFT)))
    return found


def outside_first_tier(page: str, whole: areas.Area) -> list[str]:
    """The guarantees in the page's tables that `make test` would not check."""
    suites, found = suite_files(), []
    for guarantee, tests in re.findall(r"(?m)^\| (.*) \| (.*) \|$", page):
        python = re.findall(r"`Tests/System/(\S+)`", tests)
        scripts = re.findall(r"`(scripts/\S+)`", tests)
        swift = [file for suite in re.findall(r'"([^"]+)"', tests) for file in suites[suite]]
        if python or scripts:
            is_checked = (any(areas.is_among(journey, python) for journey in whole.journeys)
                          or any(script in whole.scripts for script in scripts))
        else:
            is_checked = not swift or any(not areas.is_among(file, whole.slow_swift) for file in swift)
        if not is_checked:
            found.append(guarantee)
    return found


def without_limits(page: str) -> list[str]:
    """The rows in the page's tables of guarantees whose second cell doesn't begin with a link to a heading."""
    tables = re.findall(r"(?m)^\| Guarantee \|.*\n\|[-|]+\n((?:\|.*\n)+)", page)
    rows = [row.split(" | ") for table in tables for row in table.splitlines()]
    return [cells[0] for cells in rows if len(cells) != 3 or not re.match(r"\[[^]]+\]\(\S+\.md#[^)]+\)", cells[1])]


def main():
    text = "".join(pathlib.Path(page).read_text("utf-8") for page in PAGES)
    named = {" ".join(name.split()) for name in re.findall(r'"([^"]+)"', text)}
    missing = sorted(named - set(suite_files()))
    if missing or not named:
        print("FAIL the pages on security name suites that do not exist, or none at all", *missing, sep="\n     ")
        sys.exit(1)
    files = set(re.findall(r"`((?:Tests|scripts|docker/scripts)/[^` ]+)`", text))
    if missing := sorted(file for file in files if not pathlib.Path(file).exists()):
        print("FAIL the pages on security name files that do not exist", *missing, sep="\n     ")
        sys.exit(1)
    guarantees = pathlib.Path("docs/internals/guarantees.md").read_text("utf-8")
    if missing := outside_first_tier(guarantees, areas.combined(areas.read_areas())):
        print("FAIL these guarantees need a test in the first tier; see Tests/areas.toml", *missing, sep="\n     ")
        sys.exit(1)
    if missing := without_limits(guarantees):
        print("FAIL these guarantees need a link to their limits, as PAGE.md#HEADING", *missing, sep="\n     ")
        sys.exit(1)
    print(f"check-promises: ok, {len(named)} suites, {len(files)} files")


if __name__ == "__main__":
    main()
