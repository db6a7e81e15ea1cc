# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""The commands of `renclave server`, and the scripts of a server's units."""

import fcntl
import json
import shutil

import pytest
from budget_trial import ASSETS, DAILY, PAYOUTS
from installation import ADMINISTRATOR, GATEWAY, Installation
from instances import ROOT, wait_until
from needs import find_tool, lacks_tool

INIT = "renclave server init one"
LOCKED = "#!/bin/sh\necho 'Failed to unseal: the TPM is in DA lockout mode' >&2; exit 1"
# What systemd 257 prints for a locked swtpm.
LOCKED_257 = """#!/bin/sh
echo 'ERROR:esys:src/tss2-esys/api/Esys_Load.c:112:Esys_Load() Esys Finish ErrorCode (0x00000921) ' >&2
echo 'Failed to unseal secret using TPM2: No locks available' >&2; exit 1"""


@pytest.fixture
def install(folder, stack):
    if not find_tool("bwrap") or not find_tool("systemd-creds"):
        lacks_tool("bwrap or systemd-creds is missing")

    def install(name):
        installation = Installation(name, folder)
        stack.callback(installation.run, "systemctl stop")
        return installation

    return install


@pytest.fixture
def one(install):
    return install("one")


def test_init_gives_a_server_with_tls_tokens_and_private_invitations(one):
    shown = one.init("--no-tpm --auto-unlock --insecure-test --member a b c d e f g h i j --caller payouts")
    assert "Anyone with root access to an approved machine can take the key on their own" in shown
    assert "or a backup has the key" in shown
    assert "ceremony start treasury --need 6 --machine one.machine\n" in shown
    member, program = one.invitation("a"), one.invitation("payouts")
    assert one.information()["attestation"] == "server"
    assert [one.get(path, member)[0] for path in ("/info", "/metrics", "/readyz")] == [200, 403, 503]
    assert [one.get(path, program)[0] for path in ("/info", "/proposals")] == [200, 403]
    assert one.get("/info", member | {"token": "rt1_0"})[0] == 401
    secrets = "a.invitation /var/lib/renclave/tls.key /etc/renclave/{identity.cred,invitation,token,server.conf}"
    assert one.run(f"stat -c %u:%a {secrets}").split() == [f"{ADMINISTRATOR}:600", f"{GATEWAY}:600", *["0:600"] * 4]
    one.run('grep -rF "$(sed -n 2p /run/renclave/identity)" /etc /var /admin', code=1)
    one.refuses(f"{INIT} --keep-identity", "Add --auto-unlock to keep that", 2)
    assert "unlocks itself" in one.run(f"{INIT} --keep-identity --auto-unlock")
    assert "members unlock" in one.run(f"{INIT} --keep-identity --no-auto-unlock")
    one.refuses(f"{INIT} --keep-identity --auto-unlock", "add --insecure-test", 2)


@pytest.mark.parametrize(("command", "words", "code"), [
    (INIT, "has no TPM 2.0", 1),
    (f"{INIT} --no-tpm --auto-unlock", "add --insecure-test", 2),
    ("renclave server init ../one --no-tpm", "The name must", 2),
    (f"{INIT} --no-tpm --address localhost:443", "--address must", 2),
    (f"{INIT} --no-tpm --address 0.0.0.0", "--address must", 2),
    (f"{INIT} --no-tpm --member a --caller a", "only once", 2),
    (f"{INIT} --no-tpm --member root", "administrator's token", 2),
    (f"{INIT} --no-tpm --address localhost --member taken", "taken.invitation already exists", 1),
    (f"{INIT} --directory new", "requires --no-tpm", 2),
    (f"{INIT} --keep-identity", "not set up as a server", 1),
    (f"setpriv --reuid {ADMINISTRATOR} {INIT} --no-tpm", "with sudo", 1),
    (f"rmdir /run/systemd/system; {INIT} --no-tpm", "systemd isn't running", 1),
    ("renclave server forget --directory missing --yes", "not a directory", 1),
])
def test_bad_input_changes_nothing(one, command, words, code):
    one.write("admin/taken.invitation", "another")
    one.refuses(command, words, code)


@pytest.mark.parametrize(("program", "words"), [
    ("#!/bin/sh\necho other", "doesn't match the original"),
    ('#!/bin/sh\n[ "$1" = encrypt ] || { echo Broken. >&2; exit 1; }', "systemd-creds failed: Broken."),
    (LOCKED, "tpm2_dictionarylockout"),
    (LOCKED_257, "tpm2_dictionarylockout"),
], ids=["other bytes", "error", "locked", "locked under systemd 257"])
def test_an_identity_that_cannot_be_decrypted_is_not_installed(one, program, words):
    one.write("opt/bin/systemd-creds", program, 0o755)
    one.refuses(f"touch /dev/tpmrm0; {INIT} --address localhost", words)


def test_a_failed_start_still_shows_the_words_and_how_to_continue(one):
    working = (one.folder / "opt/bin/systemctl").read_text()
    one.write("opt/bin/systemctl", '#!/bin/sh\n[ "$1" != start ] && [ "$1" != is-active ]', 0o755)
    shown = one.run(f"{INIT} --no-tpm --address 127.0.0.1:{one.port} --member alice", code=1)
    one.write("opt/bin/systemctl", working, 0o755)
    words, = (line.split(maxsplit=1)[1] for line in shown.splitlines() if line.startswith("Words"))
    assert "ceremony start treasury" in shown and f"run: sudo {INIT} --keep-identity" in shown
    assert words in one.run(f"{INIT} --keep-identity")
    assert one.get("/info", one.invitation("alice"))[0] == 200


def test_a_trial_that_holds_a_key_is_stopped_only_on_request_and_its_tokens_end(one, instance):
    one.run("umask 022; /opt/lib/renclave/make-token")
    token = one.run("renclave token create old --role seed --file /var/lib/renclave/tokens").strip()
    one.write("run/trial", "runs")
    one.write("etc/renclave/renclave.conf", f"EXPECTED_QUORUM_KEY={'0' * 64}")
    one.refuses(f"{INIT} --no-tpm --stop-enclave", "Remove EXPECTED_QUORUM_KEY")
    one.write("etc/renclave/renclave.conf", f"HOST_PORT={instance.port}")
    one.refuses(f"{INIT} --no-tpm", "holds a quorum key")
    one.init("--no-tpm --stop-enclave")
    assert one.get("/info", one.invitation("root") | {"token": token})[0] == 401


def test_an_identity_and_a_certificate_are_replaced_only_on_request(one):
    one.init("--no-tpm --member alice")
    first, alice = one.information()["attestation_root"], one.invitation("alice")
    one.refuses(f"{INIT} --no-tpm", "already has an identity")
    one.refuses("renclave server init two --keep-identity", 'already named "one"')
    one.run(f"{INIT} --no-tpm --replace-identity")
    second = one.information()["attestation_root"]
    assert second != first and one.get("/info", alice)[0] == 200
    assert "--renew" in one.run(f"{INIT} --keep-identity --new-certificate")
    assert one.information()["attestation_root"] == second and one.get("/info", alice)[0] == 0
    one.run("kill $(</run/renclave-host); flock /run/renclave-host true")
    one.refuses(f"{INIT} --keep-identity", "didn't report whether it holds a key")


def test_an_invitation_can_be_given_renewed_and_revoked(one):
    one.init()
    one.run("renclave server invite watch --role monitor")
    first = one.invitation("watch")
    wait_until("the token works", lambda: one.get("/metrics", first)[0] == 200, 0.1)
    one.refuses("renclave server invite watch", "add --renew")
    one.refuses("renclave server invite other --revoke", "has no token")
    one.run("renclave server invite watch --renew")
    wait_until("the new token works", lambda: one.get("/metrics", one.invitation("watch"))[0] == 200, 0.1)
    assert one.get("/metrics", first)[0] == 401
    # Its line comes first, after a byte order mark.
    one.run(r"""cd /var/lib/renclave; lines=$(tac tokens); printf '\357\273\277%s\n' "$lines" >tokens""")
    one.run("renclave server invite watch --revoke")
    wait_until("it has ended", lambda: one.get("/metrics", one.invitation("watch"))[0] == 401, 0.1)


def test_a_link_to_the_console_has_its_own_token_and_admits_that_page(one):
    one.init("--no-tpm --member alice")
    alice, invite = one.invitation("alice"), "renclave server invite alice --console https://console.example"
    enclave = one.information()["enclave_id"]
    token = one.run(invite).split("https://console.example/#invite=alice&token=")[1].split()[0]
    assert [one.get(path, alice | {"token": token})[0] for path in ("/inbox", "/info")] == [200, 403]
    assert "CONSOLE_URL=https://console.example/\0" in one.run("cat /proc/$(</run/renclave-host)/environ")
    one.refuses(invite, "add --renew")
    one.refuses(f"{invite} --role member", "can't be used with", 2)
    one.run("renclave server invite alice.console --revoke")
    wait_until("it has ended", lambda: one.get("/inbox", alice | {"token": token})[0] == 401, 0.1)
    assert one.get("/inbox", alice)[0] == 200 and one.information()["enclave_id"] == enclave


def test_the_gateway_gets_a_webhook_while_its_enclave_keeps_running(one):
    one.init()
    enclave, url = one.information()["enclave_id"], f"http://127.0.0.1:{one.port}/hook?a=1&b=2"
    environment = "cat /proc/$(</run/renclave-host)/environ"
    for bad in "localhost", r"http://localhost/?\nPEERS=x":
        one.refuses(f"printf '{bad}' | renclave server webhook", "The URL must", 2)
    assert url not in one.run(f"echo '{url}' | renclave server webhook")
    assert f"WEBHOOK_URL={url}\0" in one.run(environment)
    for options, words in [("--format irc", "must be one of"), ("--format telegram", "chat_id=ID"),
                           ("--console https://console.example", "applies only to chat notices"),
                           ("--format ntfy --console http://console.example", "--console must be")]:
        one.refuses(f"echo '{url}' | renclave server webhook {options}", words, 2)
    one.run(f"echo '{url}' | renclave server webhook --format ntfy --console https://console.example")
    assert {"WEBHOOK_FORMAT=ntfy", "CONSOLE_URL=https://console.example/"} <= set(one.run(environment).split("\0"))
    assert "Links: https://console.example/" in one.run(f"echo '{url}' | renclave server webhook --format slack")
    one.run("renclave server webhook --none")
    assert "CONSOLE_URL=https://console.example/\0" in one.run(environment)
    assert "WEBHOOK" not in one.run(environment) and one.information()["enclave_id"] == enclave


def load_rules(server, as_members):
    server.write("admin/rules.json", json.dumps({
        "format": "renclave/rules/v1", "quorum_key": server.information()["quorum_key_fingerprint"],
        "namespace": "treasury", "version": 1, "valid_until": "2100-01-01", "assets": ASSETS, "budgets": [DAILY],
        "callers": [json.loads(server.run("renclave caller create payouts 2>/run/caller.log"))], "rules": [PAYOUTS]}))
    as_members("rules approve rules.json --quorum treasury.quorum --yes")
    server.run("HOME=/admin/alice renclave rules load rules.json --quorum treasury.quorum")


def test_a_second_machine_gets_the_key_as_a_peer_and_can_leave_and_forget_it(one, install):
    def as_members(command):
        one.run(f"for name in alice bob; do HOME=/admin/$name renclave {command}; done")

    def propose(command):
        words = json.loads(one.run(f"renclave ceremony {command} --json 2>/run/ceremony.log"))["words"]
        as_members(f"approve treasury.quorum --words '{words}'")

    two = install("two")
    one.init("--no-tpm --member alice bob")
    two.init()
    for file in *two.home.glob("two.*"), ROOT / "Tests/Vectors/files/10/vault1.peer":
        shutil.copy(file, one.home)
    as_members("join treasury --invitation $name.invitation --no-passphrase")
    propose("start treasury --need 2 --machine one.machine alice.pub bob.pub")
    as_members("unlock treasury.quorum")
    load_rules(one, as_members)
    peers = "renclave server peers --quorum treasury.quorum"
    one.refuses(f"{peers} vault1.peer", 'no approved machine named "vault1"')
    one.refuses(f"{peers} two.machine", "not a peer file")
    one.refuses(f"{peers} two.peer two.peer", "the same name")
    propose("machines treasury.quorum --add two.machine")
    as_members("drill treasury.quorum || true")  # it fails until enough members have responded
    for name in "one.peer", "treasury.quorum":
        shutil.copy(one.home / name, two.home)
    for each in one, two:
        each.run(f"{peers} one.peer two.peer")
    wait_until("the key arrives", lambda: two.information().get("key_check") == one.information()["key_check"], 0.2)
    for each in one, two:
        wait_until("it is ready", lambda each=each: each.get("/readyz", each.invitation("root"))[0] == 200, 0.2)
        each.run("renclave doctor --quorum treasury.quorum")

    for each in one, two:
        each.run("renclave server peers --none")
    assert one.get("/info", one.invitation("root") | {"token": two.run("cat /var/lib/renclave/peer.token")})[0] == 401
    two.refuses("renclave server forget --yes", "holds a quorum key")
    assert "stored" in two.information()["machine"]
    assert "Erased" in two.run("renclave server forget --yes --stop-enclave")
    assert "key_check" not in two.information() and "stored" not in two.information()["machine"]


def test_with_a_directory_init_writes_only_two_files_and_needs_no_root(one):
    command = f"setpriv --reuid {ADMINISTRATOR} {INIT} --no-tpm --directory ."
    assert "root access to an approved machine" in one.run(f"chown {ADMINISTRATOR} .; umask 022; {command}")
    assert one.run("stat -c %n:%a *").split() == ["one.identity:600", "one.machine:644"]
    one.refuses(command, "one.identity already exists")
    before = one.run("cat one.machine")
    assert one.run(f"{command} --replace-identity &>/dev/null; cat one.machine") != before


def test_with_a_directory_forget_erases_only_a_state_that_no_enclave_uses(one):
    one.write("admin/state", "stored")
    one.refuses("renclave server forget --directory .", "add --yes", 2)
    with (one.home / "state").open() as state:
        fcntl.flock(state, fcntl.LOCK_EX)
        one.refuses("renclave server forget --directory . --yes", "is still using")
    assert "Erased" in one.run("renclave server forget --directory . --yes; [ ! -e state ]")
    assert "has no state" in one.run("renclave server forget --directory . --yes")


def test_a_rotation_renames_only_the_log_and_only_if_it_has_entries(one):
    for name in "log", "log.freeze", "log.inbox":
        one.write(f"admin/{name}", name)
    one.run("export AUDIT_FILE=log; /opt/lib/renclave/rotate-log; touch log; /opt/lib/renclave/rotate-log")
    assert [path.read_text() for path in sorted(one.home.iterdir())] == ["", "log", "log.freeze", "log.inbox"]


@pytest.mark.parametrize(("status", "program", "words", "code"), [
    (243, LOCKED, "tpm2_dictionarylockout", 1),
    (243, LOCKED_257, "tpm2_dictionarylockout", 1),
    (243, "#!/bin/sh\nexit 1", "--replace-identity", 1),
    (243, "#!/bin/sh\necho secret", "has started", 0),
    (77, LOCKED, "", 0),
], ids=["locked", "locked under systemd 257", "foreign", "open again", "another failure"])
def test_a_failed_enclave_is_started_again_only_when_its_identity_opens(one, status, program, words, code):
    one.write("opt/bin/systemctl", f"#!/bin/sh\ncase $1 in show) echo {status};; start) touch started;; esac", 0o755)
    one.write("opt/bin/systemd-creds", program, 0o755)
    shown = one.run("RUNTIME_DIRECTORY=/run /opt/lib/renclave/wait-for-identity", code)
    assert words in shown and "secret" not in shown
    assert (one.home / "started").exists() == (words == "has started")
