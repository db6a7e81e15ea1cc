# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""The clients and the tool reach a signer over TLS with a role's token, and SIGHUP replaces its credentials."""

import functools
import signal
import ssl

import pytest
import renclave_client
from http_double import JSONServer
from instances import ask, make_certificate, wait_until
from payer import ANN, Payer
from standardwebhooks import Webhook


class Remote:
    """A signer with the certificate "one", and a token for each role."""

    def __init__(self, office, folder, stack):
        self.folder, self.payer, self._run = folder, Payer(office, folder, stack), office.trial.run
        self.tokens = {role: self.create(role, role) for role in ("pay", "read", "repair")}
        for name in "one", "two":
            make_certificate(folder / name)
        self.run("cp one.crt tls.crt; cp one.key tls.key; echo first >gateway.token")
        self.events, backend = [], stack.enter_context(JSONServer().running())
        backend.answer = lambda _method, _path, headers, body: self.events.append((body, dict(headers))) or (200, b"")
        self.signer = self.payer.another_signer(
            f"--tls-cert={folder}/tls.crt", f"--tls-key={folder}/tls.key", f"--tokens={folder}/tokens",
            f"--token-file={folder}/url.token", f"--webhook={backend.url}", f"--webhook-secret-file={folder}/secret",
            RENCLAVE_TOKEN_FILE=f"{folder}/gateway.token")
        self.url = self.signer.url.removesuffix("TOKEN/")
        self.payer.node.set_balance(self.client(self.tokens["pay"]).address(), 10**18)

    def run(self, script, **options):
        return self._run("", f"cd '{self.folder}'; {script}", **options)

    def create(self, name, role):
        return self.run(f"renclave token create {name} --role {role} --file tokens").stdout.strip()

    def client(self, token, authority="one"):
        return renclave_client.Signer(self.url, token=token, ca_file=self.folder / f"{authority}.crt")

    def get(self, path, token="", authority="one"):
        context = ssl.create_default_context(cafile=self.folder / f"{authority}.crt")
        return ask(self.signer.port, "GET", path, None, {"Authorization": f"Bearer {token}"}, context)

    def reload(self):
        before = self.payer.log().count("reload finished")
        self.signer.process.send_signal(signal.SIGHUP)
        wait_until("the signer has reloaded", lambda: self.payer.log().count("reload finished") > before)


@pytest.fixture
def remote(office, folder, stack):
    return Remote(office, folder, stack)


def test_each_client_trusts_a_private_ca_and_can_do_only_what_its_role_permits(remote, folder, typescript):
    tokens = remote.tokens
    assert remote.client(tokens["pay"]).pay(id="first", to=ANN, amount="0.000000001 ETH").state == "sent"
    with pytest.raises(renclave_client.Unavailable, match="certificate verify failed"):
        remote.client(tokens["pay"], "two").address()
    pay = functools.partial(typescript.run, """
        const remote = new client.Signer(given.url, { token: given.token, caFile: given.ca });
        return failure(() => remote.pay({ id: "second", to: given.to, amount: "0.000000001 ETH" }));""",
                            url=remote.url, to=ANN, ca=f"{folder}/one.crt")
    assert pay(token=tokens["read"])["reason"] == "wrong_role"
    assert pay(token=tokens["pay"], ca=f"{folder}/two.crt")["name"] == "OutcomeUnknown"
    assert pay(token=tokens["pay"]) is None
    confirm = f"RENCLAVE_SIGNER_CA_FILE=one.crt renclave payments confirm --yes --signer {remote.url}"
    assert "the role repair" in remote.run(f"RENCLAVE_SIGNER_TOKEN={tokens['pay']} {confirm}", code=1).stderr
    remote.run(f"RENCLAVE_SIGNER_TOKEN={tokens['repair']} {confirm}")
    assert b"renclave_signer_certificate_expiry_timestamp_seconds" in remote.get("/metrics", tokens["read"])[2]
    in_url = (folder / "url.token").read_text().strip()
    assert [remote.get(path)[0] for path in ("/metrics", "/upcheck", f"/{in_url}/metrics")] == [401, 200, 200]
    assert "pay, read, repair" in remote.run("renclave token create x --role monitor --file tokens", code=2).stderr


def test_sighup_replaces_each_credential_and_a_bad_file_keeps_the_previous_one(remote):
    def relay(method, path, headers, body):
        shown.append(headers.get("Authorization", ""))
        return answer(method, path, headers, body)

    secret, token = f"whsec_{'B' * 44}", remote.create("next", "pay")
    remote.run(f"""cp two.crt tls.crt; cp two.key tls.key; sed -i '/^pay /d' tokens
        echo {secret} >secret; echo second >gateway.token""")
    remote.reload()
    assert "cannot reload" not in remote.payer.log()
    remote.run("cp one.key tls.key; echo typo | tee tokens secret url.token; rm gateway.token")
    remote.reload()
    assert remote.payer.log().count("cannot reload") == 5

    shown, answer = [], remote.payer.gateway.answer
    remote.payer.gateway.answer = relay
    assert [remote.get("/budgets", each, "two")[0] for each in (remote.tokens["pay"], token)] == [401, 200]
    assert "Bearer second" in shown
    remote.client(token, "two").pay(id="third", to=ANN, amount="0.000000001 ETH")
    remote.payer.until("an event is delivered", lambda: remote.events)
    assert Webhook(secret).verify(*remote.events[0])["data"]["id"] == "third"


def test_a_renewed_certificate_is_served_without_a_signal(remote):
    remote.run("cp two.crt tls.crt; cp two.key tls.key")
    remote.payer.until("the signer has reloaded", lambda: "reloaded the TLS certificate" in remote.payer.log())
    assert remote.get("/budgets", remote.tokens["read"], "two")[0] == 200
