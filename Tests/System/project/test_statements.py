# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Lists in the documents that claim to be complete have all that the sources have."""

import re

from instances import ROOT


def part(page, start, end="\n\n"):
    text = (ROOT / page).read_text()
    return text[text.index(start):].split(end)[0]


def in_sources(pattern, folder=""):
    found = {each for file in (ROOT / "Sources" / folder).rglob("*.swift")
             for each in re.findall(pattern, file.read_text())}
    assert found, pattern
    return found


def missing(words, text):
    return sorted(word for word in words if word not in text)


def test_each_text_that_the_quorum_key_signs_is_listed():
    purposes = dict(in_sources(r'case (\w+) = "(renclave/.*)"', "Signing/Rules"))
    signed = [purposes[name] for name in in_sources(r"TextPurpose\.(\w+)\.sign\(", "EnclaveCore")]
    assert not missing(signed, part("docs/internals/formats.md", "The quorum key signs", "\n## "))


def test_each_file_that_the_gateway_keeps_beside_its_audit_log_is_listed():
    files = [f"`AUDIT_FILE.{ending}`" for ending in in_sources(r'static let suffix = "\.(\w+)"', "HostGateway")]
    assert not missing(files, part("docs/deployment.md", "Next to the audit log"))


def test_each_algorithm_from_libsodium_is_listed():
    names = {"auth_hmacsha512": "HMAC-SHA512", "hash_sha512": "SHA-512", "sign_ed25519": "Ed25519",
             "core_ed25519": "Ed25519", "generichash_blake2b": "BLAKE2b", "pwhash_alg": "Argon2id",
             "pwhash_scryptsalsa208sha256": "scrypt"}
    used = [names[each] for each in in_sources(r"\bcrypto_([a-z]+_[a-z0-9]+)\w*\(")]
    assert not missing(used, part("docs/internals/review.md", "| `libsodium` |", "\n"))


def test_the_map_for_reviewers_has_the_code_that_decides_about_money_and_only_places_that_exist():
    places = set(re.findall(r"`Sources/(\S+)`", part("docs/internals/review.md", "| Question | Place |")))
    assert places >= {"Signing/Chains", "Signing/Rules", "EnclaveCore/Budgets", "EnclaveCore/Approvals",
                      "Members/Members/Budgets", "Payments/PaymentEngine/Engine", "Contract/Freeze",
                      "EnclaveCore/Freeze", "Members/Members/Chain", "Members/Members/QuorumFile", "Books/Books",
                      "Tool/CConsolePage"}
    assert all((ROOT / "Sources" / place).exists() for place in places)


def test_a_client_has_advice_for_each_refusal_of_a_well_formed_request():
    reasons = re.findall(r"(?m)^\| 40[13] \| (`\w+`)", part("docs/api.md", "<!-- contract: reasons -->"))
    assert reasons and not missing(reasons, part("docs/api.md", "| status, `reason` | do |"))


def test_the_calls_that_the_balancer_passes_on_are_listed():
    passed = " ".join(re.findall("acl repeatable path (.*)", (ROOT / "packaging/haproxy/haproxy.cfg").read_text()))
    assert set(re.findall("`(/[^`]+)`", part("docs/operating/haproxy.md", "It passes on"))) == set(passed.split())


def test_the_index_of_decisions_lists_each_note():
    notes = [f"({note.name})" for note in (ROOT / "docs/decisions").glob("[0-9]*.md")]
    assert notes and not missing(notes, (ROOT / "docs/decisions/index.md").read_text())
