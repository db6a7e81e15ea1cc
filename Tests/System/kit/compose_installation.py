# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""docker/server/docker-compose.yml in a folder, with the real start scripts and the administrator's real wrapper.

Scripts take the place of the engine and of compose. All containers share one file system, so this tests no mount,
capability or image: "make test-docker" does.
"""

import shlex
import shutil
import subprocess

import yaml
from installation import Installation
from instances import ROOT

ENGINE = """#!/bin/bash
case $* in
    inspect*Running*) echo true; exit ;;
    inspect*) cat /opt/volumes; exit ;;
esac
mapfile -t settings </opt/image.env
while [[ $1 != docker-renclave-v2 ]]; do
    [[ $1 != --env ]] || settings+=("$2")
    shift
done
exec env -i "${settings[@]}" renclave "${@:2}"
"""
COMPOSE = """#!/bin/bash
[[ $PWD == /opt/server ]] || exit 1
# The file with the number of a process is locked while that runs.
runs() { ! flock --nonblock /run/$1 true; }
stop() { ! runs $1 || kill "$(</run/$1)"; flock /run/$1 true; }
start() {
    runs $1 || {
        flock 9
        setsid bash /opt/$1.sh </dev/null &>>/run/$1.log &
        echo $! >/run/$1
    } 9>>/run/$1
}
case $1 in
    ps) ! runs renclave-host || echo gateway ;;
    stop) stop renclave-host; stop renclave-enclave ;;
    start | up) start renclave-enclave; start renclave-host ;;
esac
"""
COMPOSE_COMMAND = "env -C /opt/server docker-compose"


class ComposeInstallation(Installation):
    """`renclave` is the wrapper, as after the link that docs/operating/containers.md asks for."""

    def __init__(self, name, folder, auto_unlock=False):
        super().__init__(name, folder)
        for path in "etc/renclave/uids.conf", "opt/bin/systemctl":
            (self.folder / path).unlink()
        (self.folder / "run/systemd/system").rmdir()
        for name in "scripts", "server":
            shutil.copytree(ROOT / "docker" / name, self.folder / "opt" / name)
        for path in "opt/local", "opt/share/renclave":
            (self.folder / path).mkdir(parents=True)
        (self.folder / "opt/local/renclave").symlink_to("/opt/server/renclave")
        (self.folder / "etc/renclave/token").symlink_to("/var/lib/renclave/token")
        for name, script in ("docker", ENGINE), ("docker-compose", COMPOSE), ("sudo", '#!/bin/sh\nexec "$@"'):
            self.write(f"opt/local/{name}", script, 0o755)
        self._write_services(auto_unlock)
        self.build_image(self.enclave)
        self.run("""install -d -o 10001 -g 10000 -m 750 /run/renclave
            install -d -o 10002 -g 10000 -m 700 /var/lib/renclave
            install -d -o 10001 -g 10000 -m 700 /var/lib/renclave-enclave
            touch /run/renclave/new-installation""")

    def _write_services(self, auto_unlock):
        services = yaml.safe_load((ROOT / "docker/server/docker-compose.yml").read_text())["services"]
        image = {"PATH": "/opt/bin:/usr/bin", "HOST_ADDRESS": "127.0.0.1", "HOST_PORT": str(self.port)}
        self.write("opt/image.env", "".join(f"{name}={value}\n" for name, value in image.items()))
        self.write("opt/volumes", "".join(
            f"{volume.split(':')[1]} {volume.split(':')[0]}\n" for volume in services["gateway"]["volumes"]))
        unlocking = dict.fromkeys(["AUTO_UNLOCK", "INSECURE_TEST"], str(auto_unlock).lower())
        chosen = {"enclave": {"MACHINE_NAME": self.name, **unlocking}, "gateway": {}}
        for name, unit in ("enclave", "renclave-enclave"), ("gateway", "renclave-host"):
            service = services[name]
            user, group = service["user"].split(":")
            settings = [f"{key}={value}" for key, value in (service["environment"] | image | chosen[name]).items()]
            command = service["command"] if name == "enclave" else service["command"].split()[:2]
            words = ["setpriv", "--reuid", user, "--regid", group, "--clear-groups", "env", "-i", *settings,
                     *service["entrypoint"], *command]
            self.write(f"opt/{unit}.sh", "cd /; exec " + shlex.join(words).replace("/app/", "/opt/"))
            if name == "gateway":
                self.health_check = shlex.join(["env", *settings, "/opt/scripts/healthcheck.sh"])

    def build_image(self, enclave):
        """From now on the tool has the measurements of this enclave, and the next start runs it."""
        self.enclave = enclave
        (self.folder / "measured").mkdir(exist_ok=True)
        shutil.copy(enclave, self.folder / "measured/renclave-enclave-server")
        policy = subprocess.check_output([ROOT / "scripts/package/server-policy.sh", self.folder / "measured"])
        self.write("opt/share/renclave/renclave-server.policy.json", policy.decode())

    def shell(self, command):
        return super().shell(f"PATH=/opt/local:$PATH\n{command}")

    def compose(self, arguments):
        self.run(f"{COMPOSE_COMMAND} {arguments}")
