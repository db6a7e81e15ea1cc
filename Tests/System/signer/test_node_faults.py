# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""What clients and operators get from a node that limits, denies, redirects, or answers at great length."""

import base64
import contextlib
import gzip
import http.client
import json
import pathlib
import re
import socket
import threading

import pytest
from instances import PATIENCE, Failure, ask, wait_until
from json_servers import EthereumNode

ANN = "0x" + "a1" * 20
MIB = 1 << 20


class RawNode(EthereumNode):
    """replies[method] is a status, headers and a body. `heard` has the headers of the last call to each path."""

    class Handler(EthereumNode.Handler):
        def do_POST(self):
            node, body = self.server, self.rfile.read(int(self.headers["Content-Length"]))
            node.heard[self.path], method = self.headers, json.loads(body)["method"]
            if method in node.replies:
                node.calls.append((method, None))
                status, headers, answer = node.replies[method]
            else:
                (status, answer), headers = node.answer("POST", self.path, self.headers, body), {}
            self.send_response(status)
            is_chunked = "Transfer-Encoding" in headers
            for name, value in (headers | ({} if is_chunked else {"Content-Length": len(answer)})).items():
                self.send_header(name, value)
            self.end_headers()
            for part in [b"%x\r\n" % len(answer), answer, b"\r\n0\r\n\r\n"] if is_chunked else [answer]:
                self.wfile.write(part)

    def __init__(self):
        super().__init__()
        self.replies, self.heard = {}, {}


@pytest.fixture(scope="module")
def chain():
    with RawNode().running() as node:
        yield node


@pytest.fixture(autouse=True)
def _honest_again(node):
    yield
    node.replies.clear()


def call(method, *parameters):
    return {"jsonrpc": "2.0", "id": 1, "method": method, "params": parameters}


def post(signer, body):
    """The status, Retry-After and the answer."""
    status, headers, answer = ask(signer.port, "POST", signer.path, json.dumps(body), {})
    return status, headers.get("Retry-After"), json.loads(answer)


def result(text):
    return b'{"jsonrpc":"2.0","id":1,"result":' + text + b"}"


def payment(signer):
    return call("eth_sendTransaction", {"from": signer.address, "to": ANN, "value": "0x1"})


def log_of(bench):
    return (bench.trial.folder / "signer.log").read_text()


# --- 429 --------------------------------------------------------------------------------------------------------------

LIMITED = 429, {"Retry-After": "7"}, b"Too Many Requests"


@pytest.mark.parametrize(("given", "passed"), [
    ("7", "7"), ("Wed, 21 Oct 2026 07:28:00 GMT",) * 2, (None, None), ("<script>", None), ("9" * 41, None)])
def test_a_call_that_the_node_limits_gets_429_with_its_retry_after(sender, node, given, passed):
    node.replies["eth_getLogs"] = 429, {"Retry-After": given} if given else {}, b"slow down"
    status, wait, answer = post(sender, call("eth_getLogs"))
    assert (status, wait) == (429, passed) and "is rate limiting" in answer["error"]["message"]


def test_the_nodes_own_error_comes_with_its_429(sender, node):
    error = {"code": -32005, "message": "limit exceeded"}
    node.replies["eth_call"] = *LIMITED[:2], json.dumps({"jsonrpc": "2.0", "id": 1, "error": error}).encode()
    assert post(sender, call("eth_call")) == (429, "7", {"jsonrpc": "2.0", "id": 1, "error": error})


def test_a_batch_that_only_reads_gets_429_and_spares_the_node_its_rest(sender, node):
    node.replies["eth_getLogs"] = LIMITED
    status, wait, answers = post(sender, [call("eth_gasPrice"), *[call("eth_getLogs")] * 19])
    assert (status, wait, len(answers), node.count("eth_getLogs")) == (429, "7", 20, 3)


def test_a_payment_that_is_limited_before_its_signature_gets_429(sender, node, gateway):
    node.replies["eth_estimateGas"] = LIMITED
    assert post(sender, payment(sender))[:2] == (429, "7")
    assert "/sign" not in dict(gateway.bodies)


def test_a_batch_that_signs_sends_or_empties_a_filter_never_gets_429(sender, node):
    node.fund(sender.address)
    node.replies["eth_getLogs"] = LIMITED
    node.replies["eth_getFilterChanges"] = node.replies["eth_sendBundle"] = 200, {}, result(b"[]")
    for other in (payment(sender), call("eth_sign", sender.address, "hello"), call("eth_getFilterChanges"),
                  call("eth_sendBundle")):
        status, wait, answers = post(sender, [call("eth_getLogs"), other, call("eth_getLogs")])
        assert (status, wait, ["result" in each for each in answers]) == (200, None, [False, True, False])


@pytest.mark.parametrize("body", [b"slow down", b'{"error":{"code":-32005,"message":"limit exceeded"}}'])
def test_a_transaction_that_the_node_may_have_taken_never_gets_429(bench, node, body):
    node.replies["eth_sendRawTransaction"] = node.replies["eth_getTransactionByHash"] = *LIMITED[:2], body
    with bench.signer("--node", node.url) as signer:
        node.fund(signer.address)
        for request in call("eth_sendRawTransaction", "0x00"), payment(signer):
            assert post(signer, request)[:2] == (200, None)


# --- memory -----------------------------------------------------------------------------------------------------------

def long_answer(length, headers=None):
    return 200, headers or {}, result(b'"' + b"x" * (length - len(result(b'""'))) + b'"')


@contextlib.contextmanager
def unread(signer, method):
    """A client that takes only the head of its response."""
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", signer.port, timeout=PATIENCE)) as connection:
        connection.connect()
        connection.sock.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 65536)
        connection.request("POST", signer.path, json.dumps(call(method)))
        yield connection.getresponse()


@pytest.mark.parametrize("headers", [{}, {"Transfer-Encoding": "chunked"}], ids=["announced", "chunked"])
def test_long_answers_on_many_connections_stay_well_within_the_memory_of_compose(bench, node, headers):
    node.replies["eth_getLogs"], outcomes = long_answer(31 * MIB, headers), []

    def read(signer):
        for answer in post(signer, [call("eth_getLogs")] * 4)[2]:
            outcomes.append(answer["error"]["data"]["reason"] if "error" in answer else "whole")

    with bench.signer("--node", node.url, "--node-timeout", str(PATIENCE)) as signer:
        clients = [threading.Thread(target=read, args=[signer]) for _ in range(4)]
        for client in clients:
            client.start()
        for client in clients:
            client.join()
        peak = re.search(r"VmHWM:\s*(\d+)", pathlib.Path(f"/proc/{signer.process.pid}/status").read_text())[1]
    assert len(outcomes) == 16 and set(outcomes) == {"whole", "busy"}
    assert int(peak) * 1024 < 192 * MIB


def test_short_answers_and_payments_pass_the_long_ones_that_clients_have_not_read(bench, node, stack):
    sender = stack.enter_context(bench.signer("--node", node.url))
    node.fund(sender.address)
    node.replies |= {"eth_getLogs": long_answer(24 * MIB), "eth_getCode": long_answer(MIB),
                     "eth_getProof": long_answer(256 << 10)}
    with unread(sender, "eth_getLogs") as first, unread(sender, "eth_getLogs") as second:
        assert sender.reason("eth_getCode") == (-32000, "busy")
        assert sender.result("eth_blockNumber")
        # Short answers fill all that clients may have, and the payment's own calls still fit.
        *_, refused, paid = post(sender, [*[call("eth_getProof")] * 33, payment(sender)])[2]
        assert refused["error"]["data"]["reason"] == "busy" and "result" in paid
        assert len(first.read()) == len(second.read()) == 24 * MIB
        wait_until("the memory is given back", lambda: "result" in sender.rpc("eth_getCode"))


# --- the request ------------------------------------------------------------------------------------------------------

def test_the_node_gets_a_user_agent_and_is_asked_not_to_compress(sender, node):
    sender.result("eth_blockNumber")
    headers = node.heard["/v3/secret?key=secret"]
    assert headers["Accept-Encoding"] == "identity"
    assert re.fullmatch(r"renclave/[\d.]+", headers["User-Agent"])


def test_a_password_and_a_header_reach_the_node_and_no_message(bench, node):
    node.replies["eth_getLogs"] = 401, {}, b"no"
    with bench.signer(RENCLAVE_NODE=node.url.replace("//", "//ann:hush%2F:%40x@") + "/a@b",
                      RENCLAVE_NODE_HEADER="X-API-Key: hush") as signer:
        said = json.dumps(signer.rpc("eth_getLogs"))
    headers = node.heard["/a@b"]
    assert (headers["X-API-Key"], headers["Host"]) == ("hush", node.url.removeprefix("http://"))
    assert headers["Authorization"] == "Basic " + base64.b64encode(b"ann:hush/:@x").decode()
    assert "hush" not in said + log_of(bench)


def test_a_file_of_headers_takes_the_place_of_the_variable(bench, node):
    (bench.trial.folder / "headers").write_bytes(b"\xef\xbb\xbfAuthorization:Bearer a:b \r\n\r\nuser-agent: ours\r\n")
    with bench.signer("--node", f"{node.url}/file", "--node-header-file", "headers", RENCLAVE_NODE_HEADER="X-Other: 1"):
        headers = node.heard["/file"]
    assert (headers["Authorization"], headers.get_all("User-Agent"), headers["X-Other"]) == (
        "Bearer a:b", ["ours"], None)


@pytest.mark.parametrize(("user", "header", "words"), [
    ("", "hush", 'must have the form "Name: value"'),
    ("", "A: 1\nB: hush\x01", "Line 2"), ("", "Bearer hush: 1", "Line 1"),
    ("", "Content-Length: hush", "only the signer may set"), ("ann:hush@", "authorization: hush", "Remove one"),
    ("ann:hush%zz@", "", "Percent-encode"), ("ann:hush/@", "", "Percent-encode"),
    ("ann:hush@x@", "", "Percent-encode")])
def test_a_bad_header_or_password_is_refused_without_being_shown(bench, node, user, header, words):
    before = len(log_of(bench)) if (bench.trial.folder / "signer.log").exists() else 0
    with pytest.raises(Failure), bench.signer(RENCLAVE_NODE=node.url.replace("//", f"//{user}"),
                                              RENCLAVE_NODE_HEADER=header):
        pass
    assert words in log_of(bench)[before:] and "hush" not in log_of(bench)


# --- the answer -------------------------------------------------------------------------------------------------------

def nested(levels, inner=b'"]}\\"[\\\\"'):
    return b'{"calls":[' * (levels // 2) + inner + b"]}" * (levels // 2)


@pytest.mark.parametrize(("reply", "words"), [
    ((401, {}, b"<html>"), "denied access (HTTP 401)"), ((403, {}, b'{"message":"no"}'), "denied access (HTTP 403)"),
    ((308, {"Location": "/v4/secret"}, b""), "returned a redirect (HTTP 308)"),
    ((502, {}, b""), "returned a server error (HTTP 502)"),
    ((200, {"Content-Encoding": "gzip"}, gzip.compress(result(b"1"))), "compressed"),
    ((200, {}, b"<html>"), "not JSON-RPC"), ((200, {}, result(nested(4098))), "nested too deeply"),
    ((200, {}, result(nested(100, b"1,,2"))), "is not JSON"), ((200, {}, result(nested(100))[:-9]), "is not JSON"),
    ((200, {}, result(nested(100) + b'},{"id":2,"result":1')), "is not JSON"),
    ((200, {}, result(nested(100) + b',"error":{}')), "nested too deeply")], ids=lambda each: str(each)[:20])
def test_an_answer_without_a_result_gets_its_true_cause(sender, node, reply, words):
    node.replies["debug_traceCall"] = reply
    status, _, answer = post(sender, call("debug_traceCall"))
    assert (status, answer["error"]["data"]["reason"], node.count("debug_traceCall")) == (200, "node_unavailable", 1)
    assert words in answer["error"]["message"] and "secret" not in json.dumps(answer)


@pytest.mark.parametrize("levels", [30, 32, 48, 2 * 1025])
def test_a_trace_as_deep_as_the_evm_allows_is_passed_on_unchanged(sender, node, levels):
    node.replies["debug_traceCall"] = 200, {}, result(nested(levels))
    assert ask(sender.port, "POST", sender.path, json.dumps(call("debug_traceCall")), {})[2] == result(nested(levels))


def test_the_log_has_the_nodes_reason_as_one_short_line(bench, sender, node):
    error = {"code": -32000, "message": "insufficient funds\n\x1b[2J" + "y" * 1000}
    node.replies["eth_estimateGas"] = 200, {}, json.dumps({"error": error}).encode()
    assert post(sender, payment(sender))[2]["error"] == error
    wait_until("the refusal is logged", lambda: "insufficient funds" in log_of(bench))
    line, = [each for each in log_of(bench).splitlines() if "yyy" in each]
    assert "insufficient funds" in line and "\x1b" not in line and "y" * 200 not in line


@pytest.mark.parametrize(("path", "status"), [("/upcheck", 200), ("/healthcheck", 200), ("/{}/metrics", 405)])
def test_head_gets_no_body(sender, path, status):
    with socket.create_connection(("127.0.0.1", sender.port), PATIENCE) as connection:
        connection.sendall(f"HEAD {path.format(sender.path.strip('/'))} HTTP/1.1\r\nHost: localhost\r\n\r\n".encode())
        head, body = connection.makefile("rb").read().split(b"\r\n\r\n")
    assert (int(head.split()[1]), body) == (status, b"")
