# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Make installs only what a target needs."""

import shutil
import subprocess

import pytest
from instances import ROOT

TO_RUN = {"git", "binutils", "libsodium-dev", "libssl-dev", "libsecp256k1-dev", "libutf8proc-dev",
          "libsqlite3-dev", "libp11-kit-dev", "libqrcodegen-dev", "curl", "jq"}


def installed_by(target, folder):
    """Run a target of make on a system that has only make and Swift. Return what it installs and fetches."""
    programs, scripts, record = folder / "bin", folder / "scripts", folder / "record"
    programs.mkdir(parents=True)
    scripts.mkdir()
    shutil.copy(ROOT / "Makefile", folder)
    shutil.copy(ROOT / "scripts/setup.sh", scripts)
    for name in "bash", "make", "env", "dirname", "sed", "head", "sort", "cmp", "rm", "mkdir":
        (programs / name).symlink_to(shutil.which(name))
    stand_ins = {
        programs / "apt-get": f'shift 3; echo "$@" >>{record}', programs / "dpkg-query": "exit 1",
        programs / "id": "echo 0", programs / "swift": "echo Swift version 6.3",
        programs / "micromamba": f"echo micromamba >>{record}",
        scripts / "fetch-packages.sh": f'echo "$3" >>{record}; exit 1',
        **{scripts / name: "" for name in ("build.sh", "run.sh", "trial-key.sh")}}
    for file, line in stand_ins.items():
        file.write_text(f"#!/bin/sh\n{line}\n")
        file.chmod(0o755)
    ran = subprocess.run([programs / "make", target], cwd=folder, env={"PATH": str(programs)}, capture_output=True,
                         text=True, check=False)
    assert ran.returncode == 0, ran.stderr
    return set(record.read_text().split())


@pytest.mark.parametrize(("target", "more"), [
    ("run", set()), ("trial-key", set()), ("run-vm", {"python3", "qemu-system-x86", "linux-image-cloud-amd64"})],
    ids=["run", "trial-key", "run-vm"])
def test_a_target_installs_only_what_it_and_the_calls_of_the_readme_need(tmp_path, target, more):
    assert installed_by(target, tmp_path) == TO_RUN | more
