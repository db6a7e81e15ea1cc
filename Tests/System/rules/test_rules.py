# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Test callers, rules, approvals and the account with real processes, under production's rules of trust."""

import concurrent.futures
import contextlib
import hashlib
import json
import os
import pathlib
import random
import re
import resource
import subprocess
import sys
import tempfile

sys.dont_write_bytecode = True  # the imports below must leave nothing in the source folder
import promql_parser
from instances import ROOT, ask, wait_until
from rules_trial import LARGE, SMALL, Members, information, on_socket, payment
from wallet_chains import psbt_of
from wallet_trial import Trial, Wallet, check

VERIFY = "renclave audit verify first.jsonl"


def entries(instance):
    return [*map(json.loads, pathlib.Path(instance.settings["AUDIT_FILE"]).read_text().split("\n")[:-1])]


def test_loading(trial, members, instance):
    """only rules that enough members approved, for this key and with a higher version, are loaded"""
    gateway, body = Wallet(instance), members.approve(SMALL)
    alice, bob = body["approvals"]
    for reason, approvals in (("not_enough_approvals", [alice, alice]),
                              ("unknown_member", [alice, bob | {"member_alias": "stranger"}]),
                              ("bad_approval", [alice, bob | {"member_alias": "carol"}])):
        gateway.refuses(reason, "/rules", **body | {"approvals": approvals})
    for reason, change in (("bad_approval", {"version": 9}), ("bad_rules", {"rule": []}),
                           ("other_quorum_key", {"quorum_key": "00" * 32}),
                           ("rules_expired", {"valid_until": "2020-01-01T00:00:00Z"})):
        gateway.refuses(reason, "/rules", **body | {"document": json.dumps(members.document(SMALL) | change)})
    members.caller(instance).refuses("rules_required", "/sign", **payment())
    gateway.call("/rules", **members.load(instance, SMALL, LARGE))
    gateway.refuses("older_rules", "/rules", **body)
    assert "alice, bob" in trial.run(instance.url, "renclave rules show").stdout
    assert "overlaps" in trial.run("", "renclave rules check rules.json").stderr
    trial.write("hidden.json", members.document(SMALL, SMALL | {"name": "smaller", "max_value": "5"}))
    assert "unreachable" in trial.run("", "renclave rules check hidden.json", 1).stderr


def test_socket(trial, members, instance):
    """a gateway that was taken over gets no signature that the rules do not allow"""
    def request(*value, **fields):
        return json.dumps({"seed_type": "hot", "seed_data": "1"} | payment(*value, **fields))

    trial.run("", "renclave caller create stranger")
    body = request() + " "
    header = members.header("/sign", body)
    first, replayed = (on_socket(instance, "/sign", body, header) for _ in range(2))
    assert first["signed_transaction"] == replayed["signed_transaction"] and first["receipt"] != replayed["receipt"]
    for route in "/sign", "/wallets", "/wallets/export", "/derive-address", "/derive-account":
        assert {on_socket(instance, route, body, None, has_context=each) for each in (0, 1)} == {"caller_required"}
    for other in request(2), body[:-1]:
        assert on_socket(instance, "/sign", other, header) == "bad_caller"
    for wrong in (header[:-4], header.replace("payouts", "slow"), members.header("/derive-address", body),
                  *(members.header("/sign", body, **how) for how in (
                      {"skew": 120}, {"skew": -120}, {"quorum_key": "00" * 32}, {"name": "stranger"}))):
        assert on_socket(instance, "/sign", body, wrong) == "bad_caller", wrong
    moved = members.header("/derive-address", body)
    assert on_socket(instance, "/sign", body, moved, target="/derive-address") == "bad_caller"
    for reason, other in (("approval_required", request(101)), ("not_permitted", request(101, chainId=5)),
                          ("not_permitted", request(data="0x00")), ("not_permitted", body.replace("hot", "cold"))):
        assert on_socket(instance, "/sign", other, members.header("/sign", other)) == reason
    slow = members.caller(instance, "slow")
    assert '"small" fails: callers' in slow.refuses("not_permitted", "/sign", **payment())["error"]
    slow.refuses("rate_limited", "/sign", **payment())


def test_approvals(_trial, members, instance):
    """approvals count once for each member, for one operation, and until their time"""
    caller, large = members.caller(instance), payment(101)
    given = members.approvals(caller.refuses("approval_required", "/sign", **large))
    alice, bob = given["approvals"]
    for reason, change in (("approval_required", {"approvals": [alice, alice]}),
                           ("unknown_member", {"approvals": [alice, bob | {"member_alias": "stranger"}]}),
                           ("bad_approval", payment(102)), ("bad_approval", {"seed_data": "2"}),
                           ("bad_approval", {"passphrase": "other"}), ("bad_approval", {"path": "m/44'/60'/0'/0/1"}),
                           ("bad_approval", {"valid_until_ms": given["valid_until_ms"] - 1}),
                           ("bad_approval", {"valid_until_ms": 1})):
        caller.refuses(reason, "/sign", **large | given | change)
    receipt = caller.call("/sign", **large | given)["receipt"]
    told = entries(instance)[:receipt["number"] + 1][-3:]
    assert [entry["kind"] for entry in told] == ["approval", "approval", "signature"]


def test_exports(trial, members, instance):
    """a phrase leaves only for a rule's recipients; Bitcoin's change does not count; the examples sign their calls"""
    alice, bob = ((trial.folder / f"{name}.pub").read_text().strip() for name in ("alice", "bob"))
    phrase = "abandon " * 11 + "about"
    trial.run(instance.url, f"echo {phrase} | renclave wallet import hot.wallet --phrase-file - --caller payouts.pem")
    sealed = json.loads((trial.folder / "hot.wallet").read_text())
    base = {"callers": ["payouts"], "wallets": [sealed["wallet_id"]]}
    members.load(
        instance, SMALL, base | {"name": "out", "seed_types": ["hot"], "allows": ["export"], "recipients": [alice]},
        base | {"name": "coins", "chain": "bitcoin", "max_value": "25000000", "max_fee": "1000"},
        *(base | {"name": chain, "chain": chain, "max_value": str(10**18), "max_fee": str(10**18)}
          for chain in ("ethereum", "solana")))
    wallet = members.caller(instance, phrase=phrase, wallet=sealed["wallet"])
    for caller, route in (wallet, "/wallets/export"), (members.caller(instance), "/generate-seed"):
        assert caller.call(route, recipient=alice)["receipt"]
        caller.refuses("not_permitted", route, recipient=bob)
        Wallet(instance, **caller.source).refuses("caller_required", route, recipient=alice)
    psbt = psbt_of(wallet, random.Random(1), [84])
    wallet.call("/sign", chain="bitcoin", transaction=psbt.to_string())
    psbt.outputs[1].bip32_derivations.clear()
    wallet.refuses("not_permitted", "/sign", chain="bitcoin", transaction=psbt.to_string())
    trial.write("request.json", wallet.source | payment())
    trial.run(instance.url, f"""export RENCLAVE_CALLER=payouts.pem RENCLAVE_QUORUM_KEY={members.quorum_key}
        ln -s '{ROOT}/examples'; examples/call.sh /sign request.json; python -B examples/send_sol.py hot.wallet
        node examples/sign.mjs hot.wallet; go run examples/sign.go hot.wallet""")


def test_monitoring(_trial, members, instance):
    """the dashboard and the alerts use only metrics and labels that are served, and both processes log the trace"""
    served = {"up": set()}
    for name, labels in re.findall(r"(?m)^(\w+)(.*)", ask(instance.port, "GET", "/metrics")[2].decode()):
        served.setdefault(name, set()).update(re.findall(r'(\w+)="', labels))
    folder = ROOT / "packaging/monitoring"
    panels = json.loads((folder / "dashboard.json").read_text())["panels"]
    alerts = re.findall(r"expr: (.*)", (folder / "alerts.yml").read_text())
    assert panels and alerts
    for query in alerts + [target["expr"] for panel in panels for target in panel["targets"]]:
        promql_parser.parse(query)
        labels = re.findall(r'(\w+)[=!]~?=?"', query) + re.findall(r"\w+", " ".join(re.findall(r"by \((.*?)\)", query)))
        for name in re.findall(r"renclave_\w+|^up", query):
            assert set(labels) <= served[name] | {"job", "instance", "namespace"}, query
    body, trace = json.dumps({"seed_type": "hot", "seed_data": "1"} | payment()), "4bf92f35" * 4
    ask(instance.port, "POST", "/sign", body,
        {"Authorization": members.header("/sign", body), "traceparent": f"00-{trace}-00f067aa0ba902b7-01"})
    log = members.trial.folder / "first.log"
    wait_until("both log the trace", lambda: {"enclave", "host"} <= set(
        re.findall(rf"renclave-(enclave|host).*trace_id={trace}", log.read_text())))


def test_fleet(trial, members, instance):
    """rules go with the key, a fleet takes the newest, and no new or restarted enclave takes older ones"""
    def step(gateway, name, **fields):
        return gateway.call(f"/enclave/{name}", **fields)["result"].popitem()[1]

    old = members.load(instance, SMALL)
    with trial.instance("second", PEERS=instance.url, EXPECTED_QUORUM_KEY=members.quorum_key).running() as second:
        wait_until("it has the key", lambda: information(second).get("rules"))
        assert information(second)["rules"]["version"] == members.version
        members.caller(second).refuses("audit_unavailable", "/sign", **payment())
        new = members.load(instance, SMALL, LARGE)
        wait_until("it has the new rules", lambda: information(second)["rules"]["version"] == members.version, 0.05)
        Wallet(second).refuses("older_rules", "/rules", **old)
    with trial.unlocked("third") as third:
        Wallet(third).refuses("older_rules", "/rules", **old)
        Wallet(third).call("/rules", **new)
    with trial.instance("fourth").running() as fourth:
        source, target = Wallet(instance), Wallet(fourth)
        manifest = json.loads(ask(instance.port, "GET", "/enclave/manifest")[2])
        envelope = {"manifest_envelope": manifest["manifest_envelope"]}
        step(target, "share-manifest", **envelope)
        document = step(target, "generate-attestation", nonce=step(source, "export-challenge")["nonce"])
        key = step(source, "export-key", **envelope, **document)
        rules = key.pop("rules")
        lower = {"version": members.version - 1, "hash": hashlib.sha256(old["document"].encode()).hexdigest()}
        for change in old, old | lower:
            target.refuses("bad_signature", "/enclave/inject-key", **key, rules=rules | change)
        target.call("/enclave/inject-key", **key)
        target.refuses("older_rules", "/rules", **old)
        members.caller(fourth).refuses("rules_required", "/sign", **payment())
        recipient = (trial.folder / "alice.pub").read_text().strip()
        members.caller(fourth).refuses("rules_required", "/generate-seed", recipient=recipient)


def test_full_disk(trial, members, instance):
    """while the account cannot be written, no signature leaves; afterwards it is whole"""
    caller, gateway = members.caller(instance), instance.processes["gateway"].pid
    caller.call("/sign", **payment())
    room = (trial.folder / "first.jsonl").stat().st_size + 100
    before = resource.prlimit(gateway, resource.RLIMIT_FSIZE, (room, resource.RLIM_INFINITY))
    for _ in range(2):
        caller.refuses("audit_unavailable", "/sign", **payment())
    caller.call("/derive-address", chain="ethereum")
    resource.prlimit(gateway, resource.RLIMIT_FSIZE, before)
    wait_until("it signs again", lambda: caller.ask("/sign", payment())[0] == 200, 0.05)
    trial.run(instance.url, f"{VERIFY} --head")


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


def test_faults(trial, members, instance):
    """if a process is killed at any step, each answer that left has its own entry, and no number occurs twice"""
    caller, receipts = members.caller(instance), []

    def pay():
        while (answer := caller.ask("/sign", payment()))[0] == 200:
            receipts.append(answer[1]["receipt"])

    # A signature takes two exchanges with the enclave: it prepares the entry, and then the gateway fetches it.
    steps = [(name, calls, number) for name in ("gateway", "enclave") for number in (3, 4)
             for calls in ("read,recvfrom,recvmsg", "write,writev,sendto,sendmsg")] + [("gateway", "fdatasync", 2)]
    for name, calls, number in steps:
        receipts.append(caller.call("/sign", **payment())["receipt"])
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
    trial.run(instance.url, f"{VERIFY} --head " + " ".join(f"--receipt '{json.dumps(each)}'" for each in receipts))
    for each in receipts, entries(instance):
        assert len({(one["run"], one["number"]) for one in each}) == len(each)


def test_verify(trial, members, instance):
    """the tool names the line of an account that was changed"""
    trial.write("answer.json", members.caller(instance).call("/sign", **payment()))
    for change, words in (("sed 3s/time_ms.:1/time_ms\\\":2/", "Line 3 of copy was changed"), ("sed 3d", "removed"),
                          ("sed 3p", "repeats"), ("sed '3{h;d};4G'", "moved"), ("head -c -5", "cut off"),
                          ("head -n 5", "does not have the entry"),
                          ("cat ../page/account.jsonl", "not from an enclave")):
        said = trial.run("", f"{change} first.jsonl >copy; renclave audit verify copy --receipt answer.json", 1).stderr
        assert words in said, said


def test_new_file(trial, members, instance):
    """if the account's file is removed, no signature leaves, and a new file continues the old one"""
    trial.run("", "{ rm first.jsonl; cat; } <first.jsonl >old")
    members.caller(instance).refuses("audit_unavailable", "/sign", **payment())
    instance.kill("gateway")
    trial.run("", "tail -n 2 old >repeated")
    instance.start("gateway")
    instance.wait()
    trial.run(instance.url, "renclave audit verify old repeated first.jsonl --head")
    assert "from the shares of alice, bob" in trial.run("", "renclave audit show old").stdout


def test_page(trial):
    """the commands of docs/rules.md work, and with rules no phrase is derived in the clear"""
    with trial.unlocked("page", AUDIT_FILE=str(trial.folder / "account.jsonl")) as instance:
        shown = trial.follow(instance.url, "docs/rules.md")
        assert shown.count("payouts: signed the transaction") == 2 and "permitted with 2 approvals" in shown, shown
        Wallet(instance).refuses("sealed_seed_required", "/generate-seed", seed_type="hot", seed_data="1")


def main():
    with tempfile.TemporaryDirectory() as name:
        check(test_page, Trial(pathlib.Path(name, "page")))
        trial = Trial(pathlib.Path(name, "t"), {"ENCLAVE_REHEARSE_PRODUCTION": "true"})
        with trial.unlocked("first", AUDIT_FILE=str(trial.folder / "first.jsonl")) as instance:
            members = Members(trial, instance)
            for test in (test_loading, test_socket, test_approvals, test_exports, test_monitoring, test_fleet,
                         test_full_disk, test_faults, test_verify, test_new_file):
                if test is test_faults and os.geteuid() != 0:
                    print("skip killing the processes at each step: only root can trace them")
                else:
                    check(test, trial, members, instance)


if __name__ == "__main__":
    main()
