#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Check the trust boundary, the walls and the list of modules in docs/architecture.md against Package.swift.

    scripts/check/boundary.py

scripts/check/imports.sh checks that the sources import only what Package.swift lists, and what the executables contain.
"""

import re
import sys

from enclave_lines import ROOT, modules_in, targets_of

ABOVE_THE_LINE = {"Protocol", "Contract", "Base", "Keys", "Signing", "EnclaveCore", "Levels"}
FOR_THE_GATEWAY = {"Protocol", "Contract", "Base", "Web", "HostGateway", "Programs"}
FOR_THE_TOOL = {"Client", "Members", "Payments", "Books", "Tool"}
# A module, and the modules that it must not need, directly or through others.
LAYERS = {
    "Intent": {"Chains", "Wallets"}, "ABI": {"Chains", "Wallets"}, "Rules": {"Chains", "Wallets"}, "Chains": {"Rules"},
    "RuleAnalysis": {"Session", "HTTPClient"}, "Console": {"Members"},
    "DepositBook": {"HTTPClient", "PaymentJournal", "Session", "Timing"},
    "ChainTransfers": {"DepositBook", "PaymentEngine"},
}
# A folder, and the other folders of the tool that its modules may need.
WALLS = {"Client": set(), "Members": {"Client"}, "Payments": {"Client"}, "Books": {"Client", "Payments"}}
# The only modules of Payments that the books may import.
FOR_THE_BOOKS = {"NodeAccess", "ChainTransfers"}
# Every other command module must not need Payments.
COMMANDS_WITH_PAYMENTS = {"PaymentCommands", "OperatorCommands", "SandboxCommands", "RootCommand"}
ENGINE = "PaymentEngine"
# What the engine may need besides the signing modules and their foundations. None of it does I/O.
FOR_THE_ENGINE = {"SignerAPI", "NodeCache", "ChainNaming", "LogGaps", "QuotedText"}
# Any module may import these from the toolchain, so Package.swift doesn't show them.
IO_IN_SOURCE = re.compile(r"import (Glibc|FoundationEssentials)\b|\b(print|debugPrint|dump|readLine)\(")


def folder_of(target: dict) -> str:
    """The entry of Sources that has it; for other targets, their whole path."""
    path = target["path"]
    return path.split("/")[1] if path.startswith("Sources/") else path


def packages_of(target: dict) -> set[str]:
    return {each["product"][1] for each in target["dependencies"] if "product" in each}


def strangers(program: str, folders: set[str], targets: dict[str, dict]) -> list[str]:
    return [f"{program} links {targets[name]['path']}" for name in sorted(modules_in(program, targets) - {program})
            if folder_of(targets[name]) not in folders]


def imports_of(target: dict) -> set[str]:
    return {each["byName"][0] for each in target["dependencies"] if "byName" in each}


def wall_violations(name: str, targets: dict[str, dict]) -> list[str]:
    target = targets[name]
    folder = folder_of(target)
    if folder in WALLS:
        forbidden = FOR_THE_TOOL - WALLS[folder] - {folder}
    elif target["path"].startswith("Sources/Tool/Commands/") and name not in COMMANDS_WITH_PAYMENTS:
        forbidden = {"Payments"}
    else:
        return []
    crossing = {each for each in modules_in(name, targets) if folder_of(targets[each]) in forbidden}
    if folder == "Books":
        crossing |= {each for each in imports_of(target) - FOR_THE_BOOKS if folder_of(targets[each]) == "Payments"}
    return [f"{name} needs {each}" for each in sorted(crossing)]


def engine_violations(targets: dict[str, dict]) -> list[str]:
    allowed = FOR_THE_ENGINE | modules_in("Chains", targets) | modules_in("Rules", targets)
    found = [f"{ENGINE} needs {each}" for each in sorted(modules_in(ENGINE, targets) - allowed - {ENGINE})]
    for name in sorted(FOR_THE_ENGINE | {ENGINE}):
        found += [f"{name} uses {each}" for each in sorted(packages_of(targets[name]))]
    return found


def engine_sources(targets: dict[str, dict]) -> dict[str, str]:
    return {str(file.relative_to(ROOT)): file.read_text("utf-8") for name in sorted(FOR_THE_ENGINE | {ENGINE})
            for file in sorted((ROOT / targets[name]["path"]).rglob("*.swift"))}


def io_in(sources: dict[str, str]) -> list[str]:
    return [f"{path} can do I/O, which the payment engine must not" for path, source in sources.items()
            if IO_IN_SOURCE.search(source)]


def missing_modules(page: str, targets: dict[str, dict]) -> list[str]:
    """Only the map counts, not a mention in the text."""
    listed = set(re.findall(r"`([\w-]+)`", " ".join(re.findall(r"(?m)^\| (`[^|]+)\|", page))))
    modules = {name for name, target in targets.items() if target["path"].startswith("Sources/")}
    return ([f"docs/architecture.md doesn't list {name}" for name in sorted(modules - listed)]
            + [f"docs/architecture.md lists {name}, which doesn't exist" for name in sorted(listed - modules)])


def violations(targets: dict[str, dict]) -> list[str]:
    """One sentence for each dependency that is not allowed."""
    found = strangers("renclave-host", FOR_THE_GATEWAY, targets) + engine_violations(targets)
    for name, target in targets.items():
        found += wall_violations(name, targets)
        if folder_of(target) in ABOVE_THE_LINE:
            found += strangers(name, ABOVE_THE_LINE, targets)
            found += [f"{name} uses {each}" for each in sorted(packages_of(target)) if each.startswith("swift-nio")]
        is_below_commands = folder_of(target) in FOR_THE_TOOL and "/Commands/" not in target["path"]
        if is_below_commands and "swift-argument-parser" in packages_of(target):
            found.append(f"{name} parses arguments, which only commands do")
    for name, forbidden in LAYERS.items():
        found += [f"{name} needs {each}" for each in sorted(modules_in(name, targets) & forbidden)]
    return found


def main() -> int:
    targets = targets_of(ROOT)
    page = (ROOT / "docs/architecture.md").read_text("utf-8")
    found = violations(targets) + io_in(engine_sources(targets)) + missing_modules(page, targets)
    for sentence in found:
        print(f"FAIL {sentence}")
    print(f"check-boundary: {len(found)} failed" if found else "check-boundary: ok")
    return 1 if found else 0


if __name__ == "__main__":
    sys.exit(main())
