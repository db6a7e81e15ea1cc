# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Programs with a planted fault, made from a changed copy of a source file and the objects of the debug build."""

import json
import pathlib
import re
import shlex
import subprocess

from instances import ROOT
from needs import lacks_tool

BUILD = ROOT / ".build/debug"


def description() -> dict:
    """How SwiftPM has built each module."""
    if not (BUILD / "description.json").exists():
        lacks_tool("a debug build")
    return json.loads((BUILD / "description.json").read_text())


def _command(module: str) -> dict:
    return next(each for each in description()["swiftCommands"].values() if each["moduleName"] == module)


def compiler_flags(module: str) -> list[str]:
    """Those that decide what its sources mean."""
    command = _command(module)
    kept = re.findall(r"(-Xcc|-enable-upcoming-feature|-package-name|-swift-version|-module-cache-path)\n(.*)",
                      "\n".join(command["otherArguments"]))
    return ["-parse-as-library", "-suppress-warnings", "-I", command["importPath"], *sum(kept, ())]


def linked_objects(product: str) -> list[str]:
    return shlex.split((BUILD / f"{product}.product/Objects.LinkFileList").read_text())


def plant_in_gateway(folder: pathlib.Path, module: str, name: str, right: str, wrong: str) -> None:
    """Write renclave-host to the folder, with one expression of the file NAME.swift replaced.

    Only that file is compiled. The linker takes the first definition of each symbol, which is the changed one.
    """
    sources = {pathlib.Path(each).stem: pathlib.Path(each) for each in _command(module)["sources"]}
    text, changed, compiled = sources.pop(name).read_text(), folder / f"{name}.swift", folder / f"{name}.o"
    assert text.count(right) == 1, f"{name}.swift no longer has exactly one {right!r}"
    changed.write_text(text.replace(right, wrong))
    subprocess.run(["swiftc", "-frontend", "-c", "-primary-file", changed, *sources.values(), "-module-name", module,
                    *compiler_flags(module), "-enable-testing", "-o", compiled], check=True)
    (folder / "objects").write_text("\n".join(map(shlex.quote, [str(compiled), *linked_objects("renclave-host")])))
    subprocess.run(["swiftc", f"@{folder}/objects", "-use-ld=lld", "-lstdc++", "-Xlinker",
                    "--allow-multiple-definition", "-Xlinker", "--defsym=main=renclave_host_main", "-o",
                    folder / "renclave-host"], check=True)
