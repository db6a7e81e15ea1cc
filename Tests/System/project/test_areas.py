# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Every test has an area and one tier, and every guarantee has a test in the first."""

import dataclasses
import itertools
import re
import subprocess

import areas
import promises
import pytest

SIMULATION = "Tool/SignerTests/Simulation/SimulationTests.swift"


@pytest.mark.parametrize(("test", "is_selected"), [
    ("a/test_b.py::test_c", True), ("a/test_b.py::test_c[sqlite]", True), ("a/test_b.py::test_c_twice", False),
    ("chains/test_d.py::test_e", True), ("chains_two/test_d.py::test_e", False)])
def test_an_entry_selects_whole_names_only(test, is_selected):
    assert areas.is_among(test, ["a/test_b.py::test_c", "chains"]) == is_selected


@pytest.mark.parametrize(("entry", "is_selected"), [
    ("Tool/SignerTests", True), ("Tool/SignerTests/Simulation", True), (SIMULATION, True),
    (f"{SIMULATION}::freedNonce", True), (f"{SIMULATION}::freed", False), ("Tool/BooksTests", False),
    ("Tool/SignerTests/SweepPlanTests.swift", False)])
def test_a_swift_test_is_selected_by_its_target_folder_file_or_function(entry, is_selected):
    test = "SignerTests.PaymentSimulationTests/freedNonce(seed:)/SimulationTests.swift:43:6"
    assert bool(re.search(areas.swift_pattern(entry), test)) == is_selected


def test_a_renamed_journey_and_tests_without_an_area_are_reported():
    all_areas = areas.read_areas()
    all_areas["books"] = areas.Area("", journeys=["books/test_deposits.py::test_renamed"])
    named = {problem.split()[0] for problem in areas.problems(all_areas)}
    assert named >= {"books/test_deposits.py::test_renamed", "books/test_reconcile.py"}
    assert any(name.startswith("Tool/BooksTests/") for name in named)


@pytest.mark.parametrize(("tests", "change"), [
    ('"The simulation of payments"; `Tests/System/books`', {"journeys": []}),
    ('"The simulation of payments"', {"slow_swift": [SIMULATION]}), ("`scripts/check/imports.sh`", {"scripts": []})])
def test_a_guarantee_that_leaves_the_first_tier_is_reported(tests, change):
    whole, page = areas.combined(areas.read_areas()), f"| a guarantee | {tests} |"
    assert promises.outside_first_tier(page, whole) == []
    assert promises.outside_first_tier(page, dataclasses.replace(whole, **change)) == ["a guarantee"]


def test_one_run_of_both_tiers_has_every_script_and_runs_each_swift_test_once():
    def count_runs(test, *lanes):
        def matches(lane, option):
            return any(re.search(word, test) for name, word in itertools.pairwise(lane) if name == option)

        return sum(matches(lane, "--filter") and not matches(lane, "--skip") for lane in lanes)

    runs = "--first-tier", "--second-tier", "--both-tiers"
    first, second, both = (areas.plan(run, areas.read_areas()) for run in runs)
    assert both.checks == first.checks + second.checks and both.swift_targets == second.swift_targets
    for file in areas.files_with("@Test", areas.SWIFT, "*.swift"):
        test = f"{areas.swift_target(file)}.Suite/weakened(_:)/{file.rpartition('/')[2]}:1:1"
        assert count_runs(test, both.swift_options, both.slow_swift_options, both.end_to_end_options) == 1, test


def test_make_check_without_a_name_lists_the_areas():
    listed = subprocess.check_output(["make", "check", "AREA="], cwd=areas.ROOT, text=True)
    assert re.findall(r"AREA=(\w+)", listed) == [*areas.read_areas()]


def test_an_unknown_area_runs_nothing_and_names_the_others(snapshot):
    with pytest.raises(SystemExit) as ended:
        areas.plan("singer", {"books": areas.Area(""), "signer": areas.Area("")})
    snapshot(f"{ended.value}\n")
