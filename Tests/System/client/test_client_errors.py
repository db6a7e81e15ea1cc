# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Every refusal has its exception, and bad input is refused before it is sent."""

import collections
import pickle
import re

import pytest
import renclave_client
from client_trial import Canned
from instances import ROOT
from renclave_client import OutcomeUnknown, OverBudget, RenclaveError, Signer, Unavailable
from renclave_client.errors import KINDS, refusal

EXCEPTIONS = [each for each in vars(renclave_client).values()
              if isinstance(each, type) and issubclass(each, RenclaveError)]


def raw_values(enumeration, folder):
    """Of an enumeration of texts in Swift."""
    start = f"enum {enumeration}: String"
    source, = (text for file in (ROOT / "Sources" / folder).rglob("*.swift") if start in (text := file.read_text()))
    cases = source.split(start)[1].split(" var ")[0]
    return [value or name for name, value in re.findall(r'(?m)^ +case `?(\w+)`?(?: = "(\w+)")?$', cases)]


def test_every_reason_of_the_api_and_the_signer_has_exactly_one_exception():
    reasons = raw_values("Reason", "") + raw_values("Cause", "Payments/SignerAPI")
    assert collections.Counter(reason for kind in EXCEPTIONS for reason in kind.reasons) == dict.fromkeys(reasons, 1)
    assert all(reason in type(refusal({"reason": reason})).reasons for reason in reasons)


def test_the_page_lists_every_exception():
    page = (ROOT / "docs/reference/client-errors.md").read_text()
    assert [kind for kind in EXCEPTIONS if f"`{kind.__name__}`" not in page] == []


def test_a_reason_of_a_later_release_raises_the_base_class(stack):
    server = stack.enter_context(Canned(403, {"error": "No.", "reason": "new", "more": 1}).running())
    with pytest.raises(RenclaveError) as raised:
        Signer(server.url).address()
    assert (type(raised.value), raised.value.reason, raised.value.details["more"]) == (RenclaveError, "new", 1)


def test_an_exception_keeps_its_fields_between_processes():
    copy = pickle.loads(pickle.dumps(refusal({"error": "No.", "reason": "over_budget", "retry_after_ms": 7})))
    assert (type(copy), copy.message, copy.retry_after_ms) == (OverBudget, "No.", 7)


def test_code_that_gives_up_on_an_unavailable_signer_does_not_catch_an_unknown_outcome():
    assert not issubclass(OutcomeUnknown, Unavailable) and KINDS["outcome_unknown"] is OutcomeUnknown


@pytest.mark.parametrize("call", [
    lambda signer: signer.pay(0.1, to="Ann", id="1"), lambda signer: signer.check(25, to="Ann"),
    lambda signer: signer.pay("1 ETH", to="Ann", id=None), lambda signer: signer.pay("1 ETH", to="Ann"),
    lambda signer: signer.sign("ethereum", transaction={"value": 1e18}),
    lambda signer: signer.sign("ethereum", typed_data={"message": {"amounts": [1, 2.0]}})])
def test_a_float_or_a_payment_without_an_id_is_never_sent(stack, call):
    server = stack.enter_context(Canned(200, {}).running())
    with pytest.raises(TypeError):
        call(Signer(server.url))
    assert server.bodies == []


def test_a_call_names_a_wallet_and_a_path_only_if_the_user_does(stack):
    server = stack.enter_context(Canned(200, {"address": "A", "later": 1}).running())
    assert Signer(server.url).address("solana") == "A"
    assert Signer(server.url, wallet="hot").sign("ethereum", message=b"\1", path="m/1").address == "A"
    assert server.bodies == [
        {"chain": "solana"}, {"wallet_name": "hot", "chain": "ethereum", "message": {"hex": "01"}, "path": "m/1"}]


@pytest.mark.parametrize("url", [
    "", "127.0.0.1:8550/secret/", "ftp://127.0.0.1/secret/", "http://127.0.0.1:secret/", "http:///secret",
    "http://127.0.0.1/secret x/", "http://127.0.0.1/secret…/", "http://secret@127.0.0.1/", "http://[::1/secret"])
def test_a_bad_url_is_refused_without_its_token(url):
    with pytest.raises(ValueError, match="renclave signer printed") as raised:
        Signer(url)
    assert "secret" not in str(raised.value)


@pytest.mark.parametrize(("status", "body"), [(502, "Bad gateway"), (200, []), (302, {})])
def test_another_server_is_unavailable_and_no_message_has_the_token(stack, status, body):
    signer = Signer(stack.enter_context(Canned(status, body).running()).url + "/secret/\n")
    with pytest.raises(Unavailable, match="didn't come from a signer") as raised:
        signer.address()
    assert "secret" not in f"{raised.value} {signer!r}"
