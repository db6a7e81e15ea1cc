#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Test that HAProxy with packaging/haproxy/haproxy.cfg uses new addresses after a reload, and loses no request when its
container stops. Two small servers stand in for instances. Prints one line per check; the exit code is 0 if all passed.
"""

import http.server
import pathlib
import re
import signal
import sys
import tempfile
import threading

sys.dont_write_bytecode = True  # the import below must leave nothing in the source folder
from instances import PATIENCE, ROOT, Server, ask, free_port, wait_until


class Answer(http.server.BaseHTTPRequestHandler):
    """Answers with the port of its server. The answer to /slow waits until the test allows it."""

    was_asked, may_answer = threading.Event(), threading.Event()

    def do_GET(self):  # the name that the library requires
        if self.path == "/slow":
            self.was_asked.set()
            self.may_answer.wait(PATIENCE)
        self.send_response(200)
        self.end_headers()
        self.wfile.write(str(self.server.server_port).encode())

    def log_message(self, *_):
        pass


def start_instance():
    """Start a server, and return its port as text."""
    server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Answer)
    server.handle_error = lambda *_: None  # HAProxy closes health checks early
    threading.Thread(target=server.serve_forever, daemon=True).start()
    return str(server.server_port)


def configure(file, port, instance):
    """Replace the default addresses, as an operator does."""
    text = (ROOT / "packaging/haproxy/haproxy.cfg").read_text("utf-8")
    for default, address in ((r":3080", f"127.0.0.1:{port}"), (r"127\.0\.0\.1:8404", f"127.0.0.1:{free_port()}"),
                             (r"/run/haproxy/admin\.sock", f"{file}.sock"),
                             (r"192\.0\.2\.1\d:3000", f"127.0.0.1:{instance}")):
        text, count = re.subn(default, address, text)
        assert count > 0, f"the configuration has no {default}"
    file.write_text(text, "utf-8")


def wait_for_answer(server, wanted, number=0):
    """Send the signal until HAProxy gives this answer, because it can miss one while it starts."""
    def is_answered():
        server.processes["haproxy"].send_signal(number)
        return ask(server.port, "GET", "/livez")[2].decode() == wanted

    wait_until(f"HAProxy answers {wanted or 'no more'}", is_answered, interval=0.5)


def main():
    dockerfile = (ROOT / "docker/Dockerfile").read_text("utf-8")
    stop_signal = signal.Signals[re.search(r"AS balancer\n(?:.+\n)*?STOPSIGNAL (\w+)", dockerfile)[1]]
    old, new = start_instance(), start_instance()
    with tempfile.TemporaryDirectory() as name:
        folder = pathlib.Path(name)
        file = folder / "haproxy.cfg"
        server = Server("haproxy", folder, {"haproxy": ["haproxy", "-W", "-f", file]}, {"FLEET_UNPRIVILEGED": "1"})
        configure(file, server.port, old)
        with server.running():  # with a master process, as Debian's unit runs it
            wait_for_answer(server, old)
            print("ok   it uses the addresses in its file")
            configure(file, server.port, new)
            wait_for_answer(server, new, signal.SIGUSR2)
            print("ok   … and the new ones after a reload")
        server.commands["haproxy"] = ["haproxy", "-db", "-f", file]
        with server.running():  # without a master process, as in the image
            wait_for_answer(server, new)
            answers = []
            client = threading.Thread(target=lambda: answers.append(ask(server.port, "GET", "/slow")[2].decode()))
            client.start()
            Answer.was_asked.wait(PATIENCE)
            wait_for_answer(server, "", stop_signal)
            Answer.may_answer.set()
            client.join()
            assert answers == [new], f"the open request got {answers}"
            print("ok   an open request is answered when the container stops")
            assert server.processes["haproxy"].wait(PATIENCE) == 0
            print("ok   … and then HAProxy exits")


if __name__ == "__main__":
    sys.exit(main())
