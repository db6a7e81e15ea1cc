# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""A secret in a URL doesn't stay where other users of the machine can read it."""

import contextlib
import pathlib
import socket
import subprocess

from instances import ENVIRONMENT, PATIENCE, ROOT, find_executables, free_port, wait_until

SECRET = "0123456789abcdef0123456789abcdef"


def arguments_of(process):
    return pathlib.Path(f"/proc/{process.pid}/cmdline").read_text()


@contextlib.contextmanager
def running(folder, *command):
    with subprocess.Popen(command, cwd=folder, env=ENVIRONMENT | {"HOME": str(folder)}, stdin=subprocess.DEVNULL,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True) as process:
        try:
            yield process
        finally:
            process.terminate()


def test_a_waiting_command_uses_the_signers_token_and_does_not_show_it(folder):
    with socket.create_server(("127.0.0.1", 0)) as signer:
        signer.settimeout(PATIENCE)
        url = f"http://127.0.0.1:{signer.getsockname()[1]}/{SECRET}/"
        with running(folder, find_executables() / "renclave", "payments", f"--signer={url}") as tool, \
                signer.accept()[0] as connection:
            assert SECRET.encode() in connection.recv(4096)
            assert "payments" in arguments_of(tool) and SECRET not in arguments_of(tool)


def test_the_gateway_accepts_a_webhook_url_and_does_not_show_it(folder):
    port = free_port()
    with running(folder, find_executables() / "renclave-host", "--host-port", str(port), "--enclave-socket",
                 folder / "socket", "--webhook-url", f"http://127.0.0.1:{free_port()}/{SECRET}") as gateway:
        def listens():
            assert gateway.poll() is None, gateway.stdout.read()
            with socket.socket() as client:
                return client.connect_ex(("127.0.0.1", port)) == 0

        wait_until("it listens", listens)
        assert "--webhook-url" in arguments_of(gateway) and SECRET not in arguments_of(gateway)


def test_a_containers_supervisor_passes_a_url_on_and_does_not_show_it(folder):
    url = f"http://127.0.0.1/{SECRET}?a='b' $c"
    with running(folder, ROOT / "docker/scripts/supervise.sh", "sh", "-c", 'echo "$0"; exec sleep 600', url) as script:
        assert script.stdout.readline() == f"{url}\n" and SECRET not in arguments_of(script)
