# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""`renclave sandbox`, for a user whose own settings must never be used."""

import json
import os
import pathlib
import re
import shutil
import signal
import socket

import pytest
from instances import LONG_PATIENCE, PATIENCE, find_executables, wait_until
from page_reader import PageReader
from sandbox import Sandbox, processes_of, run_in_sandbox, running_tool, user_environment

STRANGER = "0x52908400098527886E0F7030069857D2E4169EE7"


def refusal(folder, *arguments, **settings):
    with running_tool(folder, *arguments, **settings) as process:
        errors = process.communicate(timeout=PATIENCE)[1]
    assert process.returncode in (1, 2)
    return errors


def test_printed_commands_pay_in_the_sandbox_and_never_reach_anything_else(folder):
    with Sandbox.running(folder) as sandbox:
        curl, send, *_ = re.findall(r"^  (.*)", sandbox.page, re.MULTILINE)
        assert json.loads(sandbox.paste(curl).stdout)["state"] in ("sent", "mined")
        said = sandbox.paste(send).stderr
        assert said.startswith("SANDBOX") and re.search("ignores your .*RENCLAVE_SIGNER", said)
        said = sandbox.paste(f"RENCLAVE_SIGNER={sandbox.signer} {sandbox.prefix} wallet list").stderr
        assert "RENCLAVE_SIGNER" not in said and "trial" not in said
        sandbox.paste(rf"printf 'id,to,amount\nL-1,{STRANGER},1 USDC\nL-2,Succeeds,2 ETH' | "
                      f"{sandbox.prefix} send --file - --yes")
        refused = sandbox.call("payments", {"id": "X", "to": STRANGER, "amount": "200001 USDC"})
        assert refused["reason"] == "over_budget" and '"ceiling USDC" has 200,000 USDC left' in refused["error"]
        ran = sandbox.renclave("send 200001 USDC --to Succeeds --id Y --yes", status=1)
        assert 'more than the whole budget "ceiling USDC"' in ran.stdout + ran.stderr

        waiting = sandbox.renclave("send 1 USDC --to NeedsApproval --id T-3 --yes --timeout 0", status=1)
        sandbox.paste(re.search(r"run (\S+ \S+ payments cancel T-3)", waiting.stderr)[1] + " --yes")
        assert sandbox.call("payments/T-3")["state"] == "cancelled"

        for words in ("balance --node base=http://127.0.0.1:1", "status --url=http://127.0.0.1:1",
                      "payments --signer http://127.0.0.1:1/", "status http://127.0.0.1:1", "network status"):
            assert "sandbox" in sandbox.renclave(words, status=2).stderr
        sandbox.renclave("sandbox approve T-1", status=1)
        assert "doesn't take --as" in sandbox.renclave("status --as alice", status=2).stderr
        assert [str(each) for each in folder.iterdir()] == [sandbox.path]
    assert sandbox.process.returncode == 0
    assert "no sandbox running there" in sandbox.paste(send, status=1).stderr
    assert "no sandbox running there" in refusal(folder, "status", RENCLAVE_SANDBOX="")


def test_hints_name_the_members_in_turn_so_that_pasting_them_approves_a_payment(folder):
    with Sandbox.running(folder) as sandbox:
        send = "send 1 USDC --to NeedsApproval --id T-1 --yes"
        for _ in range(2):
            ran = sandbox.renclave(f"{send} --timeout 0", status=1)
            sandbox.paste(re.search(r"\S+ \S+ inbox approve --as \w+ \w+", ran.stdout + ran.stderr)[0] + " --yes")
        sandbox.renclave(send)
        hint = sandbox.renclave("freeze --as carol --yes").stderr.rpartition("run: ")[2].strip()
        assert "1 of 2" in sandbox.paste(f"{hint} --yes").stdout


def test_a_deposit_address_is_swept_by_command_while_no_backend_has_asked_for_deposits(folder):
    printed = run_in_sandbox(folder, """
        renclave sandbox fund "$(renclave wallet address --type deposit --data 42 --chain ethereum)" 100 USDC
        renclave sweep USDC --data 42 --to hot --gas-from hot
        renclave audit reconcile
        renclave balance
        curl "${RENCLAVE_SIGNER}events"
    """)
    assert "1,000,100 USDC" in printed and '"payment.' in printed and '"deposit.' not in printed


@pytest.mark.parametrize("page", ["sandbox", "first-rules"])
def test_a_start_page_runs_in_a_sandbox(folder, page):
    shell = [find_executables() / "renclave", "sandbox", "--", "bash"]
    PageReader(folder, user_environment(folder), shell).follow(f"start/{page}")


def test_a_command_returns_its_status_and_loses_its_background_processes_while_another_sandbox_runs(folder):
    with Sandbox.running(folder) as other:
        tool = find_executables() / "renclave"
        other.call("payments", {"id": "T-1", "to": "NeedsApproval", "amount": "1 USDC"})
        ran = other.paste(f"""{other.prefix} sandbox -- sh -ec '
            renclave send 25 USDC --to Succeeds --id T-1 --yes >&2
            env -u RENCLAVE_SANDBOX renclave sandbox approve T-1 || true
            setsid tail -f /dev/null & echo $!; exit 7'""", status=7)
        assert "Several sandboxes" in ran.stderr and not pathlib.Path("/proc", ran.stdout.strip()).exists()
        other.paste(f"{tool} sandbox reject T-1")
        wait_until("it is rejected", lambda: other.call("payments/T-1")["state"] == "rejected")


@pytest.mark.parametrize("send, number, status", [(os.kill, signal.SIGTERM, 143), (os.killpg, signal.SIGKILL, -9)],
                         ids=["SIGTERM", "SIGKILL"])
def test_a_signal_ends_the_command_and_leaves_nothing_behind(folder, send, number, status):
    with running_tool(folder, "sandbox", "--", "sh", "-c", "tail -f /dev/null & echo; wait") as process:
        assert process.stdout.readline() and processes_of(folder)
        send(process.pid, number)
        assert process.wait(PATIENCE) == status
        wait_until("its processes are gone", lambda: not processes_of(folder))


@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGHUP], ids=["Ctrl-C", "SIGHUP"])
def test_a_signal_during_the_start_leaves_nothing_behind(folder, shared_folder, number):
    tool = tool_with_gateway(shared_folder / number.name, "exec /usr/bin/tail -f /dev/null")
    with running_tool(folder, "sandbox", tool=tool, PATH=str(tool.parent / "bin")) as process:
        wait_until("the gateway is started", lambda: list(folder.glob("*/gateway.log")))
        os.killpg(process.pid, number)
        assert process.wait(LONG_PATIENCE) == -number and process.stderr.read() == ""


def tool_with_gateway(place, script):
    """A copy of the tool. The real enclave and this script are in the folder "bin" beside it."""
    (place / "bin").mkdir(parents=True)
    (place / "bin/renclave-enclave-dev").symlink_to(find_executables() / "renclave-enclave-dev")
    (place / "bin/renclave-host").write_text(f"#!/bin/sh\n{script}\n")
    (place / "bin/renclave-host").chmod(0o755)
    return pathlib.Path(shutil.copy(find_executables() / "renclave", place))


def test_a_busy_port_a_real_node_and_a_missing_or_broken_program_are_named(folder, shared_folder):
    with socket.create_server(("127.0.0.1", 0)) as busy:
        port = str(busy.getsockname()[1])
        for option in "--port", "--console-port":
            assert re.search(f"(?s){port}.* {option}", refusal(folder, "sandbox", option, port))
    assert "simulated node" in refusal(folder, "sandbox", "--node", "http://127.0.0.1:1")
    assert '"no-such-program"' in refusal(folder, "sandbox", "--", "no-such-program")
    assert "No sandbox" in refusal(folder, "sandbox", "fund", STRANGER, "1")
    assert "1 to 250000" in refusal(folder, "sandbox", "deposit", "250001", "1")
    assert "6 decimals" in refusal(folder, "sandbox", "deposit", "42", "1,5")
    tool = tool_with_gateway(shared_folder / "broken", "echo 'This one is broken.'")
    assert "needs renclave-enclave-dev" in refusal(folder, "sandbox", tool=tool, PATH=str(folder))
    assert "This one is broken." in refusal(folder, "sandbox", tool=tool, PATH=str(tool.parent / "bin"))
