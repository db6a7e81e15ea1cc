# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""A gateway tells its operator if it runs without its sandbox."""

from instances import Instance, find_executables

WARNING = "running without a sandbox"
WITHOUT_SECCOMP = """
import errno, os, seccomp, sys
kernel = seccomp.SyscallFilter(seccomp.ALLOW)
kernel.add_rule(seccomp.ERRNO(errno.ENOSYS), "seccomp")
kernel.load()
os.execv(sys.argv[1], sys.argv[1:])
"""


def test_a_gateway_warns_only_if_seccomp_is_unavailable(folder):
    with Instance("plain", folder, find_executables()).running() as instance:
        assert WARNING not in (folder / "plain.log").read_text()
        instance.commands["gateway"][:0] = ["/usr/bin/python3", "-c", WITHOUT_SECCOMP]
        instance.restart("gateway")
    assert WARNING in (folder / "plain.log").read_text()
