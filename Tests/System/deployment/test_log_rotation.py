# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""In a container, docker/scripts/rotate-log.sh begins new files of the audit log, and loses nothing."""

import os
import subprocess

import pytest
from instances import ENVIRONMENT, PATIENCE, ROOT, Server, ask, find_executables, wait_until
from needs import needs_root

SCRIPTS = ROOT / "docker/scripts"
ROTATE = SCRIPTS / "rotate-log.sh"
OLD_ENTRY = '{"run":"00","number":1,"time_ms":1700000000000,"kind":"start"}\n'
# Like a gateway whose enclave still had an old entry, which then begins the new file.
STAND_IN = ["sh", "-c", 'printf %s "$ENTRY" >>"$AUDIT_FILE"; echo started; exec sleep infinity']


def rotated(log):
    return sorted(log.parent.glob(f"{log.name}.2*Z"))


def start_stand_in(folder, stack, *launcher, **settings):
    """Return a function that gives all output so far."""
    settings |= {"AUDIT_FILE": str(folder / "audit.jsonl"), "ENTRY": OLD_ENTRY, "RENCLAVE_ROTATE_SPREAD": "0"}
    server = Server("rotation", folder, {"gateway": [*launcher, ROTATE, *STAND_IN]}, settings)
    server.start()
    stack.callback(server.stop)
    return (folder / "rotation.log").read_text


@pytest.mark.parametrize("script", ["rotate-log.sh", "start-gateway.sh"])
def test_a_rotation_keeps_the_key_and_all_files_verify_together(trial, instance, script):
    log = trial.folder / "first.jsonl"
    (copy := trial.folder / "first.jsonl.copies/peer").parent.mkdir(exist_ok=True)
    copy.write_text("a peer's log")
    instance.commands["gateway"] = [SCRIPTS / script, "renclave-host" if script == ROTATE.name else trial.folder]
    instance.restart("gateway", PATH=f"{find_executables()}:{ENVIRONMENT['PATH']}")
    before = log.read_text()

    (trial.folder / "rotate-now").touch()
    instance.wait(lambda: rotated(log) and log.exists() and log.stat().st_size > 0 and instance.is_ready())
    old, = rotated(log)
    assert old.read_text().startswith(before) and copy.read_text() == "a peer's log"
    assert b"ApplicationReady" in ask(instance.port, "GET", "/enclave/info")[2]
    trial.run(instance.url, f"renclave audit verify {old.name} {log.name} --head")
    assert instance.stop("gateway") == [0]


def test_a_file_from_an_earlier_month_is_rotated(folder, stack):
    output = start_stand_in(folder, stack)
    wait_until("the gateway restarts", lambda: output().count("started") == 2)
    assert [file.read_text() for file in rotated(folder / "audit.jsonl")] == [OLD_ENTRY]


@pytest.mark.parametrize(("first_line", "beside", "schedule", "is_due"), [
    (OLD_ENTRY, "audit.jsonl.20231114T000000Z", "monthly", True),
    (OLD_ENTRY, "audit.jsonl.$(date -u +%Y%m%dT%H%M%SZ)", "monthly", False),
    (OLD_ENTRY, "audit.jsonl.inbox", "never", False),
    (OLD_ENTRY.replace("1700", "9700"), "audit.jsonl.inbox", "monthly", False),
    ("damaged", "audit.jsonl.inbox", "monthly", False), ("", "audit.jsonl.inbox", "monthly", False)])
def test_a_rotation_is_due_once_a_month(folder, first_line, beside, schedule, is_due):
    (folder / "audit.jsonl").write_text(first_line)
    function = f"sed -n '/^is_from_earlier_month/,/^}}/p' {ROTATE}"
    ran = subprocess.run(["bash", "-c", f'touch {beside}; eval "$({function})"; is_from_earlier_month'], cwd=folder,
                         env=ENVIRONMENT | {"AUDIT_FILE": "audit.jsonl", "schedule": schedule}, check=False)
    assert ran.returncode == (0 if is_due else 1)


@needs_root("only root can mount a small volume")
def test_a_nearly_full_volume_is_reported_with_the_cure(folder, stack):
    fill = f'mount -t tmpfs -o size=1m tmpfs {folder} && head -c 1000000 /dev/zero >{folder}/full && exec "$@"'
    output = start_stand_in(folder, stack, "unshare", "--mount", "sh", "-c", fill, "-", RENCLAVE_ROTATE_LOG="never")
    wait_until("it warns", lambda: "% full, and a full volume stops signing. Enlarge it" in output())


@pytest.mark.parametrize(("settings", "code"), [
    ({}, 7), ({"AUDIT_FILE": ""}, 7), ({"RENCLAVE_ROTATE_LOG": "daily"}, 2), ({"RENCLAVE_ROTATE_SPREAD": "4h"}, 2)])
def test_it_ends_with_the_gateways_exit_code_unless_a_setting_is_invalid(folder, settings, code):
    ran = subprocess.run([ROTATE, "sh", "-c", "exit 7"], env=ENVIRONMENT | {"AUDIT_FILE": f"{folder}/a"} | settings,
                         capture_output=True, timeout=PATIENCE, check=False)
    assert ran.returncode == code and not os.listdir(folder)
