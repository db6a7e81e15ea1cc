# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""An event calls the members exactly when they are needed, and each refusal then names the same command."""

from budget_trial import ASSETS, DAILY, PAYOUTS, ether, load
from calls import SMALL, information, payment
from company import NEW_MACHINE
from fleet_faults import BudgetFleet, after, custody
from instances import wait_until
from signer_process import running_signer
from tokens import require_tokens

RENEWAL = "renclave rules renew --propose"


def causes(fleet):
    return [event["data"]["cause"] for event in fleet.events.of("members.needed")]


def needs(fleet, cause, reason, command, hint=None):
    event = fleet.events.wait("members.needed", cause=cause)
    assert "Members need to take action" in event["text"] and (hint or command) in event["text"]
    assert event["data"]["command"] == command
    refusal = fleet.members.caller(fleet.instances[-1]).refuses(reason, "/sign", **ether(1, 0))
    assert (hint or command) in refusal["hint"]


def crash(instance):
    instance.kill("enclave")
    instance.start("enclave")
    instance.wait(lambda: "state" in information(instance))


def test_a_rolling_restart_calls_no_member_and_the_end_of_the_holder_does(trial, stack):
    fleet = BudgetFleet(trial, stack, 2)
    for each in fleet.instances:
        each.stop()
        each.start()
        each.wait()
    holder = fleet.instances[0]
    assert custody(holder) == "held" and not causes(fleet)
    holder.kill("enclave")
    needs(fleet, "no_grant", "no_grant", "renclave budget grant")
    assert causes(fleet) == ["no_grant"]


def test_a_locked_instance_calls_no_member_while_a_peer_has_the_key(trial, stack):
    """As after an upgrade, the new enclave cannot join by itself."""
    fleet = BudgetFleet(trial, stack, 2)
    holder, other = fleet.instances
    del other.settings["ENCLAVE_REHEARSE_PRODUCTION"]
    crash(other)
    log, look = trial.folder / "tee0.log", "path=/enclave/info request_id=watcher"
    before = log.read_text().count(look)
    wait_until("it has looked more often than an event takes", lambda: log.read_text().count(look) > before + 7, 0.2)
    assert not causes(fleet) and information(other)["state"] != "ApplicationReady"
    crash(holder)
    wait_until("both call them", lambda: causes(fleet).count("locked") == 2, 0.05)


def test_each_step_after_a_crash_is_told_once(trial, stack):
    fleet = BudgetFleet(trial, stack, 1)
    instance, = fleet.instances
    instance.settings["AUDIT_FILE"] = str(trial.folder / "new.jsonl")  # or the unlock would take the rules from the log
    instance.kill("enclave", "gateway")
    instance.start("enclave", "gateway")
    instance.wait(lambda: "state" in information(instance))
    needs(fleet, "locked", "wrong_state", "renclave unlock")
    for name in "alice", "bob":
        trial.run(instance.url, f"{NEW_MACHINE} renclave unlock trial.quorum --as {name}")
    needs(fleet, "no_rules", "rules_required", "renclave rules approve", hint="run: renclave status")
    assert "a member runs renclave" in trial.run(instance.url, "renclave status").stdout
    trial.run(instance.url, "renclave rules load rules.json")
    needs(fleet, "no_grant", "no_grant", "renclave budget grant")
    trial.run(instance.url, "renclave freeze --as carol --yes")
    needs(fleet, "frozen", "frozen", "renclave unfreeze")
    assert causes(fleet) == ["locked", "no_rules", "no_grant", "frozen"]


def test_the_end_of_the_rules_and_of_their_grant_are_told(trial, stack):
    fleet = BudgetFleet(trial, stack, 1, seconds=20)
    instance, = fleet.instances
    needs(fleet, "rules_ended", "rules_expired", "renclave rules approve", hint=RENEWAL)
    page = " ".join(trial.run(instance.url, "renclave status || true").stdout.split())
    assert "Ready no" in page and "EXPIRED" in page and RENEWAL in page
    assert RENEWAL in " ".join(trial.run(instance.url, "renclave doctor || true").stdout.split())
    fleet.members.load(instance, PAYOUTS, assets=ASSETS, budgets=[DAILY])  # without the renewal
    needs(fleet, "grant_ended", "no_grant", "renclave budget grant")
    for name in "alice", "bob":
        trial.run(instance.url, f"renclave budget grant --as {name} --yes")
    fleet.members.caller(instance).call("/sign", **ether(1, 0))


def test_the_tool_and_an_event_warn_of_rules_in_their_last_two_weeks(trial, stack):
    fleet = BudgetFleet(trial, stack, 1)
    instance, = fleet.instances
    assert "The rules expire within" not in load(fleet.members, instance, PAYOUTS, valid_until=after(days=15))
    for span, words in ({"days": 13.5}, "within 14 days"), ({"hours": 16}, "within a day"):
        warning = f"The rules expire {words}"
        shown = load(fleet.members, instance, PAYOUTS, valid_until=after(**span))
        assert warning in shown and RENEWAL in shown
        for command in "status", "rules show":
            assert warning in trial.run(instance.url, f"renclave {command}").stderr
        wait_until("the event", lambda warning=warning: warning in str(fleet.events.of("rules.ending")), 0.05)
    assert len(fleet.events.of("rules.ending")) == 2 and not causes(fleet)
    assert fleet.events.of("rules.ending")[0]["text"].endswith(RENEWAL)


def test_behind_tokens_a_locked_enclave_tells_callers_and_members_to_unlock(trial, instance, members):
    members.load(instance, SMALL)
    require_tokens(trial, instance)
    wallet, arguments = members.caller(instance), ["--type", "hot", "--data", "1", "--caller", "payouts.pem"]
    with running_signer(trial, instance.url, *arguments, RENCLAVE_TOKEN_FILE="seed.token") as signer:
        account, = signer.result("eth_accounts")
        instance.restart("enclave")
        for route, fields in ("/sign", payment()), ("/sign/batch", {"requests": [payment()]}):
            refusal = wallet.refuses("wrong_state", route, **fields)
            assert "is locked" in refusal["error"] and "renclave unlock" in refusal["hint"]
        assert "renclave unlock" in signer.rpc("eth_sign", account, "0x00")["error"]["message"]
    for command in ("renclave rules load rules.json", "env -u RENCLAVE_QUORUM renclave rules load rules.json",
                    "renclave rules show", "renclave budget show",
                    f"renclave signer --listen 127.0.0.1:0 {' '.join(arguments)}"):
        assert "renclave unlock" in trial.run(instance.url, f"RENCLAVE_TOKEN_FILE=operator.token {command}", 1).stderr
