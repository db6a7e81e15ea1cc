# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""HAProxy with packaging/haproxy/haproxy.cfg serves the console, and can be reloaded and stopped.

Small servers stand in for instances.
"""

import concurrent.futures
import contextlib
import hashlib
import http.server
import itertools
import json
import re
import signal
import ssl
import threading

import pytest
from instances import PATIENCE, ROOT, Server, ask, free_port, make_certificate, wait_until


class Answer(http.server.BaseHTTPRequestHandler):
    """Answers with the port of its server. The answer to /slow waits until the test allows it."""

    def do_GET(self):  # the name that the library requires
        if self.path == "/slow":
            self.server.was_asked.set()
            self.server.may_answer.wait(PATIENCE)
        self.send_response(200)
        self.end_headers()
        self.wfile.write(str(self.server.server_port).encode())

    def do_POST(self):
        body = self.rfile.read(int(self.headers["Content-Length"]))
        if b"forged" in body:
            self.send_error(401)
        else:
            self.do_GET()

    def log_message(self, *_):
        pass


class StandIn(http.server.ThreadingHTTPServer):
    """It runs until the stack ends."""

    def __init__(self, stack, certificate=None):
        super().__init__(("127.0.0.1", 0), Answer)
        if certificate:
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(f"{certificate}.crt", f"{certificate}.key")
            self.socket = context.wrap_socket(self.socket, server_side=True, do_handshake_on_connect=False)
        self.port, self.was_asked, self.may_answer = str(self.server_port), threading.Event(), threading.Event()
        threading.Thread(target=self.serve_forever, args=[0.01], daemon=True).start()
        stack.enter_context(self)
        stack.callback(self.shutdown)

    def handle_error(self, *_):
        """HAProxy closes health checks early."""


def configure(file, port, *instances):
    """Replace the default addresses, as an operator does."""
    text = (ROOT / "packaging/haproxy/haproxy.cfg").read_text("utf-8")
    ports = itertools.cycle(instances)
    for default, address in ((r":3080", f"127.0.0.1:{port}"), (r"127\.0\.0\.1:8404", f"127.0.0.1:{free_port()}"),
                             (r"/run/haproxy/admin\.sock", f"{file}.sock"),
                             (r"192\.0\.2\.1\d:3000", lambda _: f"127.0.0.1:{next(ports)}")):
        text, count = re.subn(default, address, text)
        assert count > 0, f"the configuration has no {default}"
    file.write_text(text, "utf-8")


def wait_for_answer(server, wanted, number=0):
    """Send the signal until HAProxy gives this answer, because it can miss one while it starts."""
    def is_answered():
        server.processes["haproxy"].send_signal(number)
        return ask(server.port, "GET", "/livez")[2].decode() == wanted

    wait_until(f"HAProxy answers {wanted or 'no more'}", is_answered, interval=0.5)


@contextlib.contextmanager
def balancer(folder, option, *instances, **settings):
    file, settings = folder / "haproxy.cfg", settings | {"FLEET_UNPRIVILEGED": "1"}
    server = Server("haproxy", folder, {"haproxy": ["haproxy", option, "-f", file]}, settings)
    configure(file, server.port, *(each.port for each in instances))

    def has_ended():
        server.processes["haproxy"].terminate()  # again and again, because it can miss a signal while it reloads
        return server.processes["haproxy"].poll() is not None

    with server.running():
        yield server
        wait_until("HAProxy ends", has_ended)


def calls_of_console():
    """The calls that the approvers' role permits, which `renclave console` passes on too."""
    rows = re.findall(r"(?m)^\| `(GET|POST) (\S+)` \|(?: \S+ \|){4} yes \|", (ROOT / "docs/api.md").read_text())
    page = "".join(file.read_text() for file in (ROOT / "Sources/Tool/CConsolePage/Page").glob("*.js"))
    called = set(re.findall(r'\b(?:call|send)\("(/[^"]+)"', page))
    assert "/audit/period" in called and called <= {path for _, path in rows}
    return rows


@pytest.fixture(scope="module")
def fleet(shared_folder):
    """The port of a balancer for three instances."""
    with contextlib.ExitStack() as stack:
        yield stack.enter_context(balancer(shared_folder, "-db", *(StandIn(stack) for _ in range(3)))).port


def instances_for(port, method, path, token="a program's"):
    """The instances that get some of nine equal requests."""
    body, headers = "{}" if method == "POST" else None, {"Authorization": f"Bearer {token}"}
    answers = [ask(port, method, path, body, headers) for _ in range(9)]
    assert {status for status, _, _ in answers} == {200}, f"{method} {path}: {answers[0]}"
    return {instance for _, _, instance in answers}


def sign_in(port, token, signature="valid"):
    body = {"passkey_id": "ZmF5", "token_hash": hashlib.sha256(token.encode()).hexdigest(), "signature": signature}
    return ask(port, "POST", "/passkeys/sign-in", json.dumps(body))[2]


def test_it_passes_on_every_call_of_the_console(fleet):
    for method, path in calls_of_console():
        assert instances_for(fleet, method, path)


def test_a_console_stays_with_the_gateway_that_accepted_its_last_sign_in(fleet):
    for token in "first", "second", "first", "first":
        instance = sign_in(fleet, token)
        assert instances_for(fleet, "GET", "/inbox", token) == {instance}
        assert instances_for(fleet, "POST", "/audit/signatures", token) == {instance}


def test_a_token_without_an_accepted_sign_in_is_balanced(fleet):
    sign_in(fleet, "a program's", signature="forged")
    assert len(instances_for(fleet, "POST", "/sign")) > 1


def test_a_client_reads_audit_files_through_the_gateway_that_listed_them(fleet):
    listing, = instances_for(fleet, "GET", "/audit/files?since_ms=0")
    assert instances_for(fleet, "POST", "/audit/lines") == {listing}
    assert instances_for(fleet, "GET", "/audit/copies") == {listing}


def test_it_uses_the_addresses_in_its_file_and_new_ones_after_a_reload(folder, stack):
    old, new = StandIn(stack), StandIn(stack)
    with balancer(folder, "-W", old) as server:  # with a master process, as Debian's unit runs it
        wait_for_answer(server, old.port)
        configure(folder / "haproxy.cfg", server.port, new.port)
        wait_for_answer(server, new.port, signal.SIGUSR2)


def test_with_a_file_of_certificates_it_calls_only_their_gateways(folder, stack):
    for name in "known", "unknown":
        make_certificate(folder / name)
    known, unknown = StandIn(stack, folder / "known"), StandIn(stack, folder / "unknown")
    with balancer(folder, "-W", known, FLEET_CA_FILE=str(folder / "known.crt")) as server:
        wait_for_answer(server, known.port)
        configure(folder / "haproxy.cfg", server.port, unknown.port)

        def is_refused():
            server.processes["haproxy"].send_signal(signal.SIGUSR2)
            return ask(server.port, "GET", "/livez")[0] == 503

        wait_until("HAProxy refuses the other certificate", is_refused, interval=0.5)


def test_it_answers_an_open_request_when_its_container_stops_and_then_exits(folder, stack):
    dockerfile = (ROOT / "docker/Dockerfile").read_text("utf-8")
    stop_signal = signal.Signals[re.search(r"AS balancer\n(?:.+\n)*?STOPSIGNAL (\w+)", dockerfile)[1]]
    instance, clients = StandIn(stack), stack.enter_context(concurrent.futures.ThreadPoolExecutor())
    with balancer(folder, "-db", instance) as server:  # without a master process, as in the image
        wait_for_answer(server, instance.port)
        answer = clients.submit(ask, server.port, "GET", "/slow")
        assert instance.was_asked.wait(PATIENCE)
        wait_for_answer(server, "", stop_signal)
        instance.may_answer.set()
        assert answer.result()[2].decode() == instance.port
        assert server.processes["haproxy"].wait(PATIENCE) == 0
