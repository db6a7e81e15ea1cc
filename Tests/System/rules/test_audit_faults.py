# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""No signature leaves without its entry in the audit log, whatever happens to the disk, the file or a process."""

import concurrent.futures
import contextlib
import json
import pathlib
import resource
import subprocess
import tempfile

import pytest
from audit_chain import verified_entries
from calls import SMALL, entries, payment
from instances import ask, wait_until
from needs import needs_root

VERIFY = "renclave audit verify first.jsonl"
# A signature takes two exchanges with the enclave: it prepares the entry, and then the gateway fetches it.
STEPS = [(name, calls, number) for name in ("gateway", "enclave") for number in (3, 4)
         for calls in ("read,recvfrom,recvmsg", "write,writev,sendto,sendmsg")] + [("gateway", "fdatasync", 2)]


@pytest.fixture
def caller(instance, members):
    members.load(instance, SMALL)
    return members.caller(instance)


def test_no_signature_leaves_while_the_disk_is_full_and_the_log_is_whole_afterwards(trial, instance, caller):
    gateway = instance.processes["gateway"].pid
    caller.call("/sign", **payment())
    room = (trial.folder / "first.jsonl").stat().st_size + 100
    before = resource.prlimit(gateway, resource.RLIMIT_FSIZE, (room, resource.RLIM_INFINITY))
    for _ in range(2):
        caller.refuses("audit_unavailable", "/sign", **payment())
    caller.call("/derive-address", chain="ethereum")
    resource.prlimit(gateway, resource.RLIMIT_FSIZE, before)
    wait_until("it signs again", lambda: caller.ask("/sign", payment())[0] == 200, 0.05)
    trial.run(instance.url, f"{VERIFY} --head")


def test_a_signer_that_must_read_the_log_is_not_told_that_the_log_has_failed_when_the_enclave_is_away(instance, caller):
    def reason():
        body = json.dumps(caller.source | payment())
        headers = caller.headers("/sign", body) | {"Renclave-Position": f"ethereum 0x{'00' * 20} unread"}
        return json.loads(ask(instance.port, "POST", "/sign", body, headers)[2])["reason"]

    assert reason() == "log_unread"
    instance.kill("enclave")
    assert reason() == "enclave_unavailable"


@contextlib.contextmanager
def stopped_at(process, calls, number):
    """Stop a process when one of its threads has made so many of these system calls. Gives a test for that."""
    with tempfile.NamedTemporaryFile("r") as log, subprocess.Popen(
            ["strace", "-f", "-o", log.name, f"-etrace={calls}", f"-einject={calls}:signal=STOP:when={number}",
             f"-p{process.pid}"], stderr=subprocess.PIPE) as tracer:
        try:
            assert b"attached" in tracer.stderr.readline()
            yield lambda: "stopped by SIGSTOP" in pathlib.Path(log.name).read_text()
        finally:
            tracer.kill()


@needs_root("only root can trace the processes")
@pytest.mark.parametrize(("name", "calls", "number"), STEPS)
def test_each_answer_has_its_own_entry_if_a_process_is_killed(trial, instance, caller, name, calls, number):
    receipts = [caller.call("/sign", **payment())["receipt"]]

    def pay():
        while (answer := caller.ask("/sign", payment()))[0] == 200:
            receipts.append(answer[1]["receipt"])

    with concurrent.futures.ThreadPoolExecutor() as pool, \
            stopped_at(instance.processes[name], calls, number) as has_stopped:
        paying = pool.submit(pay)
        try:
            wait_until(f"the {name} stops at {calls}", has_stopped)
        finally:
            instance.kill(name)
    paying.result()
    if name == "gateway":
        with (trial.folder / "first.jsonl").open("a") as file:
            file.write('{"run":"torn')
    instance.start(name)
    instance.wait()
    if name == "enclave":
        trial.unlock(instance)
        trial.run(instance.url, "renclave rules load rules.json")
    receipts.append(caller.call("/sign", **payment())["receipt"])
    trial.run(instance.url, f"{VERIFY} --head " + " ".join(f"--receipt '{json.dumps(each)}'" for each in receipts))
    for each in receipts, entries(instance):
        assert len({(one["run"], one["number"]) for one in each}) == len(each)


@needs_root("only root can trace the processes")
@pytest.mark.parametrize(("name", "calls"), [
    ("enclave", "write,writev,sendto,sendmsg"), ("gateway", "read,recvfrom,recvmsg"), ("gateway", "fdatasync")])
def test_each_signature_of_a_batch_has_its_entry_if_a_process_is_killed(trial, instance, caller, name, calls):
    answers, log = [], trial.folder / "first.jsonl"

    def pay():
        requests = [payment(nonce=10 * len(answers) + number) for number in range(10)]
        status, answer = caller.ask("/sign/batch", {"requests": requests})
        answers.extend([answer] * (status == 200))
        return status == 200

    assert pay()
    with concurrent.futures.ThreadPoolExecutor() as pool, stopped_at(instance.processes[name], calls, 3) as has_stopped:
        paying = pool.submit(lambda: all(iter(pay, False)))
        try:
            wait_until(f"the {name} stops at {calls}", has_stopped)
        finally:
            instance.kill(name)
    paying.result()
    if calls == "fdatasync":  # as after a loss of power: only a part of the last batch has reached the disk
        log.write_bytes(b"".join(log.read_bytes().splitlines(keepends=True)[:-3])[:-20])
    instance.start(name)
    instance.wait()
    if name == "enclave":
        trial.unlock(instance)
        trial.run(instance.url, "renclave rules load rules.json")
    assert pay()
    logged = {(entry["run"], entry["number"]): entry.get("transaction_id") for entry in verified_entries(log)}
    for answer in answers:
        run, last = answer["receipt"]["run"], answer["receipt"]["number"]
        assert [logged[run, number] for number in range(last - 9, last + 1)] == [
            result["transaction_id"] for result in answer["results"]]
    trial.run(instance.url, f"{VERIFY} --head")


def test_no_signature_of_a_batch_leaves_while_only_some_of_its_entries_fit_on_the_disk(trial, instance, caller):
    gateway, log = instance.processes["gateway"].pid, trial.folder / "first.jsonl"
    caller.call("/sign", **payment())
    before = resource.prlimit(gateway, resource.RLIMIT_FSIZE, (log.stat().st_size + 3000, resource.RLIM_INFINITY))
    refusal = caller.refuses("audit_unavailable", "/sign/batch", requests=[payment(nonce=n) for n in range(20)])
    assert "results" not in refusal
    resource.prlimit(gateway, resource.RLIMIT_FSIZE, before)
    wait_until("it signs again", lambda: caller.ask("/sign", payment())[0] == 200, 0.05)
    verified_entries(log)
    trial.run(instance.url, f"{VERIFY} --head")


def test_a_gateway_cuts_a_batch_without_its_signature_off_the_end_of_its_log(trial, instance, caller):
    log = trial.folder / "first.jsonl"
    caller.call("/sign/batch", requests=[payment(nonce=nonce) for nonce in range(4)])
    instance.stop("gateway")
    whole = log.read_text()
    unsigned = [line for line in whole.splitlines(keepends=True) if "signature" not in json.loads(line)]
    log.write_text(whole + "".join(unsigned)[:-20])
    trial.run("", VERIFY, 1)
    instance.start("gateway")
    instance.wait()
    caller.call("/sign", **payment())
    assert log.read_text().startswith(whole)
    assert [entry["kind"] for entry in verified_entries(log)].count("signature") == 5
    trial.run(instance.url, f"{VERIFY} --head")


def test_a_removed_file_stops_signatures_and_a_new_file_continues_it(trial, instance, caller):
    caller.call("/sign", **payment())
    trial.run("", "{ rm first.jsonl; cat; } <first.jsonl >old")
    caller.refuses("audit_unavailable", "/sign", **payment())
    instance.kill("gateway")
    trial.run("", "tail -n 2 old >repeated")
    instance.start("gateway")
    instance.wait()
    trial.run(instance.url, "renclave audit verify old repeated first.jsonl --head")
    assert "from the shares of alice, bob" in trial.run("", "renclave audit show old").stdout


@pytest.fixture(scope="module")
def logs(share, ceremony, development_ceremony):
    """A trial with its audit log, the last answer in answer.json, and the log of another quorum in foreign.jsonl."""
    own, foreign = share(ceremony), share(development_ceremony)
    for each in own, foreign:
        each.members.load(each.instance, SMALL)
        for _ in range(5):
            each.write("answer.json", each.members.caller(each.instance).call("/sign", **payment()))
    own.write("foreign.jsonl", (foreign.folder / "first.jsonl").read_text())
    return own


@pytest.mark.parametrize(("change", "words"), [
    ("sed '3s/time_ms.:1/time_ms\":2/'", "Line 3 of copy has been modified"), ("sed 3d", "removed"),
    ("sed 3p", "duplicates"), ("sed '3{h;d};4G'", "moved"), ("head -c -5", "is truncated"),
    ("head -n 5", "is missing or doesn't match the receipt"),
    ("cat foreign.jsonl", "is not from an enclave of this quorum")])
def test_verify_names_what_was_changed(logs, change, words):
    assert words in logs.run("", f"{change} first.jsonl >copy; renclave audit verify copy --receipt answer.json",
                             1).stderr
