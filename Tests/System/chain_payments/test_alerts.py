# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""What stops payments fires one of the shipped alerts, and a signer accepts payments while its providers are down."""

import json

from alerts import firing
from evm import DOLLAR
from evm_chain import CHAIN_ID
from http_double import Hangup, JSONServer
from payer import MAX_FEE, Payer, WatchedGateway, raising
from signer_process import running_signer


def alerts(*signers, **options):
    return firing(signers=[each.ask("metrics")[1] for each in signers], **options)


def reports(payer):
    return [json.loads(body) for path, body in [*payer.gateway.bodies] if path == "/reports"]


def test_ended_quotas_fire_while_idle_and_payments_after_a_restart_wait_and_are_paid_once(payer, stack):
    def restart():
        payer.kill()
        payer.signer = stack.enter_context(running_signer(
            payer.office.trial, payer.gateway.url, "--caller", "payouts.pem", "--type", "hot", "--data",
            payer.wallet["seed_data"], "--state", payer.database or str(payer.state),
            *(f"--node={name}={node.url}" for name, node in nodes.items()), time=payer.time))

    solana, tron = payer.start().solana, payer.tron
    solana.fund()
    tron.fund()
    payer.order("earlier", "1 USDC")
    solana.mine()
    solana.finalize()
    payer.is_final("earlier")
    nodes = {CHAIN_ID: payer.node, "solana": solana.node, "tron": tron.node}
    for node in nodes.values():
        node.answer = lambda *_: (429, b"", ("Retry-After", "20"))
    restart()
    assert payer.metric("can_pay") == 0 and alerts(payer.signer) == {"RenclaveCannotPay"}
    assert payer.signer.ask("ready")[0] == 200
    amounts = ["1 ETH", "1 SOL", "1 USDC", "1 USDT"]
    assert [payer.order(each, each).get("state") for each in 2 * amounts] == 8 * ["waiting"]
    assert payer.order("no wallet", "1 SOL", str(solana.node.chain.token_account(solana.ann)))["state"] == "waiting"
    assert payer.order("unknown token", "1 PYUSD")["reason"] == "node_unavailable"
    payer.time.run("health", after=1)
    assert alerts(payer.signer) == {"RenclaveCannotPay", "RenclavePaymentsLate"}
    for node in nodes.values():
        del node.answer
    restart()
    for each in amounts:
        assert payer.reaches(each, "sent") and payer.order(each, each)["state"] == "sent"
    assert "not a wallet" in payer.reaches("no wallet", "rejected")["explanation"]
    solana.mine()
    tron.mine()
    assert payer.paid() == [10**18] and solana.coins(solana.ann) == solana.unit
    assert (solana.dollars(solana.ann), tron.dollars(tron.ann)) == (2 * DOLLAR, DOLLAR)
    assert payer.metric("can_pay") == 3 and not alerts(payer.signer)


def test_a_healthy_pair_fires_nothing_and_a_sender_without_its_gateway_fires_and_yields(office, folder, stack,
                                                                                        postgres):
    payer = Payer(office, folder, stack, postgres.new_database()).start(*MAX_FEE)
    sender, route = payer.signer, payer.gateway
    payer.gateway = stack.enter_context(WatchedGateway(office.instance).running())
    standby = payer.another_signer(*MAX_FEE)
    assert payer.order("large", "2 ETH")["reason"] == "approval_required"
    assert not alerts(sender, standby, minutes=24 * 60) and alerts(standby) == {"RenclaveNoSender"}
    route.answer = raising(Hangup)
    assert payer.order("invoice", "1 ETH")["state"] == "waiting"
    payer.until("the standby sends", lambda: standby.ask("ready")[0] == 200)
    payer.is_broadcast("invoice")
    payer.until("the other one waits for people", lambda: payer.payment("large")["reason"] == "approval_required")
    assert alerts(sender, standby) == {"RenclaveSignerCutOff"} and payer.paid() == [10**18]


def test_a_webhook_that_is_gone_and_a_refused_token_fire_and_a_clean_stop_promises_no_report(payer, folder, stack):
    backend = stack.enter_context(JSONServer().running())
    backend.answer = lambda *_: (410, b"")
    (secret := folder / "secret").touch(0o600)
    secret.write_text(f"whsec_{'A' * 44}")
    payer.start("--webhook", backend.url, "--webhook-secret-file", str(secret)).pay("first")
    payer.until("its event waits", lambda: payer.metric("oldest_undelivered_event_seconds"))
    assert alerts(payer.signer) == {"RenclaveSignerEventsLate"}
    assert payer.until("it reports", lambda: reports(payer))[0]["next_ms"] == 300_000
    payer.gateway.refusals["/enclave/info"] = 401, "bad_token"
    payer.until("it notices", lambda: payer.metric("gateway_reachable") == 0)
    assert alerts(payer.signer) == {"RenclaveSignerEventsLate", "RenclaveSignerCutOff", "RenclaveCannotPay"}
    payer.gateway.refusals.clear()
    payer.until("it can pay again", lambda: payer.metric("can_pay") == 3)
    payer.stop()
    assert "next_ms" not in reports(payer)[-1]
