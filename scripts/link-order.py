#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Write packaging/link-order.txt: the functions that an instance runs. "make link-order" runs this.

The linker puts them next to each other, so that they need few pages of memory (docs/decisions/0011-link-order.md).
"""

import json
import os
import pathlib
import platform
import signal
import sys
import tempfile

sys.dont_write_bytecode = True  # the imports below must leave nothing in the source folder

from bench_forwarding import forward
from bench_load import DERIVED_SEED, Load, Run
from bench_rules import under_rules
from instances import ROOT, Failure, Instance, ask, find_executables, wait_until
from wallet_trial import Trial

ORDER = ROOT / "packaging/link-order.txt"


class TracedInstance(Instance):
    def __init__(self, name: str, folder: pathlib.Path, **settings: str) -> None:
        super().__init__(name, folder, find_executables(), settings)
        self.seen: set[str] = set()
        self.files = [folder / f"{name}-{process}.functions" for process in self.commands]
        for command, file in zip(self.commands.values(), self.files):
            command[:0] = ROOT / "scripts/trace-functions.py", file

    def take_functions(self) -> set[str]:
        """Those that have run since the last call."""
        names = set()
        for process, file in zip(self.commands, self.files):
            # The open file shows its deletion, even if the tracer has begun the next one.
            with file.open() as lines:
                self.processes[process].send_signal(signal.SIGUSR1)
                wait_until("the breakpoints are set", lambda lines=lines: not os.fstat(lines.fileno()).st_nlink)
                names.update(lines.read().split())
        self.seen |= names
        return names

    def serve(self, load: Load) -> set[str]:
        """The functions that these requests need again and again."""
        with Run(load) as run:
            run.turn(2, is_last=False)
            self.take_functions()
            run.turn(1, is_last=False)
            repeated = self.take_functions()
            run.turn(1, is_last=True)
            if run.figures()["errors"]:
                raise Failure("a traced instance refused requests")
        return repeated


def observe(folder: pathlib.Path) -> dict[str, set[str]]:
    """The functions of each kind of work, the most frequent kind first."""
    trial = Trial(folder / "trial")
    token = trial.run("", "renclave token create order --role seed --file tokens").stdout.strip()
    plain, ruled = TracedInstance("plain", folder), TracedInstance("ruled", folder, AUDIT_FILE=f"{folder}/account")
    locked = TracedInstance("locked", folder, API_TOKENS_FILE=f"{trial.folder}/tokens")
    locked.use_tls()
    with plain.running(), ruled.running(), locked.running():
        phrases = plain.serve(Load([plain], connections=256))
        for path in "/health", "/metrics":
            ask(plain.port, "GET", path)
        start = plain.take_functions() | plain.seen
        trial.unlock(ruled)
        forward(ruled, plain, json.loads(ask(ruled.port, "GET", "/enclave/manifest")[2]))
        others = (plain.serve(Load([plain], body=DERIVED_SEED)) | ruled.serve(under_rules(trial, ruled))
                  | locked.serve(Load([locked], authorization=lambda: f"Bearer {token}")))
    return {"Random phrases": phrases, "Derived phrases, signatures, rules, tokens and TLS": others,
            "Start and connections": start, "Ceremonies, and the rest": plain.seen | ruled.seen | locked.seen}


def main() -> None:
    if platform.machine() != "x86_64":
        raise Failure("it needs an x86-64 machine; other machines use the same list")
    with tempfile.TemporaryDirectory(prefix="renclave-order-") as folder:
        groups = observe(pathlib.Path(folder))
    lines, listed = ['# Written by "make link-order".'], set()
    for title, names in groups.items():
        lines += [f"# {title}", *sorted(names - listed)]
        listed |= names
    ORDER.write_text("\n".join(lines) + "\n")
    print(f"written: {ORDER.relative_to(ROOT)}, {len(listed)} functions")


if __name__ == "__main__":
    try:
        main()
    except Failure as failure:
        sys.exit(f"link-order: {failure}")
