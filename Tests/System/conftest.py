# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Fixtures of the tests that run real processes, on free ports of 127.0.0.1.

A test gets its own instances. Only tests that change nothing for each other, such as the rows of a table, share one.
A ceremony takes ten times as long as the start of an instance, so each is held once in a run, and tests get copies.
"""

import contextlib
import fcntl
import gc
import os
import pathlib
import shutil
import signal
import subprocess
import tempfile

import pytest

pytest.register_assert_rewrite(
    "audit_chain", "calls", "chain_office", "chain_trial", "company", "imported_keys", "members", "people",
    "wallet_chains", "world", *(f"{family}_account" for family in ("tron", "xrp", "stellar", "cosmos", "aptos", "sui")))
from company import PRODUCTION, Company
from instances import MEMBER_ENVIRONMENT, ROOT
from needs import lacks_tool
from people import CompanyWithHomes, Person
from postgres import running_postgres
from server_company import MACHINES, ServerCompany
from servers import can_run

SLOWEST = ("test_simulation.py", "test_members.py", "test_uploads.py", "test_hostile_uploads.py", "test_machines.py",
           "test_server_fleet.py", "test_server_freeze.py", "test_kills.py", "test_freezes.py", "test_wallets.py",
           "test_key_files.py")


def pytest_configure():
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # the fixtures must still stop their processes
    signal.signal(signal.SIGINT, signal.default_int_handler)  # a background job would pass on that it ignores Ctrl-C


@pytest.hookimpl(wrapper=True)
def pytest_collection():
    """The chains' libraries stay to the end, so no collection of garbage needs to walk through them."""
    gc.disable()
    try:
        return (yield)
    finally:
        gc.freeze()
        gc.enable()


def pytest_generate_tests(metafunc):
    """A test with the mark `both_stores` also runs on PostgreSQL. RENCLAVE_STORE chooses the store of the others."""
    if "store" in metafunc.fixturenames and metafunc.definition.get_closest_marker("both_stores"):
        metafunc.parametrize("store", ["sqlite", "postgresql"])


def pytest_collection_modifyitems(items):
    """The slowest files begin, so that no worker is left alone with one at the end."""
    items.sort(key=lambda item: item.path.name not in SLOWEST)


@contextlib.contextmanager
def short_folder():
    """Shorter than pytest's own, because it holds sockets."""
    with tempfile.TemporaryDirectory() as name:
        yield pathlib.Path(name)


@pytest.fixture
def folder():
    with short_folder() as folder:
        yield folder


@pytest.fixture(scope="module")
def shared_folder():
    """One folder for all tests of a file."""
    with short_folder() as folder:
        yield folder


@pytest.fixture
def stack():
    with contextlib.ExitStack() as stack:
        yield stack


@pytest.fixture(scope="session")
def postgres():
    """For tests that need only a database of their own, and leave the server as it is."""
    with running_postgres() as server:
        yield server


@pytest.fixture
def store():
    return os.environ.get("RENCLAVE_STORE", "sqlite")


@pytest.fixture
def database(store, request):
    """The URL of a new database for a signer's journal; None for SQLite."""
    return request.getfixturevalue("postgres").new_database() if store == "postgresql" else None


@pytest.fixture(scope="session")
def once(tmp_path_factory, worker_id):
    """once(name, fill) is a folder that fill(folder) has filled, once for all workers. Tests must not change it."""
    own = tmp_path_factory.getbasetemp()
    common = own if worker_id == "master" else own.parent

    def once(name, fill):
        with (common / f"{name}.lock").open("w") as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)
            if not (common / name).exists():
                with short_folder() as folder:
                    fill(folder)
                    shutil.copytree(folder, common / name, ignore=shutil.ignore_patterns("*.sock*", "*.log"))
        return common / name

    return once


@pytest.fixture(scope="session", autouse=True)
def shared_words(once):
    """Members' tools compute the eight words of a key or a manifest cheaply; see kit/shared_words.c."""
    def build(folder):
        subprocess.run(["cc", "-shared", "-fPIC", "-Wall", "-Werror", "-o", folder / "shared_words.so",
                        ROOT / "Tests/System/kit/shared_words.c"], check=True)

    folder = once("words", build)
    MEMBER_ENVIRONMENT.update(LD_PRELOAD=str(folder / "shared_words.so"), RENCLAVE_SHARED_WORDS=str(folder),
                              RENCLAVE_CHEAP_WORDS="1")


@pytest.fixture(scope="module")
def real_words(shared_words):
    """For a file that compares words with recorded ones, or with those of a tool in a container or a guest."""
    with pytest.MonkeyPatch.context() as patch:
        patch.delitem(MEMBER_ENVIRONMENT, "RENCLAVE_CHEAP_WORDS")
        yield


def trial_after_ceremony(once, name, settings):
    def hold_ceremony(folder):
        with Company(folder, settings).unlocked("ceremony"):
            pass

    return Company(once(name, hold_ceremony), settings)


@pytest.fixture(scope="session")
def ceremony(once):
    """A trial to copy, with production's rules of trust."""
    return trial_after_ceremony(once, "production", PRODUCTION)


@pytest.fixture(scope="session")
def development_ceremony(once):
    """A trial to copy, with another key. Its instances take plain phrases, and sign everything until they get rules."""
    return trial_after_ceremony(once, "development", {})


@pytest.fixture
def trial(folder, ceremony):
    """A company with a trial key, and no instance yet."""
    return ceremony.copy(folder / "t")


@pytest.fixture
def instance(trial):
    """It has the trial's key, and the audit log first.jsonl."""
    with contextlib.ExitStack() as stack:
        yield trial.open(stack).instance


@pytest.fixture
def members(trial, instance):
    return trial.members


@pytest.fixture
def homes(once, folder):
    """A folder with the homes of three members after their ceremony, and that of Dave, who has only a key."""
    def found(folder):
        with contextlib.ExitStack() as stack:
            CompanyWithHomes(folder, stack)
        Person("dave", folder)

    for name in "alice", "bob", "carol", "dave":
        shutil.copytree(once("company", found) / name, folder / name)
    return folder


@pytest.fixture
def company(homes, stack):
    return CompanyWithHomes(homes, stack)


@pytest.fixture(scope="session")
def server_homes(once):
    """server_homes(folder, auto_unlock) gives a folder the homes of a ServerCompany, and its machines without state."""
    if not can_run():
        lacks_tool("root")

    def server_homes(folder, auto_unlock=False):
        def found(folder):
            with contextlib.ExitStack() as stack:
                company = ServerCompany(folder, stack, auto_unlock=auto_unlock)
            company.first.forget()

        for name in "alice", "bob", "carol", *(f"{machine}.server" for machine in MACHINES):
            shutil.copytree(once(f"servers-{auto_unlock}", found) / name, folder / name)
        return folder

    return server_homes


@pytest.fixture
def servers(server_homes, folder, stack):
    """servers(size, auto_unlock) is a company with three listed machines, of which the first runs and has the key."""
    return lambda size=1, auto_unlock=False: ServerCompany(server_homes(folder, auto_unlock), stack, size, auto_unlock)


@pytest.fixture(scope="module")
def share():
    """share(ceremony) is a company whose instance has the key, and runs until the file's last test has ended."""
    with contextlib.ExitStack() as stack:
        def share(ceremony, has_audit_log=True, **settings):
            return ceremony.copy(stack.enter_context(short_folder()) / "t", **settings).open(stack, has_audit_log)

        yield share
