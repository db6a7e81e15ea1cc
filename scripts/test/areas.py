#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Read Tests/areas.toml, which puts every test into an area and a tier.

    scripts/test/areas.py check         fails if an entry doesn't exist, or a test has no area
    scripts/test/areas.py plan RUN      prints the shell arrays for scripts/test.sh, which describes RUN
"""

import dataclasses
import pathlib
import re
import shlex
import sys
import tomllib

ROOT = pathlib.Path(__file__).resolve().parents[2]
SWIFT, PYTHON = ROOT / "Tests", ROOT / "Tests/System"
# These have their own targets in the Makefile; see norecursedirs in pytest.ini.
OUTSIDE_THE_TIERS = ["nitro", "platforms", "production", "upgrade"]
END_TO_END = "EndToEndTests"


@dataclasses.dataclass(frozen=True)
class Area:
    """A table of areas.toml, which explains the fields."""

    subject: str
    swift: list[str] = dataclasses.field(default_factory=list)
    slow_swift: list[str] = dataclasses.field(default_factory=list)
    python: list[str] = dataclasses.field(default_factory=list)
    journeys: list[str] = dataclasses.field(default_factory=list)
    scripts: list[str] = dataclasses.field(default_factory=list)
    slow_scripts: list[str] = dataclasses.field(default_factory=list)


@dataclasses.dataclass(frozen=True)
class Plan:
    """What one run builds and tests. Without options, a language's tests don't run."""

    swift_targets: list[str]
    swift_options: list[str]
    end_to_end_options: list[str]
    python_options: list[str]
    checks: list[str]
    # These follow `swift_options` in another process, where they can't hold up the threads of tests that wait.
    slow_swift_options: list[str] = dataclasses.field(default_factory=list)


def read_areas() -> dict[str, Area]:
    return {name: Area(**table) for name, table in tomllib.loads((SWIFT / "areas.toml").read_text()).items()}


def combined(areas: dict[str, Area]) -> Area:
    lists = [field.name for field in dataclasses.fields(Area) if field.name != "subject"]
    return Area("everything", **{name: [entry for area in areas.values() for entry in getattr(area, name)]
                                 for name in lists})


def is_among(test: str, entries: list[str]) -> bool:
    """Whether an entry names this test, or its function, file or folder."""
    return any(test == entry or test.startswith((f"{entry}/", f"{entry}::", f"{entry}[")) for entry in entries)


def files_with(pattern: str, folder: pathlib.Path, names: str) -> list[str]:
    return sorted(str(file.relative_to(folder)) for file in folder.rglob(names) if re.search(pattern, file.read_text()))


def python_files(pattern: str = "") -> list[str]:
    return [file for file in files_with(pattern, PYTHON, "test_*.py") if not is_among(file, OUTSIDE_THE_TIERS)]


def swift_target(entry: str) -> str:
    return next(part for part in entry.split("/") if part.endswith("Tests"))


def swift_pattern(entry: str) -> str:
    """Swift Testing identifies a test as Target.Suite/function(labels)/File.swift:line:column."""
    path, _, function = entry.partition("::")
    target = swift_target(path)
    if path.endswith(target):
        return rf"^{target}\."
    files = sorted((SWIFT / path).rglob("*.swift")) if (SWIFT / path).is_dir() else [SWIFT / path]
    call = rf"/{function}\([^/]*" if function else ""
    return rf"^{target}\..*{call}/({'|'.join(re.escape(file.name) for file in files)}):"


def swift_options(option: str, entries: list[str]) -> list[str]:
    return [word for entry in entries for word in (option, swift_pattern(entry))]


def swift_lanes(entries: list[str], skipped: list[str] | None = None) -> tuple[list[str], list[str]]:
    """The options for the tests in one process, and those for the end-to-end tests.

    The latter run one at a time. In the same process, they would wait for all others and then leave a core idle.
    """
    def options(lane: list[str]) -> list[str]:
        return swift_options("--filter", lane) + swift_options("--skip", skipped or []) if lane else []

    end_to_end = [entry for entry in entries if swift_target(entry) == END_TO_END]
    return options([entry for entry in entries if entry not in end_to_end]), options(end_to_end)


def swift_targets(entries: list[str]) -> list[str]:
    return sorted(set(map(swift_target, entries)))


def python_paths(entries: list[str]) -> list[str]:
    return [f"{PYTHON.relative_to(ROOT)}/{entry}" for entry in entries]


def plan(run: str, areas: dict[str, Area]) -> Plan:
    """The second tier is defined as all that the first leaves out, so no test runs twice or never."""
    whole = combined(areas)
    if run == "--first-tier":
        needed = [entry for entry in whole.swift if not is_among(entry, whole.slow_swift)]
        targets = swift_targets(needed)
        return Plan(targets, *swift_lanes(targets, whole.slow_swift), python_paths(whole.journeys), whole.scripts)
    if run == "--second-tier":
        return Plan(swift_targets(whole.swift), *swift_lanes(whole.slow_swift), ["--without-journeys"],
                    whole.slow_scripts)
    if run == "--both-tiers":
        targets = swift_targets(whole.swift)
        quick, _ = swift_lanes(targets, whole.slow_swift)
        slow, _ = swift_lanes(whole.slow_swift)
        _, end_to_end = swift_lanes(targets)
        python = [str(PYTHON.relative_to(ROOT))]
        return Plan(targets, quick, end_to_end, python, whole.scripts + whole.slow_scripts, slow)
    if run == "--long":
        randomized = files_with("RunLength", SWIFT, "*Tests.swift")
        return Plan(swift_targets(whole.swift), *swift_lanes(randomized),
                    ["-m", "random", "--dist=load", "--maxschedchunk=1"], [])
    if run == "--snapshots":
        writers = files_with(r"\bSnapshot\.(text|isRewriting)", SWIFT, "*Tests.swift")
        return Plan(swift_targets(writers), *swift_lanes(writers),
                    ["-m", "snapshot", *python_paths(python_files(r"\bsnapshot\b"))], [])
    if run not in areas:
        sys.exit(f"There is no area named {run!r}. The areas are: {', '.join(areas)}.")
    area = areas[run]
    return Plan(swift_targets(area.swift), *swift_lanes(area.swift), python_paths(area.python),
                area.scripts + area.slow_scripts)


def exists(entry: str, folder: pathlib.Path) -> bool:
    path, _, test = entry.partition("::")
    if not test or not (folder / path).is_file():
        return not test and (folder / path).exists()
    return bool(re.search(rf"\b(def|func) {re.escape(test.partition('[')[0])}\(", (folder / path).read_text()))


def problems(areas: dict[str, Area]) -> list[str]:
    whole = combined(areas)
    programs = [command.split()[0] for command in whole.scripts + whole.slow_scripts]
    found = [f"{entry} doesn't exist" for folder, entries in (
        (SWIFT, whole.swift + whole.slow_swift), (PYTHON, whole.python + whole.journeys), (ROOT, programs))
        for entry in entries if not exists(entry, folder)]
    found += [f"{file} is in no area" for file in files_with("@Test", SWIFT, "*.swift")
              if not is_among(file, whole.swift)]
    return found + [f"{file} is in no area" for file in python_files() if not is_among(file, whole.python)]


def require_valid(areas: dict[str, Area]) -> None:
    if found := problems(areas):
        sys.exit("\n     ".join(["FAIL update Tests/areas.toml", *found]))


def main(arguments: list[str]) -> None:
    areas = read_areas()
    match arguments:
        case ["check"]:
            require_valid(areas)
            print(f"check-areas: ok, {len(areas)} areas")
        case ["plan", run]:
            require_valid(areas)
            for name, words in dataclasses.asdict(plan(run, areas)).items():
                print(f"{name}=({shlex.join(words)})")
        case _:
            sys.exit(__doc__)


if __name__ == "__main__":
    main(sys.argv[1:])
