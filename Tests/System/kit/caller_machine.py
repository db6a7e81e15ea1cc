# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""The machine of a paying program, in a folder, for `sudo renclave service`.

A script takes the place of systemctl: it starts the real signer with the unit's command and the files that the unit
names, but without its sandbox. "make test-server" has the real systemd.
"""

import os
import pathlib

from installation import ROOT_ENVIRONMENT, Installation

USER = 29004
SYSTEMCTL = """#!/bin/bash
export PATH=/opt/bin:/usr/bin RENCLAVE_SERVER_POLICY=/opt/policy.json
unit=/opt/lib/renclave/renclave-signer@.service folder=/etc/renclave-signer lock=/run/signer
runs() { ! flock --nonblock $lock true; }
stop() { ! runs || kill "$(<$lock)"; flock $lock true; }
line() { sed -n "s|%d|/run/credentials|g; s|%i|payouts|g; s|%S|/var/lib|g; s|%t|/run|g; s|^$1=||p" $unit; }
start() {
    install -D -m 600 $folder/payouts.pem /run/credentials/payouts.pem
    install -m 600 $folder/payouts.token /run/credentials/token
    ln -sfn $folder/private/payouts /run/renclave-secrets
    while read -r setting; do export "$setting"; done < <(line Environment; grep -v '^#' "$(line EnvironmentFile)")
    cd $folder
    {
        flock 9
        eval "exec $(line ExecStart | sed 's|/usr/bin/||; s|$ARGUMENTS||') $ARGUMENTS" </dev/null &>/run/signer.log &
        echo $! >$lock
        exec >&- 2>&-
        wait
    } 9>>$lock &
}
case "$1 $4" in
    "show LoadState") echo loaded ;;
    "show ActiveState") runs && echo active || echo inactive ;;
    "show MainPID") runs && cat $lock || echo 0 ;;
    stop*) stop ;;
    start* | restart*) stop; start ;;
esac
"""


class CallerMachine(Installation):
    """Its user is the caller `payouts`, and may use sudo."""

    def __init__(self, folder: pathlib.Path) -> None:
        super().__init__("payouts", folder)
        self.write("etc/passwd", f"root:x:0:0::/root:/bin/sh\npayouts:x:{USER}:{USER}::/admin:/bin/sh\n")
        # The service must not end with the terminal.
        self.write("opt/bin/systemctl", '#!/bin/sh\nexec /usr/bin/setsid /opt/bin/units "$@"', 0o755)
        self.write("opt/bin/units", SYSTEMCTL, 0o755)
        self.write("opt/bin/journalctl", "#!/bin/sh\n/usr/bin/tail -n 6 /run/signer.log", 0o755)

    def typed(self, command: str) -> tuple[list, dict[str, str]]:
        """The command and the environment for a line that the user types. They own the files that they were given."""
        for path in self.home, *self.home.glob("[!.]*"):
            os.chown(path, USER, USER)
        if command.startswith("sudo "):
            environment = ROOT_ENVIRONMENT | {"HOME": "/root", "SUDO_UID": str(USER)}
            return self.shell(command.removeprefix("sudo ")), environment
        *shell, _, _, _ = self.shell("")
        return ([*shell, "setpriv", f"--reuid={USER}", f"--regid={USER}", "--clear-groups", "bash", "-ec", command],
                {"PATH": ROOT_ENVIRONMENT["PATH"], "HOME": "/admin", "RENCLAVE_SERVER_POLICY": "/opt/policy.json"})

    def settings(self) -> dict[pathlib.Path, bytes]:
        return {path: path.read_bytes() for path in self.folder.glob("etc/renclave-signer/**/*") if path.is_file()}
