# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Test the gateway's tokens, rate limits and TLS with real processes."""

import contextlib
import json
import pathlib
import re
import socket
import ssl
import sys
import tempfile

sys.dont_write_bytecode = True  # the imports below must leave nothing in the source folder
from instances import PATIENCE, ROOT, Failure, ask, free_port, make_certificate, wait_until
from rules_trial import SMALL, Members, payment
from wallet_trial import Trial, check

ROLES = "monitor", "seed", "member", "peer", "operator"
SETTINGS = {"NETWORK_GATEWAY": "127.0.0.1", "NETWORK_TEST_ADDRESS": "127.0.0.1", "NETWORK_DNS_SERVERS": "127.0.0.1",
            "NETWORK_TEST_HOSTNAME": "renclave.test", "NETWORK_TEST_URL": f"http://127.0.0.1:{free_port()}/"}


def reason(instance, method, path, header=None):
    """The body is malformed, so a call that gets in changes nothing."""
    status, _, body = ask(instance.port, method, path, "[" if method == "POST" else None,
                          {"Authorization": header} if header else {})
    return None if status == 200 else json.loads(body).get("reason")


def bearer(trial, name):
    return f"Bearer {(trial.folder / f'{name}.token').read_text().strip()}"


def restart(instance, **settings):
    instance.stop("gateway")
    instance.settings |= {name: str(value) for name, value in settings.items()}
    instance.start("gateway")
    instance.wait()


def test_roles(trial, _members, instance):
    """each role may make exactly the calls in the table of docs/api.md"""
    def read(path):
        return json.loads(ask(instance.port, "GET", path, None, {"Authorization": bearer(trial, "operator")})[2])

    network = read("/network/status")
    assert [network["gateway_ip"], *network["dns_servers"]] == ["127.0.0.1"] * 2, "the network test must stay here"
    table = (ROOT / "docs/api.md").read_text().split("<!-- contract: roles -->")[1].split("\n\n")[0]
    rows = {(method, path): line.split("|")[3:] for line in table.splitlines()
            for method, path in re.findall(r"`(GET|POST) (\S+)`", line)}
    for path, methods in read("/openapi.json")["paths"].items():
        for call in [(method.upper(), path) for method in methods]:
            if path in ("/health", "/livez", "/readyz"):
                assert reason(instance, *call) is None
                continue
            assert (reason(instance, *call), reason(instance, *call, "Bearer x")) == ("token_required", "bad_token")
            claimed = reason(instance, *call, "Renclave caller=x")
            assert claimed in ("token_required", "bad_caller", "invalid_json"), (call, claimed)
            for role, cell in zip(ROLES, rows[call]):
                assert (reason(instance, *call, bearer(trial, role)) != "wrong_role") == ("yes" in cell), (call, role)


def test_callers(trial, members, instance):
    """a caller's signature replaces the token only where the enclave verifies it, and no token replaces a caller"""
    caller, recipient = members.caller(instance), (trial.folder / "alice.pub").read_text().strip()
    caller.refuses("bad_caller", "/sign", **payment())
    caller.refuses("bad_caller", "/generate-seed", recipient=recipient)
    caller.refuses("token_required", "/generate-seed")
    members.approve(SMALL)
    assert "RENCLAVE_TOKEN" in trial.run(instance.url, "renclave rules load rules.json", 1).stderr
    trial.run(instance.url, "RENCLAVE_TOKEN_FILE=member.token renclave rules load rules.json")
    caller.call("/sign", **payment())
    caller.refuses("token_required", "/validate-seed")
    assert reason(instance, "POST", "/sign", bearer(trial, "operator")) == "caller_required"


def test_changes(trial, _members, instance):
    """a token is revoked without a restart, even beside a faulty line; each token has its own rate; none is logged"""
    trial.run("", "sed -i 's/^seed .*/faulty/' tokens")
    wait_until("it is revoked", lambda: reason(instance, "GET", "/info", bearer(trial, "seed")) == "bad_token", 0.05)
    trial.run("", "sed -i /faulty/d tokens")
    restart(instance, RATE_LIMIT_PER_MINUTE=1)
    del instance.settings["RATE_LIMIT_PER_MINUTE"]
    for header, first in (None, "token_required"), (bearer(trial, "monitor"), None), (bearer(trial, "peer"), None):
        assert [reason(instance, "GET", "/info", header) for _ in range(2)] == [first, "rate_limited"]
    assert "rt1_" not in (trial.folder / "first.log").read_text()


def test_tls(trial, members, instance):
    """clients, the tool and peers use TLS with their certificates, and a new certificate needs no restart"""
    def answers(server, authority="one", own="one"):
        context = ssl.create_default_context(cafile=trial.folder / f"{authority}.crt")
        if own:
            context.load_cert_chain(trial.folder / f"{own}.crt", trial.folder / f"{own}.key")
        return ask(server.port, "GET", "/readyz", tls=context)[0] == 200

    for name in "one", "two":
        make_certificate(trial.folder / name)
    trial.run("", "cp one.crt tls.crt; cp one.key tls.key")
    files = {name: str(trial.folder / file) for name, file in {
        "TLS_CERT_FILE": "tls.crt", "TLS_KEY_FILE": "tls.key", "TLS_CLIENT_CA_FILE": "one.crt",
        "PEER_CA_FILE": "one.crt", "PEER_TOKEN_FILE": "peer.token"}.items()}
    instance.is_ready = lambda: answers(instance)
    restart(instance, **files)
    assert not answers(instance, own=None) and not answers(instance, own="two")
    assert ask(instance.port, "GET", "/livez")[0] == 0
    tool = "RENCLAVE_TOKEN_FILE=monitor.token RENCLAVE_CERT_FILE=one.crt RENCLAVE_KEY_FILE=one.key renclave status"
    for host in "127.0.0.1", "localhost":
        url = f"https://{host}:{instance.port}"
        trial.run(url, f"RENCLAVE_CA_FILE=two.crt {tool}", 1)
        assert members.quorum_key in trial.run(url, f"RENCLAVE_CA_FILE=one.crt {tool}").stdout
        peer = trial.instance(host, PEERS=url, READY_STATE="ApplicationReady", **files)
        peer.is_ready = lambda peer=peer: answers(peer)
        with peer.running():
            trial.run(f"https://{host}:{peer.port}", f"RENCLAVE_CA_FILE=one.crt {tool} | grep 'Rules *version 1'")
    trial.run("", "cp two.crt tls.crt")
    wait_until("it is noticed", lambda: "is not the key" in (trial.folder / "first.log").read_text(), 0.05)
    assert answers(instance)
    trial.run("", "cp two.key tls.key")
    wait_until("the new certificate is served", lambda: answers(instance, "two"), 0.05)


def tls_files(trial, prefix, name):
    return {f"{prefix}_CERT_FILE": f"{trial.folder / name}.crt", f"{prefix}_KEY_FILE": f"{trial.folder / name}.key"}


@contextlib.contextmanager
def saying(trial, name, words, **settings):
    """Run an instance, from the moment at which it logs these words."""
    instance, log = trial.instance(name, **settings), trial.folder / f"{name}.log"
    instance.is_ready = lambda: words in log.read_text()
    try:
        with instance.running():
            yield instance
    except Failure as failure:
        raise Failure(f"{failure}; {name} should say: {words}\n{log.read_text()[-1500:]}") from None


def test_peer_certificates(trial, _members, _instance):
    """a gateway shows its peers a certificate of its own, of each documented key type, and names each fault of TLS"""
    clients = {"rsa": "rsa:2048", "p256": "P-256", "p384": "P-384"}
    issuer = trial.folder / "authority"
    make_certificate(issuer)
    make_certificate(trial.folder / "public", usage="serverAuth", issuer=issuer)
    make_certificate(trial.folder / "other", hosts="DNS:other.test", issuer=issuer)
    for name, key in (clients | {"ed": "ed25519", "p521": "P-521"}).items():
        make_certificate(trial.folder / name, key, issuer=issuer)
    make_certificate(trial.folder / "stranger")
    authorities, public = f"{issuer}.crt", tls_files(trial, "TLS", "public")
    trust = {"PEER_CA_FILE": authorities}
    # A peer without a quorum key: an instance that learns this has spoken with it.
    spoken = "it holds no quorum key"
    refused = "TLS failed: it does not accept this gateway's certificate"
    with saying(trial, "peer", "renclave-host listening", TLS_CLIENT_CA_FILE=authorities, **public) as peer, \
            saying(trial, "other", "renclave-host listening", **tls_files(trial, "TLS", "other")) as other, \
            trial.instance("plain").running() as plain:
        url = f"https://127.0.0.1:{peer.port}"
        for name, at, words, settings in [
            *((name, url, spoken, public | trust | tls_files(trial, "PEER", name)) for name in clients),
            ("server-only", url, refused, public | trust),
            ("none", url, refused, trust),
            ("stranger", url, refused, trust | tls_files(trial, "PEER", "stranger")),
            *((name, url, "need a key of RSA, P-256 or P-384", trust | tls_files(trial, "PEER", name))
              for name in ("ed", "p521")),
            ("untrusted", url, "has no authority in PEER_CA_FILE", {"PEER_CA_FILE": f"{trial.folder}/stranger.crt"}),
            ("other-name", f"https://127.0.0.1:{other.port}", "does not have the name or address in PEERS", trust),
            ("not-tls", plain.url.replace("http", "https"), "it does not speak TLS", trust),
        ]:
            with saying(trial, name, words, PEERS=at, **settings):
                pass
    for name in clients:
        with saying(trial, f"{name}-server", "renclave-host listening", **tls_files(trial, "TLS", name)) as server, \
                saying(trial, f"{name}-client", spoken, PEERS=f"https://127.0.0.1:{server.port}", **trust):
            pass
    for settings, words in [
        ("PEER_CERT_FILE=p256.crt", "PEER_KEY_FILE is not set"),
        ("PEER_CERT_FILE=p256.crt PEER_KEY_FILE=p384.key", "is not the key of the first certificate in PEER_CERT_FILE"),
    ]:
        assert words in trial.run("", f"{settings} HOST_PORT={free_port()} timeout {PATIENCE} renclave-host", 2).stderr


def test_half_closed(trial, _members, _instance):
    """with TLS, a client that stops sending gets the answers to its complete requests, and a clean end"""
    instance = trial.instance("half")
    instance.use_tls()
    context = ssl.create_default_context(cafile=instance.settings["TLS_CERT_FILE"])
    post = b"POST /generate-seed HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\nContent-Length: "
    long = b"GET /openapi.json HTTP/1.1\r\nHost: localhost\r\n\r\n"
    with instance.running():
        for requests, count in (post + b"2\r\n\r\n{}", 1), (post + b"3\r\n\r\n{}", 0), (long * 60, 60):
            with context.wrap_socket(socket.create_connection(("127.0.0.1", instance.port), PATIENCE),
                                     server_hostname="localhost", suppress_ragged_eofs=False) as connection:
                connection.sendall(requests)
                socket.socket.shutdown(connection, socket.SHUT_WR)  # ssl's own would stop decrypting
                assert connection.makefile("rb").read().count(b"HTTP/1.1 200 OK") == count


def test_unprotected(trial, _members, _instance):
    """a gateway beyond loopback without a lock works, and says so in its status and its metrics"""
    with trial.instance("open", HOST_ADDRESS="0.0.0.0").running() as instance:
        assert "UNPROTECTED" in trial.run(instance.url, "renclave status").stdout
        assert b"\nrenclave_gateway_unprotected 1" in ask(instance.port, "GET", "/metrics")[2]


def test_installations(trial, _members, _instance):
    """the package and compose make one token, which only its owner can read; an older installation stays open"""
    def is_locked(token):
        trial.run(instance.url, f"RENCLAVE_TOKEN_FILE={token} renclave status; test $(stat -c %a {token}) = 600")
        return reason(instance, "GET", "/info") == "token_required"

    make = f"DESTDIR=root '{ROOT}/packaging/systemd/make-token'"
    trial.run("", f"mkdir compose; {make}; cp -p root/etc/renclave/token first; {make}")
    with trial.instance("deb", API_TOKENS_FILE=f"{trial.folder}/root/var/lib/renclave/tokens").running() as instance:
        assert is_locked("first")
    instance = trial.instance("compose", PATH=trial.environment("")["PATH"])
    instance.commands["gateway"] = [ROOT / "docker/scripts/start-gateway.sh", trial.folder / "compose"]
    with instance.running():
        assert reason(instance, "GET", "/info") is None
        trial.write("new-installation", "")
        restart(instance)
        trial.run("", "cp -p compose/token first")
        restart(instance)
        assert is_locked("first")


def main():
    with tempfile.TemporaryDirectory() as name, \
            (trial := Trial(pathlib.Path(name, "t"), SETTINGS)).unlocked("first") as instance:
        members = Members(trial, instance)
        for role in ROLES:
            trial.run("", f"renclave token create {role} --role {role} --file tokens >{role}.token")
        restart(instance, API_TOKENS_FILE=trial.folder / "tokens")
        for test in (test_roles, test_callers, test_changes, test_tls, test_peer_certificates, test_half_closed,
                     test_unprotected, test_installations):
            check(test, trial, members, instance)


if __name__ == "__main__":
    main()
