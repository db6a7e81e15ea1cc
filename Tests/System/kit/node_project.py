# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""The packed TypeScript client, and the example backend beside it."""

import json
import os
import shutil
import subprocess

from instances import PATIENCE, ROOT
from needs import lacks_tool

TYPES = ROOT / ".build/tools/@types"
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


def installed_client(once):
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


def copy_example(client, folder):
    """examples/payout-backend, as after `npm run setup`."""
    if not TYPES.exists():
        lacks_tool('@types/node is missing; run "make setup"')
    ignored = shutil.ignore_patterns("data", "dist", "node_modules")
    example = shutil.copytree(ROOT / "examples/payout-backend", folder / "example", ignore=ignored)
    shutil.copytree(client.package, example / "node_modules/renclave-client")
    (example / "node_modules/@types").symlink_to(TYPES)
    return example


def compiled_example(once):
    """The example's server.js, compiled once in a run."""
    client = installed_client(once)
    return once("example", lambda folder: Project(copy_example(client, folder)).command("tsc")
                ) / "example/dist/server.js"
