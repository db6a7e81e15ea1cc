# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""No proxy gets the signer's token unless the user chooses it, and no cache answers a call."""

import json
import shutil
import ssl
import subprocess
import threading

import pytest
import renclave_client as client
from client_trial import Canned, hang_up
from http_double import JSONServer

EMPTY = 200, {"payments": []}
# Bun and Deno are optional, so Node gets a fetch that obeys HTTP_PROXY as theirs does.
COMMANDS = {"node": ["--input-type=module", "-"], "bun": ["--no-install", "run", "-"], "deno": ["run", "-A", "-"]}
PRELUDE = """
import { Signer } from "renclave-client";
const plainFetch = fetch;
if (!globalThis.Bun && !globalThis.Deno) globalThis.fetch = (_, request) => plainFetch(process.env.HTTP_PROXY, request);
const list = (url, options) => new Signer(url, options).payments().catch((error) => error.name);
"""


class Verbatim(JSONServer):
    """Responds with these bytes, and closes the connection."""

    class Handler(JSONServer.Handler):
        def do_GET(self):
            self.wfile.write(self.server.response)

    def __init__(self, response):
        super().__init__()
        self.response = response


@pytest.fixture
def proxy(scripted):
    return scripted((200, {"payments": ["from the proxy"]}))


@pytest.fixture(params=["node", *filter(shutil.which, ["bun", "deno"])])
def behind_proxy(request, typescript, proxy):
    """Evaluates an expression in a program whose environment names the proxy."""
    def evaluate(expression, **environment):
        return json.loads(typescript.command(
            request.param, *COMMANDS[request.param], stdin=f"{PRELUDE}console.log(JSON.stringify(await {expression}));",
            HTTP_PROXY=proxy.url, HTTPS_PROXY=proxy.url, DO_NOT_TRACK="1", DENO_NO_UPDATE_CHECK="1", **environment))

    return evaluate


def test_a_payment_bypasses_the_environments_proxy(behind_proxy, proxy, payer):
    payment = behind_proxy('new Signer().pay({ id: "a", to: "Northwind", amount: "1 USDC", note: "März" })',
                           RENCLAVE_SIGNER=payer.signer.url)
    assert (payment["state"], payment["note"], proxy.calls) == ("sent", "März", [])


def test_a_proxy_is_used_if_the_user_chooses_it(behind_proxy, scripted):
    assert behind_proxy(f'list("{scripted(EMPTY).url}", {{ fetch }})') == ["from the proxy"]


def test_a_global_proxy_agent_is_bypassed(typescript, scripted):
    assert typescript.run("""
        globalThis[Symbol.for("undici.globalDispatcher.1")] = new (class ProxyAgent {})();
        return signer.payments();""", url=scripted(EMPTY).url) == []


def test_python_bypasses_the_environments_proxy(scripted, proxy, monkeypatch):
    monkeypatch.setenv("http_proxy", proxy.url)
    monkeypatch.setenv("no_proxy", "")
    assert (client.Signer(scripted(EMPTY).url).payments(), proxy.calls) == ([], [])


def test_a_direct_connection_reads_chunks_and_refuses_what_is_incomplete(behind_proxy, proxy, stack):
    text = "ü" * 100_000
    body, ok = f'{{"payments": ["{text}"]}}'.encode(), b"HTTP/1.1 200 OK\r\n"
    # The first chunk ends inside a character.
    chunks = b"".join(b"%x\r\n%s\r\n" % (len(part), part) for part in (body[:16], body[16:], b""))
    good = [ok + b"\r\n" + body, ok + b"Transfer-Encoding: chunked\r\n\r\n" + chunks]
    bad = [b"", ok, good[0][:-1], good[1][:-9], f"HTTP/1.1 307 Moved\r\nLocation: {proxy.url}\r\n\r\n".encode()]
    urls = [stack.enter_context(Verbatim(response).running()).url for response in good + bad]
    results = behind_proxy(f"Promise.all({urls}.map((url) => list(url)))")
    assert (results, proxy.calls) == ([[text]] * len(good) + ["Unavailable"] * len(bad), [])


def test_a_direct_connection_times_out(behind_proxy, scripted, stack):
    silent, done = scripted(), threading.Event()
    stack.callback(done.set)
    silent.answer = lambda *_: done.wait() and hang_up()
    assert behind_proxy(f'list("{silent.url}", {{ timeoutMs: 100 }})') == "Unavailable"


def test_a_direct_connection_sends_nothing_without_a_trusted_certificate_for_its_host(behind_proxy, folder, stack):
    key, certificate = str(folder / "key.pem"), str(folder / "certificate.pem")
    options = ("req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=signer "
               "-addext subjectAltName=IP:127.0.0.1 -addext basicConstraints=CA:FALSE")
    subprocess.run(["openssl", *options.split(), "-keyout", key, "-out", certificate], check=True, capture_output=True)
    server, context = Canned(*EMPTY), ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(certificate, key)
    server.socket = context.wrap_socket(server.socket, server_side=True)
    port = stack.enter_context(server.running()).server_port
    trust = {"NODE_EXTRA_CA_CERTS": certificate, "DENO_CERT": certificate}
    assert behind_proxy(f'list("https://127.0.0.1:{port}")') == "Unavailable"
    assert behind_proxy(f'list("https://localhost:{port}")', **trust) == "Unavailable"
    assert behind_proxy(f'list("https://127.0.0.1:{port}")', **trust) == []
    assert len(server.bodies) == 1


def test_every_request_forbids_caching(typescript, behind_proxy, scripted):
    server = scripted((200, {"payments": [], "address": "A"}))
    client.Signer(server.url).payments()
    behind_proxy(f'list("{server.url}")')
    assert typescript.run("""
        const [modes, plainFetch] = [[], fetch];
        globalThis.fetch = (url, request) => modes.push(request.cache) && plainFetch(url, request);
        await Promise.all([signer.payments(), signer.address()]);
        return modes;""", url=server.url) == ["no-store"] * 2
    assert [headers["Cache-Control"] for headers in server.headers] == ["no-cache, no-store"] * 4
