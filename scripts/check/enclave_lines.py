#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Print how many lines of this project are linked into the server's enclave, which is the production one.

    scripts/check/enclave_lines.py [folder of the package, by default this project]

These are all lines of Swift and C, with comments and empty ones, in the modules that renclave-enclave-server needs by
Package.swift. The word lists are data, and do not count. Neither do libraries.
"""

import json
import pathlib
import subprocess
import sys
import tempfile

ROOT = pathlib.Path(__file__).resolve().parents[2]
ENCLAVE = "renclave-enclave-server"


def targets_of(package: pathlib.Path) -> dict[str, dict]:
    with tempfile.TemporaryDirectory() as scratch:
        said = subprocess.run(["swift", "package", "--package-path", package, "--scratch-path", scratch,
                               "dump-package"], stdout=subprocess.PIPE, check=True).stdout
    return {target["name"]: target for target in json.loads(said)["targets"]}


def modules_in(name: str, targets: dict[str, dict]) -> set[str]:
    """A target and all that it needs, without the products of other packages."""
    needed = [(each.get("byName") or each.get("target") or [None])[0] for each in targets[name]["dependencies"]]
    return {name}.union(*(modules_in(each, targets) for each in needed if each in targets))


def lines_in(folder: pathlib.Path) -> int:
    return sum(file.read_bytes().count(b"\n") for file in folder.rglob("*") if file.suffix in (".swift", ".c", ".h"))


def linked_lines(package: pathlib.Path, targets: dict[str, dict]) -> dict[str, int]:
    """The lines of each module of the enclave."""
    return {name: lines_in(package / targets[name].get("path", f"Sources/{name}"))
            for name in modules_in(ENCLAVE, targets)}


def main():
    package = pathlib.Path(sys.argv[1]) if sys.argv[1:] else ROOT
    lines = linked_lines(package, targets_of(package))
    print(f"enclave-lines: {sum(lines.values()):,} lines of {len(lines)} modules are linked into {ENCLAVE}")


if __name__ == "__main__":
    main()
