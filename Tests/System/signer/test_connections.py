# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""The signer reaches nodes behind https, and serves clients that offer another protocol."""

import json
import re
import ssl
import subprocess

import pytest
from instances import PATIENCE, ROOT, Server, find_executables, make_certificate
from json_servers import JSONServer
from needs import needs_root
from signer_process import Signer, running_signer


class PrivateNode(JSONServer):
    """Its certificate signs itself."""

    def __init__(self, name, **fields):
        super().__init__()
        make_certificate(name, **fields)
        self.certificate, context = f"{name}.crt", ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(self.certificate, f"{name}.key")
        self.socket, self.url = context.wrap_socket(self.socket, server_side=True), self.url.replace("http", "https")

    def answer(self, *_):
        return 200, b'{"jsonrpc":"2.0","id":1,"result":"0x7"}'


@needs_root("only root can replace the certificate authorities for one process")
@pytest.mark.parametrize(("installed", "named", "expected"), [
    ("node", None, "0x7"), (None, "node", "0x7"), ("other", "node", "0x7"), ("node", "missing", "0x7"),
    ("other", "other", "is its certificate trusted here?"), (None, None, "install ca-certificates")])
def test_a_node_is_trusted_by_the_installed_authorities_or_by_ssl_cert_file(bench, folder, installed, named, expected):
    make_certificate(folder / "other")
    bundle = ["--ro-bind", folder / f"{installed}.crt", "/etc/ssl/certs/ca-certificates.crt"] if installed else []
    server = Server("signer", folder, {}, bench.trial.environment(bench.instance.url)
                    | ({"SSL_CERT_FILE": str(folder / f"{named}.crt")} if named else {}))
    with PrivateNode(folder / "node").running() as node:
        server.commands["signer"] = [
            "bwrap", "--die-with-parent", "--dev-bind", "/", "/", "--tmpfs", "/etc/ssl/certs", *bundle,
            find_executables() / "renclave", "signer", "--caller", bench.trial.folder / "payouts.pem", "--type", "hot",
            "--data", "1", "--no-token", "--listen", f"127.0.0.1:{server.port}", "--node", node.url]
        with server.running():
            assert expected in json.dumps(Signer(None, f"{server.url}/").rpc("eth_blockNumber"))


@pytest.mark.parametrize(("hosts", "dialed", "expected"), [
    ("IP:127.0.0.1", "127.0.0.1", "0x7"), ("IP:127.0.0.1,DNS:localhost", "localhost", "0x7"),
    ("IP:127.0.0.1", "localhost", "certificate"), ("IP:127.0.0.1,DNS:other.test", "localhost", "certificate")])
def test_a_certificate_for_an_address_is_not_valid_for_a_name_that_resolves_to_it(bench, folder, hosts, dialed,
                                                                                 expected):
    with PrivateNode(folder / "node", hosts=hosts).running() as node, running_signer(
            bench.trial, bench.instance.url, "--caller", "payouts.pem", "--type", "hot", "--data", "1",
            "--node", node.url.replace("127.0.0.1", dialed), SSL_CERT_FILE=node.certificate) as signer:
        assert expected in json.dumps(signer.rpc("eth_blockNumber"))


def test_the_image_and_both_packages_bring_the_authorities():
    lists = re.findall(r"(?m)^Depends: (.*)", (ROOT / "packaging/debian/control").read_text())
    lists += re.findall(r"needed='(.*?)'", (ROOT / "docker/Dockerfile").read_text())
    assert ["ca-certificates" in packages for packages in lists] == [True] * 3


def test_a_client_that_offers_http_2_gets_an_answer_to_each_call(signer):
    """Java's client sends the same Upgrade: h2c as curl does here, and also keeps its connection."""
    ran = subprocess.run(["curl", "--silent", "--http2", "--noproxy", "*", "--max-time", str(PATIENCE), "--json",
                          '{"jsonrpc":"2.0","id":1,"method":"eth_accounts"}', signer.url, signer.url],
                         capture_output=True, text=True, check=False)
    assert ran.stdout.count(signer.address) == 2
