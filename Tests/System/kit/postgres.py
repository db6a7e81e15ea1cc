# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""A PostgreSQL server from Debian's package, on loopback, that a test can break."""

import contextlib
import itertools
import os
import pathlib
import shutil
import signal
import subprocess
import tempfile

from instances import free_port, wait_until
from needs import lacks_tool

PASSWORD = "correct-horse-battery"
NAMES = itertools.count()


def program(name):
    found = sorted(pathlib.Path("/usr/lib/postgresql").glob(f"*/bin/{name}"))
    if not found:
        lacks_tool("the package postgresql is not installed")
    return found[-1]


class Postgres:
    """Signers log in as `signer`, who owns their databases and has no other privilege."""

    def __init__(self, folder):
        self.folder, self.data, self.port, self.process = folder, folder / "data", free_port(), None
        # The server refuses to run as root.
        self._user = {"user": "nobody", "cwd": folder} if os.geteuid() == 0 else {}
        if self._user:
            shutil.chown(folder, "nobody")

    def run(self, name, *arguments, **options):
        return subprocess.run([program(name), *map(str, arguments)], check=True, stdout=subprocess.PIPE, text=True,
                              **self._user, **options).stdout

    def create(self):
        self.run("initdb", "-D", self.data, "-U", "admin", "-E", "UTF8", "--no-locale", "--no-sync",
                 "--auth-local=trust", "--auth-host=scram-sha-256")
        self.start().sql(f"CREATE USER signer PASSWORD '{PASSWORD}'")
        return self

    @property
    def access(self):
        return "-h", self.folder, "-p", self.port, "-U", "admin"

    def start(self):
        with (self.folder / "log").open("ab") as log:
            self.process = subprocess.Popen(
                [program("postgres"), "-D", self.data, "-h", "127.0.0.1", "-p", str(self.port), "-k", self.folder],
                stdin=subprocess.DEVNULL, stdout=log, stderr=log, **self._user)
        wait_until("PostgreSQL is ready", lambda: not subprocess.run(
            [program("pg_isready"), "-q", "-d", "postgres", *map(str, self.access)], check=False).returncode, 0.05)
        return self

    def crash(self):
        """No checkpoint is written, so the next start recovers from the write-ahead log."""
        if self.process and self.process.poll() is None:
            self.process.send_signal(signal.SIGQUIT)
            self.process.wait()

    @contextlib.contextmanager
    def paused(self):
        """It hangs, and keeps its connections open."""
        listed = pathlib.Path(f"/proc/{self.process.pid}/task/{self.process.pid}/children").read_text()
        processes = [self.process.pid, *map(int, listed.split())]

        def send(number):
            for each in processes:
                with contextlib.suppress(ProcessLookupError):
                    os.kill(each, number)

        send(signal.SIGSTOP)
        try:
            yield
        finally:
            send(signal.SIGCONT)

    def sql(self, script, url="postgres"):
        return self.run("psql", *self.access, "-qAtX", "-v", "ON_ERROR_STOP=1", "-d", url.rpartition("/")[2],
                        input=script).strip()

    def dump(self, url):
        return self.run("pg_dump", *self.access, "--clean", "--if-exists", url.rpartition("/")[2])

    def new_database(self):
        self.sql(f"CREATE DATABASE {(name := f'journal{next(NAMES)}')} OWNER signer")
        return f"postgresql://signer:{PASSWORD}@127.0.0.1:{self.port}/{name}"

    def copy_disk(self, *options):
        """A base backup. With `-R`, it starts as a replica."""
        self.run("pg_basebackup", *self.access, "-D", self.folder / "copy", "--no-sync", "--checkpoint=fast", *options)

    def start_from_copy(self):
        self.crash()
        shutil.rmtree(self.data)
        (self.folder / "copy").rename(self.data)
        return self.start()


@contextlib.contextmanager
def running_postgres(parent=None):
    """Its user must be able to enter the parent of its folder."""
    with tempfile.TemporaryDirectory(prefix="renclave-postgres-", dir=parent) as folder:
        server = Postgres(pathlib.Path(folder))
        try:
            yield server.create()
        finally:
            server.crash()
