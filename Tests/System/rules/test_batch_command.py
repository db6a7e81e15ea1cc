# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""renclave wallet sign-batch"""

import json

import pytest
from calls import LARGE, SMALL, entries, payment
from json_servers import HostileGateway

COMMAND = "renclave wallet sign-batch --type hot --data 1 --caller payouts.pem"


@pytest.fixture(scope="module")
def run(ruled):
    ruled.members.load(ruled.instance, SMALL, LARGE)

    def run(requests, options="--yes", code=0, url=ruled.instance.url):
        ruled.write("requests.json", requests)
        return ruled.run(url, f"{COMMAND} --requests requests.json {options}", code)

    return run


def alone(ruled, request):
    return ruled.wallet.call("/sign", **request)["signed_transaction"]


def test_it_shows_each_request_and_prints_the_results_in_order(ruled, run):
    requests = [payment(1, nonce=1), payment(2) | {"seed_type": "hot", "seed_data": "2"}, payment(3) | {"note": "rent"}]
    ran = run(requests)
    assert ran.stdout.splitlines() == [alone(ruled, each) for each in requests]
    assert ran.stderr.count("0x" + "11" * 20) == 3 and "rent" in ran.stderr
    assert ran.stderr.count("of the wallet that it specifies") == 1


@pytest.mark.parametrize(("count", "write"), [
    (2, lambda requests: {"requests": requests}),
    (2, lambda requests: json.dumps({"seed_type": "hot", "seed_data": "1", "requests": requests}, indent=2)),
    (2, lambda requests: "\n".join(map(json.dumps, requests))),
    (2, lambda requests: "\ufeff" + "".join(f" {json.dumps(each)}\r\n \r\n" for each in requests)),
    (1, lambda requests: requests[0])], ids=["body", "body with its wallet", "lines", "lines from Windows", "one line"])
def test_it_takes_the_body_of_the_call_and_json_lines(ruled, run, count, write):
    requests = [payment(nonce=nonce) for nonce in range(count)]
    assert run(write(requests)).stdout.splitlines() == [alone(ruled, each) for each in requests]


def test_it_signs_256_from_standard_input_and_its_json_has_the_receipt(ruled, run):
    ruled.write("many.json", [payment(nonce=nonce) for nonce in range(256)])
    printed = ruled.run(ruled.instance.url, f"{COMMAND} --requests - --yes --json <many.json | tee answer.json")
    results = json.loads(printed.stdout)["results"]
    assert [each["status"] for each in results] == [200] * 256
    assert results[255]["signed_transaction"] == alone(ruled, payment(nonce=255))
    ruled.run("", "renclave audit verify first.jsonl --receipt answer.json")


def test_a_refused_request_keeps_its_place_and_fails_the_command(ruled, run):
    requests = [payment(101, chainId=5), {"chain": "ethereum", "mesage": "x"}, payment(), 7, payment(101),
                payment() | {"dry_run": True}]
    ran = run(requests, code=1)
    assert ran.stdout.splitlines() == ["refused: not_permitted", "refused: unknown_field", alone(ruled, payment()),
                                       "refused: wrong_type", "refused: approval_required", "dry run: sign"]
    assert 'did you mean "message"?' in ran.stderr and "Not signed: 4 of 6" in ran.stderr
    results = json.loads(run(requests, "--yes --json", 1).stdout)["results"]
    assert [each["status"] for each in results] == [403, 400, 200, 400, 403, 200]
    assert f"renclave inbox approve {results[4]['request']}" in ran.stderr


@pytest.mark.parametrize(("requests", "options", "code", "words"), [
    ("[{", "--yes", 1, "not valid JSON"), ("", "--yes", 1, "not valid JSON"), (7, "--yes", 1, "a JSON list"),
    ([], "--yes", 1, "is empty"), ([payment()] * 257, "--yes", 1, "at most 256"), ([{}], "--yes", 1, "won't be sent"),
    ({"requests": []}, "--yes", 1, "is empty"), ({"requests": payment()}, "--yes", 1, "must be a JSON list"),
    ({"requests": [payment()], "dry_run": True}, "--yes", 1, "dry_run"),
    ({"requests": [payment()], "seed_type": "hot", "seed_data": "2"}, "--yes", 1, "doesn't match the wallet"),
    ({"requests": [payment()], "passphrase": "other"}, "--yes", 1, "doesn't match the wallet"),
    (f"{json.dumps(payment())}\n\n{{oops}}\n", "--yes", 1, "line 3"), ("{}\n" * 257, "--yes", 1, "at most 256"),
    ([payment()], "", 2, "--yes")], ids=lambda value: str(value)[-20:])
def test_a_bad_file_or_no_confirmation_signs_nothing(ruled, run, requests, options, code, words):
    before = len(entries(ruled.instance))
    assert words in run(requests, options, code).stderr and len(entries(ruled.instance)) == before


def test_a_gateway_without_batches_is_named(ruled, run):
    with HostileGateway(ruled.instance).running() as gateway:
        gateway.refusals["/sign/batch"] = 404, "not_found"
        assert "upgrade them" in run([payment()], code=1, url=gateway.url).stderr


@pytest.mark.parametrize(("change", "words"), [
    (lambda results: results[::-1], "Can't verify that the response came from the enclave"),
    (lambda results: results[1:], "unexpected response"),
    (lambda results: results * 2, "unexpected response")], ids=["swapped", "fewer", "more"])
def test_results_that_do_not_fit_their_requests_are_not_printed(ruled, run, change, words):
    with HostileGateway(ruled.instance).running() as gateway:
        gateway.changes["/sign/batch"] = lambda answer: {"results": change(answer["results"])}
        ran = run([payment(1), payment(2)], code=1, url=gateway.url)
    assert words in ran.stderr and not ran.stdout
