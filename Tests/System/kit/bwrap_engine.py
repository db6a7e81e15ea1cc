#!/usr/bin/python3
# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Stands in for the `docker run` of a member's wrapper, on a computer that isn't amd64.

The image is a folder, which becomes /app. Of the folder above it, the tool sees only what the wrapper mounts. The
kernel reports i686, which is the only other architecture that it can claim.
"""

import csv
import os
import pathlib
import sys


def main(words):
    end = words.index(os.environ["RENCLAVE_IMAGE"])
    image, options = pathlib.Path(words[end]), list(zip(words[:end], words[1:end]))
    command = ["setarch", "i686", "bwrap", "--clearenv"]
    for folder in pathlib.Path("/").iterdir():
        if folder.is_dir() and folder.name != "app":
            command += ["--dev-bind", folder, folder]
    command += ["--tmpfs", image.parent, "--ro-bind", image, "/app", "--chdir", dict(options)["--workdir"]]
    for option, value in options:
        if option == "--mount":
            [(_, source, target, *is_read_only)] = csv.reader([value])
            command += ["--ro-bind" if is_read_only else "--bind", source.partition("=")[2], target.partition("=")[2]]
        elif option == "--env":
            command += ["--setenv", *(value.split("=", 1) if "=" in value else (value, os.environ[value]))]
    # The tests' cheaper verification words must be the same inside.
    command += ["--setenv", "LD_PRELOAD", os.environ.get("LD_PRELOAD", "")]
    os.execvp(command[0], [*command, dict(options)["--entrypoint"], *words[end + 1:]])


if __name__ == "__main__":
    main(sys.argv[1:])
