# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Tokens, their roles and their rates decide who may call the gateway."""

import json
import re

import pytest
from calls import SMALL, payment
from instances import ROOT, ask, wait_until
from tokens import ROLES, bearer, require_tokens

OPEN = "/health", "/livez", "/readyz"
SIGN_IN = "/passkeys/sign-in"  # its body is the credential
TABLE = (ROOT / "docs/api.md").read_text().split("<!-- contract: roles -->")[1].split("\n\n")[0]
# The cells of the roles, by method and path.
ROWS = {(method, path): line.split("|")[3:] for line in TABLE.splitlines()
        for method, path in re.findall(r"`(GET|POST) (\S+)`", line) if path not in (*OPEN, SIGN_IN)}


def reason(instance, method, path, header=None):
    """The body is malformed, so a call that gets in changes nothing."""
    status, _, body = ask(instance.port, method, path, "[" if method == "POST" else None,
                          {"Authorization": header} if header else {})
    return None if status == 200 else json.loads(body).get("reason")


def read(shared, path):
    return json.loads(ask(shared.instance.port, "GET", path, None,
                          {"Authorization": bearer(shared, "operator")})[2])


@pytest.fixture
def trial(development_trial):
    return development_trial


@pytest.fixture
def instance(trial, stack):
    """It has no audit log, and no tokens yet."""
    return trial.open(stack, has_audit_log=False).instance


@pytest.fixture(scope="module")
def shared(share, development_ceremony, local_network):
    shared = share(development_ceremony, has_audit_log=False, **local_network)
    require_tokens(shared, shared.instance)
    network = read(shared, "/network/status")
    assert [network["gateway_ip"], *network["dns_servers"]] == ["127.0.0.1"] * 2, "the network test must stay here"
    return shared


def test_the_table_of_roles_has_every_call_but_the_open_ones(shared):
    calls = {(method.upper(), path) for path, methods in read(shared, "/openapi.json")["paths"].items()
             for method in methods}
    assert calls == ROWS.keys() | {("GET", path) for path in OPEN} | {("POST", SIGN_IN)}


def test_signing_in_with_a_passkey_needs_no_token(shared):
    assert reason(shared.instance, "POST", SIGN_IN) == "invalid_json"


@pytest.mark.parametrize("path", OPEN)
def test_a_health_check_needs_no_token(shared, path):
    assert reason(shared.instance, "GET", path) is None


@pytest.mark.parametrize("call", ROWS, ids=" ".join)
def test_a_call_is_open_to_exactly_the_roles_in_the_table(shared, call):
    trial, instance = shared, shared.instance
    assert (reason(instance, *call), reason(instance, *call, "Bearer x")) == ("token_required", "bad_token")
    assert reason(instance, *call, "Renclave caller=x") in ("token_required", "bad_caller", "invalid_json")
    for role, cell in zip(ROLES, ROWS[call]):
        assert (reason(instance, *call, bearer(trial, role)) != "wrong_role") == ("yes" in cell), role


def test_a_member_is_told_to_sign_as_a_caller_only_where_that_helps(shared):
    said = shared.run(shared.instance.url, "RENCLAVE_TOKEN_FILE=member.token renclave wallet sign --type hot "
                            "--data 1 --chain ethereum --message hello --yes", code=1).stderr
    assert "wrong_role" in said and "pass --caller" in said
    refusal = ask(shared.instance.port, "POST", "/rules", "[", {"Authorization": bearer(shared, "monitor")})[2]
    assert b"wrong_role" in refusal and b"--caller" not in refusal


def test_a_token_with_the_wrong_role_is_told_who_can_make_the_call(shared):
    refusal = ask(shared.instance.port, "POST", "/inbox/reject", "{}", {"Authorization": bearer(shared, "seed")})[2]
    assert b"Only approvers, members and operators can reject a payment. Your token has the seed role." in refusal


def test_a_client_of_the_seed_api_can_have_a_token_that_reads_no_payments(shared):
    token = bearer(shared, "mnemonic")
    assert {path for method, path in ROWS if reason(shared.instance, method, path, token) != "wrong_role"} == {
        "/info", "/enclave/info", "/openapi.json", "/generate-seed", "/validate-seed",
        "/enclave/manifest", "/enclave/members", "/enclave/generate-attestation"}


def test_no_token_is_logged(shared):
    for role in ROLES:
        for header in bearer(shared, role), bearer(shared, role)[:-1]:
            reason(shared.instance, "POST", "/rules", header)
    shared.instance.restart("gateway")  # its log is then complete
    assert "rt1_" not in (shared.folder / "first.log").read_text()


def test_a_callers_signature_replaces_a_token_only_where_the_enclave_verifies_it(trial, instance, members):
    require_tokens(trial, instance)
    caller, recipient = members.caller(instance), trial.public_key("alice")
    caller.refuses("bad_caller", "/sign", **payment())
    caller.refuses("bad_caller", "/generate-seed", recipient=recipient)
    caller.refuses("token_required", "/generate-seed")
    members.approve(SMALL)
    assert "RENCLAVE_TOKEN" in trial.run(instance.url, "renclave rules load rules.json", 1).stderr
    trial.run(instance.url, "RENCLAVE_TOKEN_FILE=member.token renclave rules load rules.json")
    caller.call("/sign", **payment())
    caller.refuses("token_required", "/validate-seed")
    assert reason(instance, "POST", "/sign", bearer(trial, "operator")) == "caller_required"


def test_a_token_is_revoked_without_a_restart_even_beside_a_faulty_line(trial, instance):
    require_tokens(trial, instance)
    trial.run("", "sed -i 's/^seed .*/faulty/' tokens")
    wait_until("it is revoked", lambda: reason(instance, "GET", "/info", bearer(trial, "seed")) == "bad_token", 0.05)
    assert "rt1_" not in (trial.folder / "first.log").read_text()


def test_each_token_has_its_own_rate(trial, instance):
    require_tokens(trial, instance)
    instance.restart("gateway", RATE_LIMIT_PER_MINUTE=1)
    for header, first in (None, "token_required"), (bearer(trial, "monitor"), None), (bearer(trial, "peer"), None):
        assert [reason(instance, "GET", "/info", header) for _ in range(2)] == [first, "rate_limited"]
    assert "rt1_" not in (trial.folder / "first.log").read_text()


def test_a_gateway_beyond_loopback_without_authentication_works_and_says_so(trial):
    with trial.new_instance("open", HOST_ADDRESS="0.0.0.0").running() as instance:
        assert "UNPROTECTED" in trial.run(instance.url, "renclave status").stdout
        assert b"\nrenclave_gateway_unprotected 1" in ask(instance.port, "GET", "/metrics")[2]


def needs_token(trial, instance, token):
    """Whether calls need a token. This one must work, and only its owner may read it."""
    trial.run(instance.url, f"RENCLAVE_TOKEN_FILE={token} renclave status; test $(stat -c %a {token}) = 600")
    return reason(instance, "GET", "/info") == "token_required"


def test_the_package_makes_one_token(trial):
    make = f"DESTDIR=root '{ROOT}/packaging/systemd/make-token'"
    trial.run("", f"{make}; cp -p root/etc/renclave/token first; {make}")
    token_file = f"{trial.folder}/root/var/lib/renclave/tokens"
    with trial.new_instance("deb", API_TOKENS_FILE=token_file).running() as instance:
        assert needs_token(trial, instance, "first")


def test_compose_makes_one_token_and_leaves_an_older_installation_open(trial):
    (trial.folder / "compose").mkdir()
    instance = trial.new_instance("compose", PATH=trial.environment("")["PATH"])
    instance.commands["gateway"] = [ROOT / "docker/scripts/start-gateway.sh", trial.folder / "compose"]
    with instance.running():
        assert reason(instance, "GET", "/info") is None
        trial.write("new-installation", "")
        instance.restart("gateway")
        trial.run("", "cp -p compose/token first")
        instance.restart("gateway")
        assert needs_token(trial, instance, "first")
