# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""A guest with Docker and our image. Its disk is kept, so that the next run finds the image's layers."""

import contextlib
import shlex
import subprocess

from debian_guest import Guest, fresh_system
from instances import ROOT, find_executables

ENGINE = "docker.io", "docker-compose", "apparmor", "iptables"
TOOLS = ("curl", "jq", "iproute2", "procps", "openssl", "python3", "libsodium23", "libsqlite3-0", "tzdata",
         "openssh-client")
PROGRAMS = "renclave", "renclave-host", "renclave-enclave-dev", "renclave-enclave-server", "genesis_key_generator"
COMPOSE_5 = ROOT / ".build/tools/compose/bin/docker-compose"
# The limits on time are for emulation.
SETTINGS = ("PATH=/srv/work/bin:/usr/sbin:/usr/bin RENCLAVE_BIN_DIR=/srv/work/bin RENCLAVE_READY_SECONDS=300 "
            "RENCLAVE_EMULATED=1 COMPOSE_HTTP_TIMEOUT=300")
# No registry can be reached, so a minimal Debian takes the place of the base image.
PREPARE = """
    systemctl start docker
    docker ps --all --quiet | xargs -r docker rm --force >/dev/null
    docker system prune --force --volumes --filter label=com.docker.compose.project >/dev/null
    docker image inspect debian:bookworm-slim >/dev/null 2>&1 || docker import /srv/base.tar debian:bookworm-slim
    docker/scripts/build-image.sh --prebuilt /srv/work/bin --resolved /srv/work/Package.resolved
    docker image prune --force --filter until=720h >/dev/null"""


def as_root(guest, commands):
    line = f"cd /srv/work/renclave; sudo env {SETTINGS} bash -ec {shlex.quote(commands)} </dev/null"
    return guest.type(line, is_shown=True)


def files_for_guest(folder):
    # The bill of materials asks Swift for its version.
    swift, version = folder / "swift", subprocess.check_output(["swift", "--version"], text=True)
    swift.write_text(f"#!/bin/sh\necho {shlex.quote(version)}\n")
    swift.chmod(0o755)
    files = {f"bin/{name}": find_executables() / name for name in PROGRAMS}
    files |= {"bin/swift": swift, "Package.resolved": ROOT / "Package.resolved"}
    return files | ({"compose-5": COMPOSE_5} if COMPOSE_5.exists() else {})


@contextlib.contextmanager
def docker_guest(folder, files=None, devices=(), megabytes=3072):
    """The files appear in /srv/work. The devices are options of QEMU."""
    system = fresh_system("docker", "bookworm", *ENGINE, *TOOLS)
    guest = Guest(folder, system, is_copy=False, megabytes=megabytes)
    guest.add_devices(*devices)
    # Without its recipe, a disk that was not shut down is built again.
    recipe = (system / "recipe").rename(system / "in-use")
    try:
        guest.boot_with(files_for_guest(folder) | (files or {}))
        try:
            as_root(guest, PREPARE)
            yield guest
        finally:
            guest.shut_down()
            recipe.rename(system / "recipe")
    finally:
        guest.cut_power()
