# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""The inbox of a fleet whose peers are down, cut off or hanging."""

import pytest
from approvers import Inbox, Office, approval_of
from calls import information
from fleet_faults import stalled
from instances import wait_until
from json_servers import HostileGateway
from members import Members

PASSED = {"Renclave-Passed": "1"}


class CountingGateway(HostileGateway):
    """It notes the paths of the inbox. While it is cut, it passes nothing on."""

    HEADERS = (*PASSED,)

    def __init__(self, instance):
        super().__init__(instance)
        self.paths, self.is_cut = [], False

    def answer(self, method, path, headers, body):
        if self.is_cut:
            return 502, b"{}"
        if path.startswith("/inbox"):
            self.paths.append(path.partition("?")[0])
        return super().answer(method, path, headers, body)


@pytest.fixture
def office(trial, stack):
    """Its instance reaches the other one through a proxy. The other one asks no one for entries."""
    first, other = (trial.new_instance(name, AUDIT_FILE=str(trial.folder / f"{name}.jsonl")) for name in ("one", "two"))
    proxy = stack.enter_context(CountingGateway(other).running())
    first.settings["PEERS"], other.settings["PEERS"] = f"{first.url},{proxy.url}", first.url
    trial.unlock(stack.enter_context(first.running()))
    office = Office(Members(trial, first), first)
    office.load()
    other.settings["EXPECTED_QUORUM_KEY"] = office.members.quorum_key
    stack.enter_context(other.running())
    wait_until("it has the rules", lambda: information(other).get("rules", {}).get("version"))
    office.other, office.proxy = other, proxy
    return office


def reject(office, request, code):
    return office.trial.run(office.instance.url, f"renclave inbox reject {request} --as alice --reason no --yes", code)


def state_at_other(office, request):
    return Inbox(office.other, **PASSED).all().get(request, {}).get("state")


def test_a_rejection_says_how_many_peers_stored_it_and_reaches_the_others_when_they_return(office):
    first, second = (office.ask(office.payment()) for _ in range(2))
    assert "1 of 1 peer stored the rejection" in reject(office, first, 0).stderr
    office.proxy.is_cut = True
    assert "0 of 1 peer stored the rejection" in reject(office, second, 1).stderr
    office.instance.restart("gateway")
    office.proxy.is_cut = False
    wait_until("the peer has it", lambda: state_at_other(office, second) == "rejected", 0.1)


def test_a_batch_of_requests_or_decisions_reaches_a_peer_in_one_call(office):
    office.wallet.call("/sign/batch", requests=[office.payment() for _ in range(20)])
    assert [each for each in office.proxy.paths if each != "/inbox"] == ["/inbox/copies"]
    assert len(Inbox(office.other, **PASSED).all()) == 20

    texts = {name: entry["text"].encode() for name, entry in office.inbox.all().items()}
    approved, rejected, forged, unknown = requests = [*[*texts][:3], "00" * 16]
    approval = approval_of(texts[approved].decode())
    answer = office.inbox.call("/inbox/decisions", {"decisions": [
        *({"request": each} | office.dora.sign(approval) for each in (approved, forged, unknown)),
        {"request": approved} | office.erik.sign(approval),
        {"request": rejected, "reason": "no"} | office.dora.sign(b"renclave/rejection/v1\0%s\0no" % texts[rejected]),
    ]})[1]
    assert [each.get("state") or each["reason"] for each in answer["results"]] == [
        "waiting", "bad_approval", "unknown_request", "approved", "rejected"]
    assert (answer["stored_by_peers"], office.proxy.paths.count("/inbox/copies")) == (1, 2)
    assert Inbox(office.other).call("/inbox/states", {"requests": requests})[1]["requests"] == [
        {"request": approved, "state": "approved", "approvals": 2},
        {"request": rejected, "state": "rejected", "approvals": 0}, {"request": unknown, "approvals": 0}]


def test_a_peer_with_a_low_limit_for_bodies_gets_a_batch_in_smaller_parts(office):
    office.other.settings["MAX_BODY_BYTES"] = "8192"
    office.other.restart("gateway")
    office.wallet.call("/sign/batch", requests=[office.payment() for _ in range(20)])
    wait_until("it has them all", lambda: len(Inbox(office.other, **PASSED).all()) == 20, 0.1)
    assert office.proxy.paths.count("/inbox/copies") > 2


def test_a_peer_that_hangs_is_not_asked_for_each_request_and_catches_up(office):
    with stalled(office.other, "gateway"):
        requests = [office.ask(office.payment()) for _ in range(10)]
        assert "/inbox/copies" not in office.proxy.paths
    wait_until("it has them all", lambda: {state_at_other(office, each) for each in requests} == {"waiting"}, 0.1)
