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
//
// With STOPS=1, two callers with a journal each pay one ID, and people stop it. That story is at the end.

#ifndef FAULT
#define FAULT 0
#endif
#ifndef STOPS
#define STOPS 0
#endif

// The first two are how release 0.3 behaved.
#define BUDGET_RELEASES_REQUEST (FAULT == 1)
#define LIST_IS_ONLY_A_LABEL (FAULT == 2)
#define SKIPS_DRY_RUN_AFTER_CRASH (FAULT == 3)
#define KEEPS_SIGNATURE_OF_REJECTED_LIST (FAULT == 4)
#define PASSING_CONDITION_HOLDS (FAULT == 5)

mtype = { none, open, approved, rejected, withdrawn };

#if !STOPS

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

#else

// What a person stops stays stopped: StopOrder.swift in the enclave, and KeptStops.swift and LogFence.swift in the
// gateway. A sender cancels, corrects or holds the ID at either journal, and an approver rejects either caller's
// request. A journal is restored without notice, responses get lost, and the gateway forgets its whole inbox. A program
// without a journal asks for the ID too.
//
// Assumed: the audit log is complete and readable. journals.pml has the fence's turns, handovers and gaps.

// The first three are how the signer behaved before the log had stops.
#define STOP_STAYS_IN_JOURNAL (FAULT == 6)
#define REJECTION_IS_BY_CALLER (FAULT == 7)
#define RESTORE_STOPS_WAITING (FAULT == 8)
#define STOP_KEEPS_FLOOR (FAULT == 9)
#define STOP_SKIPS_FENCE (FAULT == 10)
#define REPORTS_BEFORE_LOG (FAULT == 11)
#define OLD_APPROVALS_COUNT (FAULT == 12)
#define FORGETS_WITHOUT_RAISE (FAULT == 13)
#define GATEWAY_IGNORES_STOPS (FAULT == 14)
#define OTHER_REQUEST_SURVIVES (FAULT == 15)

// Sets of facts.
#define SIGNED 1
#define CANCELLED 2
#define CORRECTED 4
#define HELD 8
#define REJECTED(caller) (16 << (caller))
#define REJECTIONS 48
#define COUNTS_FOR(caller) (REJECTION_IS_BY_CALLER -> 15 | REJECTED(caller) : 63)

// The log, and what the gateway's inbox has.
byte logged, kept;
mtype asked[2] = none;
// Each journal's facts, the stop that it has stored for the log, and whether its position reaches the floor.
byte known[2], wish[2];
bit hasRead[2], isPaused;
// What people were told, since the gateway last forgot, and whether a request is younger than all that ends requests.
byte told, toldLately;
bit isFresh[2];
hidden byte isCancelKept, isReleasedByPeople, isHeldForCause, isToldTruly;

#define IS_OPEN(j) (!(known[j] & (SIGNED | CANCELLED)) && wish[j] == 0)
#define NEEDS_PEOPLE(j) ((known[j] | kept) & COUNTS_FOR(j) || j == 0 && isPaused)

inline raise() { hasRead[0] = 0; hasRead[1] = 0 }

inline withdraw(j) { asked[j] = none; isFresh[j] = 0 }

inline tell(fact) {
    isToldTruly = !(logged & SIGNED);
    assert(isToldTruly);
    told = told | fact;
    toldLately = toldLately | fact;
    if :: fact != HELD -> isFresh[0] = 0; isFresh[1] = 0 :: else fi
}

// The response can be lost, and the journal then has to read what it has caused.
inline respond(j, fact) { if :: known[j] = known[j] | fact; wish[j] = 0; hasRead[j] = 1 :: skip fi }

inline sign(j, usesApprovals) {
    isCancelKept = !(told & CANCELLED);
    isReleasedByPeople = told == 0 || usesApprovals && isFresh[j];
    assert(isCancelKept);
    assert(isReleasedByPeople);
    logged = logged | SIGNED;
    raise();
    respond(j, SIGNED)
}

inline store(j, fact) {
    wish[j] = fact;
    if :: REPORTS_BEFORE_LOG || STOP_STAYS_IN_JOURNAL -> told = told | fact :: else fi
}

active [2] proctype Journal() {
end:
    do
    // A stop that finds the ID signed has come too late, and the journal says so.
    :: d_step {
        !hasRead[_pid] ->
        known[_pid] = known[_pid] | logged & COUNTS_FOR(_pid);
        wish[_pid] = (known[_pid] & SIGNED -> 0 : wish[_pid]);
        hasRead[_pid] = 1
    }
    :: atomic { IS_OPEN(_pid) && hasRead[_pid] && !NEEDS_PEOPLE(_pid) -> sign(_pid, 0) }
    :: d_step {
        IS_OPEN(_pid) && hasRead[_pid] && NEEDS_PEOPLE(_pid) && asked[_pid] == none ->
        isHeldForCause = (logged | known[_pid]) != 0;
        assert(isHeldForCause);
        asked[_pid] = open; isFresh[_pid] = 1
    }
    :: atomic { IS_OPEN(_pid) && hasRead[_pid] && asked[_pid] == approved -> sign(_pid, 1) }
    // The budget is short.
    :: d_step { IS_OPEN(_pid) && hasRead[_pid] && asked[_pid] == none -> asked[_pid] = open; isFresh[_pid] = 1 }
    :: d_step { IS_OPEN(_pid) -> store(_pid, CANCELLED) }
    :: d_step { IS_OPEN(_pid) && !(logged & CORRECTED) -> store(_pid, CORRECTED) }
    :: d_step { IS_OPEN(_pid) && !(logged & HELD) -> store(_pid, HELD) }
    :: atomic {
        wish[_pid] != 0 && (hasRead[_pid] || STOP_SKIPS_FENCE) && !STOP_STAYS_IN_JOURNAL ->
        // A repeat ends no request.
        if
        :: !(kept & wish[_pid]) ->
            tell(wish[_pid]);
            if :: wish[_pid] != HELD && !OLD_APPROVALS_COUNT -> withdraw(0); withdraw(1) :: else fi
        :: else
        fi;
        logged = logged | wish[_pid];
        kept = kept | wish[_pid];
        if :: !STOP_KEEPS_FLOOR -> raise() :: else fi;
        respond(_pid, wish[_pid])
    }
    :: d_step { _pid == 0 -> known[0] = 0; wish[0] = 0; hasRead[0] = 0; isPaused = RESTORE_STOPS_WAITING }
    :: d_step { asked[_pid] == open -> asked[_pid] = approved }
    :: d_step {
        asked[_pid] != none && !(logged & SIGNED) ->
        tell(REJECTED(_pid));
        logged = logged | REJECTED(_pid);
        kept = kept | REJECTED(_pid);
        withdraw(_pid);
        if :: !OTHER_REQUEST_SURVIVES -> withdraw(1 - _pid) :: else fi
    }
    od
}

active proctype Gateway() {
end:
    do
    // Its inbox expires or is emptied. A restart outdates all positions, and so does each day.
    :: d_step {
        kept = 0; toldLately = 0; withdraw(0); withdraw(1);
        if :: !FORGETS_WITHOUT_RAISE -> raise() :: else fi
    }
    // Only the gateway stands between the second caller's program and a signature.
    :: d_step {
        !(kept & COUNTS_FOR(1) & (GATEWAY_IGNORES_STOPS -> REJECTIONS : 63)) && told == toldLately ->
        isReleasedByPeople = toldLately == 0;
        assert(isReleasedByPeople);
        logged = logged | SIGNED;
        raise()
    }
    od
}

#endif
