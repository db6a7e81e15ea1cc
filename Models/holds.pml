// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors
//
// Extends payments.pml by people (Review.swift in PaymentEngine): a payment that has asked people, or whose list they
// have rejected, is never first signed without new approvals. A passing condition alone never holds it.
//
// One row of a list. A budget runs out and refills, a passing condition comes and goes, and people decide at any
// moment. The signer crashes between any two steps, so any response can be lost.
//
// Assumed: the gateway is honest, and keeps its requests and rejections. The simulation has their expiry.
// Not modeled: slots and the chain, which payments.pml has, and a sender's own wish for approvals.

#ifndef FAULT
#define FAULT 0
#endif

// The first two are how release 0.3 behaved.
#define BUDGET_RELEASES_REQUEST (FAULT == 1)
#define LIST_IS_ONLY_A_LABEL (FAULT == 2)
#define SKIPS_DRY_RUN_AFTER_CRASH (FAULT == 3)
#define KEEPS_SIGNATURE_OF_REJECTED_LIST (FAULT == 4)
#define PASSING_CONDITION_HOLDS (FAULT == 5)

mtype = { none, open, approved, rejected, withdrawn };
mtype = { idle, checking, cleared, requested };
mtype = { signs, waits, refuses };

// The world.
bit hasBudget, isPassing;
// The gateway.
mtype request = none;
bit isListRejected, isWithdrawing;
// The journal.
bit mayHaveAsked, isHeld, isRejected, wasSentAgain, mustWithdraw, isSigned;
// The signer's memory, and the response that it's about to read.
mtype job = idle, verdict = signs;
bit toldOfOwnCause, toldOfRejection, usedApprovals;
// What people believe when the enclave signs.
bit hasAskedPeople, isBarred, wasStopped;
hidden byte isReleasedByPeople, isHeldForCause;

#define REQUIRES_APPROVALS (isHeld || wasSentAgain)
#define BUDGET_SIGNS (hasBudget && !isPassing && !REQUIRES_APPROVALS)
// A row that was sent again has another text, which the old rejection doesn't cover.
#define REPORTS_REJECTION (request == rejected || isListRejected && !wasSentAgain && !LIST_IS_ONLY_A_LABEL)

inline judge() {
    usedApprovals = !BUDGET_SIGNS && request == approved;
    verdict = (BUDGET_SIGNS || usedApprovals -> signs : (isPassing && !REQUIRES_APPROVALS -> refuses : waits));
    toldOfRejection = REPORTS_REJECTION
}

inline hold() {
    isHeld = !BUDGET_RELEASES_REQUEST;
    isHeldForCause = hasAskedPeople || isListRejected;
    assert(isHeldForCause)
}

inline endJob() { job = idle; verdict = signs; toldOfOwnCause = 0; toldOfRejection = 0; usedApprovals = 0 }

active proctype Signer() {
end:
    do
    // A dry run.
    :: d_step {
        job == idle && !isSigned && !isRejected ->
        judge();
        toldOfOwnCause = hasAskedPeople && request != none;
        job = checking
    }
    :: d_step { job == idle && !isSigned && !isRejected && SKIPS_DRY_RUN_AFTER_CRASH -> job = cleared }
    :: d_step {
        job == checking ->
        if
        :: toldOfRejection -> isRejected = 1; endJob()
        :: !toldOfRejection && toldOfOwnCause && !isHeld && !BUDGET_RELEASES_REQUEST -> hold(); endJob()
        :: else ->
            if
            :: verdict == refuses -> mustWithdraw = mayHaveAsked; endJob()
            :: else -> mayHaveAsked = 1; mustWithdraw = 0; job = cleared
            fi
        fi
    }
    // The request itself. Without approvals, it enters the inbox, whatever its cause is by now.
    :: d_step {
        job == cleared ->
        judge();
        wasStopped = isBarred || hasAskedPeople;
        if
        :: verdict != signs && (request == none || request == withdrawn) -> request = open
        :: else
        fi;
        if
        :: verdict == waits && request == open -> hasAskedPeople = 1
        :: else
        fi;
        job = requested
    }
    :: d_step {
        job == requested ->
        if
        :: toldOfRejection && !(KEEPS_SIGNATURE_OF_REJECTED_LIST && request != rejected) -> isRejected = 1
        :: else ->
            if
            :: verdict == signs ->
                isSigned = 1;
                isReleasedByPeople = !wasStopped || usedApprovals && !toldOfRejection;
                assert(isReleasedByPeople)
            :: verdict == waits && request != rejected || verdict == refuses && PASSING_CONDITION_HOLDS -> hold()
            :: verdict == refuses && !PASSING_CONDITION_HOLDS -> mustWithdraw = 1
            :: else
            fi
        fi;
        endJob()
    }
    // A crash.
    :: d_step { job != idle -> endJob() }
    // The sender sends a rejected list again.
    :: d_step {
        job == idle && isRejected && isListRejected && !wasSentAgain ->
        isRejected = 0; wasSentAgain = 1; request = none
    }
    od
}

// A withdrawal can arrive at any time, also after the payment has asked again. It never erases a rejection.
active proctype Withdrawal() {
end:
    do
    :: d_step { mustWithdraw && !isWithdrawing -> isWithdrawing = 1 }
    :: d_step {
        isWithdrawing ->
        isWithdrawing = 0;
        request = (request == open || request == approved -> withdrawn : request)
    }
    od
}

active proctype World() {
end:
    do
    :: hasBudget = !hasBudget
    :: isPassing = !isPassing
    :: d_step { request == open -> request = approved }
    :: d_step { request != none && request != rejected -> request = rejected; isBarred = 1 }
    // People reject the list through its other rows, so this one need not have arrived.
    :: d_step {
        !isListRejected ->
        isListRejected = 1;
        isBarred = isBarred || !isSigned;
        request = (request == open || request == approved -> rejected : request)
    }
    od
}
