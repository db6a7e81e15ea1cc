# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""A gateway that was taken over gets no signature that callers, rules and approvals do not allow."""

import json

import pytest
from calls import LARGE, SMALL, entries, on_socket, payment


def request(*value, **fields):
    return json.dumps({"seed_type": "hot", "seed_data": "1"} | payment(*value, **fields))


BODY = request() + " "


@pytest.fixture(scope="module")
def shared(share, ceremony):
    shared = share(ceremony)
    shared.members.load(shared.instance, SMALL, LARGE)
    shared.run("", "renclave caller create stranger")
    return shared


@pytest.fixture
def instance(shared):
    return shared.instance


@pytest.fixture
def members(shared):
    return shared.members


def test_a_replayed_call_gets_the_same_signature_and_another_receipt(instance, members):
    header = members.header("/sign", BODY)
    first, replayed = (on_socket(instance, "/sign", BODY, header) for _ in range(2))
    assert first["signed_transaction"] == replayed["signed_transaction"] and first["receipt"] != replayed["receipt"]


@pytest.mark.parametrize("route", ["/sign", "/sign/batch", "/wallets", "/wallets/export", "/derive-address",
                                   "/derive-account"])
@pytest.mark.parametrize("has_context", [False, True])
def test_every_wallet_call_needs_a_caller(instance, route, has_context):
    assert on_socket(instance, route, BODY, None, has_context=has_context) == "caller_required"


@pytest.mark.parametrize("other", [request(2), BODY[:-1]], ids=["another value", "one space less"])
def test_a_callers_signature_holds_for_one_body(instance, members, other):
    assert on_socket(instance, "/sign", other, members.header("/sign", BODY)) == "bad_caller"


@pytest.mark.parametrize("target", ["/sign", "/derive-address"])
def test_a_callers_signature_holds_for_one_route(instance, members, target):
    assert on_socket(instance, "/sign", BODY, members.header("/derive-address", BODY), target=target) == "bad_caller"


def test_a_cut_or_renamed_signature_is_refused(instance, members):
    header = members.header("/sign", BODY)
    for wrong in header[:-4], header.replace("payouts", "slow"):
        assert on_socket(instance, "/sign", BODY, wrong) == "bad_caller", wrong


@pytest.mark.parametrize("how", [{"skew": 120}, {"skew": -120}, {"quorum_key": "00" * 32}, {"name": "stranger"}],
                         ids=["too early", "too late", "another quorum key", "unknown caller"])
def test_a_signature_of_another_time_key_or_caller_is_refused(instance, members, how):
    assert on_socket(instance, "/sign", BODY, members.header("/sign", BODY, **how)) == "bad_caller"


@pytest.mark.parametrize(("reason", "body"), [
    pytest.param("approval_required", request(101), id="too much"),
    pytest.param("not_permitted", request(101, chainId=5), id="another chain"),
    pytest.param("not_permitted", request(data="0x00"), id="with data"),
    pytest.param("not_permitted", BODY.replace("hot", "cold"), id="another wallet")])
def test_a_known_caller_gets_only_what_the_rules_permit(instance, members, reason, body):
    assert on_socket(instance, "/sign", body, members.header("/sign", body)) == reason


def test_a_refusal_names_its_cause_and_counts_for_the_callers_rate(instance, members):
    slow = members.caller(instance, "slow")
    error = slow.refuses("not_permitted", "/sign", **payment())["error"]
    assert "No rule permits this caller to sign on ethereum" in error
    slow.refuses("rate_limited", "/sign", **payment())


@pytest.fixture
def given(instance, members):
    """Two approvals of a large payment."""
    return members.approvals(members.caller(instance).refuses("approval_required", "/sign", **payment(101)))


def test_approvals_count_once_for_each_member_for_one_operation_and_until_their_time(
        instance, members, given, subtests):
    alice, bob = given["approvals"]
    for reason, change in (("approval_required", {"approvals": [alice, alice]}),
                           ("unknown_member", {"approvals": [alice, bob | {"member_alias": "stranger"}]}),
                           ("bad_approval", payment(102)), ("bad_approval", {"seed_data": "2"}),
                           ("bad_approval", {"passphrase": "other"}), ("bad_approval", {"path": "m/44'/60'/0'/0/1"}),
                           ("bad_approval", {"valid_until_ms": given["valid_until_ms"] - 1}),
                           ("bad_approval", {"valid_until_ms": 1})):
        with subtests.test(reason, fields=[*change]):
            members.caller(instance).refuses(reason, "/sign", **payment(101) | given | change)


def test_the_audit_log_has_the_approvals_before_their_signature(instance, members, given):
    receipt = members.caller(instance).call("/sign", **payment(101) | given)["receipt"]
    told = entries(instance)[:receipt["number"] + 1][-3:]
    assert [entry["kind"] for entry in told] == ["approval", "approval", "signature"]
