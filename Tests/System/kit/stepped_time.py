# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Steps the time of debug signers, through ClockControl.swift. Between steps, none of their timers runs."""

import contextlib
import pathlib
import subprocess
import threading
import time
from collections.abc import Callable, Iterator
from typing import Any

from background import repeating
from instances import PATIENCE, Failure, ask, wait_until
from needs import lacks_tool

VARIABLE = "RENCLAVE_TEST_CLOCK"
TICK = 0.25  # seconds; that of the engines' timer
LONGEST_STEP = 2
QUICK_SECONDS = 120  # a wait that outlasts this much of the signers' time is probably for another process
GLANCE = 0.5  # how long a step waits for a signer, whose node may hang on purpose
STEP_PAUSE = 0.1  # real seconds between two steps in the background


class SignerClock:
    """The clock of one signer."""

    def __init__(self, process: subprocess.Popen, port: int) -> None:
        self.process, self.port, self.now = process, port, time.time()

    @property
    def is_running(self) -> bool:
        """False also while a signal has stopped it."""
        with contextlib.suppress(OSError):
            return pathlib.Path(f"/proc/{self.process.pid}/stat").read_text().rpartition(") ")[2][0] not in "TZ"
        return False

    def step(self, seconds: float, patience: float, timer: str = "") -> bool:
        """Return whether the signer has become idle, or has ended."""
        status, _, body = ask(self.port, "POST", f"/{round(seconds * 1000)}/{round(patience * 1000)}/{timer}", "")
        if status == 404:
            raise Failure(f"the signer has no timer {timer}")
        if status:
            self.now = int(body) / 1000
        return status != 202

    def keeping_session(self) -> contextlib.AbstractContextManager[None]:
        """PostgreSQL ends an idle session by its own clock, so the journal's timer must keep to that."""
        return repeating(lambda: self.is_running and ask(self.port, "POST", "/0/0/journal", ""), 2)


class SteppedTime:
    """The time of one test's signers. A release build has no such control, so its signers keep the real timers."""

    def __init__(self) -> None:
        self.clocks: list[SignerClock] = []
        self._miners: list[Callable[[], None]] = []
        self._stepping = threading.Lock()

    def now(self) -> float:
        """For mock chains, which must look current to every signer."""
        return max([time.time(), *(clock.now for clock in self.clocks)])

    def _running(self) -> list[SignerClock]:
        return [clock for clock in self.clocks if clock.is_running]

    def _finish(self, seconds: float, timer: str = "") -> None:
        if not self.clocks:
            lacks_tool("a debug build")
        for clock in self._running():
            if not clock.step(seconds, PATIENCE - 1, timer):
                raise Failure(f"not within {PATIENCE} s: the signer is idle")

    def idle(self) -> None:
        """Wait until the signers have done all that needs no time."""
        self._finish(0)

    def run(self, timer: str, after: float = 0) -> None:
        """Move the time by so many seconds, run only this timer of Timers.swift, and wait until all are idle."""
        self._finish(after, timer)

    def advance(self, seconds: float) -> None:
        """Move the time in one step, run each timer that is due once, and wait until all are idle."""
        self._finish(seconds)

    def _step(self, seconds: float) -> None:
        """Chains wait for the signers, so no transaction expires because the machine is slow."""
        with self._stepping:
            busy = [clock for clock in self._running() if not clock.step(seconds, GLANCE)]
            for mine in [] if busy else self._miners:
                mine()

    def until(self, what: str, condition: Callable[[], Any]) -> Any:
        """Let time pass in growing steps until the condition holds, and return its value."""
        self._step(0)
        passed = 0.0
        while not (found := condition()) and passed < QUICK_SECONDS and self._running():
            passed += (seconds := min(TICK + passed / 8, LONGEST_STEP))
            self._step(seconds)

        def holds_after_a_tick() -> Any:
            nonlocal found
            self._step(TICK)
            return (found := condition())

        if not found:
            wait_until(what, holds_after_a_tick, 0.05)
        return found

    @contextlib.contextmanager
    def passing(self, *miners: Callable[[], None]) -> Iterator[None]:
        """Let time pass while the test is blocked, such as by a command that waits. Each step calls the miners."""
        before, self._miners = self._miners, [*self._miners, *miners]
        try:
            with repeating(lambda: self._step(TICK), STEP_PAUSE):
                yield
        finally:
            self._miners = before
