# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""The check of the trust boundary finds dependencies that are planted in the real package."""

import copy

import boundary
import pytest
from enclave_lines import ROOT, targets_of


@pytest.fixture(scope="module")
def targets():
    return targets_of(ROOT)


@pytest.mark.parametrize(("module", "dependency", "finding"), [
    ("StoredState", {"byName": ["URLText", None]}, "renclave-enclave-server links Sources/Web/URLText"),
    ("Rules", {"byName": ["MemberFormats", None]}, "renclave-enclave links Sources/Members/MemberFormats"),
    ("Contract", {"product": ["NIOCore", "swift-nio"]}, "Contract uses swift-nio"),
    ("GatewayAPI", {"byName": ["SecretMemory", None]}, "renclave-host links Sources/Keys/SecretMemory"),
    ("HostGateway", {"byName": ["Intent", None]}, "renclave-host links Sources/Signing/Intent"),
    ("Signer", {"byName": ["Operations", None]}, "Signer needs Members"),
    ("Tables", {"byName": ["SignerAPI", None]}, "Tables needs SignerAPI"),
    ("RuleEditing", {"byName": ["PaymentLists", None]}, "RuleEditing needs PaymentLists"),
    ("MemberCommands", {"byName": ["SignerAPI", None]}, "MemberCommands needs SignerAPI"),
    ("Operations", {"byName": ["SignerClient", None]}, "ApproverCommands needs SignerClient"),
    ("Books", {"byName": ["SignerAPI", None]}, "Books needs SignerAPI"),
    ("Books", {"byName": ["Members", None]}, "Books needs Members"),
    ("PaymentEngine", {"product": ["NIOCore", "swift-nio"]}, "PaymentEngine uses swift-nio"),
    ("PaymentEngine", {"byName": ["CSQLite", None]}, "PaymentEngine needs CSQLite"),
    ("PaymentEngine", {"byName": ["Session", None]}, "PaymentEngine needs Session"),
    ("SignerAPI", {"byName": ["HTTPClient", None]}, "PaymentEngine needs HTTPClient"),
    ("NodeCache", {"product": ["Logging", "swift-log"]}, "NodeCache uses swift-log"),
    ("Members", {"product": ["ArgumentParser", "swift-argument-parser"]},
     "Members parses arguments, which only commands do"),
])
def test_a_dependency_across_the_boundary_is_found(targets, module, dependency, finding):
    assert boundary.violations(targets) == []
    planted = copy.deepcopy(targets)
    planted[module]["dependencies"].append(dependency)
    assert finding in boundary.violations(planted)


@pytest.mark.parametrize("line", ["import Glibc", "package import FoundationEssentials", 'print("paid")'])
def test_input_or_output_in_the_payment_engine_is_found(targets, line):
    sources = boundary.engine_sources(targets)
    assert boundary.io_in(sources) == []
    sources["Sources/Payments/PaymentEngine/Engine/Engine.swift"] += line
    assert len(boundary.io_in(sources)) == 1


def test_a_module_that_is_missing_from_the_architecture_page_is_found(targets):
    page = (ROOT / "docs/architecture.md").read_text()
    assert boundary.missing_modules(page, targets) == []
    assert boundary.missing_modules(page.replace("| `PaymentEngine` |", "| `OldEngine` |"), targets) == [
        "docs/architecture.md doesn't list PaymentEngine", "docs/architecture.md lists OldEngine, which doesn't exist"]
