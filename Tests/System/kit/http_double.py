# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""A small HTTP server, for what stands in for a node or a gateway."""

import contextlib
import http.server
import threading


class Hangup(Exception):
    """Closes the connection without an answer."""


class JSONServer(http.server.ThreadingHTTPServer):
    """Serves answer(method, path, headers, body), which returns a status, bytes, and any headers as pairs."""

    request_queue_size = 256

    class Handler(http.server.BaseHTTPRequestHandler):
        protocol_version, wbufsize = "HTTP/1.1", -1

        def do_POST(self):
            body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
            self.server.request_paths.append(self.path)
            try:
                status, answer, *headers = self.server.answer(self.command, self.path, self.headers, body)
            except Hangup:
                self.close_connection = True
                return
            self.send_response(status)
            self.send_header("Content-Length", str(len(answer)))
            for name, value in headers:
                self.send_header(name, value)
            self.end_headers()
            self.wfile.write(answer)

        do_GET = do_POST

        def log_message(self, *_):
            pass

    def __init__(self):
        super().__init__(("127.0.0.1", 0), self.Handler)
        self.url = f"http://127.0.0.1:{self.server_port}"
        self.request_paths = []

    def handle_error(self, *_):
        """A client may be gone."""

    @contextlib.contextmanager
    def running(self):
        threading.Thread(target=self.serve_forever, args=[0.02], daemon=True).start()
        try:
            yield self
        finally:
            self.shutdown()
            self.socket.close()
