#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Run the Dockerfile's stages that compile, in a minimal Debian 12 with the Swift toolchain. It needs root.

    scripts/platforms/dockerfile.py

Compiling would take hours in the emulated guest that has the engine. Here the stages get only the packages that they
install, and the files that they copy and that .dockerignore admits.
"""

import pathlib
import re
import shutil
import subprocess
import sys

ROOT = pathlib.Path(__file__).resolve().parents[2]
TREE = ROOT / ".build/platforms/dockerfile"
STAGES = "toolchain", "resolve", "build"


def instructions(dockerfile: str) -> list[tuple[str, str]]:
    """The keyword and the arguments of each instruction in those stages."""
    found, stage = [], None
    for keyword, arguments in re.findall(r"(?m)^([A-Z]+) (.*)", dockerfile.replace("\\\n", "")):
        if keyword == "FROM":
            stage = arguments.split()[-1]
        elif stage in STAGES:
            found.append((keyword, arguments))
    return found


def copy(arguments: str, directory: pathlib.PurePath) -> None:
    *sources, destination = arguments.split()
    target = TREE / (directory / destination).relative_to("/")
    if sources[0].startswith("--from="):  # this Debian takes the place of the runtime image
        shutil.copy(TREE / sources[1].lstrip("/"), target)
        return
    admitted = re.findall(r"(?m)^!(.*)", (ROOT / ".dockerignore").read_text())
    for source in sources:
        if not any(pathlib.PurePath(source).is_relative_to(path) for path in admitted):
            sys.exit(f"The Dockerfile copies {source}, which .dockerignore leaves out.")
        if (ROOT / source).is_dir():
            shutil.copytree(ROOT / source, target, dirs_exist_ok=True)
        else:
            (target if destination.endswith("/") else target.parent).mkdir(parents=True, exist_ok=True)
            shutil.copy(ROOT / source, target)


def run(command: str, directory: pathlib.PurePath, variables: list[str]) -> None:
    if subprocess.run([ROOT / "scripts/platforms/enter.sh", TREE, *variables, "env", f"--chdir={directory}", "sh", "-c",
                       command], stdin=subprocess.DEVNULL, check=False).returncode:
        sys.exit(f"This step of the Dockerfile failed: {command}")


def main() -> None:
    subprocess.run(["rm", "-rf", "--one-file-system", TREE], check=True)
    subprocess.run([ROOT / "scripts/machine/bootstrap.sh", "bookworm", TREE], check=True)
    directory, variables = pathlib.PurePath("/"), []
    for keyword, arguments in instructions((ROOT / "docker/Dockerfile").read_text()):
        print(keyword, " ".join(arguments.split())[:100], flush=True)
        if keyword == "WORKDIR":
            directory /= arguments
            (TREE / directory.relative_to("/")).mkdir(parents=True, exist_ok=True)
        elif keyword == "ARG":
            variables.append(arguments.replace('"', ""))
        elif keyword == "COPY":
            copy(arguments, directory)
        elif keyword == "RUN":
            run(arguments, directory, variables)
        else:
            sys.exit(f"This script cannot follow the instruction {keyword}.")
    run('for program in *; do "./$program" --version || exit; done; test -s ../sbom.spdx.json',
        pathlib.PurePath("/out/bin"), [])


if __name__ == "__main__":
    main()
