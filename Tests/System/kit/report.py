# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""A plugin of pytest: one line for each file whose tests pass, and one for each test that fails or is skipped.

The details of a failure end with the last lines of the logs that the test's processes wrote.
"""

import collections
import pathlib

import pytest

LOG_LINES = 15


def pytest_configure(config):
    is_worker = hasattr(config, "workerinput")
    if config.option.verbose < 0 and not is_worker:
        config.pluginmanager.register(Lines(config))


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport(item):
    report = yield
    if report.failed:
        folders = [getattr(value, "folder", value) for value in (item.funcargs or {}).values()]
        logs = {log for folder in folders if isinstance(folder, pathlib.Path) for log in folder.rglob("*.log")}
        for log in sorted(logs):
            report.sections.append((str(log), "\n".join(log.read_text(errors="replace").splitlines()[-LOG_LINES:])))
    return report


def file_of(node_id):
    return node_id.partition("::")[0]


class Lines:
    """Replaces pytest's dots, unless the option -v asks for more."""

    def __init__(self, config):
        self._config = config
        self._expected = collections.Counter()
        self._reports = collections.defaultdict(list)
        self._finished = 0

    def pytest_collection_finish(self, session):
        self._expected = collections.Counter(file_of(item.nodeid) for item in session.items)

    @pytest.hookimpl(optionalhook=True)
    def pytest_xdist_node_collection_finished(self, ids):
        self._expected = collections.Counter(map(file_of, ids))

    @pytest.hookimpl(wrapper=True)
    def pytest_report_teststatus(self):
        category, _letter, _word = yield
        return category, "", ""

    def pytest_runtest_logreport(self, report):
        if report.failed:
            self._say(f"FAILED  {report.nodeid}")
        elif report.skipped:
            self._say(f"skip    {report.nodeid}: {report.longrepr[2].removeprefix('Skipped: ')}")
        file = file_of(report.nodeid)
        reports = self._reports[file]
        reports.append(report)
        is_complete = sum(each.when == "teardown" for each in reports) == self._expected[file]
        self._finished += is_complete
        if is_complete and not any(each.failed for each in reports):
            passed = sum(each.when == "call" and each.passed for each in reports)
            if passed:
                self._say(f"ok      {file}: {passed} passed ({sum(each.duration for each in reports):.0f} s), "
                          f"file {self._finished} of {len(self._expected)}")

    def _say(self, line):
        terminal = self._config.pluginmanager.get_plugin("terminalreporter")
        terminal.write_line(line)
        terminal.flush()
