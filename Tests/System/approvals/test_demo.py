# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""`renclave demo`, without a terminal and at one."""

import contextlib
import os
import re
import shutil
import signal
import subprocess

import pytest
from instances import LONG_PATIENCE, PATIENCE, find_executables
from terminal import converse

STEPS = [
    ["$ renclave-enclave-dev &", "$ renclave-host ", "$ renclave ceremony start ", "The key is loaded"],
    ["$ renclave rules new ", "payouts may pay up to 20,000 USDC per 24h", "Anything else  requires",
     "The new rules are active"],
    ["--transaction invoice.json", '1,200 USDC to 0x5290…9EE7 ("Northwind")', "Signed."],
    ["--transaction theft.json", "has 18,800 USDC left, but this request needs 500,000 USDC",
     "Waiting for approval: ", 'Rejected as "alice"'],
    ["--transaction large.json", "has 18,800 USDC left, but this request needs 125,000 USDC",
     'Approved as "alice"', "Signed."],
    ["$ renclave freeze --as carol", "Frozen", "9,000 USDC", "Error: The enclave is frozen"],
    ["$ renclave audit verify ", "form an unbroken sequence", "Signatures      2", "removed its directory"],
]


def environment(folder):
    """Each of the user's settings would break the demo. No program is in PATH."""
    return {"PATH": str(folder), "HOME": str(folder), "XDG_DATA_HOME": str(folder), "XDG_STATE_HOME": str(folder),
            "TMPDIR": str(folder), "NO_COLOR": "1", "RENCLAVE_PROFILE": "missing", "RENCLAVE_QUORUM": "missing",
            "RENCLAVE_TOKEN_FILE": "missing", "RENCLAVE_URL": "invalid", "CONFIG_FILE": "missing", "HOST_PORT": "none"}


@contextlib.contextmanager
def running_demo(folder, *options, tool=None, **settings):
    """It fails the test if the demo leaves a process or a file behind."""
    with subprocess.Popen(
            [tool or find_executables() / "renclave", "demo", *options], cwd=folder, env=environment(folder) | settings,
            stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.PIPE, encoding="utf-8",
            start_new_session=True) as demo:
        try:
            yield demo
            demo.wait(PATIENCE)
            with pytest.raises(ProcessLookupError):
                os.killpg(demo.pid, 0)
            assert not list(folder.iterdir())
        finally:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(demo.pid, signal.SIGKILL)


def read_until(demo, words):
    assert any(words in line for line in demo.stdout), demo.stderr.read()


def steps_of(shown):
    """The text of each step, after a check of what every run shows."""
    steps = re.split(r"^\d\. ", shown, flags=re.MULTILINE)[1:]
    for step, parts in zip(steps, STEPS, strict=True):
        assert re.search(".*".join(map(re.escape, parts)), step, re.DOTALL), step
    assert "Signed." not in steps[3] + steps[5]
    return steps


def at_terminal(folder, answers):
    """The answers are pairs: a pattern, and a function that gets its match and returns what to type, or None."""
    def answer(text):
        if answers and (found := re.search(answers[0][0], text)):
            return answers.pop(0)[1](found)
        return None

    code, shown = converse([find_executables() / "renclave", "demo"], environment(folder), folder, answer)
    assert code == 0 and not answers and not list(folder.iterdir()), shown
    return steps_of(shown)


def test_without_a_terminal_it_runs_through_and_fits_the_readme(folder):
    with running_demo(folder) as demo:
        shown, errors = demo.communicate(timeout=LONG_PATIENCE)
        assert (demo.returncode, errors) == (0, ""), shown
    large = steps_of(shown)[4]
    assert 'Approved as "bob"' in large and "You approved the payment" not in large
    assert len(shown.splitlines()) <= 72 and max(map(len, shown.splitlines())) <= 100 and "\x1b" not in shown


@pytest.mark.parametrize("send, number", [(os.killpg, signal.SIGINT), (os.kill, signal.SIGTERM),
                                          (os.kill, signal.SIGHUP)], ids=["Ctrl-C", "SIGTERM", "SIGHUP"])
def test_a_signal_in_the_middle_leaves_nothing_behind(folder, send, number):
    with running_demo(folder) as demo:
        read_until(demo, "$ renclave join")
        assert list(folder.glob("renclave-demo-*/enclave.sock"))
        send(demo.pid, number)
        assert demo.wait(PATIENCE) == -number and demo.stderr.read() == ""


def test_verbose_shows_remarks_and_a_reader_that_leaves_ends_the_demo(folder):
    with running_demo(folder, "--verbose") as demo:
        read_until(demo, "Send alice.pub")
        demo.stdout.close()
        assert demo.wait(PATIENCE) == 1


def test_a_tool_that_is_installed_alone_looks_in_path_and_names_what_is_missing(folder, shared_folder):
    tool = shutil.copy(find_executables() / "renclave", shared_folder)
    with running_demo(folder, tool=tool) as demo:
        assert demo.wait(PATIENCE) == 1 and "needs renclave-enclave-dev" in demo.stderr.read()
    (shared_folder / "bin").mkdir()
    (shared_folder / "bin/renclave-enclave-dev").symlink_to(find_executables() / "renclave-enclave-dev")
    (gateway := shared_folder / "bin/renclave-host").write_text("#!/bin/sh\necho 'This one is broken.'\n")
    gateway.chmod(0o755)
    with running_demo(folder, tool=tool, PATH=str(shared_folder / "bin")) as demo:
        shown, errors = demo.communicate(timeout=PATIENCE)
        assert demo.returncode == 1 and "This one is broken." in shown and "renclave-host exited unexpectedly" in errors


def test_a_visitor_approves_in_the_console_with_a_passkey(folder, browser):
    def create_passkey(found):
        browser.open(found[1])
        browser.text(".notice a", "Set one up")
        browser.click(".notice a")
        browser.create_passkey("Fay Doe")

    def approve(found):
        browser.view("inbox")
        browser.click(f'a[href="#request={found[1]}"]')
        browser.text("#view", "125,000 USDC")
        browser.click(".approve")

    large = at_terminal(folder, [
        (r"Open (http\S+)\n", create_passkey),
        (r'(?s)inbox approve (\w+) --as alice.*choose "Approve"', approve)])[4]
    assert "rules add approver 'Fay Doe'" in large and "You approved the payment in the console" in large
    assert large.count("Approved as") == 1
    browser.poll()
    assert "You approved125,000 USDC to Northwind" in browser.text(".stopped", "renclave demo")
    assert "No response" not in browser.text("main") and not browser.find("#freeze").is_displayed()


def test_a_visitor_without_a_passkey_goes_on_with_enter(folder):
    large = at_terminal(folder, [("continue without", lambda _: ""), ("Press Enter to approve", lambda _: "")])[4]
    assert 'Approved as "bob"' in large and "You approved the payment" not in large
