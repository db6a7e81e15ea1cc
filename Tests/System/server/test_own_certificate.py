# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""A server shows browsers the operator's certificate, and everyone with an invitation the pinned one."""

import datetime
import re
import socket
import ssl

import pytest
from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec
from installation import GATEWAY, Installation
from instances import ROOT, free_port, wait_until
from needs import find_tool, lacks_tool

NAME = "vault.example"
FILES = "--certificate /etc/live/chain.pem --certificate-key /etc/live/key.pem"
TIMER = re.search("ExecStart=/usr/bin/(.*)", (ROOT / "packaging/systemd/renclave-certificate.service").read_text())[1]


def issue(name=NAME, days=(-1, 90), passphrase=None):
    """A certificate and its key, in PEM."""
    key, now = ec.generate_private_key(ec.SECP256R1()), datetime.datetime.now(datetime.UTC)
    subject = x509.Name.from_rfc4514_string("CN=test")
    certificate = x509.CertificateBuilder(
        subject, subject, key.public_key(), x509.random_serial_number(),
        *[now.replace(tzinfo=None) + datetime.timedelta(count) for count in days],
    ).add_extension(x509.SubjectAlternativeName([x509.DNSName(name)]), False).sign(key, hashes.SHA256())
    encryption = serialization.BestAvailableEncryption(passphrase) if passphrase else serialization.NoEncryption()
    return (certificate.public_bytes(serialization.Encoding.PEM).decode(),
            key.private_bytes(serialization.Encoding.PEM, serialization.PrivateFormat.PKCS8, encryption).decode())


def renew(server, certificate, key):
    """As certbot does: new files that only root can read, and links to them."""
    for name, text in ("chain", certificate), ("key", key):
        server.write(f"etc/live/{name}{(number := x509.random_serial_number())}", text, 0o600)
        (link := server.folder / f"etc/live/{name}.pem").unlink(missing_ok=True)
        link.symlink_to(f"{name}{number}")
    return certificate


def browse(port, certificate):
    """Whether a browser that trusts only this certificate gets a response under its name."""
    try:
        with (socket.create_connection(("127.0.0.1", port)) as plain,
              ssl.create_default_context(cadata=certificate).wrap_socket(plain, server_hostname=NAME) as connection):
            connection.sendall(f"GET /health HTTP/1.1\r\nHost: {NAME}:{port}\r\n\r\n".encode())
            return connection.recv(12) == b"HTTP/1.1 200"
    except OSError:
        return False


@pytest.fixture
def server(folder, stack):
    if not find_tool("bwrap") or not find_tool("systemd-creds"):
        lacks_tool("bwrap or systemd-creds is missing")
    server = Installation("one", folder)
    stack.callback(server.run, "systemctl stop")
    (server.folder / "etc/live").mkdir(0o700)
    return server


def test_a_renewal_reaches_browsers_without_a_restart_and_invitations_keep_working(server):
    port, first = free_port(), renew(server, *issue())
    assert f"https://{NAME}:{port}" in server.init(f"--no-tpm --member alice {FILES} --browser-port {port}")
    alice, peer = server.invitation("alice"), server.run("cat one.peer")
    gateway = server.run("cat /run/renclave-host")
    assert browse(port, first)
    assert server.run("stat -c %u:%a /var/lib/renclave/browser.pem").strip() == f"{GATEWAY}:600"
    second = renew(server, *issue())
    server.run(f"cd /; env -i /opt/bin/{TIMER}")
    wait_until("browsers get the new certificate", lambda: browse(port, second), 0.1)
    assert server.run("cat /run/renclave-host") == gateway
    server.run("renclave server init one --keep-identity")
    assert browse(port, second) and server.get("/info", alice)[0] == 200 and server.run("cat one.peer") == peer


def test_a_running_server_gets_and_drops_a_certificate_and_bad_files_change_nothing(server):
    server.init("--no-tpm --member alice")
    enclave, port, good = server.information()["enclave_id"], free_port(), issue()
    command = f"renclave server certificate {FILES} --browser-port {port}"
    server.refuses("renclave server certificate", "no certificate for browsers yet", 2)
    server.refuses(command, "/etc/live/chain.pem")
    renew(server, *good)
    server.refuses(f"renclave server certificate {FILES} --browser-port {server.port}", "already uses port", 2)
    server.refuses("renclave server certificate --certificate /etc/live/chain.pem", "Specify both", 2)
    server.run(command)
    for files, words in [(("text", good[1]), "doesn't contain a PEM certificate"),
                         ((good[0], ""), "doesn't contain a PEM private key"),
                         (issue(passphrase=b"secret"), "requires a passphrase"),
                         ((good[0], issue()[1]), "doesn't match the first certificate"),
                         (issue(days=(-9, -1)), "expired at"), (issue(days=(1, 9)), "is not valid before"),
                         (issue("*.example"), "or any other specific host")]:
        renew(server, *files)
        server.refuses(TIMER, words)
    server.refuses(f"renclave server init one --keep-identity {FILES}", "or any other specific host")
    assert browse(port, good[0])
    server.run("renclave server certificate --none; [ ! -e /var/lib/renclave/browser.pem ]")
    assert not browse(port, good[0]) and server.get("/info", server.invitation("alice"))[0] == 200
    assert server.information()["enclave_id"] == enclave
