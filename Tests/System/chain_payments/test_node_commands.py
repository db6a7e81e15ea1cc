# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""What commands do about nodes: `doctor --node`, `--node-rate`, waiting out a suspension, and a list's fees on Tron."""

import functools
import json
import threading

from instances import PATIENCE


def run(payer, command, code=0):
    return payer.office.trial.run(payer.gateway.url, f"renclave {command}", code)


def examine(payer, chain, code=1):
    report, = json.loads(run(payer, f"doctor --json --node {chain.name}={chain.node.url}", code).stdout)["nodes"]
    return {each["name"]: each for each in report["checks"]}


def suspend(node, path, *pauses):
    """The next calls of this path are refused as TronGrid does, each with one of these pauses."""
    left = list(pauses)
    node.faults[path] = lambda request: node.honest(path, request) if not left else {
        "Error": f"The key exceeds the frequency limit(500), and the query server is suspended for {left.pop(0)}s"}


def test_doctor_accepts_healthy_nodes_and_names_the_setting_that_an_unfit_one_needs(payer):
    solana, tron = payer.start().solana, payer.tron
    tron.fund()
    payer.order("invoice", "25 USDT")
    payer.pay()
    payer.node.mine()
    tron.finalize()
    solana.finalize()
    nodes = f"--node {payer.node.url}/KEY --node solana={solana.node.url}/KEY --node tron={tron.node.url}/KEY"
    page = run(payer, f"doctor {nodes} --node-rate 500 --node-rate tron=99.5").stdout
    assert page.count("methods can be read") == 3 and "KEY" not in page and not solana.node.offered
    named = payer.office.trial.run(payer.gateway.url, f"RENCLAVE_NODE=tron={tron.node.url} renclave doctor --nodes")
    assert named.stdout.count("methods can be read") == 1
    assert "Set RENCLAVE_NODE" in run(payer, "doctor --nodes", 2).stderr
    assert page.count("serves the reads for watching deposits") == 3
    tron.node.has_jsonrpc = False
    checks = examine(payer, tron, code=0)
    assert checks["history"]["result"] == "ok" and checks["deposits"]["result"] == "warning"
    assert "does not serve jsonrpc" in checks["deposits"]["finding"] and "its own port" in checks["deposits"]["cure"]

    tron.node.has_history = tron.node.supports_constant = False
    checks = examine(payer, tron)
    assert "transHistory" in checks["history"]["cure"] and "vm.supportConstant" in checks["reads"]["finding"]
    tron.prune()
    assert "openHistoryQueryWhenLiteFN" in examine(payer, tron)["history"]["cure"]

    solana.node.faults["getBlock"] = lambda given: solana.node.honest("getBlock", given) | {"signatures": ["1" * 64]}
    solana.node.faults["getBlockTime"] = lambda given: solana.node.honest("getBlockTime", given) - 3600
    checks = examine(payer, solana)
    assert checks["freshness"]["result"] == "failure" and "getSignatureStatuses" in checks["history"]["cure"]
    assert "NOT READY for payments: network" in run(payer, f"doctor --node tron-nile={tron.node.url}", 1).stdout
    for rate in "0", "nan", "moon=5", "solana=5", "5 --node-rate 6":
        assert "--node-rate" in run(payer, f"doctor --node tron={tron.node.url} --node-rate {rate}", 2).stderr


def test_doctor_tries_an_evm_nodes_independent_methods_at_the_same_time(payer):
    def answer(method, parameters):
        del node.faults[method]
        together.wait()
        return node.honest(method, parameters)

    node, methods = payer.start().node, ["eth_getCode", "eth_gasPrice", "eth_estimateGas"]
    payer.pay()
    node.mine()
    together = threading.Barrier(len(methods), timeout=PATIENCE)
    node.faults |= {method: functools.partial(answer, method) for method in methods}
    assert "methods can be read" in run(payer, f"doctor --node {node.url}").stdout
    assert not node.faults and not together.broken


def test_doctor_takes_a_day_and_the_life_of_a_blockhash_from_solanas_blocks(payer):
    node = payer.solana.node
    node.chain.pass_time(18 * 3600, blocks=200)
    assert examine(payer, payer.solana, code=0)["history"]["result"] == "warning"
    node.chain.pass_time(7 * 3600, blocks=100)
    node.chain.pass_time(40, blocks=200)
    node.fall_behind(20)
    checks = examine(payer, payer.solana)
    assert "no transaction to look up" in checks["history"]["finding"]
    assert "wait while it's older than 15 s" in checks["freshness"]["finding"]


def test_send_waits_out_a_suspension_unless_it_outlasts_the_timeout(payer):
    tron = payer.start().tron
    tron.fund()
    suspend(tron.node, "wallet/getaccount", 6)  # The signer itself waits for up to five seconds.
    with payer.time.passing():
        assert "Waiting for the node" in payer.run("send 1 TRX --to Ann --id a --dry-run").stderr
    suspend(tron.node, "wallet/getaccount", 3000)
    assert "rate limiting" in payer.run("send 1 TRX --to Ann --id a --yes --timeout 600", 1).stderr
    delayed = [each for each in payer.signer.ask("balances")[1]["balances"] if "retry_after_ms" in each]
    assert {each["chain"] for each in delayed} == {"tron"} and not payer.gateway.signed


def test_rented_energy_does_not_pay_for_the_bandwidth_of_a_list(payer):
    tron = payer.start().tron
    tron.fund(coins=0)
    tron.node.fund(tron.address, energy=10**7)
    rows = [{"id": f"row {number}", "to": "Ann", "amount": "25 USDT"} for number in range(5)]
    one, five = (payer.signer.ask("payments/check", {"payments": some})[1]["fees"] for some in (rows[:1], rows))
    assert one["enough"], "the free bandwidth covers one row"
    assert five == {"amount": "1.38 TRX", "balance": "0 TRX", "enough": False}
