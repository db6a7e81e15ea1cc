#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Check the trust boundary and the layers of docs/architecture.md against Package.swift.

    scripts/check/boundary.py

scripts/check/imports.sh checks that the sources import only what Package.swift lists, and what the executables contain.
"""

import sys

from enclave_lines import ROOT, modules_in, targets_of

ABOVE_THE_LINE = {"Protocol", "Contract", "Base", "Keys", "Signing", "EnclaveCore", "Levels"}
FOR_THE_GATEWAY = {"Protocol", "Contract", "Base", "Web", "HostGateway", "Programs"}
FOR_THE_TOOL = {"Client", "Members", "Payments", "Books", "Tool"}
# A module, and the modules that it must not need, directly or through others.
LAYERS = {
    "Intent": {"Chains", "Wallets"}, "ABI": {"Chains", "Wallets"}, "Rules": {"Chains", "Wallets"}, "Chains": {"Rules"},
    "RuleAnalysis": {"Session", "HTTPClient"}, "Signer": {"Members"}, "Console": {"Members"},
}


def folder_of(target: dict) -> str:
    """The entry of Sources that has it; for other targets, their whole path."""
    path = target["path"]
    return path.split("/")[1] if path.startswith("Sources/") else path


def packages_of(target: dict) -> set[str]:
    return {each["product"][1] for each in target["dependencies"] if "product" in each}


def strangers(program: str, folders: set[str], targets: dict[str, dict]) -> list[str]:
    return [f"{program} links {targets[name]['path']}" for name in sorted(modules_in(program, targets) - {program})
            if folder_of(targets[name]) not in folders]


def violations(targets: dict[str, dict]) -> list[str]:
    """One sentence for each dependency that is not allowed."""
    found = strangers("renclave-host", FOR_THE_GATEWAY, targets)
    for name, target in targets.items():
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
    found = violations(targets_of(ROOT))
    for sentence in found:
        print(f"FAIL {sentence}")
    print(f"check-boundary: {len(found)} failed" if found else "check-boundary: ok")
    return 1 if found else 0


if __name__ == "__main__":
    sys.exit(main())
