# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Make installs only what a target needs, and the tests use the distribution's own Python."""

import os
import shutil
import subprocess
import sys

import pytest
from instances import ROOT

TO_RUN = {"git", "binutils", "libsodium-dev", "libssl-dev", "libsecp256k1-dev", "libutf8proc-dev",
          "libsqlite3-dev", "libp11-kit-dev", "libqrcodegen-dev", "curl", "jq", "g++", "libncurses6", "libxml2",
          "ca-certificates"}


def make_on_bare_system(target, folder, apt_get="", **variables):
    """Run a target of make on a system that has only make and Swift, and this script as apt-get."""
    programs, scripts = folder / "bin", folder / "scripts"
    programs.mkdir(parents=True)
    (scripts / "machine").mkdir(parents=True)
    shutil.copy(ROOT / "Makefile", folder)
    shutil.copy(ROOT / "scripts/setup.sh", scripts)
    for name in "bash", "make", "env", "dirname", "sed", "head", "sort", "cmp", "ln", "mkdir":
        (programs / name).symlink_to(shutil.which(name))
    stand_ins = {
        programs / "dpkg-query": "exit 1", programs / "id": "echo 0", programs / "swift": "echo Swift version 6.3",
        programs / "micromamba": "echo micromamba", scripts / "machine/unpack-kernel.sh": "echo kernel; exit 1",
        **{scripts / name: "" for name in ("build.sh", "run.sh", "trial-key.sh")},
        **({programs / "apt-get": apt_get} if apt_get else {})}
    for file, line in stand_ins.items():
        file.write_text(f"#!/bin/sh\n{line}\n")
        file.chmod(0o755)
    return subprocess.run([programs / "make", target], cwd=folder, env={"PATH": str(programs)} | variables,
                          capture_output=True, text=True, check=False)


@pytest.mark.parametrize(("target", "more"), [
    ("run", set()), ("trial-key", set()), ("run-vm", {"python3", "qemu-system-x86", "kernel"})],
    ids=["run", "trial-key", "run-vm"])
def test_a_target_installs_only_what_it_and_the_calls_of_the_readme_need(tmp_path, target, more):
    ran = make_on_bare_system(target, tmp_path, '[ "$1" != install ] || { shift 3; echo "$@"; }')
    assert ran.returncode == 0, ran.stderr
    assert set(ran.stdout.split()) == TO_RUN | more


@pytest.mark.parametrize("apt_get", ["", "exit 100"], ids=["without apt", "with other package names"])
def test_setup_on_an_unsupported_system_lists_the_packages_and_the_way_out(tmp_path, apt_get):
    ran = make_on_bare_system("run", tmp_path / "first", apt_get)
    assert ran.returncode != 0
    assert set(ran.stderr.partition("RENCLAVE_OWN_PACKAGES=1:\n")[2].splitlines()[0].split()) == TO_RUN
    assert make_on_bare_system("run", tmp_path / "second", apt_get, RENCLAVE_OWN_PACKAGES="1").returncode == 0


def test_the_tests_run_on_the_distributions_python():
    assert os.path.samefile(sys.executable, "/usr/bin/python3")
