// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors
//
// Extends payments.pml by a journal that goes back in time (Sources/Payments/Signer/Recovery).
//
// A replica is promoted with any earlier state of the journal. Each database can have a sender, and both follow the
// audit log. The ID is still mined at most once, and after a cancellation only a client's repeat can get it signed.
//
// The model assumes a complete log, and that the signer knows when no commit was lost. With a nonce, it also assumes
// that the gateway has no lost request signed after the old primary has stopped. FailoverTests.swift runs the same
// story with two real engines on each family.

#ifndef EXPIRY
#define EXPIRY 0    // 0: a slot is a nonce; 1: an attempt can be mined only at the time of its request
#endif
#ifndef FENCED
#define FENCED 0    // 1: the promotion shuts off the old primary; 0: a person does that later, and confirms
#endif
#ifndef FAULT
#define FAULT 0
#endif
#define ATTEMPTS 3
#define TIMES 3

#define POSITION_SKIPS_UNMATCHED (FAULT == 1)
#define CONTINUES_UNFENCED (FAULT == 2)
#define CONFIRMS_WITHOUT_READING (FAULT == 3)
#define READS_BEFORE_EXPIRY (FAULT == 4)
#define KEEPS_EXPIRY_AFTER_CONFIRMATION (FAULT == 5)
#define KEEPS_EXPIRY_OF_LATER_ENTRY (FAULT == 6)
#define ALWAYS_RESUMES (FAULT == 7)

#define OLD 0
#define NEW 1
#define BIT(n) (1 << (n))
mtype = { replica, expiring, imported, awaitsPerson, sending };

// The sets are masks of attempts.
typedef Journal {
    byte known, dead;
    byte passed, unmatched;  // the entries before the position, and those of them that it carries
    bit continues = 1;
    bit isCancelled
}

Journal journals[2];
byte slots[ATTEMPTS], requested[ATTEMPTS];
byte count, logged, mined, withoutBytes, now, started;
mtype stage = replica;
bit isOldAlive = 1, isLagging, isConfirmed, wasRepeated;

#define LIVE(j) (journals[j].known & ~journals[j].dead)
#define CONFLICTS(mask, n, slot) (((mask) & BIT(n)) == 0 || !EXPIRY && slots[n] == slot)
#define PERMITS(j, slot) (CONFLICTS(LIVE(j), 0, slot) && CONFLICTS(LIVE(j), 1, slot))
#define SENDS(j) (j == OLD -> isOldAlive : stage == sending)
#define RUNS(j) (j == OLD -> isOldAlive : stage != replica)
#define WANTS(j) (SENDS(j) && count < ATTEMPTS && journals[j].continues && !journals[j].isCancelled)
#define USES(n, slot) ((mined & BIT(n)) != 0 && slots[n] == slot)
// The log doesn't have a transaction's expiry, so the start of the recovery stands in for it.
#define LAST_TIME(j, n) (j == NEW && (withoutBytes & BIT(n)) != 0 -> started : requested[n])
#define IS_LATER(n) ((fresh & BIT(n)) != 0 && requested[n] > started)

hidden byte fresh, isWanted, isOnce;

inline request(j, slot) {
    isWanted = !journals[OLD].isCancelled || wasRepeated;
    assert(isWanted);
    slots[count] = slot; requested[count] = now;
    journals[j].known = journals[j].known | BIT(count);
    isLagging = isLagging || j == OLD;
    count++
}

active [2] proctype Sender() {
end:
    do
    :: d_step { WANTS(_pid) && PERMITS(_pid, 0) -> request(_pid, 0) }
    :: d_step { WANTS(_pid) && PERMITS(_pid, 1) && !EXPIRY -> request(_pid, 1) }
    // `LogFollower`, which also runs while the journal is behind.
    :: d_step {
        RUNS(_pid) ->
        fresh = journals[_pid].unmatched | logged & ~journals[_pid].passed;
        journals[_pid].unmatched = (POSITION_SKIPS_UNMATCHED -> 0 : fresh & ~journals[_pid].known);
        journals[_pid].passed = logged
    }
    :: d_step { _pid == OLD && isOldAlive && count == 0 -> journals[OLD].isCancelled = 1; isLagging = 1 }
    :: d_step { _pid == NEW && stage == sending -> journals[NEW].continues = 1; wasRepeated = 1 }
    od
}

#define N (_pid - 2)
#define IS_EXPIRED(j) (EXPIRY && RUNS(j) && (LIVE(j) & ~mined & BIT(N)) != 0 && now > LAST_TIME(j, N))

active [ATTEMPTS] proctype Attempt() {
end:
    do
    // The gateway can have a request signed late. With a nonce, the model assumes that it doesn't outlast the fence.
    :: d_step {
        N < count && (EXPIRY || isOldAlive || (journals[NEW].known & BIT(N)) != 0) -> logged = logged | BIT(N)
    }
    :: d_step {
        (logged & ~mined & BIT(N)) != 0 &&
        (EXPIRY -> now == requested[N] : !USES(0, slots[N]) && !USES(1, slots[N]) && !USES(2, slots[N])) ->
        isOnce = mined == 0;
        assert(isOnce);
        mined = mined | BIT(N)
    }
    :: d_step { IS_EXPIRED(OLD) -> journals[OLD].dead = journals[OLD].dead | BIT(N) }
    :: d_step { IS_EXPIRED(NEW) -> journals[NEW].dead = journals[NEW].dead | BIT(N) }
    od
}

#define HAS_WAITED (!EXPIRY || now > started)

active proctype Failover() {
end:
    do
    :: d_step { EXPIRY && now < TIMES -> now++ }
    :: d_step {
        stage == replica ->
        journals[NEW].known = journals[OLD].known; journals[NEW].dead = journals[OLD].dead;
        journals[NEW].passed = journals[OLD].passed; journals[NEW].unmatched = journals[OLD].unmatched;
        journals[NEW].isCancelled = journals[OLD].isCancelled;
        isLagging = 0
    }
    :: d_step { stage == replica -> stage = expiring; started = now; isOldAlive = !FENCED }
    // `RecoveryRun`.
    :: d_step {
        stage == expiring && (HAS_WAITED || READS_BEFORE_EXPIRY) ->
        fresh = (journals[NEW].unmatched | logged & ~journals[NEW].passed) & ~journals[NEW].known;
        journals[NEW].known = journals[NEW].known | fresh;
        withoutBytes = withoutBytes | fresh;
        started = ((IS_LATER(0) || IS_LATER(1) || IS_LATER(2)) && !KEEPS_EXPIRY_OF_LATER_ENTRY -> now : started);
        stage = imported
    }
    // `CatchUpState.decision`.
    :: d_step {
        stage == imported && HAS_WAITED ->
        stage = (FENCED || isConfirmed || CONTINUES_UNFENCED -> sending : awaitsPerson);
        journals[NEW].continues = !isLagging || ALWAYS_RESUMES
    }
    :: d_step {
        stage == awaitsPerson ->
        isOldAlive = 0; isConfirmed = 1;
        started = (KEEPS_EXPIRY_AFTER_CONFIRMATION -> started : now);
        stage = (CONFIRMS_WITHOUT_READING -> imported : expiring)
    }
    od
}
