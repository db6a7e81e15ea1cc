# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Start `renclave signer` for tests and benchmarks, and call it."""

import contextlib
import json
import subprocess
import urllib.parse
from collections.abc import Iterator
from typing import Any

from company import Company
from instances import PATIENCE, ROOT, Failure, ask
from stepped_time import VARIABLE, SignerClock, SteppedTime


class Signer:
    """A running signer."""

    def __init__(self, process: subprocess.Popen, url: str) -> None:
        self.process, self.url = process, url
        parts = urllib.parse.urlsplit(url)
        self.port, self.path = parts.port, parts.path

    def ask(self, path: str = "", body: Any = None, **headers: str) -> tuple[int, Any]:
        """A GET, or with a body a POST. Return the status, and the answer as JSON if it is JSON."""
        text = body if isinstance(body, str | bytes | None) else json.dumps(body)
        status, fields, answer = ask(self.port, "GET" if body is None else "POST", self.path + path, text, headers)
        return status, json.loads(answer) if fields.get("Content-Type") == "application/json" else answer.decode()

    def rpc(self, method: str, *parameters: Any) -> dict:
        return self.ask("", {"jsonrpc": "2.0", "id": 1, "method": method, "params": parameters})[1]

    def result(self, method: str, *parameters: Any) -> Any:
        answer = self.rpc(method, *parameters)
        if "result" not in answer:
            raise Failure(f"{method} failed: {answer}")
        return answer["result"]

    def reason(self, method: str, *parameters: Any) -> tuple[int, str]:
        """The code and the reason of a call that fails."""
        error = self.rpc(method, *parameters)["error"]
        return error["code"], error["data"]["reason"]


@contextlib.contextmanager
def running_signer(trial: Company, gateway: str, *arguments: str, time: SteppedTime | None = None,
                   **settings: str) -> Iterator[Signer]:
    """It runs in the trial's folder, and logs to signer.log there. Without `time`, it has the real timers."""
    settings |= {VARIABLE: "1"} if time else {}
    if "--node" not in arguments:  # then the gateway gets only the calls that a test causes
        settings.setdefault("RENCLAVE_SIGNER_COPY", "none")
    with contextlib.ExitStack() as stack, (trial.folder / "signer.log").open("ab") as log, subprocess.Popen(
            ["renclave", "signer", "--listen", "127.0.0.1:0", *arguments], cwd=trial.folder, stdout=subprocess.PIPE,
            stderr=log, stdin=subprocess.DEVNULL, env=trial.environment(gateway) | settings, text=True) as process:
        try:
            url = process.stdout.readline().strip()
            if time and url.isdigit():
                time.clocks.append(clock := SignerClock(process, int(url)))
                if any(each.startswith("postgres") for each in (*arguments, *settings.values())):
                    stack.enter_context(clock.keeping_session())
                url = process.stdout.readline().strip()
            if not url:
                raise Failure(f"the signer did not start: {(trial.folder / 'signer.log').read_text()}")
            yield Signer(process, url)
        finally:
            process.terminate()
            try:
                process.wait(PATIENCE)
            except subprocess.TimeoutExpired:
                process.kill()


def run_with_client(trial: Company, signer: Signer, arguments: str) -> str:
    """Run Python as if clients/python were installed, for this signer. Return what it prints."""
    return trial.run("", f"PYTHONPATH='{ROOT}/clients/python/src' RENCLAVE_SIGNER={signer.url} python -B {arguments}"
                     ).stdout


def run_example(trial: Company, gateway: str, name: str) -> str:
    """Run an example beside a signer for hot.wallet."""
    with running_signer(trial, gateway, "hot.wallet") as signer:
        return run_with_client(trial, signer, f"'{ROOT}/examples/{name}'")
