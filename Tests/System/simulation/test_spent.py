# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""What a lost grant has spent comes from the audit logs, of which members need no copy."""

import json
import pathlib
import shutil
import time

from budget_trial import ETHER, ether, left
from calls import entries
from instances import ask, wait_until
from people import FILE
from world import QUICK, TOKENS, World

GRANT = "budget", "grant", "--quorum", FILE, "--yes", "--machines-gone"


def crash(world):
    world.first.end("enclave")
    world.mend()


def crash_and_unlock_without_a_grant(world):
    crash(world)
    for person in world.alice, world.bob:
        person.run(world.first, "unlock", FILE)


def test_unlock_fetches_and_shows_the_figures_over_several_pages_and_a_rotation(single):
    single.first.rotate_log()
    for start in 1000, 2000:
        single.wallet(single.first).call("/sign/batch", requests=[ether(0.001, start + n) for n in range(200)])
    assert single.first.log.stat().st_size > 256 << 10
    crash(single)
    for person in single.alice, single.bob:
        shown = single.unlock(single.first, person)
        assert all(words in shown for words in ('4.4 ETH from "daily"', "last entry 20",
                                                "compromised gateway can truncate"))
    assert left(single.first)[0] == "5.6 ETH"


def test_enter_counts_no_budget_as_spent_and_the_repair_of_a_confirmed_pause_is_named(single):
    crash_and_unlock_without_a_grant(single)
    truth = single.answer
    single.answer = lambda person, machine, text, _: "yes" if "Are all the other" in text else ""
    assert "haven't accepted any figures" in single.grant(single.first, single.alice)
    single.answer = lambda person, machine, text, _: "yes" if "to confirm" in text else ""
    for person in single.alice, single.bob:
        assert "Block all payments" in single.grant(single.first, person)
    assert left(single.first)[0] == "0 ETH"
    assert "kill the enclave" in single.alice.run(single.first, *GRANT, "--spent-from-gateway").stderr
    single.answer = truth
    single.recover((single.first, single.alice), (single.first, single.bob))
    assert left(single.first)[0].startswith("5.99")


def test_the_log_of_a_member_who_never_approved_a_grant_counts(single):
    old = shutil.copy(single.first.log, single.folder / "old")
    single.pay(single.first, 5 * ETHER)
    crash_and_unlock_without_a_grant(single)
    single.alice.run(single.first, *GRANT, "--spent", old)
    single.carol.run(single.first, *GRANT, "--spent", single.first.log, "--spent", old)
    assert left(single.first)[0] == "1 ETH"


def test_the_log_of_a_machine_that_is_gone_is_missed_and_a_copy_replaces_it(fleet):
    gone, second, _ = fleet.machines
    gone.end()
    assert "did not send its log" in fleet.alice.run(second, *GRANT, "--spent-from-gateway", code=1).stderr
    fleet.alice.run(second, *GRANT, "--spent-from-gateway", "--spent", gone.log)
    fleet.has_copies = lambda: True
    assert "MISSING: The peer" in fleet.grant(second, fleet.bob)
    assert left(second)[0] == "6 ETH"


def test_a_flaw_within_the_window_gives_no_figures(single, subtests):
    single.first.rotate_log()
    single.pay(single.first, ETHER)
    crash_and_unlock_without_a_grant(single)
    earlier = pathlib.Path(single.first.logs[0])
    whole = earlier.read_text()
    lines, signature = whole.splitlines(keepends=True), json.loads(whole.splitlines()[-1])["signature"]
    for name, text, words in [
            ("archived", "", "are missing from"), ("cut", "".join(lines[:-1]), "are missing from"),
            ("a gap", "".join(lines[:2] + lines[3:]), "are missing from"),
            ("an amount", whole.replace('"amount":"4"', '"amount":"1"'), "has been modified"),
            ("a signature", whole.replace(signature, signature[::-1]), "has been modified")]:
        with subtests.test(name):
            earlier.write_text(text)
            assert words in single.alice.run(single.first, *GRANT, "--spent-from-gateway", code=1).stderr


def test_files_and_gaps_from_before_the_window_are_not_needed(homes, stack):
    world = World(homes, stack, 1).begin(budgets=[QUICK], rules=[TOKENS])
    world.first.rotate_log()
    pathlib.Path(world.first.logs[0]).unlink()
    for _ in range(3):
        world.pay(world.first, 10**6, "USD")
    last = entries(world.first)[-1]
    wait_until("the window has passed", lambda: time.time() * 1000 > last["time_ms"] + 11_000, 0.2)
    world.pay(world.first, 10**6, "USD")
    crash_and_unlock_without_a_grant(world)
    lines = world.first.log.read_text().splitlines(keepends=True)
    lines[entries(world.first).index(last) - 1] = "damaged\n"
    (world.alice.home / "copy").write_text("".join(lines))
    world.alice.run(world.first, *GRANT, "--spent", "copy")
    assert "is held" in world.bob.run(world.first, *GRANT, "--spent-from-gateway").stdout


def test_the_gateway_finds_each_time_in_its_log_and_serves_no_other_file(single):
    def lines(**request):
        status, _, body = ask(single.first.port, "POST", "/audit/lines", json.dumps(request))
        return status, json.loads(body)

    for _ in range(12):
        single.pay(single.first, 1)
    other = pathlib.Path(f"{single.first.log}.token")
    other.write_text("secret\n")
    logged = entries(single.first)
    for since in (entry["time_ms"] for entry in logged[-12:]):
        part, = json.loads(ask(single.first.port, "GET", f"/audit/files?since_ms={since}")[2])["logs"][0]["files"]
        assert json.loads(part.pop("start")) == logged[0] and part.pop("name") == "i0.jsonl" and part.pop("head")
        first = next(place for place, entry in enumerate(logged) if entry["time_ms"] >= since)
        assert [*map(json.loads, lines(**part)[1]["lines"].splitlines())] == logged[first - 1:]
    assert lines(**part | {"from": 2**63 - 1, "to": 0}) == (200, {"lines": "", "next": 2**63 - 1})
    for change in {"file": f"{other.stat().st_dev}-{other.stat().st_ino}"}, {"peer": single.first.url}:
        assert lines(**part | change)[1]["reason"] == "out_of_range"


def test_the_gateway_can_leave_out_the_payments_but_never_a_change_or_its_last_line(single):
    single.pay(single.first, 1)
    single.change_rules(single.first, single.alice, single.bob)
    for _ in range(3):
        single.pay(single.first, 1)
    part, = json.loads(ask(single.first.port, "GET", "/audit/files")[2])["logs"][0]["files"]
    request = json.dumps({name: part[name] for name in ("file", "from", "to")})
    whole, changes = (json.loads(ask(single.first.port, "POST", f"/audit/lines{query}", request)[2])
                      for query in ("", "?only=changes"))
    *earlier, last = whole["lines"].splitlines()
    wanted = [line for line in earlier if json.loads(line)["kind"] in ("start", "rules", "freeze", "state")]
    assert changes["lines"].splitlines() == [*wanted, last] and len(wanted) < len(earlier)
    assert changes["next"] == whole["next"] == part["to"]
    assert json.loads(ask(single.first.port, "POST", "/audit/lines?only=x", request)[2])["reason"] == "out_of_range"


def test_unlock_says_first_that_the_gateway_is_down(single):
    crash(single)
    single.alice.run(single.first, "unlock", FILE)
    single.first.end("gateway")
    assert "If the gateway is down" in single.unlock(single.first, single.alice).split("The budgets need")[0]


def test_a_member_corrects_their_figures_by_running_the_command_again(single):
    old = shutil.copy(single.first.log, single.folder / "old")
    single.pay(single.first, 5 * ETHER)
    crash_and_unlock_without_a_grant(single)
    single.alice.run(single.first, *GRANT, "--spent", old)
    for person in single.alice, single.carol:
        single.grant(single.first, person)
    assert left(single.first)[0] == "1 ETH"


def test_a_holder_that_returns_with_an_empty_disk_has_not_spent_nothing(single):
    single.first.end()
    single.first.log.unlink()
    crash_and_unlock_without_a_grant(single)
    assert "what the last grant spent" in single.alice.run(single.first, *GRANT, "--spent-from-gateway", code=1).stderr
    assert "what the last grant spent" in single.grant(single.first, single.alice)


def test_figures_for_the_shorter_window_of_older_rules_are_not_enough(homes, stack):
    world = World(homes, stack, 1).begin(budgets=[QUICK], rules=[TOKENS])
    world.first.relay.is_cut = True
    world.draft_rules(world.first, world.bob, world.carol)
    world.mend()
    world.load_without_grant(world.first, world.carol)
    world.pay(world.first, 4 * ETHER)
    crash(world)
    assert '4 ETH from "daily"' in world.unlock(world.first, world.alice), "she takes the new window from the log"
    world.unlock(world.first, world.carol)
    assert left(world.first)[0] == "6 ETH"


def test_a_payment_counts_whose_first_entry_was_lost_to_a_full_disk(fleet):
    fleet.first.fill_disk()
    fleet.wallet(fleet.first).ask("/sign", ether(5, 1000))
    wait_until("a peer has the grant", lambda: fleet.holder not in (None, fleet.first), 0.1)
    fleet.wallet(fleet.holder).call("/sign", **ether(5, 1000))
    for machine in fleet.machines:
        machine.end()
    fleet.mend()
    fleet.unlock(fleet.first, fleet.alice, fleet.bob)
    fleet.settle()
    if not fleet.holder:  # a peer joined while Bob was asked, so his true answer was no
        fleet.grant(fleet.first, fleet.bob)
    assert left(fleet.first)[0] == "1 ETH"
