# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""renclave doctor, on each of its points.

The server's own files are shown to the tool in a mount namespace. `make test-server` has the real ones.
"""

import base64
import contextlib
import ctypes
import datetime
import json
import re
import struct
import subprocess
import time

import pytest
from budget_trial import ASSETS, DAILY, PAYOUTS
from calls import LARGE, SMALL
from instances import ROOT, ask, wait_until
from invited import Invited, invitation, protect
from json_servers import HostileGateway, JSONServer
from member_keys import member_signature
from needs import lacks_tool
from people import FILE
from server_company import ServerCompany

WITH_TPM, WITHOUT_TPM = "93a894094874449090caf2fc93cab553", "5a1c6a86df9d4096b1d5a65e0862f19a"
IDENTITY = "etc/renclave/identity.cred"
SWAP_LIMIT = "sys/fs/cgroup/system.slice/renclave-enclave.service/memory.swap.max"
NO_SWAP = "Filename Type Size Used Priority\n"
SWAP = {"proc/swaps": NO_SWAP + "/dev/sda2 partition 1000 0 -2\n"}


class Report:
    """What the command says, after the checks that hold for every report."""

    def __init__(self, user, *options, **variables):
        ran = user.run("doctor", "--json", *options, code=None, **variables)
        assert ran.stdout, ran.stderr
        report = json.loads(ran.stdout)
        self.checks = {check["name"]: check for check in report["checks"]}
        unverified = self.points("unchecked") & {"level", "rules", "limits"}
        assert ran.returncode == bool(self.points("failure") or unverified)
        assert report["fit"] is (False if self.points("failure") else None if self.points("unchecked") else True)
        for check in report["checks"]:
            assert (check["cure"] is None) == (check["result"] in ("ok", "not_applicable")), check

    def points(self, result):
        return {name for name, check in self.checks.items() if check["result"] == result}

    def says(self, point, result, words=""):
        check = self.checks[point]
        assert check["result"] == result, check
        assert words in f"{check['finding']} {check['cure']}", check
        return self


@pytest.fixture(scope="module")
def server(server_homes, shared_folder):
    with contextlib.ExitStack() as stack:
        yield ServerCompany(server_homes(shared_folder), stack)


@pytest.fixture
def user(folder):
    return Invited(folder / "user")


@pytest.fixture
def proxy(server, stack):
    return stack.enter_context(HostileGateway(server.first).running())


def change(proxy, path, part, **fields):
    proxy.changes[path] = lambda answer: answer | {part: answer[part] | fields}


def credential(kind):
    return base64.encodebytes(bytes.fromhex(kind) + bytes(200)).decode()


def in_namespace(script):
    if subprocess.run(["unshare", "--mount", "true"], check=False).returncode:
        lacks_tool("mount namespaces are not permitted")
    return ["unshare", "--mount", "--propagation", "private", "sh", "-ec", f'{script}; exec "$@"', "sh"]


def put_on_server(user, instance, files):
    """Let the user see the files of this instance's server."""
    root = user.home / "root"
    usual = {"etc/renclave/machine": instance.machine_file.read_text(), IDENTITY: credential(WITH_TPM),
             "etc/renclave/invitation": json.dumps(invitation(instance.url)), "proc/swaps": NO_SWAP,
             SWAP_LIMIT: "0\n", "sys/power/resume": "0:0\n", "run/renclave-identity/problem": None}
    for name, text in (usual | files).items():
        (root / name).parent.mkdir(parents=True, exist_ok=True)
        if text is not None:
            (root / name).write_text(text)
    user.launcher = in_namespace(f"for each in proc/swaps sys run etc; do mount -n --bind {root}/$each /$each; done")
    return user


def test_a_whole_installation_passes_and_nothing_is_changed(servers, folder):
    company = servers()
    alice, first = company.alice, company.first
    (alice.home / "rules.json").write_text(json.dumps({
        "format": "renclave/rules/v1", "quorum_key": company.members.quorum_key, "namespace": "treasury", "version": 1,
        "valid_until": "2100-01-01", "callers": company.members.callers, "assets": ASSETS, "budgets": [DAILY],
        "rules": [PAYOUTS]}))
    for person in alice, company.bob:
        person.run(first, "rules", "approve", alice.home / "rules.json", "--quorum", FILE, "--yes")
    alice.run(first, "rules", "load", "rules.json", "--quorum", FILE)
    invited, user = protect(first, folder), Invited(folder / "user")
    first.restart("gateway")
    user.take(invited | {"token": "i0-member"}, "treasury", "--quorum", alice.file)
    for person, result in zip(company.people, ["failure", "failure", "warning"]):
        Report(user).says("drill", result, person.name)
        person.run(None, "drill", alice.file, code=None)

    def files():
        return {path: path.read_bytes() for path in [*user.home.rglob("*"), alice.file, folder / "i0.jsonl"]
                if path.is_file()}

    before, report = files(), Report(user)
    assert report.points("ok") >= {"ready", "level", "tokens", "audit", "state", "rules", "limits", "grant", "drill"}
    assert (report.points("unchecked"), report.points("failure")) == ({"tpm", "swap"}, set())
    report.says("level", "ok", "can take the key on their own")
    report.says("tls", "ok", "valid until")  # for 30 days
    assert [report.checks[name]["reported"] for name in ("level", "tokens", "audit")] == [False, False, True]
    page = user.run("doctor").stdout
    assert "Not checked: tpm, swap." in page
    assert "Ready for real money" not in page
    assert files() == before
    Report(user, RENCLAVE_TOKEN="i0-monitor").says("level", "unchecked", "role").says("limits", "ok")
    assert "NOT VERIFIED for real money: level." in user.run("doctor", code=1, RENCLAVE_TOKEN="i0-monitor").stderr
    user.run("doctor", "--allow-unverified", RENCLAVE_TOKEN="i0-monitor")
    Report(user, RENCLAVE_TOKEN="i0-seed").says("limits", "ok")
    Report(user, RENCLAVE_TOKEN="revoked").says("ready", "failure", "doesn't recognize this access token")
    assert "Ready for real money" in put_on_server(user, first, {}).run("doctor").stdout


def drill_answer(person, share, days_ago):
    """As docs/internals/formats.md describes it."""
    moment = int(time.time() - days_ago * 86_400) * 1000
    signed = b"renclave/drill/v1\0" + bytes(share["share_hash"]) + struct.pack("<Q", moment)
    return {"member_alias": person.name, "time_ms": moment, "signature": member_signature(person.key, signed).hex()}


def test_a_drill_counts_for_90_days_and_not_from_the_future(user, server):
    file = json.loads(server.alice.file.read_text())
    file["drills"] = [*map(drill_answer, server.people, file["genesis"]["encrypted_shares"], [89, 91, -2])]
    (user.home / FILE).write_text(json.dumps(file))
    Report(user, "--url", server.first.url, "--quorum", FILE).says("drill", "failure", 'Ask "bob", "carol" to')


def test_a_trial_is_unfit_and_nothing_is_ok_without_a_gateway(user, trial):
    with trial.new_instance("bare").running() as bare:
        report = Report(user, "--url", bare.url).says("ready", "failure", "locked").says("level", "failure", "trial")
        report.says("tokens", "failure", "API_TOKENS_FILE").says("audit", "failure", "AUDIT_FILE")
        report.says("tls", "ok", "loopback").says("webhook", "warning").says("disk", "unchecked")
        assert report.points("not_applicable") == {"tpm", "swap", "state"}
        page = user.run("doctor", "--url", bare.url, code=1).stdout
        assert "NOT READY for real money: ready, level, tokens, audit." in page
        assert "installation" not in json.loads(ask(bare.port, "GET", "/info")[2])
    report = Report(user, "--url", bare.url).says("ready", "failure", "cannot be reached")
    assert report.points("unchecked") == set(report.checks) - {"ready"}


def test_the_settings_of_the_nitro_guide_fail_nothing_but_the_level_that_needs_aws(user, members, instance, folder):
    assert "renclave/make-token" in (ROOT / "docs/operating/nitro.md").read_text()
    parent = folder / "parent"
    subprocess.run([ROOT / "packaging/systemd/make-token"], env={"DESTDIR": parent, "PATH": "/usr/bin"}, check=True)
    (parent / "var/log/renclave").mkdir(parents=True)
    files = ROOT / "packaging/renclave.conf", parent / "etc/renclave/lock.conf"
    settings = re.findall(r"(?m)^(\w+)=(.*)", "".join(file.read_text() for file in files))
    members.load(instance, SMALL | {"max_value": "0"})
    instance.restart("gateway", **{name: re.sub("^/", f"{parent}/", value) for name, value in settings})
    report = Report(user, "--url", instance.url, RENCLAVE_TOKEN_FILE=parent / "etc/renclave/token")
    assert report.points("failure") == {"level"} and report.points("ok") >= {"ready", "tls", "tokens", "audit"}


def test_a_gateway_cannot_make_a_trial_look_like_production(user, server, instance, stack):
    proxy = stack.enter_context(HostileGateway(instance).running())
    for level, result in ("nitro", "not_applicable"), ("server", "unchecked"):
        claims = {"mode": "production", "attestation": level, "quorum_key_fingerprint": server.members.quorum_key}
        proxy.changes["/enclave/info"] = lambda answer, claims=claims: answer | claims
        Report(user, "--url", proxy.url).says("level", "unchecked", "--quorum").says("tpm", result)
    Report(user, "--url", proxy.url, "--quorum", server.alice.file).says("level", "failure", "any of the machines")


@pytest.mark.parametrize(("files", "point", "result", "words"), [
    ({}, "tpm", "ok", "with the TPM"), ({IDENTITY: credential(WITHOUT_TPM)}, "tpm", "warning", "--replace-identity"),
    ({IDENTITY: None}, "tpm", "unchecked", "sudo"), ({IDENTITY: "cut"}, "tpm", "unchecked", "doesn't recognize"),
    ({"run/renclave-identity/problem": "The TPM is locked.\nWait.\n"}, "tpm", "failure", "is locked. Wait."),
    ({}, "swap", "ok", "has no swap"), (SWAP, "swap", "ok", "Swap is disabled"),
    (SWAP | {SWAP_LIMIT: "max\n"}, "swap", "failure", "swapoff"), (SWAP | {SWAP_LIMIT: None}, "swap", "warning", ""),
    (SWAP | {"sys/power/resume": "8:2\n"}, "swap", "warning", "hibernate")])
def test_root_on_the_server_sees_tpm_and_swap_without_any_option(user, server, files, point, result, words):
    Report(put_on_server(user, server.first, files)).says(point, result, words)


def test_a_key_on_a_disk_without_a_tpm_is_a_failure(user, server, proxy):
    change(proxy, "/enclave/info", "machine", auto_unlock=True)
    put_on_server(user, server.first, {IDENTITY: credential(WITHOUT_TPM)})
    Report(user, "--url", proxy.url).says("tpm", "failure", "can recover the quorum key")
    put_on_server(user, server.first, {"etc/renclave/machine": "A container's host has none."})
    Report(user, "--url", proxy.url, "--local").says("tpm", "failure", "can recover the quorum key")


def test_the_files_of_one_server_say_nothing_about_another(user, server):
    put_on_server(user, server.first, {"etc/renclave/machine": (server.folder / "i1.server/i1.machine").read_text()})
    Report(user).says("tpm", "unchecked").says("swap", "unchecked", "--local")
    Report(user, "--local").says("tpm", "unchecked", "MACHINE_IDENTITY_FILE").says("swap", "ok")


def test_the_clock_is_compared_and_the_kernel_is_asked(user, proxy):
    times = ctypes.create_string_buffer(256)
    assert ctypes.CDLL(None).ntp_gettime(times) >= 0
    is_kept = struct.unpack_from("lll", times)[2] < 16_000_000
    Report(user, "--url", proxy.url).says("clock", "ok" if is_kept else "warning", "time service")
    for skew, result in (59, "warning"), (600, "failure"), (-600, "failure"):
        change(proxy, "/info?verbose", "installation", time_ms=int(time.time() + skew) * 1000)
        Report(user, "--url", proxy.url).says("clock", result, "differ")


def test_from_another_machine_plain_http_fails_and_the_clocks_agree(user, proxy):
    # The tool does not know this short form of the loopback address.
    report = Report(user, "--url", proxy.url.replace("127.0.0.1", "127.1"))
    report.says("tls", "failure", "unencrypted").says("clock", "ok", "agrees")


@pytest.mark.parametrize(("fields", "point", "result"), [
    ({"loopback_only": False}, "tls", "failure"), ({"certificate_valid_until_ms": 1}, "tls", "failure"),
    ({"certificate_valid_until_ms": 2**63 - 1}, "tls", "ok"), ({"client_certificates": True}, "tokens", "warning"),
    ({"audit_free_bytes": 2**30}, "disk", "ok"), ({"audit_free_bytes": 2**30 - 1}, "disk", "warning"),
    ({"time_ms": 2**63 - 1}, "clock", "failure"), ({"time_ms": None}, "audit", "unchecked")])
def test_what_the_gateway_reports_is_judged(user, proxy, fields, point, result):
    change(proxy, "/info?verbose", "installation", **fields)
    Report(user, "--url", proxy.url).says(point, result)


@pytest.mark.parametrize(("fields", "result", "words"), [
    ({"writable": False}, "failure", "STATE_DIRECTORY"), ({"problem": "It is cut."}, "failure", "It is cut."),
    ({"awaits_floor": True}, "failure", "peer"), ({"stored": None}, "warning", "hasn't stored any state yet")])
def test_a_problem_of_the_stored_state_is_shown(user, proxy, fields, result, words):
    change(proxy, "/enclave/info", "machine", **fields)
    Report(user, "--url", proxy.url).says("state", result, words)


def test_a_full_disk_fails_with_its_audit_log(user, trial, folder):
    (folder / "disk").mkdir()
    instance = trial.new_instance("full", AUDIT_FILE=str(folder / "disk/audit.jsonl"))
    instance.commands["gateway"][:0] = in_namespace(f"mount -n -t tmpfs -o size=3500k tmpfs {folder}/disk")
    with instance.running():
        Report(user, "--url", instance.url).says("disk", "failure", "3 MiB").says("audit", "failure", "can't write")


def test_a_webhook_is_ok_only_after_it_took_an_event(user, members, instance, stack):
    receiver = stack.enter_context(JSONServer().running())
    receiver.answer = lambda *_: (500, b"")
    members.load(instance, LARGE)
    instance.restart("gateway", WEBHOOK_URL=receiver.url)
    Report(user, "--url", instance.url).says("webhook", "unchecked", "no event")
    members.company.run(instance.url, "renclave freeze --as alice --yes")
    for status, result in (500, "failure"), (200, "ok"):
        receiver.answer = lambda *_, status=status: (status, b"")
        wait_until(result, lambda result=result: "webhook" in Report(user, "--url", instance.url).points(result), 0.2)
    Report(user, "--url", instance.url).says("rules", "failure", "frozen").says("webhook", "ok", "format: standard")


def test_rules_must_exist_last_and_have_limits(user, members, instance, trial, stack):
    def report(url=instance.url):
        return Report(user, "--url", url, "--quorum", trial.folder / "trial.quorum")

    report().says("rules", "failure", "no rules").says("limits", "unchecked").says("grant", "not_applicable")
    soon = datetime.datetime.now(datetime.UTC) + datetime.timedelta(days=3)
    members.load(instance, SMALL, valid_until=str(soon.date()))
    report().says("rules", "warning", "rules expire at").says("limits", "failure", '"small"')
    members.load(instance, SMALL | {"max_value": "0"})
    report().says("rules", "ok").says("limits", "warning", "fees")
    members.load(instance, PAYOUTS, assets=ASSETS, budgets=[DAILY])
    report().says("limits", "ok").says("grant", "failure", "budget grant")
    proxy = stack.enter_context(HostileGateway(instance).running())
    proxy.changes["/rules"] = lambda answer: answer | {"document": answer["document"].replace("2100-", "2020-")}
    report(proxy.url).says("rules", "failure", "Not enough").says("limits", "unchecked")
    Report(user, "--url", proxy.url).says("rules", "failure", "expired")
