# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Runs the simulation of Tests/Tool/SignerTests/Simulation with a million payments, and with planted faults.

The debug build is too slow for both. So these tests compile a copy of the signer and the simulation as one optimized
module, and link it with the debug build's other modules.
"""

import concurrent.futures
import os
import re
import subprocess

import pytest
from instances import ROOT
from planted_build import compiler_flags, description, linked_objects
from spin_models import IS_LONG

pytestmark = pytest.mark.random
__test__ = IS_LONG

PAYMENTS = ROOT / "Sources/Payments"
MODULES = {each.name for each in PAYMENTS.iterdir() if any(each.rglob("*.swift"))}
PAYMENTS_PER_SEED = 200
# A planted fault must show within this many seeds. On EVM chains, these are the seeds of `make test`.
SEEDS_TO_CATCH = {"evm": 5000 // PAYMENTS_PER_SEED, "solana": 100, "tron": 100, "decisions": 500, "passing": 20,
                  "stops": 50, "overlap": 200}

MAIN = """
import Chains
import Glibc
import TextFormats

let plantedFault = Int(CommandLine.arguments[3]) ?? 0

extension SolanaNode {
    /// Believes a missing status if the node knows transactions from both ends of the lifetime.
    func askWitnesses(
        about lookup: Lookup, _ transaction: SolanaTransaction, at finality: Finality, _ scan: inout SolanaScan
    ) async throws(SignerError) -> Sighting? {
        var witnesses: [TransactionID] = []
        for slot in [transaction.firstSlot, finality.block] {
            witnesses += try await calls.block(inSlot: slot)?.signatures.min().map { [Base58.usual.decode($0)!] } ?? []
        }
        if let id = lookup.id, witnesses.count == 2 {
            let found = try await calls.statuses(of: [id] + witnesses).found
            if found[0] == nil, found.dropFirst().allSatisfy({ $0?.isFinal == true }) { return .absent }
        }
        return try await search(for: lookup, after: lookup.searchedBlock ?? transaction.firstSlot, &scan)
    }
}

@main struct Seeds {
    static func main() async {
        for seed in (UInt64(CommandLine.arguments[1]) ?? 0)..<(UInt64(CommandLine.arguments[2]) ?? 0) {
            do {
                switch CommandLine.arguments.dropFirst(4).first {
                case "solana": try await Simulation<SimulatedSolana>(seed: seed).run()
                case "tower": try await Simulation<SimulatedCluster<TowerBFT>>(seed: seed).run()
                case "tron": try await Simulation<SimulatedTron>(seed: seed).run()
                case "decisions":
                    try await Simulation<SimulatedEVM>(seed: seed).runWithDecisions(repeatsList: seed % 4 != 0)
                case "passing": try await Simulation<SimulatedEVM>(seed: seed).runWithPassingConditions()
                case "stops": try await StopStory<SimulatedEVM>(seed: seed).run()
                case "overlap": try await OverlapStory<SimulatedEVM>(seed: seed).run()
                case "restoredBackup": try await Script<SimulatedEVM>().restoreBackupWithOutdatedCancellation()
                case "backupDuringRecovery": try await Script<SimulatedTron>().restoreBackupTakenDuringRecovery()
                case "freedNonce": try await Script<SimulatedEVM>().freeNonceUnderNewerAttempt()
                case "freedSuspect": try await Script<SimulatedEVM>().freeLoggedSuspect()
                case "unloggedSuspect": try await Script<SimulatedEVM>().freeUnloggedSuspect()
                case "recoveredRow": try await Script<SimulatedEVM>().resumeRecoveredRow()
                case "lostEntry": try await Script<SimulatedTron>().loseEntryWithJournal()
                case "passedGap": try await Script<SimulatedTron>().passGap()
                default: try await Simulation<SimulatedEVM>(seed: seed).run()
                }
            } catch let missed as MissedCase {
                print(missed)
                exit(4)
            } catch {
                print("RENCLAVE_PAYMENTS_SEED=\\(seed): \\(error)")
                exit(3)
            }
        }
    }
}
"""

# Each fault replaces one expression in a file of the signer or of the simulation.
FAULTS = {
    "a refused attempt counts as dead": (
        "AtMostOnce", "!isDead(attempt)", "!isDead(attempt) && (attempt.id != nil || attempt.status != .open)"),
    "an attempt is dead before its rival is final": ("AtMostOnce", "id == nil", "true"),
    "the journal drops an attempt without a signature": (
        "PaymentChanges", "payment.attempts.enumerated()",
        "payment.attempts.filter { $0.id != nil }.enumerated()"),
    "twelve blocks count as final": ("EVMSurvey+Calls", "finalized.number", "view.head - 11"),
    "a block count stands in while a node has no finalized block": (
        "EVMSurvey+Calls", "!request.hasFinalizedTag", "true"),
    "a receipt becomes final without its block's hash": (
        "EVMFamily+Outcomes", "survey.blockHashes[receipt.block] == receipt.blockHash", "true"),
    "a token is paid without a Transfer event": ("TokenEvidence", "wanted.amount != .zero", "false"),
    "a failure is reported before it is final": (
        "PaymentState", "isSettled ? Self.state(afterOwn: own) : .sent(sending)", "Self.state(afterOwn: own)"),
    "a recovery forgets every second signature": (
        "RecoveryRows", "!hasSlot || attempt.id != nil && !isHeldByOther", "attempt.slot % 2 == 0"),
    "transactions are broadcast during a freeze": ("Engine+Watching", "isFrozen ?? broadcaster.isFrozen", "false"),
}
FAULTS_ON_SOLANA = {
    "a missing status proves absence": (
        "SolanaNode+Absence", "block.signatures.contains(Base58.usual.encode(id))", "false"),
    "the statuses of other transactions prove absence": (
        "SolanaNode+Absence",
        "try await search(for: lookup, after: lookup.searchedBlock ?? transaction.firstSlot, &scan)",
        "try await askWitnesses(about: lookup, transaction, at: finality, &scan)"),
    "the search of blocks passes a hole": ("SolanaNode+Absence", "block.parent == last", "true"),
    "the search of blocks ends one early": (
        "SolanaNode+Absence", "block.height >= expiry", "block.height >= expiry - 1"),
    "a kept signature is not recognized": (
        "SolanaNode+Absence", "Ed25519.verify(id, of: $0.message, publicKey: chain.address)", "false"),
}
FAULTS_ON_TRON = {
    "the search of blocks ends one early": ("TronNode", "block.time > expiry", "block.time + 6000 > expiry"),
    "a missing receipt proves absence": ("TronNode", "block.transactions[id]", "nil"),
    "the bookmark passes entries that weren't imported": ("LogComparison", "!isSkipped", "true"),
}
FAULTS_IN_DECISIONS = {
    "a budget can pay an ID that has asked people": ("Review", "exposure = Exposure.held", "()"),
    "a budget can pay a rejected ID with a changed note": ("Review", "!rejections.isEmpty", "false"),
    "a budget can pay the later rows of a rejected list": ("Review", "sentAfter != nil", "false"),
    "a row doesn't learn that its list was rejected": (
        "Engine+Review", "accepted.wasSent(after: $0) ? nil : $0", "nil as ListRejection?"),
}
FAULTS_IN_PASSING_CONDITIONS = {
    "a passing condition holds a payment": ("Engine+Review", "!payment.review.requiresApprovals", "false"),
}
FAULTS_IN_STOPS = {
    "a cancellation is reported before the audit log has it": ("PaymentState", "!awaitsLog", "true"),
    "a budget can pay a held or corrected ID": ("Stops", "[.hold, .correct, .cancel].contains($0.kind)", "false"),
}
FAULTS_IN_OVERLAP = {
    "a payment that was cancelled during its signature is broadcast": (
        "Engine+Signing", "book[signing.key]?.isStopped == true", "false"),
    "an early nonce is sent again after its cancellation": ("Engine+Watching", "!isStopped(in: item.slot)", "true"),
}
# By the name of the test in SimulationTests.swift or FollowerTests.swift whose script must catch them.
FAULTS_IN_SCRIPTS = {
    "restoredBackup": {
        "a restored journal reports an unpaid end as final": (
            "PaymentState", "!isRestored || state.name == .mined", "true")},
    "backupDuringRecovery": {
        "the simulated client forgets what a backup withholds": ("Invoices", "restored($0)?.isFinal == true", "false"),
        "a recovery doesn't announce what was withheld": (
            "EventRows", "lastEventBeforeMark() ?? 0", "lastEvent()")},
    "freedNonce": {
        "a newer attempt hides an unexplained one": (
            "EVMFamily+Outcomes", "book.hasAttempt(.unexplained, in: $0)", "!book.hasAttempt(.open, in: $0)")},
    "freedSuspect": {
        "a suspicion holds up lower nonces": ("NonceLedger", "nonce < lowestSuspect", "false"),
        "a suspicion lets every ID pass": ("Engine+Paying", "order.variant.hasID && !isExempt", "false")},
    "unloggedSuspect": {
        "a suspicion lets lower nonces pass without the audit log": (
            "NonceLedger", "isLogged($0, in: book)", "true")},
    "recoveredRow": {
        "a signature doesn't wake the payment with the next nonce": (
            "Engine+Signing", "schedule.wake(next.key)", "()")},
    "lostEntry": {
        "the bookmark passes a gap that stops the journal": ("LogComparison", "obstacle == nil", "true"),
        "consent to one gap covers another": ("LogComparison", "ids.isSuperset(of: report.missingIDs)", "true")},
    "passedGap": {
        "the bookmark passes an outage": ("LogComparison", "found.isWhole", "found.position != nil"),
        "the bookmark forgets a gap": ("LogComparison", "bookmark.gaps + reading.gaps", "reading.gaps")},
}
STORIES = {"evm": FAULTS, "solana": FAULTS_ON_SOLANA, "tron": FAULTS_ON_TRON, "decisions": FAULTS_IN_DECISIONS,
           "passing": FAULTS_IN_PASSING_CONDITIONS, "stops": FAULTS_IN_STOPS, "overlap": FAULTS_IN_OVERLAP,
           **FAULTS_IN_SCRIPTS}
PLANTED = [(chain, fault, change) for chain, faults in STORIES.items() for fault, change in faults.items()]


def sources():
    """The simulation and all modules of the payments, as the files of one module."""
    files = [*PAYMENTS.rglob("*.swift"), *(ROOT / "Tests/Tool/SignerTests/Simulation").iterdir()]
    own_import = re.compile(rf"(?m)^(@testable |package )?import ({'|'.join(MODULES)})\n")
    texts = {each.stem: own_import.sub("", each.read_text()) for each in files if not each.stem.endswith("Tests")}
    # In one module, a package protocol would need package members from types that have none.
    texts = {name: re.sub(r"(?m)^( *(?:@\w+ )*)package ", r"\1", text) for name, text in texts.items()}
    # The engine has a type of the same name, which this file doesn't import.
    texts["PaymentLog"] = re.sub(r"\bReceipt\b", "Protocol.Receipt", texts["PaymentLog"])
    return texts | {"Seeds": MAIN}


def build(texts, folder):
    """Uses the flags and objects with which SwiftPM has built the tests."""
    modules = set(description()["targetDependencyMap"]["Signer"]) - MODULES | {"VectorKit"}
    objects = [each for each in linked_objects("renclavePackageTests")
               if any(f"/debug/{module}.build/" in each for module in modules)]
    for name, text in texts.items():
        (folder / f"{name}.swift").write_text(text)
    subprocess.run(["swiftc", "-O", "-wmo", "-module-name", "Simulated", *compiler_flags("SignerTests"),
                    *folder.glob("*.swift"), *objects, "-use-ld=lld", "-lstdc++", "-lsecp256k1", "-lcrypto", "-o",
                    folder / "simulate"], check=True)


def violation(program, first, end, fault=0, chain="evm"):
    result = subprocess.run([program, str(first), str(end), str(fault), chain], capture_output=True, text=True,
                            check=False)
    assert result.returncode in (0, 3), result.stdout + result.stderr
    return result.stdout


@pytest.fixture(scope="module")
def program(once):
    """Its third argument chooses a planted fault, and 0 none."""
    return once("simulation", lambda folder: build(with_faults(sources()), folder)) / "simulate"


def with_faults(texts):
    for number, (_, _, (name, right, wrong)) in enumerate(PLANTED, 1):
        assert texts[name].count(right) == 1, f"{name}.swift no longer has exactly one {right!r}"
        texts[name] = texts[name].replace(right, f"(plantedFault == {number} ? ({wrong}) : ({right}))\n")
    return texts


@pytest.mark.parametrize(("chain", "payments"), [
    ("evm", 1_000_000), ("solana", 30_000), ("tower", 10_000), ("tron", 40_000)])
def test_payments_are_mined_at_most_once_with_true_states_and_settle(program, chain, payments):
    with concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as pool:
        firsts = range(0, payments // PAYMENTS_PER_SEED, 50)
        found = "".join(pool.map(lambda first: violation(program, first, first + 50, chain=chain), firsts))
    assert not found, found  # pytest would shorten a comparison to the first seed


def test_no_rejected_id_is_mined_without_new_approvals(program):
    assert violation(program, 0, 1000, chain="decisions") == ""


def test_what_a_person_stops_stays_stopped(program):
    assert violation(program, 0, 500, chain="stops") == ""


def test_overlapping_broadcasts_respect_freezes_and_cancellations(program):
    assert violation(program, 0, 500, chain="overlap") == ""


def test_no_passing_condition_holds_a_payment(program):
    assert violation(program, 0, 300, chain="passing") == ""


@pytest.mark.parametrize("script", FAULTS_IN_SCRIPTS)
def test_a_script_passes_without_its_fault(program, script):
    assert violation(program, 0, 1, chain=script) == ""


def test_each_planted_fault_is_caught(program, subtests):
    for number, (chain, fault, _) in enumerate(PLANTED, 1):
        with subtests.test(f"{chain}: {fault}"):
            found = violation(program, 0, 1 if chain in FAULTS_IN_SCRIPTS else SEEDS_TO_CATCH[chain], number, chain)
            print(f"{chain}: {fault}: {found}")
            assert found.startswith("RENCLAVE_PAYMENTS_SEED=")
