# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Each test has its own instance with a budget, and its own signer, journal, wallet and chain."""

import json
import os
import shutil
import subprocess

import pytest
from client_trial import ThriftyOffice
from http_double import Hangup, JSONServer
from instances import PATIENCE, ROOT, ask
from needs import lacks_tool
from payer import Payer

PRELUDE = """
import * as client from "renclave-client";
const given = JSON.parse(process.argv[2]);
const signer = given.url && new client.Signer(given.url);
const failure = (call) => (async () => call())().then(() => null, (error) => ({ ...error, name: error.name,
  message: error.message }));
"""


class Project:
    """A folder in which only the packed TypeScript client is installed."""

    def __init__(self, folder):
        self.folder, self.package = folder, folder / "node_modules/renclave-client"

    def command(self, *words, stdin="", **environment):
        environment |= {"PATH": os.environ["PATH"], "HOME": str(self.folder)}
        ran = subprocess.run(words, cwd=self.folder, env=environment, capture_output=True, text=True, check=False,
                             input=stdin, timeout=5 * PATIENCE)
        assert ran.returncode == 0, ran.stdout + ran.stderr
        return ran.stdout

    def npm(self, *words):
        return self.command("npm", *words, "--offline", "--no-audit", "--no-fund", "--no-update-notifier")

    def run(self, body, /, **given):
        """Return what the body of an async function returns. It can use the names of PRELUDE."""
        code = f"{PRELUDE}console.log(JSON.stringify(await (async () => {{ {body} }})() ?? null));"
        # With --eval, Node 18 would define a global `crypto`, which a program in a file doesn't have.
        return json.loads(self.command("node", "--input-type=module", "-", json.dumps(given), stdin=code))


class Scripted(JSONServer):
    """Gives the responses in order, and repeats the last one. Each is a status and a body."""

    def __init__(self, *responses):
        super().__init__()
        self.responses, self.calls, self.headers = [*responses], [], []

    def answer(self, method, path, headers, body):
        self.calls.append((method, path, json.loads(body or "null")))
        self.headers.append(headers)
        status, response = self.responses[min(len(self.calls), len(self.responses)) - 1]
        return status, json.dumps(response).encode()


class Front(JSONServer):
    """Keeps one URL for a payer's signer across restarts. It loses the next `losses` responses to a POST or a poll."""

    def __init__(self, payer):
        super().__init__()
        self.payer, self.calls, self.losses = payer, [], 0

    def answer(self, method, path, _headers, body):
        signer = self.payer.signer
        self.calls.append((method, path, json.loads(body or "null")))
        status, _, answer = ask(signer.port, method, signer.path + path[1:], body or None)
        if self.losses and (method == "POST" or path.startswith("/events")):
            self.losses -= 1
            raise Hangup
        if not status:
            raise Hangup
        return status, answer


@pytest.fixture(scope="module")
def typescript(once):
    """Compiled in strict mode, packed and installed once in a run."""
    if missing := [tool for tool in ("node", "npm", "tsc") if not shutil.which(tool)]:
        lacks_tool(f"{missing[0]} is missing")

    def install(folder):
        ignored = shutil.ignore_patterns("dist", "node_modules", "*.tgz")
        source = Project(shutil.copytree(ROOT / "clients/typescript", folder / "source", ignore=ignored))
        source.npm("pack")
        (folder / "project").mkdir()
        (folder / "project/package.json").write_text('{"type": "module"}')
        Project(folder / "project").npm("install", *source.folder.glob("*.tgz"))

    return Project(once("typescript", install) / "project")


@pytest.fixture
def scripted(stack):
    return lambda *responses: stack.enter_context(Scripted(*responses).running())


@pytest.fixture
def front(payer, stack):
    return stack.enter_context(Front(payer).running())


@pytest.fixture
def office(ceremony, folder, stack):
    """An audit log ties each ID of a caller to one address, so tests can't share one."""
    company = ceremony.copy(folder / "o", LOG_LEVEL="info").open(stack)
    return ThriftyOffice(company.members, company.instance)


@pytest.fixture
def payer(office, folder, stack):
    """Its signer runs, and its wallet has ether and dollars. Time passes, because the clients wait by themselves."""
    payer = Payer(office, folder, stack).start()
    stack.enter_context(payer.time.passing())
    payer.mint()
    return payer
