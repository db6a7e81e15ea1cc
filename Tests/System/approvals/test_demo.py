# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""`renclave demo`, without a terminal and at one."""

import re

from instances import LONG_PATIENCE, PATIENCE, find_executables
from sandbox import running_tool, user_environment
from terminal import converse

STEPS = [
    ["$ export RENCLAVE_SANDBOX=", "1,000,000 USDC"],
    ["$ renclave rules add ", "The new rules are active"],
    ['"INV-1" was mined', "--id INV-1", "Already paid", "998,800 USDC"],
    ['"daily USDC"', '"X-1" is on hold', 'Rejected as "alice"'],
    ['"INV-2" is on hold', 'Approved as "alice"', '"INV-2" was mined'],
    ["$ renclave freeze --as carol", "Payments are frozen.", "9000 USDC", "Signing is frozen"],
    ["$ renclave audit verify ", "form an unbroken sequence", "Signatures      2", "removed its sandbox"],
]


def steps_of(shown):
    """The text of each step, after a check of what every run shows."""
    steps = re.split(r"^\d\. ", shown, flags=re.MULTILINE)[1:]
    for step, parts in zip(steps, STEPS, strict=True):
        assert re.search(".*".join(map(re.escape, parts)), step, re.DOTALL), step
    assert "mined" not in steps[3] + steps[5]
    return steps


def at_terminal(folder, answers):
    """The answers are pairs: a pattern, and a function that gets its match and returns what to type, or None."""
    def answer(text):
        if answers and (found := re.search(answers[0][0], text)):
            return answers.pop(0)[1](found)
        return None

    code, shown = converse([find_executables() / "renclave", "demo"], user_environment(folder), folder, answer)
    assert code == 0 and not answers and not list(folder.iterdir()), shown
    return steps_of(shown)


def test_without_a_terminal_it_runs_through_and_fits_the_readme(folder):
    with running_tool(folder, "demo") as demo:
        shown, errors = demo.communicate(timeout=LONG_PATIENCE)
        assert (demo.returncode, errors) == (0, ""), shown
    large = steps_of(shown)[4]
    assert 'Approved as "bob"' in large and "You approved the payment" not in large
    assert len(shown.splitlines()) <= 72 and max(map(len, shown.splitlines())) <= 100 and "\x1b" not in shown


def test_verbose_shows_remarks_and_a_reader_that_leaves_ends_the_demo(folder):
    with running_tool(folder, "demo", "--verbose") as demo:
        assert any("Updated: rules.json" in line for line in demo.stdout)
        demo.stdout.close()
        assert demo.wait(PATIENCE) == 1


def test_a_visitor_approves_in_the_console_with_a_passkey(folder, browser):
    def create_passkey(found):
        browser.open(found[1])
        browser.text("#sandbox", "Sandbox")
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
    assert "You approved125,000 USDC to Contoso" in browser.text(".stopped", "renclave sandbox")
    assert "No response" not in browser.text("main") and not browser.find("#freeze").is_displayed()


def test_a_visitor_without_a_passkey_goes_on_with_enter(folder):
    large = at_terminal(folder, [("continue without", lambda _: ""), ("Press Enter to approve", lambda _: "")])[4]
    assert 'Approved as "bob"' in large and "You approved the payment" not in large
