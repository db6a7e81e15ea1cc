# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Each gateway copies its peers' audit logs, and readers use the copies of logs that are lost."""

import json
import re
import shutil

import pytest
from budget_trial import ether, left
from calls import information
from fleet_faults import BudgetFleet, copies_at, log_of, lose_disk, wait_for_copies
from instances import ROOT, Instance, ask, find_executables, free_port, wait_until
from json_servers import JSONServer
from terminal import run_at_terminal

GRANT = "renclave budget grant --yes --machines-gone"


@pytest.fixture
def fleet(trial, stack):
    """The first instance has paid 1, 2 and 3 ETH, and the others have its log."""
    fleet = BudgetFleet(trial, stack, 3)
    fleet.first, fleet.second, fleet.third = fleet.instances
    for amount in 1, 2, 3:
        pay(fleet, amount)
    wait_for_copies(fleet.first, fleet.second, fleet.third)
    return fleet


def pay(fleet, amount):
    fleet.members.caller(fleet.first).call("/sign", payment_id=f"invoice-{amount}", **ether(amount, int(amount * 10)))


def replace_disk(instance):
    lose_disk(instance)
    instance.start()
    instance.wait(lambda: information(instance).get("rules", {}).get("version"))


def report(trial, instance, code=0):
    """The ids of the payments, and all that the tool said."""
    ran = trial.run(instance.url, "renclave audit show --payments --csv", code)
    return re.findall(r"invoice-[\d.]+", ran.stdout), ran.stderr


def lag(instance):
    return float(re.search(rb"(?m)^renclave_audit_copy_lag_seconds (\S+)", ask(instance.port, "GET", "/metrics")[2])[1])


def test_a_report_counts_each_payment_once_and_says_how_far_the_copy_of_a_lost_log_reaches(trial, fleet):
    paid = ["invoice-1", "invoice-2", "invoice-3"]
    found, said = report(trial, fleet.second)
    assert found == paid and "INCOMPLETE" not in said
    assert "INCOMPLETE" not in trial.run(fleet.second.url, "renclave audit verify").stdout
    assert copies_at(fleet.first, fleet.first) == []
    lose_disk(fleet.first)
    found, said = report(trial, fleet.second, code=1)
    assert found == paid and "did not send its log" in said and "is only available as a copy, which ends at 20" in said
    wait_until("the lag shows it", lambda: lag(fleet.second) > 3, 0.2)
    fleet.first.start()
    fleet.first.wait(lambda: information(fleet.first).get("rules", {}).get("version"))
    found, said = report(trial, fleet.first)
    assert found == paid and said.count("INCOMPLETE") == 1
    checked = trial.run(fleet.second.url, "renclave doctor || true").stdout
    assert "No instance has the original" in " ".join(checked.split())
    assert re.search(r"Signatures +3\n", trial.run(fleet.third.url, "renclave audit verify").stdout)


@pytest.mark.parametrize("returns", [False, True])
def test_a_new_grant_counts_a_copy_only_if_members_choose_it(trial, fleet, returns):
    (replace_disk if returns else lose_disk)(fleet.first)
    said = trial.run(fleet.second.url, f"{GRANT} --as alice --spent-from-gateway", 1).stderr
    assert "one extra budget could be spent" in said and "add --spent-from-copies" in said
    for file in log_of(fleet.third), copies_at(fleet.third, fleet.first)[0]:
        with_file = f"{GRANT} --as alice --spent-from-gateway --spent {file}"
        assert "add --spent-from-copies" in trial.run(fleet.second.url, with_file, 1).stderr
    for name in "alice", "bob":
        said = trial.run(fleet.second.url, f"{GRANT} --as {name} --spent-from-copies").stderr
        assert "CUT: An audit log from" in said
    assert left(fleet.second) == ["4 ETH"]


def test_at_a_terminal_a_copy_needs_its_own_word_and_yes_is_not_enough(trial, fleet):
    lose_disk(fleet.first)
    question = 'Type "copy" to rely on the copied logs, "no" to decline, or the names of all additional files: '
    for name in "alice", "bob":
        code, shown = run_at_terminal([*GRANT.split(), "--as", name], trial.environment(fleet.second.url), trial.home,
                                      [(question, "yes"), (question, "copy")])
        assert code == 0 and "one extra budget could be spent" in shown, shown
    assert left(fleet.second) == ["4 ETH"]


def test_a_copy_does_not_stand_in_for_another_log_that_is_missing(trial, fleet):
    fleet.second.restart("gateway", PEERS=f"{fleet.second.settings['PEERS']},http://127.0.0.1:{free_port()}")
    replace_disk(fleet.first)
    assert "did not send its log" in trial.run(fleet.second.url, f"{GRANT} --as alice --spent-from-copies", 1).stderr


def test_a_forged_copy_is_reported_and_the_honest_one_counts(trial, fleet):
    copy, = copies_at(fleet.second, fleet.first)
    copy.write_text(copy.read_text().replace('"amount":"3"', '"amount":"0"').replace("invoice-3", "invoice-9"))
    assert "of the copy" in trial.run(fleet.third.url, "renclave audit verify", 1).stderr
    replace_disk(fleet.first)
    found, said = report(trial, fleet.second, code=1)
    assert found == ["invoice-1", "invoice-2", "invoice-3"] and "FLAW: Line" in said
    for name in "alice", "bob":
        assert "Skipped a copy" in trial.run(fleet.second.url, f"{GRANT} --as {name} --spent-from-copies").stderr
    assert left(fleet.second) == ["4 ETH"]


def test_a_log_that_went_back_in_time_gets_a_new_copy_and_the_old_one_keeps_its_entries(trial, fleet):
    snapshot = log_of(fleet.first).read_bytes()
    pay(fleet, 0.5)
    wait_for_copies(fleet.first, fleet.second, fleet.third)
    whole = log_of(fleet.first).read_bytes()
    fleet.first.kill(*fleet.first.processes)
    log_of(fleet.first).write_bytes(snapshot)
    fleet.first.start()
    fleet.first.wait(lambda: log_of(fleet.first).read_bytes() != snapshot)
    wait_for_copies(fleet.first, fleet.second)
    assert copies_at(fleet.second, fleet.first)[0].read_bytes() == whole
    assert "was truncated or modified" in (trial.folder / "tee1.log").read_text()
    found, said = report(trial, fleet.second)
    assert sorted(found) == ["invoice-0.5", "invoice-1", "invoice-2", "invoice-3"]
    assert "only available as a copy" in said
    for holder in fleet.second, fleet.third:
        copy = copies_at(holder, fleet.first)[0]
        copy.write_bytes(whole.replace(b"invoice-1", b"invoice-7"))
    assert "Skipped a copy" in trial.run(fleet.second.url, f"{GRANT} --as alice --spent-from-gateway", 1).stderr


@pytest.mark.parametrize("cut", ["its start", "all of it"])
def test_a_copy_that_lacks_an_earlier_run_says_so(trial, fleet, cut):
    first_run = log_of(fleet.first).read_bytes().splitlines(keepends=True)
    fleet.first.kill(*fleet.first.processes)
    fleet.first.start()
    fleet.first.wait(lambda: log_of(fleet.first).read_bytes().count(b'"kind":"start"') > 1)
    wait_for_copies(fleet.first, fleet.second, fleet.third)
    replace_disk(fleet.first)
    for holder in fleet.second, fleet.third:
        copy = copies_at(holder, fleet.first)[0]
        copy.write_bytes(b"".join(copy.read_bytes().splitlines(True)[1 if cut == "its start" else len(first_run):]))
    assert "Earlier entries are missing" in report(trial, fleet.second, code=int(cut == "its start"))[1]


@pytest.mark.parametrize("lacking", [0, 1])
def test_copies_have_the_start_of_a_run_whose_gateway_alone_has_lost_its_disk(trial, fleet, lacking):
    fleet.first.stop("gateway")
    lines = log_of(fleet.first).read_bytes().splitlines(keepends=True)
    for holder in fleet.second, fleet.third:
        holder.stop("gateway")
        copies_at(holder, fleet.first)[0].write_bytes(b"".join(lines[:len(lines) - lacking]))
    log_of(fleet.first).unlink()
    for each in fleet.instances:
        each.start("gateway")
        each.wait()
    fleet.first.wait(lambda: log_of(fleet.first).stat().st_size)
    found, said = report(trial, fleet.second, code=lacking)
    assert found[:2] == ["invoice-1", "invoice-2"] and ("INCOMPLETE" in said) == bool(lacking)
    trial.run(fleet.second.url, "renclave audit verify", lacking)


def test_a_log_that_begins_long_after_another_is_named_also_without_a_copy(trial, fleet):
    old = '{"run":"00","number":0,"time_ms":1,"kind":"start","text":""}\n'
    log_of(fleet.second).with_suffix(".jsonl.1").write_text(old)
    assert report(trial, fleet.second, code=1)[1].count("only goes back to") == 2


def test_copies_follow_a_rotation_and_continue_after_a_crash_that_tore_a_line(trial, fleet):
    fleet.second.kill("gateway")
    copy, = copies_at(fleet.second, fleet.first)
    copy.write_bytes(copy.read_bytes()[:-200])
    fleet.first.kill("gateway")
    earlier = log_of(fleet.first).rename(f"{log_of(fleet.first)}.1")
    for each in fleet.first, fleet.second:
        each.start("gateway")
        each.wait()
    pay(fleet, 0.5)
    wait_for_copies(fleet.first, fleet.second, fleet.third)
    assert [each.read_bytes() for each in copies_at(fleet.second, fleet.first)] == [
        earlier.read_bytes(), log_of(fleet.first).read_bytes()]
    assert "INCOMPLETE" not in trial.run(fleet.second.url, "renclave audit verify").stdout
    replace_disk(fleet.first)
    found, said = report(trial, fleet.second)
    assert len(found) == 4 and said.count("INCOMPLETE") == 1


def test_the_copies_of_version_20_open_whole_also_after_their_peer_has_left(trial, folder, stack):
    old = ROOT / "Tests/Vectors/files/16/evm"
    (place := folder / "own.jsonl.copies/192.0.2.11:3000").mkdir(parents=True)
    shutil.copy(old / "audit.jsonl", place / "000001.jsonl")
    instance = Instance("one", folder, find_executables(), {"AUDIT_FILE": str(folder / "own.jsonl")})
    stack.enter_context(instance.running())
    fetched, named = (trial.run(instance.url, f"renclave audit show {file} --json --quorum {old}/trial.quorum").stdout
                      for file in ("", old / "audit.jsonl"))
    assert fetched == named != ""


class EndlessPeer(JSONServer):
    """Its one file never ends."""

    LINE = b"x" * 999 + b"\n"

    def answer(self, _method, path, _headers, body):
        if path.startswith("/audit/files"):
            files = [{"name": "audit", "file": "1", "from": 0, "to": 1 << 50, "head": "endless"}]
            return 200, json.dumps({"logs": [{"gateway": "endless", "files": files}]}).encode()
        if path != "/audit/lines":
            return 404, b"{}"
        start, end = (json.loads(body)[key] for key in ("from", "to"))
        page = (self.LINE * 200)[start % 1000:][:end - start]
        return 200, json.dumps({"lines": page.decode(), "next": start + len(page)}).encode()


def gateway_beside(peer, folder, quota):
    return Instance("one", folder, find_executables(), {
        "AUDIT_FILE": str(folder / "audit.jsonl"), "PEERS": peer.url, "AUDIT_COPY_QUOTA_MB": str(quota)})


def test_an_endless_log_takes_no_more_than_its_quota(folder, stack):
    peer = stack.enter_context(EndlessPeer().running())
    instance = stack.enter_context(gateway_beside(peer, folder, 1).running())
    wait_until("it has stopped", lambda: "have reached AUDIT_COPY_QUOTA_MB" in (folder / "one.log").read_text())
    assert 1 << 19 < sum(each.stat().st_size for each in copies_at(instance, peer)) <= 1 << 20


def test_a_start_removes_old_copies_only_if_the_peer_has_their_originals_and_a_quota_of_0_keeps_none(folder, stack):
    peer = Instance("peer", folder, find_executables(), {"AUDIT_FILE": str(folder / "peer.jsonl")})
    stack.enter_context(peer.running())
    with gateway_beside(peer, folder, 0).running():
        assert not (folder / "audit.jsonl.copies").exists()
    (place := folder / "audit.jsonl.copies" / peer.url.partition("//")[2]).mkdir(parents=True)
    for number in range(1, 6):
        lines = f'{{"run":"00","number":0,"time_ms":{number},"kind":"start","text":"{"y" * 940}"}}\n' * 150
        (place / f"00000{number}.jsonl").write_text(lines)
        if number > 1:
            (folder / f"peer.jsonl.{number}").write_text(lines)
    instance = stack.enter_context(gateway_beside(peer, folder, 1).running())
    assert len(copies_at(instance, peer)) == 5
    wait_until("the peer has shown them", lambda: place.with_name(f".{place.name}").read_text().strip())
    instance.restart("gateway")
    assert [each.name for each in copies_at(instance, peer)][:3] == ["000001.jsonl", "000004.jsonl", "000005.jsonl"]
