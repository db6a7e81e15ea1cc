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
    ("Members", {"product": ["ArgumentParser", "swift-argument-parser"]},
     "Members parses arguments, which only commands do"),
])
def test_a_dependency_across_the_boundary_is_found(targets, module, dependency, finding):
    assert boundary.violations(targets) == []
    planted = copy.deepcopy(targets)
    planted[module]["dependencies"].append(dependency)
    assert finding in boundary.violations(planted)
