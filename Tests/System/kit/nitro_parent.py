# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""A virtual machine that plays the parent instance: this machine's systemd, Python 3.9, and the unpacked archive.

A guest cannot start an enclave. So its nitro-cli is a stand-in, which asks this process to start one in QEMU. Between
two machines, vhost-device-vsock loses large packets. So the parent has the enclave's CID itself, and passes its ports
on through this process, which uses only Unix sockets.
"""

import contextlib
import functools
import json
import pathlib
import select
import shlex
import shutil
import socketserver
import threading

from instances import PATIENCE, wait_until
from machine import BOOT_SECONDS, PARTS, PORT, Machine, disk_of, files_of, open_port
from nitro_machine import GLIBC, IMAGE, NitroMachine, unpack

SHELL_PORT, CLI_PORT, LOG_PORT = 22, 23, 9001
PROGRAMS = "socat", "getent", "systemctl", "journalctl", "systemd-sysusers", "cp", "od"
UNITS = "/lib/systemd/system"
TEXTS = {
    "start": """#!/busybox sh
        /busybox --install -s /usr/bin
        # The gateway's unit lets libraries run only from /usr.
        cp -al /lib /lib64 /usr && rm -r /lib && ln -s usr/lib /lib
        rm -r /lib64 && /usr/lib64/ld-* /busybox ln -s usr/lib64 /lib64
        for module in $(cat /modules/order) vsock_loopback.ko; do insmod /modules/$module; done
        exec /lib/systemd/systemd --unit=parent.service""",
    "serve": f"""for port in {PORT} {LOG_PORT}; do socat VSOCK-LISTEN:$port,fork VSOCK-CONNECT:2:$port 2>&- & done
        exec socat VSOCK-LISTEN:{SHELL_PORT},fork EXEC:sh,stderr""",
    "usr/bin/nitro-cli": f"""#!/busybox sh
        eval "$(echo "$*" | socat -,ignoreeof VSOCK-CONNECT:2:{CLI_PORT})" """,
    f"{UNITS}/parent.service": "[Unit]\nWants=systemd-journald.service\n[Service]\nExecStart=/busybox sh /serve\n",
    f"{UNITS}/sysinit.target": "[Unit]\n",
    "etc/os-release": "NAME=parent\n", "etc/machine-id": "", "etc/passwd": "root:x:0:0::/:/usr/bin/sh\n",
    "etc/group": "root:x:0:\n",
}


def tree(source: pathlib.Path, target: str, without: tuple[str, ...] = ()) -> dict[str, bytes]:
    files = (path.relative_to(source) for path in source.rglob("*") if path.is_file())
    return {f"{target}/{path}": (source / path).read_bytes() for path in files if set(path.parts).isdisjoint(without)}


def system() -> dict[str, bytes | None]:
    """The files of the parent, by their paths."""
    files = dict.fromkeys(["run", "sys", "tmp", "var/tmp", "var/log"])
    programs = {f"usr/bin/{name}": shutil.which(name) for name in PROGRAMS} | {"bin/sh": shutil.which("busybox")}
    programs |= {path: path for path in ("/lib/systemd/systemd", "/lib/systemd/systemd-journald")}
    for target, source in programs.items():
        files |= files_of(pathlib.Path(source))
        files[target] = files.pop(pathlib.Path(source).name)
    for name in "systemd-journald.service", "systemd-journald.socket":
        files[f"{UNITS}/{name}"] = pathlib.Path(UNITS, name).read_bytes()
    for name in "libpthread.so.0", "libdl.so.2", "libutil.so.1", "librt.so.1", "libz.so.1":  # for Python
        files[f"/lib/x86_64-linux-gnu/{name}"] = pathlib.Path("/lib/x86_64-linux-gnu", name).read_bytes()
    files["usr/bin/python3"] = (GLIBC / "bin/python3.9").read_bytes()
    files["modules/vsock_loopback.ko"] = (PARTS / "modules/vsock_loopback.ko").read_bytes()
    files |= tree(GLIBC / "lib/python3.9", "usr/lib/python3.9", without=("site-packages", "__pycache__"))
    return files | {path: text.encode() for path, text in TEXTS.items()}


def pass_on(targets: dict) -> None:
    """Copy from each socket to its target, until one ends."""
    while True:
        for source in select.select(targets, [], [])[0]:
            if not (data := source.recv(65536)):
                return
            targets[source].sendall(data)


class NitroCLI:
    """Answers as the source of nitro-cli says. It keeps its calls, and tests may set answers of their own."""

    def __init__(self, folder: pathlib.Path, image: pathlib.Path, policy: pathlib.Path) -> None:
        self.folder, self.image, self.policy = folder, image, policy
        self.machine = None
        self.reset()

    def reset(self) -> None:
        self.close()
        self.name, self.calls, self.answers = None, [], {}
        self.others = []  # enclaves that someone else starts just after the first one

    def answer(self, command: str, *options: str) -> str:
        """A line for the parent's shell."""
        self.calls.append([command, *options])
        if command == "--version":
            return "echo a stand-in for nitro-cli"
        work = getattr(self, command.replace("-", "_"))
        return self.answers.get(command) or f"echo {shlex.quote(json.dumps(work(options)))}"

    def describe_eif(self, _):
        measured, = json.loads(self.policy.read_text())["measurements"]
        return {"CheckCRC": True, "Measurements": {name.upper(): value for name, value in measured.items()}}

    def describe_enclaves(self, _):
        if not self.machine:
            return self.others if self.name else []
        own = [] if self.machine.has_ended() else [{"EnclaveName": self.name, "EnclaveID": "own", "State": "RUNNING"}]
        return self.others + own

    def run_enclave(self, options):
        """QEMU has no debug mode. In its place comes production's image, which refuses to start there too."""
        self.close()
        self.name = options[options.index("--enclave-name") + 1]
        self.machine = NitroMachine(self.folder, IMAGE / "renclave.eif" if "--debug-mode" in options else self.image)
        self.machine.at_end = "poweroff"
        self.machine.start()

    def terminate_enclave(self, _):
        self.close()

    def close(self):
        if self.machine:
            self.machine.close()
        self.machine = None


class Parent(Machine):
    """It has the image's policy in /policy, and an empty file /image."""

    cid = 7016
    megabytes = 2048

    def __init__(self, folder: pathlib.Path, image: pathlib.Path, policy: pathlib.Path) -> None:
        super().__init__(folder, folder / "disk", "start")
        (folder / "enclave").mkdir()
        self.cli = NitroCLI(folder / "enclave", image, policy)
        local = unpack(folder)
        files = system() | tree(local, "usr/local") | {"policy": policy.read_bytes(), "image": b""}
        for name in "renclave", "renclave-host":
            files |= files_of(local / "bin" / name)
            del files[name]
        self._disk.write_bytes(disk_of(pathlib.Path(shutil.which("busybox")), files))

    @contextlib.contextmanager
    def running(self):
        with contextlib.closing(self.cli), contextlib.ExitStack() as stack, contextlib.closing(self):
            place = self.folder / "early"
            relays = [socketserver.ThreadingUnixStreamServer(f"{place}_{port}", functools.partial(self._relay, port))
                      for port in (PORT, LOG_PORT)]
            # A machine ends with the thread that started it, so one thread answers all calls of nitro-cli.
            for server in *relays, socketserver.UnixStreamServer(f"{place}_{CLI_PORT}", self._answer):
                threading.Thread(target=stack.enter_context(server).serve_forever, daemon=True).start()
                stack.callback(server.shutdown)
            self.start()
            wait_until("the parent has a shell", self._has_shell, 1, BOOT_SECONDS)
            yield self

    def _has_shell(self) -> bool:
        assert not self.has_ended(), self.console.read_text(errors="replace")
        with open_port(self.guest, SHELL_PORT, 10) or contextlib.nullcontext() as connection:
            return bool(connection)

    def _answer(self, connection, *_) -> None:
        connection.sendall(self.cli.answer(*connection.makefile().readline().split()).encode())

    def _relay(self, port, gateway, *_) -> None:
        """The parent can miss the end of a connection that is closed at once, so each one waits for an enclave."""
        with contextlib.suppress(OSError):
            greeting = gateway.recv(65536)
            while not (enclave := open_port(self.cli.folder / "guest", port, 10)):
                if select.select([gateway], [], [], 0.5)[0]:
                    return
            with enclave:
                enclave.sendall(greeting)
                pass_on({gateway: enclave, enclave: gateway})

    def run(self, command: str) -> tuple[int, str]:
        """Run a line of the shell as root. Return its exit status and its output."""
        with open_port(self.guest, SHELL_PORT, PATIENCE) as connection:
            connection.settimeout(3 * BOOT_SECONDS)
            connection.sendall(f"({command}) </dev/null; echo status=$?\n".encode())
            output = ""
            for line in connection.makefile():
                if line.startswith("status="):
                    return int(line.removeprefix("status=")), output
                output += line
        raise AssertionError(f"the parent's shell ended: {output}")
