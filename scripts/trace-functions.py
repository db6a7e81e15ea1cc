#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Run a program for x86-64, and append the name of each of its functions to a file when it first runs.

    scripts/trace-functions.py FILE PROGRAM

Each function starts with a breakpoint, which its first call removes. SIGUSR1 sets them all again, and then deletes the
file. A profiler's samples would miss short functions, and an emulator cannot run the enclave's sandbox.
"""

import ctypes
import os
import pathlib
import signal
import subprocess
import sys

# From <sys/ptrace.h>, <sys/user.h> and <sys/wait.h>.
TRACE_ME, PEEK_USER, POKE_USER, CONTINUE, SET_OPTIONS = 0, 3, 6, 7, 0x4200
TRACE_THREADS, KILL_ON_EXIT = 0x8, 0x100000
INSTRUCTION_POINTER = 128
ALL_THREADS = 0x40000000
BREAKPOINT = b"\xcc"

ptrace = ctypes.CDLL(None).ptrace
ptrace.argtypes, ptrace.restype = [ctypes.c_long] * 4, ctypes.c_long


def functions(program: str, process: int) -> dict[int, str]:
    """The names by their address in the process."""
    said = subprocess.run(["readelf", "--file-header", "--syms", "--wide", program], env=os.environ | {"LC_ALL": "C"},
                          check=True, capture_output=True, text=True).stdout
    base = int(pathlib.Path(f"/proc/{process}/maps").read_text().partition("-")[0], 16) if " DYN (" in said else 0
    rows = (line.split() for line in said.splitlines() if " FUNC " in line and " UND " not in line)
    return {base + int(row[1], 16): row[7] for row in rows}


def start(program: str) -> int:
    """Return the program's process, stopped before its first instruction."""
    process = os.fork()
    if not process:
        if ptrace(TRACE_ME, 0, 0, 0):
            sys.exit("trace-functions: this system does not allow ptrace")
        os.execv(program, [program])
    if not os.WIFSTOPPED(os.waitpid(process, 0)[1]):
        sys.exit(1)
    ptrace(SET_OPTIONS, process, 0, TRACE_THREADS | KILL_ON_EXIT)
    return process


def trace(file: pathlib.Path, program: str) -> int:
    """Return the program's exit code."""
    process = start(program)
    names, memory = functions(program, process), os.open(f"/proc/{process}/mem", os.O_RDWR)
    first_bytes = {address: os.pread(memory, 1, address) for address in names}

    def set_breakpoints(*_: object) -> None:
        for address in names:
            os.pwrite(memory, BREAKPOINT, address)
        file.unlink(missing_ok=True)

    set_breakpoints()
    signal.signal(signal.SIGUSR1, set_breakpoints)
    signal.signal(signal.SIGTERM, lambda number, _: os.kill(process, number))
    ptrace(CONTINUE, process, 0, 0)
    while True:
        thread, status = os.waitpid(-1, ALL_THREADS)
        if not os.WIFSTOPPED(status):
            if thread == process:
                return os.waitstatus_to_exitcode(status)
            continue
        cause, address = status >> 8, ptrace(PEEK_USER, thread, INSTRUCTION_POINTER, 0) - 1
        if cause == signal.SIGTRAP and address in names:
            os.pwrite(memory, first_bytes[address], address)
            ptrace(POKE_USER, thread, INSTRUCTION_POINTER, address)
            with file.open("a") as lines:
                print(names[address], file=lines)
        # Tracing causes these two signals. All others belong to the program.
        ptrace(CONTINUE, thread, 0, 0 if os.WSTOPSIG(status) in (signal.SIGTRAP, signal.SIGSTOP) else cause)


if __name__ == "__main__":
    sys.exit(trace(pathlib.Path(sys.argv[1]), sys.argv[2]) if len(sys.argv) == 3 else __doc__)
