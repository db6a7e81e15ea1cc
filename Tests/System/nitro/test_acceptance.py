# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""The archive's acceptance script, as far as QEMU can run it. It opens vsock, so it runs only inside a guest."""

import json
import re

import pytest
from instances import ROOT
from needs import lacks_tool
from nitro_machine import GLIBC, signing_image
from nitro_parent import Parent

SCRIPT = "/usr/local/lib/renclave/nitro-acceptance"
ACCEPT = f"{SCRIPT} /image /policy /report"
REAL = {"EnclaveName": "renclave", "EnclaveID": "i-0123456789abcdef0-enc0123456789abcdef", "State": "RUNNING"}
TRACES = "find /etc/renclave /var -type f -exec sha256sum {} +; ls /run /run/systemd/system | grep acceptance"


@pytest.fixture(scope="module")
def installed(shared_folder):
    """A parent after the page's commands that follow the unpacking."""
    if not GLIBC.exists():
        lacks_tool("micromamba is missing, which fetches Python 3.9")
    commands = re.search(r"sudo tar .*\n([^`]+)", (ROOT / "docs/operating/nitro.md").read_text())[1]
    with Parent(shared_folder, *signing_image(shared_folder)).running() as parent:
        status, said = parent.run("set -e; " + commands.replace("sudo ", ""))
        assert status == 0, said
        yield parent


@pytest.fixture
def parent(installed):
    installed.cli.reset()
    installed.run("rm -f /report")
    return installed


def checks(report, result):
    return re.findall(rf"(?m)^{result} +(\w+)", report)


def test_it_passes_all_that_needs_no_hardware_claims_no_more_and_touches_nothing_else(parent, stack):
    parent.cli.others = [REAL]
    parent.run("echo PEERS=no-gateway-starts-with-this >>/etc/renclave/renclave.conf")
    stack.callback(parent.run, "sed -i '$d' /etc/renclave/renclave.conf")
    before = parent.run(TRACES)
    status, report = parent.run(ACCEPT)
    print(report)
    assert status == 3 and parent.run("cat /report") == (0, report)
    assert checks(report, "not tried") == ["system", "allocator", "image", "boot", "hardware", "deadlock", "debug"]
    assert checks(report, "passed") == ["installation", "unit", "vsock", "sandbox", "document", "key", "large", "load",
                                        "audit", "restart", "removal"]
    assert re.findall(r"\w{32,}", report) == [json.loads(parent.cli.policy.read_text())["measurements"][0]["pcr0"]]
    assert [call[1:] for call in parent.cli.calls if call[0] == "terminate-enclave"] == 2 * [["--enclave-id", "own"]]
    assert parent.run(TRACES) == before


def test_a_failure_is_reported_without_secrets_and_so_is_what_it_kept_from_being_tried(parent):
    private = f"{REAL['EnclaveID']} arn:aws:iam::123456789012:role/renclave $(cat /etc/renclave/token)"
    parent.cli.answers["run-enclave"] = f"echo E27 {private} >&2; exit 27"
    other = {"CheckCRC": True, "Measurements": dict.fromkeys(["PCR0", "PCR1", "PCR2"], "11" * 48)}
    parent.cli.answers["describe-eif"] = f"echo '{json.dumps(other)}'"
    status, report = parent.run(ACCEPT)
    assert status == 1 and checks(report, "FAILED") == ["image", "boot"], report
    assert "the policy is for a different image" in report
    assert "nitro-cli run-enclave: E27 [removed] [removed] [removed]\n" in report
    assert checks(report, "passed") == ["installation", "removal"] and report.count('the check "boot" failed') == 12


def refuses(parent, words, command=ACCEPT):
    status, said = parent.run(command)
    assert status == 2 and words in said, said
    assert all(call == ["describe-enclaves"] for call in parent.cli.calls)


@pytest.mark.parametrize(("listing", "words"), [
    (f"echo '{json.dumps([REAL])}'", "may hold a real key"),
    ("echo []; echo Failed connections: 1 >&2", "may not list all enclaves"),
    ("echo E19 >&2; exit 19", "describe-enclaves: E19")], ids=["one runs", "one does not answer", "no list"])
def test_it_starts_nothing_unless_it_knows_that_no_enclave_runs(parent, listing, words):
    parent.cli.answers["describe-enclaves"] = listing
    refuses(parent, words)


def test_it_starts_nothing_beside_the_installations_gateway(parent, stack):
    stack.callback(parent.run, "systemctl stop renclave-host")
    assert parent.run("systemctl start renclave-host") == (0, "")
    refuses(parent, "renclave-host.service is running")


@pytest.mark.parametrize(("arguments", "words"), [
    ("/image /image /report", "has no measurements"), ("/image /policy /policy", "File exists")])
def test_it_starts_nothing_with_wrong_files(parent, arguments, words):
    refuses(parent, words, f"{SCRIPT} {arguments}")
