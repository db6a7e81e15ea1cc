# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""An installation in a folder, for the commands of `renclave server`.

Each command sees the folder's /etc, /var and /run, and no TPM. A script takes the place of systemctl: it starts the
real enclave and gateway as their units do. "make test-server" has the real systemd.
"""

import functools
import json
import pathlib
import re
import ssl
import subprocess

from instances import MEMBER_ENVIRONMENT, ROOT, ask, find_executables, free_port

ADMINISTRATOR, GATEWAY, ENCLAVE = 29001, 29002, 29003
ROOT_ENVIRONMENT = {"PATH": "/opt/bin:/usr/bin", "HOME": "/admin", "SUDO_UID": str(ADMINISTRATOR)}
SYSTEMCTL = f"""#!/bin/bash
unset LD_PRELOAD
export PATH=/usr/bin ENCLAVE_SOCKET=/run/renclave/socket ENCLAVE_SOCKET_GROUP={ENCLAVE}
export MACHINE_IDENTITY_FILE=/run/renclave/identity STATE_DIRECTORY=/var/lib/renclave-enclave
# The file with the number of a process is locked while that runs.
runs() {{ ! flock --nonblock /run/$1 true; }}
stop() {{ ! runs $1 || kill "$(</run/$1)"; flock /run/$1 true; }}
start() {{
    mapfile -t settings < <(grep -hv '^#' /etc/renclave/{{uids,server}}.conf)
    {{
        flock 9
        setpriv --reuid $2 --regid {ENCLAVE} --clear-groups env "${{settings[@]}}" /opt/bin/$3 &>>/run/$1.log &
        echo $! >/run/$1
        # The caller reads the output to its end, so it goes on only now.
        exec >&- 2>&-
        wait
    }} 9>>/run/$1 &
}}
[[ $* != "restart renclave-enclave" ]] || {{ "$0" stop; set -- start; }}
[[ $* != *.timer ]] || exit 0
case $1 in
    is-active) [[ -e /run/trial ]] || runs "${{2%.service}}" ;;
    stop) rm -f /run/trial; stop renclave-host; stop renclave-enclave ;;
    restart) stop renclave-host; start renclave-host {GATEWAY} renclave-host ;;
    start)
        install -d -o {ENCLAVE} -m 755 /run/renclave
        install -d -o {ENCLAVE} -m 700 $STATE_DIRECTORY
        install -d -o {GATEWAY} -m 700 /var/log/renclave
        systemd-creds decrypt --name=identity /etc/renclave/identity.cred - |
            install -o {ENCLAVE} -m 400 /dev/stdin $MACHINE_IDENTITY_FILE
        start renclave-enclave {ENCLAVE} renclave-enclave-server
        start renclave-host {GATEWAY} renclave-host ;;
esac
"""


@functools.cache
def swift_libraries() -> list[str]:
    """The folder from which a debug build loads Swift's runtime; none for a release."""
    listed = subprocess.check_output(["ldd", find_executables() / "renclave"], text=True)
    return re.findall(r"=> (/\S+)/libswiftCore", listed)


class Installation:
    def __init__(self, name: str, folder: pathlib.Path) -> None:
        self.name, self.folder, self.port = name, folder / name, free_port()
        self.home = self.folder / "admin"
        self.enclave = find_executables() / "renclave-enclave-server"  # the installed one
        for path in ("etc/renclave", "etc/systemd/system", "var/lib/systemd", "var/log", "run/systemd/system", "admin",
                     "opt/bin"):
            (self.folder / path).mkdir(parents=True)
        self.write("etc/machine-id", "1" * 32 + "\n")
        self.write("etc/renclave/uids.conf", f"ENCLAVE_UID={ENCLAVE}\nENCLAVE_ALLOWED_UIDS={GATEWAY}\n")
        self.write("opt/bin/systemctl", SYSTEMCTL, 0o755)

    def write(self, path: str, text: str, mode: int = 0o644) -> None:
        (self.folder / path).write_text(text)
        (self.folder / path).chmod(mode)

    def shell(self, command: str) -> list:
        """The command that runs a line of shell there."""
        mounts = ["--ro-bind", "/usr", "/usr", "--dev", "/dev", "--bind", "/proc", "/proc"]
        for name in "bin", "lib", "lib64":
            mounts += ["--symlink", f"usr/{name}", f"/{name}"]
        for name in "etc", "var", "run", "admin", "opt":
            mounts += ["--bind", self.folder / name, f"/{name}"]
        for name in "renclave", "renclave-host":
            mounts += ["--ro-bind", find_executables() / name, f"/opt/bin/{name}"]
        mounts += ["--ro-bind", self.enclave, "/opt/bin/renclave-enclave-server"]
        mounts += ["--ro-bind", ROOT / "packaging/systemd", "/opt/lib/renclave"]
        for path in swift_libraries():
            mounts += ["--dir", path, "--ro-bind", path, path]
        if "RENCLAVE_CHEAP_WORDS" in MEMBER_ENVIRONMENT:
            mounts += ["--ro-bind", MEMBER_ENVIRONMENT["LD_PRELOAD"], "/opt/words.so",
                       "--setenv", "LD_PRELOAD", "/opt/words.so", "--setenv", "RENCLAVE_SHARED_WORDS", "/opt",
                       "--setenv", "RENCLAVE_CHEAP_WORDS", "1"]
        return ["bwrap", *mounts, "--chdir", "/admin", "bash", "-ec", command]

    def run(self, command: str, code: int = 0) -> str:
        """Run a line of shell as with sudo, under a strict umask. Return all that it prints."""
        ran = subprocess.run(self.shell(command), text=True, check=False, umask=0o077, env=ROOT_ENVIRONMENT,
                             stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        assert ran.returncode == code, ran.stdout
        return ran.stdout

    def init(self, options: str = "--no-tpm") -> str:
        return self.run(f"renclave server init {self.name} --address 127.0.0.1:{self.port} {options}")

    def refuses(self, command: str, words: str, code: int = 1) -> None:
        """The command fails with these words, changes no file, and stops no process."""
        def files() -> dict[pathlib.Path, bytes]:
            patterns = "etc/**/*", "admin/*", "var/lib/renclave/*", "run/trial", "run/*-enclave", "run/*-host"
            return {path: path.read_bytes() for pattern in patterns for path in self.folder.glob(pattern)
                    if path.is_file() and path.stat().st_size}

        before = files()
        assert words in (shown := self.run(command, code)), shown
        assert files() == before

    def invitation(self, name: str) -> dict[str, str]:
        path = self.folder / "etc/renclave/invitation" if name == "root" else self.home / f"{name}.invitation"
        return json.loads(path.read_text())

    def get(self, path: str, invitation: dict[str, str]) -> tuple[int, bytes]:
        tls = ssl.create_default_context(cadata=invitation["certificate"])
        return ask(self.port, "GET", path, None, {"Authorization": f"Bearer {invitation['token']}"}, tls)[::2]

    def information(self) -> dict:
        return json.loads(self.get("/enclave/info", self.invitation("root"))[1])
