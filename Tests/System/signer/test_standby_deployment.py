# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""The compose profile "standby" and the chart give a program one address that pays, also after a signer has died.

Their commands and settings run as local processes, with the image's database script and HAProxy's configuration.
"""

import contextlib
import functools
import http.client
import itertools
import json
import os
import re
import shlex
import shutil
import signal
import socket
import socketserver
import ssl
import subprocess
import threading

import pytest
import yaml
from alerts import firing
from chart_objects import Release, render
from chart_values import SETS, SIGNER
from instances import (
    ENVIRONMENT,
    PATIENCE,
    ROOT,
    Server,
    ask,
    find_executables,
    free_port,
    make_certificate,
    wait_until,
)
from postgres import program
from signer_process import Signer

TOKEN, PASSWORD = "t" * 32, "it's a \\ $password"
HOSTS = "127.0.0.2", "127.0.0.3"
ACCOUNTS = itertools.count()
# PostgreSQL refuses to run as root.
AS_USER = ["setpriv", "--reuid=nobody", "--regid=nogroup", "--clear-groups"] if os.geteuid() == 0 else []


class Names(socketserver.BaseRequestHandler):
    """A DNS server that has the signers' addresses for every name."""

    def handle(self):
        query, connection = self.request
        question = query[12:query.index(0, 12) + 5]
        hosts = HOSTS if question.endswith(b"\0\1\0\1") else ()
        records = b"".join(b"\xc0\x0c\0\1\0\1\0\0\0\1\0\4" + socket.inet_aton(host) for host in hosts)
        head = query[:2] + b"\x85\x80\0\1" + len(hosts).to_bytes(2) + bytes(4)
        connection.sendto(head + question + records, self.client_address)


def of_compose():
    text = re.sub(r"\$\{\w+:-(.*?)\}", r"\1", (ROOT / "docker/docker-compose.yml").read_text())
    signer, balancer = (yaml.safe_load(text)["services"][f"renclave-v2-{name}"]
                        for name in ("signer1", "signer-balancer"))
    return shlex.split(signer["command"]), signer["environment"], balancer["environment"]["SIGNERS"]


def containers_of_chart():
    signers, = [one for one in Release(render({"signer": SIGNER})).of_signers if one["kind"] == "StatefulSet"]
    return signers["spec"]["template"]["spec"]["containers"]


def of_chart():
    signer, balancer = containers_of_chart()
    return signer["command"], {one["name"]: one.get("value") for one in signer["env"]}, balancer["env"][0]["value"]


@pytest.fixture(scope="module")
def files(bench):
    folder = bench.trial.folder / "signer"
    folder.mkdir()
    bench.load({"name": "sealed payments", "max_value": "1", "max_fee": str(10**17), "callers": ["payouts"],
                "wallets": [bench.sealed("signer/hot.wallet")["wallet_id"]], "chain": "ethereum"})
    shutil.copy(bench.trial.folder / "payouts.pem", folder)
    shutil.copy(bench.trial.folder / "trial.quorum", folder / "quorum")
    (folder / "token").write_text(f"{TOKEN}\n")
    (folder / "gateway-token").write_text("unchecked")
    for file in folder.iterdir():
        file.chmod(0o440)  # as in a mounted secret
    return folder


def database_in(folder, password=PASSWORD):
    program("initdb")
    if AS_USER:
        shutil.chown(folder, "nobody")
    server = Server("database", folder, {}, {"DATABASE_PASSWORD": password})
    server.commands["postgres"] = [*AS_USER, shutil.copy(ROOT / "docker/scripts/start-database.sh", folder), folder,
                                   "-h", "127.0.0.1", "-p", str(server.port), "-k", folder]
    return server


def start_database(server):
    server.start()
    server.wait(lambda: not subprocess.run([program("pg_isready"), "-q", "-h", "127.0.0.1", "-p", str(server.port)],
                                           check=False).returncode, 0.1)


def stop_database(server):
    """With the image's signal."""
    for process in server.processes.values():
        process.send_signal(signal.SIGINT)
        process.wait(PATIENCE)
    server.processes.clear()


@pytest.fixture
def database(folder, stack):
    stack.callback(stop_database, server := database_in(folder))
    start_database(server)
    return server


class Deployment:
    """Two signers on one port of two addresses, and their balancer."""

    def __init__(self, source, files, folder, stack, database, gateway, node, tls=None):
        (_, *words), given, name = source()
        self.port, self.probe_port, self.tls = free_port(), free_port(), tls
        words += "--path", f"m/44h/60h/0h/0/{next(ACCOUNTS)}"  # a new journal needs an address that has sent nothing
        state = re.sub("@[^/]+", f"@127.0.0.1:{database.port}", given["RENCLAVE_SIGNER_STATE"])
        assert given.keys() >= {"RENCLAVE_URL", "RENCLAVE_NODE", "PGPASSWORD", "RENCLAVE_SIGNER_COPY"}
        settings = {name: value or "" for name, value in given.items()} | {
            "RENCLAVE_URL": gateway, "RENCLAVE_NODE": node, "RENCLAVE_SIGNER_STATE": state, "PGPASSWORD": PASSWORD,
            "RENCLAVE_SIGNER_COPY": str(folder / "copy")}
        self.signers = Server("signers", folder, {
            host: ["env", "--chdir", files, find_executables() / "renclave", *words, "--listen", f"{host}:{self.port}"]
            for host in HOSTS}, settings)
        stack.callback(self.signers.stop)
        self.signers.start()
        self.signers.wait(lambda: all(self.status(host, "/upcheck") == 200 for host in HOSTS))
        self.balancer = stack.enter_context(self._balancer(folder, stack, name.partition(":")[0]).running())
        self.client = Signer(None, f"{self.balancer.url}/{TOKEN}/")

    def _balancer(self, folder, stack, name):
        names = stack.enter_context(socketserver.UDPServer(("127.0.0.1", 0), Names))
        threading.Thread(target=names.serve_forever, args=[0.01], daemon=True).start()
        stack.callback(names.shutdown)
        (folder / "signers.cfg").write_text((ROOT / "packaging/haproxy/signers.cfg").read_text().replace(
            "parse-resolv-conf", f"nameserver test 127.0.0.1:{names.server_address[1]}"))
        server = Server("balancer", folder, {"haproxy": ["haproxy", "-db", "-f", folder / "signers.cfg"]}, {})
        server.settings = {"SIGNERS": f"{name}:{self.port}", "SIGNERS_BIND": f"127.0.0.1:{server.port}"}
        if self.tls:
            server.settings |= {"TLS_SIGNER": f"{HOSTS[0]}:{self.port}", "PROBE_BIND": f"127.0.0.1:{self.probe_port}"}
            server.is_ready = lambda: ask(self.probe_port, "GET", "/ready")[0] != 0
        return server

    def get(self, host, path, headers=None):
        kind = functools.partial(http.client.HTTPSConnection, context=self.tls) if self.tls else None
        with contextlib.closing((kind or http.client.HTTPConnection)(host, self.port, timeout=PATIENCE)) as connection:
            with contextlib.suppress(OSError):
                connection.request("GET", path, headers=headers or {})
                answer = connection.getresponse()
                return answer.status, answer.read().decode()
            return 0, ""

    def status(self, host, path):
        return self.get(host, path)[0]

    def wait_for_sender(self):
        """Return its host, once the balancer leads only to it."""
        wait_until("the balancer has found the signer that sends",
                   lambda: all(ask(self.balancer.port, "GET", "/ready", tls=self.tls)[0] == 200 for _ in range(10)))
        sender, = [host for host in HOSTS if self.status(host, "/ready") == 200]
        return sender


@pytest.fixture
def deploy(bench, files, folder, stack, database, node):
    return lambda source, node=node.url, tls=None: Deployment(
        source, files, folder, stack, database, bench.instance.url, node, tls)


@pytest.mark.parametrize("source", [of_compose, of_chart])
def test_an_id_is_paid_once_through_the_balancer_although_the_sender_dies(deploy, node, source):
    deployment = deploy(source)
    sender = deployment.wait_for_sender()
    address, = deployment.client.result("eth_accounts")
    node.fund(address)
    before = node.eth.get_transaction_count(address)

    def pay(identifier):
        return deployment.client.result("eth_sendTransaction", {
            "from": address, "to": node.eth.accounts[1], "value": "0x1", "payment_id": f"{identifier} {address}"})

    first = pay("first")
    deployment.signers.kill(sender)
    assert deployment.wait_for_sender() != sender
    assert pay("first") == first != pay("second")
    assert node.eth.get_transaction_count(address) == before + 2


def test_without_the_database_signers_stay_reachable_but_no_new_one_passes_its_startup_probe(deploy, database, folder):
    deployment = deploy(of_chart)
    deployment.wait_for_sender()
    signer, balancer = containers_of_chart()

    def have_started():
        probe = json.dumps(signer["startupProbe"]["exec"]["command"]).replace("/app", f"{ROOT}/docker")
        return [not subprocess.run(json.loads(probe.replace("localhost:8551", f"{host}:{deployment.port}")),
                                   env=ENVIRONMENT, capture_output=True, check=False).returncode for host in HOSTS]

    wait_until("the sender and its standby pass", lambda: all(have_started()))
    stop_database(database)
    wait_until("both fail", lambda: not any(have_started()))
    wait_until("the balancer has no sender", lambda: "sender has no server" in (folder / "balancer.log").read_text())
    assert ask(deployment.balancer.port, "GET", balancer["readinessProbe"]["httpGet"]["path"])[0] == 200
    assert deployment.client.result("eth_accounts")
    start_database(database)
    deployment.wait_for_sender()

    deployment.signers.kill(*HOSTS)
    assert deployment.client.ask("metrics")[0] == 503
    wait_until("the failure is logged", lambda: " 503 S" in (folder / "balancer.log").read_text())
    logs = [file.read_text() for file in folder.glob("*.log")]
    assert not any(secret in log for secret, log in itertools.product([TOKEN, PASSWORD], logs))


def test_prometheus_scrapes_the_charts_signers_over_tls_with_a_token_that_cannot_pay(deploy, database, folder):
    objects = {one["kind"]: one for one in Release(render(SETS["monitored signers with TLS"])).of_signers}
    secret, (endpoint,) = objects["Secret"]["stringData"], objects["PodMonitor"]["spec"]["podMetricsEndpoints"]
    (folder / "tokens").write_text(secret["tokens"])
    make_certificate(folder / "tls", hosts=",".join(f"IP:{host}" for host in ("127.0.0.1", *HOSTS)))
    (folder / "tls.key").chmod(0o440)
    command = [re.sub(r"/signer-\w+", str(folder), word)
               for word in objects["StatefulSet"]["spec"]["template"]["spec"]["containers"][0]["command"]]
    tls = ssl.create_default_context(cafile=folder / "tls.crt")
    deployment = deploy(lambda: (command, *of_chart()[1:]), tls=tls)
    bearer = {"Authorization": f"Bearer {secret[endpoint['authorization']['credentials']['key']]}"}

    def scrapes():
        return [deployment.get(host, endpoint["path"], bearer)[1] for host in HOSTS]

    deployment.wait_for_sender()
    assert re.search(b"^OK|standby", ask(deployment.probe_port, "GET", "/ready")[2])
    assert ask(deployment.balancer.port, "POST", "/payments", "{}", bearer, tls)[0] == 403
    assert ask(deployment.balancer.port, "GET", f"/{TOKEN}/metrics", tls=tls)[0] == 200
    shown = set(re.findall(r"renclave_signer_\w+", (ROOT / "packaging/monitoring/dashboard.json").read_text()))
    # PostgreSQL doesn't tell its free space.
    assert shown - set(re.findall(r"(?m)^\w+", "".join(scrapes()))) <= {"renclave_signer_journal_free_bytes"}
    wait_until("no alert fires", lambda: not firing(signers=scrapes()))
    stop_database(database)
    wait_until("an alert fires", lambda: "RenclaveJournalUnusable" in firing(signers=scrapes()))
    wait_until("the balancer has no sender", lambda: "Running on backup" in (folder / "balancer.log").read_text())
    assert ask(deployment.balancer.port, "GET", "/upcheck", tls=tls)[0] == 200


def test_the_idle_node_of_the_tests_on_docker_is_enough_for_a_signer(deploy, folder, stack):
    node = Server("node", folder, {}, {})
    node.commands["node"] = [ROOT / "docker/scripts/idle-node.py", "127.0.0.1", str(node.port)]
    stack.enter_context(node.running())
    assert deploy(of_compose, node.url).wait_for_sender()


def test_the_database_admits_only_the_signer_with_its_password(database):
    def logs_in(user, password):
        return not subprocess.run([program("psql"), f"postgresql://{user}@127.0.0.1:{database.port}/journal", "-c", ""],
                                  env={"PGPASSWORD": password}, capture_output=True, check=False).returncode

    assert logs_in("signer", PASSWORD)
    assert not logs_in("signer", "another") and not logs_in("nobody", PASSWORD)


def test_the_database_is_not_created_without_a_password(folder):
    server = database_in(folder, password="")
    server.start()
    assert server.processes["postgres"].wait(PATIENCE) == 2 and not (folder / "data").exists()
    assert "Set DATABASE_PASSWORD" in (folder / "database.log").read_text()
