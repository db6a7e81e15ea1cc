# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Stands in for `docker run`. It runs the real tool under bubblewrap, with only what the options give it.

    engine_double.py TOOL RECORD run OPTIONS… IMAGE ARGUMENTS…

RECORD gets the arguments as JSON. An option that it does not know is an error.
"""

import argparse
import csv
import json
import os
import pathlib
import re
import resource
import subprocess
import sys

IMAGE = "renclave-v2:latest"
# As docker/Dockerfile sets them.
IMAGE_ENVIRONMENT = {"PATH": "/app/bin:/usr/bin:/bin", "RENCLAVE_SIGNER_STATE": "none", "HOME": "/"}


def parse(words):
    parser = argparse.ArgumentParser("docker run", allow_abbrev=False, add_help=False)
    for flag in "rm", "interactive", "init", "no-healthcheck", "read-only", "tty":
        parser.add_argument(f"--{flag}", action="store_true")
    for name in ("pull", "platform", "log-driver", "network", "cap-drop", "security-opt", "user", "userns", "workdir",
                 "entrypoint"):
        parser.add_argument(f"--{name}")
    for name in "ulimit", "env", "mount":
        parser.add_argument(f"--{name}", action="append", default=[])
    parser.add_argument("image")
    parser.add_argument("arguments", nargs=argparse.REMAINDER)
    return parser.parse_args(words)


def mounts(options):
    """From the path inside to that outside."""
    found = [dict(field.split("=", 1) for field in next(csv.reader([mount]))) for mount in options.mount]
    folders = {mount["target"]: mount["source"] for mount in found}
    if len(folders) < len(found):
        sys.exit("docker: duplicate mount point")
    return folders


def environment(options):
    given = {}
    for variable in options.env:
        name, has_value, value = variable.partition("=")
        if has_value or name in os.environ:
            given[name] = value if has_value else os.environ[name]
    return IMAGE_ENVIRONMENT | given


def sandbox(tool, options):
    libraries = subprocess.run(["ldd", tool], capture_output=True, text=True, check=True).stdout
    user, group = options.user.split(":")
    words = ["bwrap", "--unshare-all", "--die-with-parent", "--uid", user, "--gid", group, "--cap-drop", "ALL",
             "--proc", "/proc", "--dev", "/dev", "--ro-bind", tool, "/app/bin/renclave"]
    for path in "/etc/hosts", "/etc/ssl/certs", *re.findall(r"(/\S+) \(0x", libraries):
        words += ["--ro-bind-try", path, path]
    for target, source in sorted(mounts(options).items()):
        words += ["--bind", source, target]
    words += ["--share-net"] * (options.network == "host") + ["--remount-ro", "/"] * options.read_only
    return [*words, "--chdir", options.workdir, options.entrypoint, *options.arguments]


def main(tool, record, _run, *words):
    pathlib.Path(record).write_text(json.dumps(words))
    options = parse(words)
    if options.image != IMAGE:
        sys.exit(f"docker: No such image: {options.image}")
    if options.tty and not os.isatty(0):
        sys.exit("the input device is not a TTY")
    # Without the option, an engine may allow as little as this.
    locked = int(dict(limit.split("=") for limit in options.ulimit).get("memlock", 65536))
    highest = resource.getrlimit(resource.RLIMIT_MEMLOCK)[1]
    resource.setrlimit(resource.RLIMIT_MEMLOCK, [locked if highest < 0 else min(locked, highest)] * 2)
    command = sandbox(tool, options)
    if options.tty:
        os.dup2(1, 2)
    elif os.isatty(0) or not options.interactive:
        os.dup2(os.open(os.devnull, os.O_RDONLY), 0)
    os.execvpe(command[0], command, environment(options))


if __name__ == "__main__":
    main(*sys.argv[1:])
