// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors
//
// Payments (AtMostOnce.swift in PaymentEngine): an id is mined at most once, and no final state is false.
//
// One account pays several ids. The gateway may keep any signature and broadcast it at any time. Blocks that are not
// finalized are reorged, the node lags or shows an abandoned fork, and the signer crashes between any two steps.
//
// Assumed:
// - The journal isn't lost, and each commit is atomic.
// - No finalized block is reorged.
// - Once a node has reported a height as finalized, the hashes read at or below it are the finalized chain's, even if
//   another node responds.
// - With an expiry, a node can tell from finalized blocks that an attempt was never mined, even if the signer doesn't
//   have its signature.
//
// Not modeled: payments without an ID, restores and `payments recover`, amounts, fees, token transfers, approvals,
// freezes, two payments with identical bytes, and whether every payment settles.
//
// Replay: Tests/Tool/SignerTests/PaymentModelTests.swift replays random traces against the real Payment. It adds
// attempts and records findings, and compares the permitted slots, the state and its finality after each step. The rest
// of Engine and each family's reading of the chain are modeled but not replayed. "The simulation of payments" runs
// those.

#ifndef EXPIRY
#define EXPIRY 0    // 0: a slot is a nonce; 1: each attempt has its own slot, and expires after some block
#endif
#ifndef PAYMENTS
#define PAYMENTS 2  // each has an id
#endif
#ifndef ATTEMPTS
#define ATTEMPTS 3  // of all payments together, up to 15
#endif
#ifndef BLOCKS
#define BLOCKS 2    // the length of the chain; a block has at most one transaction of the account
#endif
#ifndef FAILURES
#define FAILURES 0  // 1: transactions revert, cancellations are signed, and the signer abandons slots
#endif
#ifndef FAULT
#define FAULT 0
#endif

// Planted faults in the engine.
#define SIGNS_BEFORE_COMMIT (FAULT == 1)
#define REFUSAL_FORGETS_ATTEMPT (FAULT == 2)
#define ALLOWS_SECOND_LIVE_ATTEMPT (FAULT == 3)
#define DEAD_BEFORE_FINAL (FAULT == 4)
#define WITHDRAWN_IS_FINAL (FAULT == 5)
#define SIGNS_REPLACED_PAYMENT (FAULT == 6)
#define FAILURE_IS_FINAL_AT_ONCE (FAULT == 7)
// In a family of chains.
#define MINED_IS_FINAL (FAULT == 8)
#define UNKNOWN_IS_DEAD (FAULT == 9)
#define EXPIRES_BY_NEWEST_BLOCK (FAULT == 10)
#define EXPIRES_ONE_BLOCK_EARLY (FAULT == 11)
#define EXPIRING_ATTEMPTS_SHARE_SLOT (FAULT == 12)
#define REPORTS_RECEIPT_OF_UNSIGNED (FAULT == 13)
// In what the model assumes.
#define HASH_IS_FROM_OTHER_FORK (FAULT == 14)
#define FINALIZED_BLOCK_IS_UNDONE (FAULT == 15)

// A simulation makes some steps rare, so that payments get far.
#ifdef TRACE
int luck;
#define ONE_IN(n) (luck % (n) == 0)
#else
#define ONE_IN(n) true
#endif

#define NONE 255
#define ANY 254
mtype = { pays, reverts, cancels };
mtype = { absent, requested, stored };
mtype = { open, unexplained, mined, final, expired, abandoned };
mtype = { waiting, sending, withdrawn, sent, failed, replaced, cancelled, unknown };
mtype = { idle, committed, signing };

typedef Attempt {
    byte payment;
    byte slot;
    byte lastBlock;          // the last one that can have it, if it expires
    mtype effect = pays;
    // The world.
    bit isOut;               // the gateway has kept it, or the signer has broadcast it
    bit wasMined;            // on some fork, so a node can show its receipt
    byte block;              // on the present chain, from 1; 0 if it is not mined
    // The journal.
    mtype entry = absent;
    mtype status = open;
    byte receipt = NONE      // the attempt that the status names
}

typedef Payment {
    mtype phase = waiting;
    // These follow from the journal.
    byte permitted = ANY;    // a slot, ANY or NONE
    mtype state = waiting;
    byte cause = NONE;       // the attempt whose receipt the state names
    bit isFinal
}

Attempt attempts[ATTEMPTS];
Payment payments[PAYMENTS];
byte attemptCount, paymentCount, head, finalized;
mtype job = idle;            // the signer's only state outside the journal; it concerns the newest attempt
byte picked, pickedSlot, pickedBlock;
mtype pickedEffect = pays;
hidden byte i, p, own, paid, lastStored, timesMined, timesPaid, journaled, stateBefore;
hidden byte isUncertain, isSettled, isTrue, isUnchanged;

#define A attempts[i]
#define P payments[p]
#define PICKED attempts[picked]
#define NEWEST attempts[attemptCount - 1]
#define IS_WATCHED(a) (a.entry != absent && (a.status == open || a.status == unexplained || a.status == mined))
#define IS_FINALIZED(a) (a.block != 0 && a.block <= finalized)
// The journal has a transaction's ID only once it has the signature.
#define HAS_OWN_RECEIPT(n) (attempts[n].entry == stored && attempts[n].receipt == n)

// MARK: The engine's decisions, which PaymentModelTests.swift compares with the code

#define IS_DEAD(n) (attempts[n].status == expired || attempts[n].status == final && !HAS_OWN_RECEIPT(n) || \
    DEAD_BEFORE_FINAL && attempts[n].status == mined && !HAS_OWN_RECEIPT(n) || \
    UNKNOWN_IS_DEAD && !EXPIRY && attempts[n].status == unexplained)
#define PERMITS(payment, slot) (payments[payment].permitted == ANY || payments[payment].permitted == slot || \
    ALLOWS_SECOND_LIVE_ATTEMPT && payments[payment].permitted != NONE)

inline decidePermittedSlots() {
    P.permitted = ANY;
    for (i : 0 .. attemptCount - 1) {
        if
        :: A.payment == p && A.entry != absent && !IS_DEAD(i) ->
            P.permitted = (A.status == open && (P.permitted == ANY || P.permitted == A.slot) -> A.slot : NONE)
        :: else
        fi
    }
}

inline readJournal() {
    own = NONE; paid = NONE; lastStored = NONE; isUncertain = 0; isSettled = 1; journaled = 0;
    for (i : 0 .. attemptCount - 1) {
        if
        :: A.payment == p && A.entry != absent ->
            journaled++;
            own = (HAS_OWN_RECEIPT(i) -> i : own);
            paid = (HAS_OWN_RECEIPT(i) && A.effect == pays && paid == NONE -> i : paid);
            lastStored = (A.entry == stored -> i : lastStored);
            isUncertain = isUncertain || A.status == unexplained || A.status == abandoned;
            isSettled = isSettled && !IS_WATCHED(A)
        :: else
        fi
    }
}

inline decideState() {
    readJournal();
    isSettled = isSettled || FAILURE_IS_FINAL_AT_ONCE && own != NONE;
    P.cause = NONE;
    if
    :: paid != NONE -> P.state = mined; P.cause = paid
    :: paid == NONE && isUncertain -> P.state = unknown
    :: paid == NONE && !isUncertain && own != NONE ->
        P.state = (!isSettled -> sent : (attempts[own].effect == cancels -> cancelled : failed));
        P.cause = (isSettled -> own : NONE)
    :: else ->
        P.cause = (P.phase == sending && isSettled && lastStored != NONE -> attempts[lastStored].receipt : NONE);
        if
        :: P.cause != NONE -> P.state = (attempts[P.cause].effect == cancels -> cancelled : replaced)
        :: else -> P.state = (P.phase == sending -> sent : P.phase)
        fi
    fi;
    if
    :: P.state == mined -> P.isFinal = attempts[paid].status == final
    :: P.state == failed || P.state == replaced || P.state == cancelled -> P.isFinal = isSettled
    :: P.state == withdrawn -> P.isFinal = isSettled || WITHDRAWN_IS_FINAL
    :: else -> P.isFinal = 0
    fi
}

// MARK: The properties

inline checkPayment() {
    timesMined = 0; timesPaid = 0;
    for (i : 0 .. attemptCount - 1) {
        timesMined = timesMined + (A.payment == p && A.block != 0);
        timesPaid = timesPaid + (A.payment == p && A.block != 0 && A.effect == pays)
    }
    assert(timesMined <= 1);
    isTrue = !P.isFinal || timesPaid == (P.state == mined) && (P.cause == NONE || IS_FINALIZED(attempts[P.cause]));
    assert(isTrue);
    isUnchanged = stateBefore == NONE || P.isFinal && P.state == stateBefore;
    assert(isUnchanged)
}

// Ends each step. It prints what the replay compares, and clears the choices so that equal states merge.
inline settle() {
    for (p : 0 .. paymentCount - 1) {
        stateBefore = (P.isFinal -> P.state : NONE);
        decidePermittedSlots();
        decideState();
        printf("step payment %d %d %d %d %d %e\n", p, P.permitted, journaled, P.cause, P.isFinal, P.state);
        checkPayment()
    }
#ifdef TRACE
    luck = (luck * 75 + 74 + picked + pickedSlot) % 65537;
#endif
    picked = 0; pickedSlot = 0; pickedBlock = 0; pickedEffect = pays
}

// MARK: The signer

// `Payment.addAttempt`, and its commit.
inline addAttempt() {
    for (i : 0 .. attemptCount - 1) {
        if
        :: A.payment == picked && A.entry == requested && A.slot == pickedSlot ->
            A.entry = absent; A.status = open; A.receipt = NONE
        :: else
        fi
    }
    attemptCount++;
    NEWEST.payment = picked; NEWEST.slot = pickedSlot; NEWEST.lastBlock = pickedBlock; NEWEST.effect = pickedEffect;
    NEWEST.entry = (SIGNS_BEFORE_COMMIT -> absent : requested);
    paymentCount = (picked == paymentCount -> paymentCount + 1 : paymentCount);
    job = committed
}

#define IS_REPLACEMENT (payments[picked].state == sent && payments[picked].permitted == pickedSlot)
#define WANTS_ATTEMPT (payments[picked].state == waiting || IS_REPLACEMENT || \
    SIGNS_REPLACED_PAYMENT && payments[picked].state == replaced || \
    UNKNOWN_IS_DEAD && payments[picked].state == unknown)

// A lagging node or a client can propose any nonce and any expiry, also one that has passed.
inline pickDraft() {
#if EXPIRY
    pickedSlot = (EXPIRING_ATTEMPTS_SHARE_SLOT && payments[picked].permitted < ANY -> payments[picked].permitted :
        attemptCount);
    pick(pickedBlock, 1, BLOCKS);
#else
    pick(pickedSlot, 0, BLOCKS - 1);
#endif
    if
    :: skip
    :: FAILURES && ONE_IN(2) -> pickedEffect = reverts
    :: FAILURES && IS_REPLACEMENT -> pickedEffect = cancels
    fi
}

inline pick(choice, least, most) {
#ifdef TRACE
    // Counting up would make high numbers too rare.
    if :: luck = luck + 1 :: luck = luck + 2 fi;
    luck = (luck * 75 + 74) % 65537;
    choice = least + luck % (most + 1 - least)
#else
    choice = least;
    do :: choice < most -> choice++ :: break od
#endif
}

// `Engine.store`: the signature is committed, unless the slot was decided meanwhile.
inline storeSignature() {
    if
    :: NEWEST.status == open || NEWEST.status == unexplained ->
        NEWEST.entry = stored;
        payments[NEWEST.payment].phase = sending;
        printf("step store %d\n", attemptCount - 1)
    :: else
    fi
}

active proctype Signer() {
end:
    do
    :: atomic {
        job == idle && attemptCount < ATTEMPTS ->
        // Payments are interchangeable, so they begin in their order.
        pick(picked, 0, paymentCount - (paymentCount == PAYMENTS));
        pickDraft();
        d_step {
            if
            :: WANTS_ATTEMPT && PERMITS(picked, pickedSlot) ->
                printf("step add %d %d %e\n", picked, pickedSlot, pickedEffect);
                addAttempt()
            :: !PERMITS(picked, pickedSlot) -> printf("step deny %d %d\n", picked, pickedSlot)
            :: else
            fi;
            settle()
        }
    }
    // The request reaches the gateway, which may keep the signature whatever it responds.
    :: atomic {
        job == committed ->
        if :: NEWEST.isOut = 1 :: skip fi;
        d_step { job = signing; settle() }
    }
    :: d_step { job == signing -> storeSignature(); job = idle; settle() }
    :: d_step {
        job == signing && ONE_IN(2) ->
        NEWEST.entry = (REFUSAL_FORGETS_ATTEMPT -> absent : requested);
        job = idle;
        settle()
    }
    // A crash. One after `storeSignature` needs no step, because only the journal is left to read then.
    :: d_step { job != idle && ONE_IN(7) -> job = idle; settle() }
    // The first broadcast, or the one after a restart.
    :: atomic {
        attemptCount > 0 ->
        pick(picked, 0, attemptCount - 1);
        d_step { PICKED.isOut = PICKED.isOut || PICKED.entry == stored && IS_WATCHED(PICKED); settle() }
    }
    // A person cancels a payment that has no signature. A lagging node can always show its slot as unused.
    :: atomic {
        job == idle && paymentCount > 0 && ONE_IN(11) ->
        pick(picked, 0, paymentCount - 1);
        d_step {
            if
            :: payments[picked].state == waiting ->
                payments[picked].phase = withdrawn;
                printf("step withdraw %d\n", picked)
            :: else
            fi;
            settle()
        }
    }
    od
}

// MARK: Surveys

// `Engine.apply`, for the slot of the picked attempt.
inline record(newStatus, newReceipt) {
    pickedSlot = PICKED.slot;
    printf("step find %d %d %e\n", pickedSlot, newReceipt, newStatus);
    for (i : 0 .. attemptCount - 1) {
        if
        :: A.slot == pickedSlot && IS_WATCHED(A) -> A.status = newStatus; A.receipt = newReceipt
        :: else
        fi
    }
    p = PICKED.payment;
    decidePermittedSlots();
    if
    :: newStatus == expired && P.phase == sending && P.permitted == ANY ->
        P.phase = waiting;
        printf("step resume %d\n", p)
    :: else
    fi
}

#define SHOWS_RECEIPT (PICKED.wasMined && (PICKED.entry == stored || REPORTS_RECEIPT_OF_UNSIGNED))
// A node on an old fork confirms the receipt's block hash, and another node says that this height is finalized.
#define SEEMS_FINALIZED (IS_FINALIZED(PICKED) || MINED_IS_FINAL || \
    HASH_IS_FROM_OTHER_FORK && finalized > (EXPIRY -> 0 : PICKED.slot))
#define SEEMS_EXPIRED ((PICKED.block == 0 || UNKNOWN_IS_DEAD) && \
    (EXPIRES_BY_NEWEST_BLOCK -> head : finalized) + EXPIRES_ONE_BLOCK_EARLY >= PICKED.lastBlock)

// Any finding can come late or never. Only `final` and `expired` have to be true of the present chain.
active proctype Survey() {
end:
    do
    :: atomic {
        attemptCount > 0 ->
        pick(picked, 0, attemptCount - 1);
        if
        :: IS_WATCHED(PICKED) ->
            if
            :: PICKED.status != mined && SHOWS_RECEIPT -> d_step { record(mined, picked) }
            :: PICKED.receipt == picked && SEEMS_FINALIZED -> d_step { record(final, picked) }
            :: PICKED.status != open && ONE_IN(5) -> d_step { record(open, NONE) }
            :: PICKED.status == open && ONE_IN(PICKED.wasMined -> 3 : 41) -> d_step { record(unexplained, NONE) }
            :: EXPIRY && SEEMS_EXPIRED -> d_step { record(expired, NONE) }
            :: FAILURES && ONE_IN(211) -> d_step { record(abandoned, NONE) }
            :: else
            fi
        :: else
        fi;
        d_step { settle() }
    }
    od
}

#include "payments-chain.pml"
