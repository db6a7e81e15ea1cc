# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""QEMU's emulation of a Nitro enclave, and what "make test-nitro" builds for it."""

import hashlib
import json
import socket
import ssl
import subprocess

import image
from instances import ENVIRONMENT, ROOT, find_executables, wait_until
from machine import MEGABYTES, PARTS, Machine, processor

IMAGE = ROOT / ".build/image"
GLIBC = ROOT / ".build/tools/glibc"
ROLE = "arn:aws:iam::123456789012:role/renclave"


class NitroMachine(Machine):
    """A machine that boots an enclave image, and stays paused after its end, so that its memory can be read."""

    at_end = "pause"

    def __init__(self, folder, image):
        super().__init__(folder, None, "")
        self._image = image
        self._control = folder / "control"

    def command(self, device):
        return [PARTS / "qemu-nitro", "-M", f"nitro-enclave,vsock=vsock,id=test,parent-role={ROLE}",
                *self._processor, "-m", f"{MEGABYTES}M",
                "-nodefaults", "-no-user-config", "-display", "none",
                "-L", "/usr/share/qemu", "-L", "/usr/share/seabios", "-kernel", self._image,
                "-chardev", f"socket,id=vsock,path={device}", "-serial", f"file:{self.console}",
                "-action", f"reboot=shutdown,shutdown={self.at_end}",
                "-qmp", f"unix:{self._control},server=on,wait=off"]

    def memory(self):
        """Wait until the machine has ended, and return its memory."""
        with socket.socket(socket.AF_UNIX) as connection:
            connection.connect(str(self._control))
            lines = connection.makefile("rw")

            def ask(command, **arguments):
                lines.write(json.dumps({"execute": command, "arguments": arguments}) + "\n")
                lines.flush()
                while "return" not in (answer := json.loads(lines.readline())):
                    assert "error" not in answer, answer["error"]["desc"]
                return answer["return"]

            ask("qmp_capabilities")
            wait_until("the machine ends", lambda: ask("query-status")["status"] == "shutdown", 0.05)
            file = self.folder / "memory"
            ask("pmemsave", val=0, size=MEGABYTES << 20, filename=str(file))
            return file.read_bytes()


def signing_image(folder):
    """Write an image of the enclave for tests, with a root of its own. Return its path, and that of its policy."""
    enclave = find_executables() / "renclave-enclave-rehearsal"
    root = folder / "root.pem"
    certificate = subprocess.run([enclave, "--attestation-root"], env=ENVIRONMENT | {"REHEARSAL_ROOT_FILE": str(root)},
                                 capture_output=True, text=True, check=True).stdout
    # This enclave takes the time from its kernel, whose clock would fall behind the callers' on a busy host.
    clock = dict(word.split("=") for word in processor(emulated=False)[1] if word.startswith("tsc"))
    content, measured = image.image_of((IMAGE / "kernel").read_bytes(), enclave,
                                       clock | {"REHEARSAL_ROOT_FILE": "/root.pem"}, {"root.pem": root.read_bytes()})
    file, policy = folder / "signing.eif", folder / "policy.json"
    file.write_bytes(content)
    fingerprint = hashlib.sha256(ssl.PEM_cert_to_DER_cert(certificate)).hexdigest()
    policy.write_text(json.dumps(image.policy(measured, enclave) | {"roots": [fingerprint]}))
    return file, policy


def unpack(folder):
    """Unpack the archive. Return the folder that stands for /usr/local."""
    archive, = (ROOT / ".build/archive").glob("*.tar.gz")
    subprocess.run(["tar", "-xzf", archive, "-C", folder, "--one-top-level=local"], check=True)
    return folder / "local"
