# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Vault's transit engine as a peer: an Ed25519 key, a token whose policy permits only signing, and an audit file."""

import contextlib
import itertools
import json
import pathlib
import secrets
import shutil
import tempfile
from collections.abc import Callable, Iterator

from bench_load import Load
from bench_production import BATCH
from instances import ROOT, Failure, Server, ask

ROUTE = "/v1/transit/sign/payouts"
SIGNED = '"signature":"vault:v1:'


def find_vault() -> str | None:
    """The one that scripts/setup.sh installs, otherwise the one on the PATH."""
    return shutil.which("vault", path=ROOT / ".build/tools/vault/bin") or shutil.which("vault")


class Vault(Server):
    """A development server, which keeps its key in memory. It signs the messages that `message` makes of numbers."""

    def __init__(self, folder: pathlib.Path, message: Callable[[int], str]) -> None:
        self._root, self._token = secrets.token_hex(16), ""
        self._messages = map(message, itertools.count())
        # CHECKPOINT_DISABLE keeps it from asking for newer versions.
        super().__init__("vault", folder, {}, {"CHECKPOINT_DISABLE": "1", "HOME": str(folder),
                                               "VAULT_DEV_ROOT_TOKEN_ID": self._root})
        self.commands["vault"] = [find_vault(), "server", "-dev", "-dev-no-store-token",
                                  f"-dev-listen-address=127.0.0.1:{self.port}"]

    def is_ready(self) -> bool:
        return ask(self.port, "GET", "/v1/sys/mounts/secret", headers={"X-Vault-Token": self._root})[0] == 200

    def _write(self, path: str, **fields: object) -> dict:
        status, _, answer = ask(self.port, "POST", f"/v1/{path}", json.dumps(fields), {"X-Vault-Token": self._root})
        if status not in (200, 204):
            raise Failure(f"Vault refused {path}: {status} {answer[:500]}")
        return json.loads(answer or "{}")

    def prepare(self, audit_file: str) -> None:
        self._write("sys/mounts/transit", type="transit")
        self._write("transit/keys/payouts", type="ed25519")
        self._write("sys/policies/acl/payouts", policy='path "transit/sign/payouts" { capabilities = ["update"] }')
        self._token = self._write("auth/token/create", policies=["payouts"])["auth"]["client_token"]
        self._write("sys/audit/file", type="file", options={"file_path": audit_file})

    def _request(self) -> str:
        return f'{{"input":"{next(self._messages)}"}}'

    def _header(self, _route: str, _body: str) -> str:
        return f"Bearer {self._token}"

    def singles(self) -> Load:
        return Load(self, ROUTE, self._request, self._header, SIGNED)

    def batches(self) -> Load:
        return Load(self, ROUTE, lambda: f'{{"batch_input":[{",".join(self._request() for _ in range(BATCH))}]}}',
                    self._header, SIGNED, BATCH)


@contextlib.contextmanager
def transit(folder: pathlib.Path, message: Callable[[int], str]) -> Iterator[Vault]:
    """Its audit file is on the same disk as our audit log."""
    with tempfile.TemporaryDirectory(dir=ROOT / ".build", prefix="bench-") as disk, \
            Vault(folder, message).running() as vault:
        vault.prepare(f"{disk}/audit.jsonl")
        yield vault
