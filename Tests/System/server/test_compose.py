# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""With compose, the administrator types the same commands as with the packages."""

import json
import re
import subprocess

import pytest
from compose_installation import COMPOSE_COMMAND, ComposeInstallation
from eth_account import Account
from imported_keys import SECRET
from installation import ADMINISTRATOR, ROOT_ENVIRONMENT
from instances import MEMBER_ENVIRONMENT, ROOT, another_build, ask, find_executables, wait_until
from needs import find_tool, lacks_tool
from readers import Readers
from terminal import converse

pytestmark = pytest.mark.usefixtures("real_words")

GUIDE = (ROOT / "docs/operating/containers.md").read_text()
UNLOCKS_ITSELF = "--no-tpm --auto-unlock --insecure-test"


class Company(Readers):
    def __init__(self, folder, server):
        super().__init__(folder, ["start/production", "operating/upgrade"])
        self.server = server
        self.placeholders["vault1.example.com"] = f"127.0.0.1:{server.port}"

    def home(self, name):
        return self.server.home if name == "administrator" else super().home(name)

    def converse(self, name, command, answer):
        if name == "administrator":
            return converse(self.server.shell(command), ROOT_ENVIRONMENT, self.folder, answer)
        policy = self.server.folder / "opt/share/renclave/renclave-server.policy.json"
        environment = MEMBER_ENVIRONMENT | {"HOME": str(self.home(name)), "PATH": f"{find_executables()}:/usr/bin",
                                            "RENCLAVE_SERVER_POLICY": str(policy)}
        return converse(["bash", "-ec", command], environment, self.home(name), answer)

    def paste_hint(self, words):
        assert words in (command := self.next_step("administrator"))
        return self.type("administrator", command)


@pytest.fixture
def start(folder, stack):
    if not find_tool("bwrap"):
        lacks_tool("bwrap is missing")

    def start(auto_unlock):
        server = ComposeInstallation("vault1", folder, auto_unlock)
        stack.callback(server.compose, "stop")
        server.compose("up -d")
        return server

    return start


@pytest.fixture
def server(start):
    return start(auto_unlock=True)


def test_people_who_get_only_invitations_create_a_key_and_upgrade_by_pasting_the_hints(start, folder):
    server = start(auto_unlock="AUTO_UNLOCK=true" in GUIDE)
    company = Company(folder, server)
    company.type("administrator", re.search("^sudo renclave server init .*", GUIDE, re.MULTILINE)[0])
    company.invite("alice", "bob", "carol", "payouts")
    company.follow("renclave join")
    assert "Not compared" not in company.paste_hint("ceremony start treasury --need 2 --machine")
    company.follow("renclave approve")
    company.follow("renclave unlock")
    company.type("carol", "renclave status --words")
    keystore = Account.encrypt(SECRET, "the long passphrase of payouts", iterations=2**12)
    (company.home("payouts") / "keystore.json").write_text(json.dumps(keystore))
    company.follow("wallet import")
    company.follow("rules new")
    company.follow("inbox approve")
    before = server.information()
    report = json.loads(server.run("renclave doctor --quorum treasury.quorum --json 2>/run/doctor.log"))
    checks = {check["name"]: check for check in report["checks"]}
    assert [checks[name]["result"] for name in ("level", "tls", "tokens", "audit", "state")] == ["ok"] * 5, checks
    assert "only be checked on the enclave's machine" not in checks["swap"]["finding"]

    server.build_image(another_build(folder, "renclave-enclave-server"))
    company.follow("ceremony update")
    company.follow("renclave approve")
    company.paste_hint(f"sudo {COMPOSE_COMMAND} up -d")
    wait_until("the server responds", lambda: server.get("/enclave/info", server.invitation("root"))[0] == 200, 0.1)
    for name in "alice", "bob":
        company.type(name, "renclave unlock")
    assert server.information()["key_check"] == before["key_check"]
    assert server.information()["application_hash"] != before["application_hash"]


def test_init_keeps_the_enclave_and_earlier_tokens_and_invitations_can_be_renewed_and_revoked(server):
    wait_until("it serves without TLS", lambda: ask(server.port, "GET", "/health")[0] == 200, 0.1)
    first = server.run("cat /etc/renclave/token").strip()
    enclave = json.loads(ask(server.port, "GET", "/enclave/info", None, {"Authorization": f"Bearer {first}"})[2])
    server.init(f"{UNLOCKS_ITSELF} --caller payouts")
    server.run(server.health_check)
    assert server.information()["enclave_id"] == enclave["enclave_id"]
    assert server.get("/info", server.invitation("root") | {"token": first})[0] == 200
    files = "payouts.invitation /etc/renclave/invitation /var/lib/renclave/{tokens,tls.key}"
    assert server.run(f"stat -c %u:%a {files}").split() == [f"{ADMINISTRATOR}:600", "0:600", "10002:600", "10002:600"]

    old = server.invitation("payouts")
    server.run("renclave server invite payouts --renew --role monitor")
    wait_until("the new token works", lambda: server.get("/metrics", server.invitation("payouts"))[0] == 200, 0.1)
    assert server.get("/info", old)[0] == 401
    server.run("renclave server invite payouts --revoke")
    wait_until("it has ended", lambda: server.get("/info", server.invitation("payouts"))[0] == 401, 0.1)
    server.run(f"echo 'http://127.0.0.1:{server.port}/?a=$b&c' | renclave server webhook")
    assert json.loads(server.get("/info?verbose", server.invitation("root"))[1])["installation"]["webhook"]
    assert server.information()["enclave_id"] == enclave["enclave_id"]


def test_auto_unlock_starts_only_on_a_machine_that_has_it_already_or_in_a_test(folder):
    (folder / "renclave-enclave-server").symlink_to("/bin/true")

    def starts(**settings):
        ran = subprocess.run([ROOT / "docker/scripts/start-server.sh", folder / "volume"], capture_output=True,
                             env={"PATH": f"{folder}:/usr/bin", **settings}, text=True, check=False)
        assert ran.returncode == 0 or (ran.returncode == 2 and "INSECURE_TEST=true" in ran.stderr), ran.stderr
        return ran.returncode == 0

    assert not starts(AUTO_UNLOCK="true")
    (folder / "volume/machine").mkdir()  # as an earlier release left it
    assert starts(AUTO_UNLOCK="true") and starts(AUTO_UNLOCK="false")
    assert not starts(AUTO_UNLOCK="true")
    assert starts(AUTO_UNLOCK="true", INSECURE_TEST="true")


def test_what_a_container_cannot_do_is_refused_with_the_way_out(server):
    wait_until("it serves", lambda: ask(server.port, "GET", "/health")[0] == 200, 0.1)
    init = f"renclave server init vault1 --address 127.0.0.1:{server.port}"
    server.refuses(f"{init} --auto-unlock", "Containers don't use a TPM", 2)
    server.refuses("renclave server init vault1 --no-tpm --auto-unlock", "Add --address", 2)
    server.refuses(f"{init} --no-tpm", "Set AUTO_UNLOCK=false in .env")
    server.refuses(f"{init} --no-tpm --auto-unlock", "add --insecure-test", 2)
    server.refuses(f"{init.replace('vault1', 'other')} {UNLOCKS_ITSELF}", 'already named "vault1"')
    server.init(UNLOCKS_ITSELF)
    server.init("--keep-identity --auto-unlock")
    server.refuses(f"{init} --no-tpm --auto-unlock", "add --keep-identity")
    server.refuses(f"{init} --no-tpm --replace-identity", "A lost volume", 2)
    server.refuses("renclave server forget --yes", "A lost volume")
    server.refuses("cd /etc; renclave status", "Use one of your own folders", 2)
    server.run("ln -sf /etc/renclave/invitation /var/lib/renclave/tokens")
    server.refuses("renclave server invite dave", "tokens cannot be opened")
    server.write("opt/volumes", "/var/lib/renclave gateway-files\n")
    server.refuses("renclave status", "older than this script", 2)
    server.compose("stop")
    server.refuses("renclave status", f"Start it with: sudo {COMPOSE_COMMAND} up -d", 2)
