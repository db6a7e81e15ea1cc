# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""The package installs into an empty environment, without an index."""

import os
import pathlib
import re
import shutil
import subprocess
import sys
import sysconfig
import tomllib
import venv

import flit_core
import pytest
from client_trial import PACKAGE, Canned
from instances import ROOT

PROJECT = tomllib.loads((PACKAGE / "pyproject.toml").read_text())["project"]
USE = """
import importlib.metadata, importlib.resources, renclave_client, renclave_client.x402
print(*(each.name for each in importlib.metadata.distributions()), renclave_client.Signer().address(),
      importlib.resources.files(renclave_client).joinpath("py.typed").is_file())"""


def run(*command, code=0, **environment):
    ran = subprocess.run(command, env={"PATH": os.environ["PATH"]} | environment, cwd="/", capture_output=True,
                         text=True, check=False, stdin=subprocess.DEVNULL)
    assert ran.returncode == code, ran.stdout + ran.stderr
    return ran.stdout + ran.stderr


def pip(folder, *arguments):
    """Without an index, pip cannot fetch the build's one requirement. So it gets that, and nothing else."""
    (folder / "backend").mkdir(exist_ok=True)
    shutil.copytree(pathlib.Path(flit_core.__file__).parent, folder / "backend/flit_core", dirs_exist_ok=True)
    run(sys.executable, "-m", "pip", "--isolated", "--disable-pip-version-check", "--no-cache-dir", *arguments,
        "--no-index", "--no-build-isolation", PYTHONPATH=str(folder / "backend"))


def installed(folder, requirement):
    """The folder of commands of a new environment, which has not even pip."""
    venv.create(folder / "venv", symlinks=True)
    pip(folder, "--python", folder / "venv/bin/python", "install", requirement)
    return folder / "venv/bin"


@pytest.fixture(scope="module")
def from_wheel(shared_folder):
    pip(shared_folder, "wheel", "--wheel-dir", shared_folder, PACKAGE)
    wheel, = shared_folder.glob("*-py3-none-any.whl")
    return installed(shared_folder, wheel)


@pytest.fixture
def from_git(folder):
    repository = folder / "repository"
    shutil.copytree(PACKAGE, repository / "clients/python")
    for command in "init -b main", "add .", "-c user.name=Test -c user.email=test@localhost commit -m Test":
        run("git", "-C", repository, *command.split())
    return installed(folder, f"git+file://{repository}@main#subdirectory=clients/python")


@pytest.mark.parametrize("source", ["from_wheel", "from_git"])
def test_it_works_alone_and_has_its_types(request, stack, source):
    signer = stack.enter_context(Canned(200, {"address": "0xA"}).running())
    said = run(request.getfixturevalue(source) / "python", "-c", USE, RENCLAVE_SIGNER=signer.url)
    assert said == "renclave-client 0xA True\n"


def test_without_its_extra_the_command_says_how_to_install_it(from_wheel):
    requirement, = PROJECT["optional-dependencies"]["mcp"]
    said = run(from_wheel / "renclave-mcp", code=1)
    assert f"-m pip install '{requirement}'" in said and "Traceback" not in said


def test_with_its_extra_the_command_asks_for_a_signer(from_wheel):
    assert "Set RENCLAVE_SIGNER" in run(from_wheel / "renclave-mcp", code=2, PYTHONPATH=sysconfig.get_path("purelib"))


def test_it_does_not_hide_the_example_of_a_caller_and_is_not_hidden_by_it(from_wheel):
    run(from_wheel / "python", "-B", "-c", "from renclave import call; from renclave_client import Signer",
        PYTHONPATH=f"{sysconfig.get_path('purelib')}:{ROOT}/examples")
    assert "No module named" in run(from_wheel / "python", "-c", "import renclave", code=1)


def test_it_has_the_version_and_the_licence_of_the_product():
    assert (PACKAGE / "LICENSE").read_text() == (ROOT / "LICENSE").read_text()
    source, = (ROOT / "Sources").glob("*/Version.swift")
    assert re.findall(r'let product = "(.*)"', source.read_text()) == [PROJECT["version"]]
