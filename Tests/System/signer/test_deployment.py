# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""The commands of the README, the systemd unit, the compose file and the sidecar start a signer that signs."""

import contextlib
import re
import shlex
import shutil

import pytest
import yaml
from eth_account import Account
from instances import ROOT, Server, find_executables, free_port
from signer_process import Signer

UNIT = ROOT / "packaging/systemd/renclave-signer@.service"
TOKEN = "t" * 32


def of_unit():
    """Under its filter of system calls."""
    line = re.search("^ExecStart=(.*)", UNIT.read_text(), re.MULTILINE)[1]
    words = line.replace("%d", ".").replace("%i", "payouts").replace("$ARGUMENTS", "hot.wallet").split()
    return [ROOT / "scripts/test/run-filtered.py", UNIT], words, {"RENCLAVE_QUORUM": "quorum"}


def of_compose():
    text = re.sub(r"\$\{\w+:-(.*?)\}", r"\1", (ROOT / "docker/docker-compose.yml").read_text())
    service = yaml.safe_load(text)["services"]["renclave-v2-signer"]
    return [], shlex.split(service["command"]), {name: value or "" for name, value in service["environment"].items()}


def of_sidecar():
    deployment = yaml.safe_load((ROOT / "packaging/kubernetes/signer-sidecar.yaml").read_text())
    sidecar, = deployment["spec"]["template"]["spec"]["initContainers"]
    return [], sidecar["command"], {each["name"]: each.get("value", "") for each in sidecar["env"]}


@pytest.fixture(scope="module")
def files(bench):
    """All that a signer is given. It has no home, and none of the members' files."""
    folder = bench.trial.folder / "signer"
    folder.mkdir()
    bench.load({"name": "sealed", "callers": ["payouts"], "wallets": [bench.sealed("signer/hot.wallet")["wallet_id"]],
                "chain": "ethereum", "allows": ["message"]})
    shutil.copy(bench.trial.folder / "payouts.pem", folder)
    shutil.copy(bench.trial.folder / "trial.quorum", folder / "quorum")
    (folder / "token").write_text(TOKEN)
    (folder / "gateway-token").write_text("unchecked")
    return folder


@pytest.mark.parametrize("source", [of_unit, of_compose, of_sidecar])
def test_a_deployed_signer_signs(bench, files, source):
    launcher, (_, *words), settings = source()
    server = Server(source.__name__, files, {}, settings | {"RENCLAVE_URL": bench.instance.url})
    server.commands["signer"] = [*launcher, find_executables() / "renclave", *words,
                                 "--listen", f"127.0.0.1:{server.port}"]
    with contextlib.chdir(files), server.running():
        signer = Signer(None, f"{server.url}/" + ("" if "--no-token" in words else f"{TOKEN}/"))
        assert signer.result("eth_sign", signer.result("eth_accounts")[0], "hello")
        assert server.stop() == [0]


def test_the_program_of_the_readme_signs_after_one_command(share, development_ceremony):
    shared, port = share(development_ceremony, has_audit_log=False), str(free_port())
    section = (ROOT / "README.md").read_text().split("## Connect a program")[1]
    command, program = re.findall(r"```(?:sh|python)\n(.*?)```", section, re.DOTALL)[:2]
    command = command.replace(".build/release", str(find_executables())).replace(".build/trial", str(shared.folder))
    server = Server("readme", shared.folder, {"signer": [*shlex.split(command), "--listen", f"127.0.0.1:{port}"]},
                    {"RENCLAVE_URL": shared.instance.url})
    server.port = int(port)
    shared.trial.write("program.py", program.replace("8550", port))
    with server.running():
        address, signed = shared.trial.run("", "python program.py").stdout.split()
    assert Account.recover_transaction(signed) == address
