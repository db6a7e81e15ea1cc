# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""examples/payout-backend works with the packed client."""

import re
import shutil
import subprocess

from instances import ENVIRONMENT, LONG_PATIENCE, ROOT, find_executables
from needs import lacks_tool

TYPES = ROOT / ".build/tools/@types"


def test_the_example_passes_its_own_tests_in_a_sandbox(typescript, folder):
    if not TYPES.exists():
        lacks_tool('@types/node is missing; run "make setup"')
    ignored = shutil.ignore_patterns("data", "dist", "node_modules")
    example = shutil.copytree(ROOT / "examples/payout-backend", folder / "example", ignore=ignored)
    shutil.copytree(typescript.package, example / "node_modules/renclave-client")
    (example / "node_modules/@types").symlink_to(TYPES)
    environment = {"PATH": f"{find_executables()}:{ENVIRONMENT['PATH']}", "HOME": str(folder)}
    ran = subprocess.run(["npm", "test", "--offline", "--no-update-notifier"], cwd=example, env=environment,
                         stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False, timeout=LONG_PATIENCE)
    assert ran.returncode == 0 and re.search(r" pass [1-9]", ran.stdout), ran.stdout + ran.stderr
