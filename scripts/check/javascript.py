#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Lint the JavaScript and TypeScript among the files with Biome, and type-check those that aren't tests with tsc.

    scripts/check/javascript.py FILE…

Run it in the project's folder. It skips the files in unchecked-javascript.txt. JavaScript declares its types in JSDoc.
"""

import os
import pathlib
import re
import shutil
import subprocess
import sys

HERE = pathlib.Path(__file__).resolve().parent
UNCHECKED = set((HERE / "unchecked-javascript.txt").read_text().splitlines())
SCRIPT = re.compile(r"\.([cm]?[jt]s|[jt]sx)$")
TEST = re.compile(r"(^|/)[Tt]ests?/|\.test\.\w+$")
CONSOLE = "Sources/Tool/CConsolePage/Page/"
# scripts.sh checks their TypeScript with their own tsconfig.json.
PROJECTS = "clients/typescript/src/", "examples/payout-backend/src/"
TSC = ["tsc", "--noEmit", "--pretty", "false", "--strict", "--allowJs", "--checkJs", "--skipLibCheck", "--target",
       "es2022", "--module", "es2022", "--moduleResolution", "node"]


def find_biome() -> str | None:
    return shutil.which("biome", path=f"{os.environ['PATH']}:{HERE.parents[1]}/.build/tools/biome/bin")


def passes_lint(files: list[str]) -> bool:
    if not (biome := find_biome()):
        print("check-javascript: Biome is missing, so nothing was linted; install it, or micromamba")
        return not os.environ.get("RENCLAVE_REQUIRE_TOOLS")
    return subprocess.run([biome, "lint", "--error-on-warnings", *files], check=False).returncode == 0


def programs(files: list[str]) -> list[list[str]]:
    """The sets of source files to check together. The console's files share one scope, and other files don't."""
    sources = [file for file in files if not TEST.search(file)]
    separate = [[file] for file in sources
                if not file.startswith(CONSOLE) and not (file.startswith(PROJECTS) and file.endswith(".ts"))]
    if any(file.startswith(CONSOLE) for file in sources):
        return [*separate, sorted(map(str, pathlib.Path(CONSOLE).rglob("*.js")))]
    return separate


def passes_type_check(program: list[str]) -> bool:
    ran = subprocess.run([*TSC, *program], stdout=subprocess.PIPE, text=True, check=False)
    # An error begins with "file(line,column)", and continues on indented lines.
    errors = re.findall(r"(?m)^\S.*(?:\n .*)*", ran.stdout)
    relevant = [error for error in errors if error.partition("(")[0] not in UNCHECKED]
    for error in relevant:
        print(error)
    has_crashed = ran.returncode != 0 and not errors
    return not relevant and not has_crashed


def main(names: list[str]) -> int:
    files = [name for name in names if SCRIPT.search(name) and name not in UNCHECKED]
    has_passed = not files or all([passes_lint(files), *map(passes_type_check, programs(files))])
    print(f"check-javascript: {'ok' if has_passed else 'failed'}, {len(files)} files")
    return 0 if has_passed else 1


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
