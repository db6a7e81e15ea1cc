# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Work that continues while a test is blocked."""

import contextlib
import threading
from collections.abc import Callable, Iterator
from typing import Any


@contextlib.contextmanager
def repeating(action: Callable[[], Any], seconds: float) -> Iterator[None]:
    """A thread does it after each pause."""
    def repeat() -> None:
        while not ended.wait(seconds):
            action()

    ended, thread = threading.Event(), threading.Thread(target=repeat)
    thread.start()
    try:
        yield
    finally:
        ended.set()
        thread.join()
