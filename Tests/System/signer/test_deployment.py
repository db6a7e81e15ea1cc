# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""The trial's commands, the systemd unit, the compose file and the sidecar start a signer that signs. The last
three give its journal a place."""

import contextlib
import os
import re
import shlex
import shutil

import pytest
import yaml
from eth_account import Account
from instances import ROOT, Server, find_executables, free_port
from signer_process import Signer

UNIT = ROOT / "packaging/systemd/renclave-signer@.service"
# Tests/System/deposits/test_people.py has those of deposits.
ALERTS = (ROOT / "packaging/monitoring/alerts.yml").read_text().split("- name: renclave-deposits")[0]
TOKEN = "t" * 32


def of_unit(files):
    """Under its filter of system calls. As with DynamicUser, it is not root, and its state directory is a link."""
    text = UNIT.read_text().replace("%d", ".").replace("%i", "payouts").replace("%S", f"{files}/lib")
    words = re.search("(?m)^ExecStart=(.*)", text)[1].replace("$ARGUMENTS", "hot.wallet").split()
    state = re.search("(?m)^StateDirectory=(.*)", text)[1]
    (files / "private" / state).mkdir(0o700, parents=True)
    (files / "lib" / state).parent.mkdir(parents=True)
    (files / "lib" / state).symlink_to(files / "private" / state)
    user = ["unshare", "--map-user=61184", "--map-group=61184"] if os.geteuid() == 0 else []
    settings = dict(re.findall(r"(?m)^Environment=(\w+)=(.*)", text)) | {"RENCLAVE_QUORUM": "quorum"}
    return [*user, ROOT / "scripts/test/run-filtered.py", UNIT], words, settings, files / "private" / state


def of_compose(files):
    text = re.sub(r"\$\{\w+:-(.*?)\}", r"\1", (ROOT / "docker/docker-compose.yml").read_text())
    service = yaml.safe_load(text)["services"]["renclave-v2-signer"]
    (_, mount), = [each.split(":") for each in service["volumes"]]
    settings = {name: (value or "").replace(mount, str(files)) for name, value in service["environment"].items()}
    return [], shlex.split(service["command"]), settings, files / "journal"


def of_sidecar(files):
    claim, deployment = yaml.safe_load_all((ROOT / "packaging/kubernetes/signer-sidecar.yaml").read_text())
    pod = deployment["spec"]["template"]["spec"]
    sidecar, = pod["initContainers"]
    assert (deployment["spec"]["replicas"], deployment["spec"]["strategy"]["type"]) == (1, "Recreate")
    volume, = [each["name"] for each in pod["volumes"]
               if each.get("persistentVolumeClaim") == {"claimName": claim["metadata"]["name"]}]
    mount, = [each["mountPath"] for each in sidecar["volumeMounts"] if each["name"] == volume]
    (files / "claim").mkdir()
    settings = {each["name"]: each.get("value", "").replace(mount, f"{files}/claim") for each in sidecar["env"]}
    return [], sidecar["command"], settings, files / "claim/journal"


@pytest.fixture(scope="module")
def files(bench):
    """All that a signer is given. It has no home, and none of the members' files."""
    folder = bench.trial.folder / "signer"
    folder.mkdir()
    sealed = {"callers": ["payouts"], "wallets": [bench.sealed("signer/hot.wallet")["wallet_id"]], "chain": "ethereum"}
    bench.load({"name": "sealed", "allows": ["message"]} | sealed,
               {"name": "sealed payments", "max_value": "1", "max_fee": str(10**17)} | sealed)
    shutil.copy(bench.trial.folder / "payouts.pem", folder)
    shutil.copy(bench.trial.folder / "trial.quorum", folder / "quorum")
    (folder / "token").write_text(TOKEN)
    (folder / "gateway-token").write_text("unchecked")
    return folder


@pytest.mark.parametrize("source", [of_unit, of_compose, of_sidecar])
def test_a_deployed_signer_signs_and_keeps_its_journal_on_the_volume(bench, files, node, source):
    launcher, (_, *words), settings, journal = source(files)
    server = Server(source.__name__, files, {},
                    settings | {"RENCLAVE_URL": bench.instance.url, "RENCLAVE_NODE": node.url})
    server.commands["signer"] = [*launcher, find_executables() / "renclave", *words,
                                 "--listen", f"127.0.0.1:{server.port}"]
    with contextlib.chdir(files), server.running():
        signer = Signer(None, f"{server.url}/" + ("" if "--no-token" in words else f"{TOKEN}/"))
        address = signer.result("eth_accounts")[0]
        assert signer.result("eth_sign", address, "hello")
        node.fund(address)
        assert signer.result("eth_sendTransaction", {"from": address, "to": node.eth.accounts[1], "value": "0x1"})
        assert server.stop() == [0]
    assert (journal / "payments.sqlite").stat().st_size > 0


def test_a_new_signer_serves_every_series_of_its_alerts(sender):
    lines = sender.ask("metrics")[1].splitlines()
    selectors = re.findall(r"(renclave_signer_\w+)(?:\{(.*?)\})?", ALERTS)
    # It has series only with --low-balance, which books/test_deposits.py sets.
    selectors.remove(("renclave_signer_balance_low", ""))
    # This one needs --tls-cert.
    selectors.remove(("renclave_signer_certificate_expiry_timestamp_seconds", ""))
    for name, labels in selectors:
        assert any(re.match(rf"{name}\b", line) and labels in line for line in lines), f"{name} {labels} has no series"


def test_the_program_of_the_trial_signs_after_one_command(share, development_ceremony):
    shared, port = share(development_ceremony, has_audit_log=False), str(free_port())
    section = (ROOT / "docs/start/trial.md").read_text().split("## Connect a program")[1]
    command, program = re.findall(r"```(?:sh|python)\n(.*?)```", section, re.DOTALL)[:2]
    command = command.replace(".build/debug", str(find_executables())).replace(".build/trial", str(shared.folder))
    server = Server("readme", shared.folder, {"signer": [*shlex.split(command), "--listen", f"127.0.0.1:{port}"]},
                    {"RENCLAVE_URL": shared.instance.url})
    server.port = int(port)
    shared.write("program.py", program.replace("8550", port))
    with server.running():
        address, signed = shared.run("", "python program.py").stdout.split()
    assert Account.recover_transaction(signed) == address
