# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""The manual's settings for java-tron and its HAProxy work as printed. Each of its ports stands for a free one."""

import json
import re

import pytest
from bookkeeping import Business, found, fund
from evm import DOLLAR
from http_double import JSONServer
from instances import ROOT, Server, ask
from ledgers import Tron

MANUAL = (ROOT / "docs/operating/nodes.md").read_text("utf-8")
# From reference.conf in java-tron 4.8.3.
PATHS = {8090: "/wallet/", 8091: "/walletsolidity/", 8092: "/walletpbft/", 8545: "/jsonrpc"}
OTHER_PORTS = {5555, 8555, 8565, 8575, 9527, 10001, 18888, 50051, 50061, 50071}


class Port(JSONServer):
    """It serves only those paths of a node that have a prefix."""

    def __init__(self, node, prefix):
        super().__init__()
        self.node, self.prefix = node, prefix

    def answer(self, method, path, headers, body):
        return self.node.answer(method, path, headers, body) if path.startswith(self.prefix) else (404, b"Not Found")


def printed(language):
    return re.search(f"```{language}\n(.*?)```", MANUAL, re.DOTALL)[1]


@pytest.fixture
def ledger(stack):
    return Tron(stack)


@pytest.fixture
def proxy(ledger, folder, stack):
    """HAProxy in front of a lite node, which has only the manual's settings."""
    node, settings = ledger.node, dict(line.split(" = ") for line in printed("hocon").splitlines())
    node.pruned_below, node.has_history = 2, settings.get("storage.transHistory.switch") != '"off"'
    node.supports_constant = settings.get("vm.supportConstant") == "true"
    node.is_history_open = settings.get("node.openHistoryQueryWhenLiteFN") == "true"
    ports = {number: stack.enter_context(Port(node, prefix).running()).server_port for number, prefix in PATHS.items()
             if prefix != "/jsonrpc" or settings.get("node.jsonrpc.httpFullNodeEnable") == "true"}
    own = int(re.search(r"tron=http://127\.0\.0\.1:(\d+)", MANUAL)[1])
    assert own not in {*PATHS, *OTHER_PORTS}
    file = folder / "tron.cfg"
    server = Server("haproxy", folder, {"haproxy": ["haproxy", "-db", "-f", file]}, {})
    ports[own] = server.port
    file.write_text(re.sub(r":(\d+)$", lambda port: f":{ports[int(port[1])]}", printed("haproxy"), flags=re.MULTILINE))
    return stack.enter_context(server.running())


def test_one_url_serves_the_three_ports(ledger, proxy):
    def call(path, **request):
        return json.loads(ask(proxy.port, "POST", path, json.dumps(request))[2])

    node = ledger.node
    assert [call(f"/{name}/getblock")["blockID"] for name in ("wallet", "walletsolidity")] == [
        node.head.id, node.solid.id]
    assert call("/jsonrpc", jsonrpc="2.0", id=1, method="eth_blockNumber")["result"] == hex(node.head.number)


def test_doctor_a_payment_and_a_reconciliation_of_tokens_work_through_it(trial, instance, ledger, proxy, stack):
    business = Business(trial, instance, ledger)
    business.node = f"--node tron={proxy.url}"
    fund(business)
    assert business.reconcile("--state state.json")["result"] == "clean"
    business.send("10 USDT --to Ann --id invoice")
    stolen = ledger.pay(business.export(), ledger.address_of(b"\6" * 32), 7 * DOLLAR)
    assert found(business.reconcile("--state state.json", 1)) == [stolen]
    assert ledger.dollars(business.ann) == 10 * DOLLAR

    def reads(url):
        report, = json.loads(business.run(f"renclave doctor --json --node tron={url} || true").stdout)["nodes"]
        return next(each for each in report["checks"] if each["name"] == "deposits")

    assert reads(proxy.url)["result"] == "ok"
    without_logs = reads(stack.enter_context(Port(ledger.node, "/wallet").running()).url)
    assert without_logs["result"] == "warning" and "node.jsonrpc.httpFullNodeEnable" in without_logs["cure"]
