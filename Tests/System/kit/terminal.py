# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Run a program at a terminal, answer its questions, and read what it writes."""

import codecs
import os
import pty
import select
import subprocess
import termios
import time

from instances import LONG_PATIENCE, PATIENCE, Failure, wait_until

# The ends of questions whose answers are not shown.
HIDDEN = "(not shown): ", "Repeat the passphrase: ", "finish with an empty line): "


def run_at_terminal(command, environment, folder, answers=()):
    """Run a program. Return its exit code, and everything that the terminal showed.

    The answers are pairs: the end of a question, and what to type when it appears.
    """
    waiting = list(answers)

    def answer(text):
        return waiting.pop(0)[1] if waiting and waiting[0][0] in text else None

    code, shown = converse(command, environment, folder, answer)
    if waiting:
        raise Failure(f"{' '.join(map(str, command[1:3]))} did not ask {waiting[0][0]!r}: {shown}")
    return code, shown


def converse(command, environment, folder, answer):
    """The same with a function. It gets the text since its last answer, and returns what to type, or None to wait."""
    ours, theirs = pty.openpty()
    try:
        process = subprocess.Popen(command, stdin=theirs, stdout=theirs, stderr=theirs, env=environment, cwd=folder,
                                   start_new_session=True)
    finally:
        os.close(theirs)
    shown, asked, name = "", 0, " ".join(map(str, command[1:3]))
    deadline = time.monotonic() + LONG_PATIENCE
    decoder = codecs.getincrementaldecoder("utf-8")(errors="replace")  # A read can end inside a character.
    try:
        while True:
            if time.monotonic() > deadline or not select.select([ours], [], [], PATIENCE)[0]:
                raise Failure(f"{name} waits for something else than expected: {shown[asked:]}")
            try:
                part = os.read(ours, 65536)
            except OSError:  # Linux reports the end of a terminal so.
                part = b""
            if not part:
                break
            shown = (shown + decoder.decode(part)).replace("\r\n", "\n")
            if (typed := answer(shown[asked:])) is not None:
                asked = len(shown)
                if shown.endswith(HIDDEN):  # What is typed before the program hides it is discarded.
                    wait_until("the answer is hidden", lambda: not termios.tcgetattr(ours)[3] & termios.ECHO)
                os.write(ours, f"{typed}\r".encode())
        return process.wait(), shown
    finally:
        process.kill()
        process.wait()
        os.close(ours)
