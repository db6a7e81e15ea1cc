// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/* "Sign only if I have read everything": LogStanding.swift in the signer, and LogFloors.swift in the gateway.
 *
 * One ID, on a chain whose transactions expire, so that no nonce helps. A second address signs once in between. Two
 * journals pay at once, and one is restored or emptied without notice. Requests arrive late, and responses get lost.
 * Two gateways pass the grant back and forth, restart, and stop. The ID can be held for approval.
 *
 * With LOSS=1, the end of a log can be lost for good. The stated limits then allow one journal, whose restores leave
 * a mark.
 *
 * With SWEEP=1, the second journal's signer runs a sweep. The second address is its deposit address, and the ID is its
 * top-up. With ARCHIVE=1, what is logged can be archived at any time, and a person passes the archive when asked.
 *
 * With TWINS=1, each journal pays an ID of its own, and the two transfers are equal. That story is at the end.
 *
 * A position is reduced to whether it has reached its gateway's floor for the address.
 */
#ifndef FAULT
#define FAULT 0
#endif
#ifndef LOSS
#define LOSS 0
#endif
#ifndef JOURNALS
#define JOURNALS (2 - LOSS)
#endif
#ifndef RESTORES
#define RESTORES 1
#endif
#ifndef ADDRESSES
#define ADDRESSES 2
#endif
#ifndef HOLDS
#define HOLDS 1
#endif
#ifndef SWEEP
#define SWEEP 0
#endif
#ifndef ARCHIVE
#define ARCHIVE 0
#endif
#ifndef TWINS
#define TWINS 0
#endif

#define NO_FENCE             (FAULT == 1) /* with NO_IMPORT, the design of release 0.3 */
#define NO_IMPORT            (FAULT == 1)
#define RESTART_ACCEPTS_ALL  (FAULT == 2)
#define ARRIVAL_KEEPS_FLOORS (FAULT == 3)
#define POSITION_TAKEN_LAST  (FAULT == 4)
#define NO_LOCK              (FAULT == 5 || WITHHOLDS) /* two requests for an address are admitted at once */
#define POSITION_FOR_BOTH    (FAULT == 6) /* a response moves the other address's position too */
#define COPY_LACKS_END       (FAULT == 7) /* the handover doesn't wait for the peer's copy */
#define MARK_IGNORES_GAP     (FAULT == 8)
#define HOLDS_NOT_IMPORTED   (FAULT == 9)
#define HANDOVER_IS_EARLY    (FAULT == 10) /* it doesn't wait for the admitted requests */
#define SWEEP_EXEMPTS_ALL    (FAULT == 11) /* the named wallet skips the log too */
#define GAP_NEEDS_MARK       (FAULT == 12) /* an archived period stops only a journal that knows that it is stale */
#define WITHHOLDS            (FAULT == 13) /* a position is checked again after the signature is logged */
#define REPEATS_BYTES        (FAULT == 14) /* a journal builds what the log shows for another ID */

mtype = { none, sent, admitted };
mtype request[2] = none;

#if !TWINS

/* Sets of log entries: the two attempts for each address, and the hold. */
#define ATTEMPT(a, n) (1 << (2 * (a) + (n)))
#define ATTEMPTS(a)   (3 << (2 * (a)))
#define HOLD          16
#define AT(j, a)      (2 * (j) + (a))

byte known[2], snapshot;
bit isMarked, isStarted[2], startedAfterHold[2];
byte position[4];                    /* the gateways at which a journal's position for an address is high enough */

/* Each journal has at most one request, which can outlive it, and one reading. */
bit address[2], isHighEnough[2], wantsApprovals[2], isOrphan[2], servedBy[2];
byte readingStep[2], seen[2];        /* after a refusal: 1 before the first log, and 2 before the second */
bit isOfferValid[2];

bit holder, isStopped[2], hasGap, isInInbox, isApproved;
byte logged[2], copied[2], archived, released, dead, mined;

#define READABLE(g)    ((isStopped[g] -> copied[g] : logged[g]) & ~archived)
#define NEXT(a)        ((released & ATTEMPT(a, 0)) -> ATTEMPT(a, 1) : ATTEMPT(a, 0))
#define MAY_SEND(j, a) ((known[j] & ATTEMPTS(a) & ~dead) == 0 && !(released & ATTEMPT(a, 1)))

#define IS_SWEEP(j)     (SWEEP && j == 1)
#define IS_EXEMPT(j)    (IS_SWEEP(j) && (address[j] == 1 || SWEEP_EXEMPTS_ALL))
#define IS_IN_TURN(j)   (request[j] == admitted && !IS_EXEMPT(j))
#define IS_QUIET        (!IS_IN_TURN(0) && !IS_IN_TURN(1))
#define IS_BEHIND(j, i) (IS_IN_TURN(i) && servedBy[i] == servedBy[j] && address[i] == address[j])
#define MAY_ENTER(j, i) (request[j] == sent && (!IS_BEHIND(j, i) || IS_EXEMPT(j) || NO_LOCK || NO_FENCE))
/* A real journal also stops if it has the period's entries, but hasn't read them there. */
#define LACKS_ARCHIVE(j) ((archived & ATTEMPTS(address[j]) & ~known[j]) != 0 && (isMarked || !GAP_NEEDS_MARK))

hidden byte k;

/* For one address, or for both with a == 2. */
inline raise(g, a) {
    for (k : 0 .. 3) { if :: a == 2 || k % 2 == a -> position[k] = position[k] & ~(1 << g) :: else fi };
    for (k : 0 .. 1) {
        if
        :: servedBy[k] == g && (a == 2 || address[k] == a) -> isHighEnough[k] = 0; isOfferValid[k] = 0
        :: else
        fi
    }
}

inline endRequest(j) {
    request[j] = none; isHighEnough[j] = 0; wantsApprovals[j] = 0; isOrphan[j] = 0;
    if :: readingStep[j] == 0 -> address[j] = 0; servedBy[j] = 0 :: else fi
}

#define import(j, entries) known[j] = known[j] | (entries) & (HOLDS_NOT_IMPORTED -> 15 : 31)

inline send(j, a) {
    request[j] = sent; address[j] = a; servedBy[j] = holder;
    isHighEnough[j] = (position[AT(j, a)] >> holder) & 1;
    wantsApprovals[j] = a == 0 && ((known[j] & HOLD) != 0 || isInInbox)
}

inline restore(j, content) {
    known[j] = content; isStarted[j] = 0; isMarked = LOSS;
    position[AT(j, 0)] = 0; position[AT(j, 1)] = 0;
    readingStep[j] = 0; seen[j] = 0; isOfferValid[j] = 0;
    if :: request[j] == none -> endRequest(j) :: else -> isOrphan[j] = 1 fi
}

#define IS_IDLE(j) (isStarted[j] && request[j] == none && readingStep[j] == 0)
/* A request that outlives its journal is signed late, and a lost log would then hide it. */
#define MAY_RESTORE (RESTORES && _pid == 0 && !(LOSS && request[0] != none))

active [JOURNALS] proctype signer() {
end:
    do
    /* A journal with a mark waits for a person while a log has a gap. */
    :: d_step { !isStarted[_pid] && (!isMarked || !hasGap || MARK_IGNORES_GAP) ->
           if
           :: !NO_IMPORT && !(IS_SWEEP(_pid) && SWEEP_EXEMPTS_ALL) -> import(_pid, READABLE(0) | READABLE(1))
           :: else
           fi;
           startedAfterHold[_pid] = ((READABLE(0) | READABLE(1)) & HOLD) != 0;
           isStarted[_pid] = 1; isMarked = 0 }
    :: d_step { IS_IDLE(_pid) && MAY_SEND(_pid, 0) -> send(_pid, 0) }
    :: d_step { ADDRESSES == 2 && IS_IDLE(_pid) && !(released & ATTEMPTS(1)) -> send(_pid, 1) }
    :: d_step { readingStep[_pid] == 1 -> seen[_pid] = READABLE(0); readingStep[_pid] = 2 }
    :: d_step { readingStep[_pid] == 2 ->
           import(_pid, seen[_pid] | READABLE(1));
           if
           :: (isOfferValid[_pid] || POSITION_TAKEN_LAST) && !LACKS_ARCHIVE(_pid) ->
                  position[AT(_pid, address[_pid])] = position[AT(_pid, address[_pid])] | (1 << servedBy[_pid])
           :: else
           fi;
           seen[_pid] = 0; readingStep[_pid] = 0; isOfferValid[_pid] = 0; endRequest(_pid) }
    :: d_step { ARCHIVE && IS_IDLE(_pid) -> import(_pid, archived) }
    :: d_step { RESTORES && _pid == 0 -> snapshot = known[0] }
    :: d_step { MAY_RESTORE -> restore(0, snapshot) }
    :: d_step { MAY_RESTORE -> restore(0, 0) }
    od
}

inline admit(j) {
    if
    :: servedBy[j] != holder
    :: servedBy[j] == holder && (isHighEnough[j] || IS_EXEMPT(j) || NO_FENCE) -> request[j] = admitted
    :: else -> if :: !isOrphan[j] -> readingStep[j] = 1; isOfferValid[j] = 1 :: else fi
    fi;
    if :: request[j] == sent -> endRequest(j) :: else fi
}

/* Only a request that has read everything gets the new position. */
inline advance(j, isDelivered) {
    bit getsPosition = isDelivered && isHighEnough[j] && !isOrphan[j];
    raise(holder, address[j]);
    if
    :: getsPosition ->
           position[AT(j, address[j])] = position[AT(j, address[j])] | (1 << holder);
           if :: POSITION_FOR_BOTH -> position[AT(j, 1 - address[j])] = 1 << holder :: else fi
    :: else
    fi;
    getsPosition = 0
}

/* The position is not checked again. */
inline sign(j, isDelivered) {
    if
    :: servedBy[j] == holder && (!wantsApprovals[j] || isApproved) &&
           !(released & ATTEMPT(address[j], 1 - address[j])) ->
           bit isReleasedByPeople = isApproved || address[j] == 1 || !startedAfterHold[j] || isOrphan[j];
           assert(isReleasedByPeople);
           isReleasedByPeople = 0;
           logged[holder] = logged[holder] | NEXT(address[j]);
           if :: !isOrphan[j] -> known[j] = known[j] | NEXT(address[j]) :: else fi;
           released = released | NEXT(address[j]);
           advance(j, isDelivered)
    :: else
    fi;
    endRequest(j)
}

inline hold(j) {
    logged[holder] = logged[holder] | HOLD; isInInbox = 1;
    if :: !isOrphan[j] -> known[j] = known[j] | HOLD :: else fi;
    endRequest(j)
}

inline mine(a, n) {
    bit isOnce = (mined & ATTEMPTS(a)) == 0;
    assert(isOnce);
    isOnce = 0;
    mined = mined | ATTEMPT(a, n)
}

#define IS_OPEN(a, n) (released & ~dead & ~mined & ATTEMPT(a, n))
#define CAN_HOLD(j)   (request[j] == admitted && address[j] == 0 && servedBy[j] == holder && released == 0)

active proctype world() {
end:
    do
    :: d_step { MAY_ENTER(0, 1) -> admit(0) }
    :: d_step { MAY_ENTER(1, 0) -> admit(1) }
    :: d_step { request[0] == admitted -> sign(0, 0) }
    :: d_step { request[0] == admitted -> sign(0, 1) }
    :: d_step { request[1] == admitted -> sign(1, 1) }
    /* A dry run, and a request that times out. */
    :: d_step { request[0] == admitted && servedBy[0] == holder -> advance(0, 1); endRequest(0) }
    :: d_step { request[0] == admitted && servedBy[0] == holder -> advance(0, 0); endRequest(0) }
    :: d_step { HOLDS && CAN_HOLD(0) -> hold(0) }
    :: d_step { isInInbox -> isApproved = 1 }
    :: d_step { isInInbox -> isInInbox = 0 }
    :: d_step { IS_OPEN(0, 0) -> mine(0, 0) }
    :: d_step { IS_OPEN(0, 1) -> mine(0, 1) }
    :: d_step { IS_OPEN(0, 0) -> dead = dead | ATTEMPT(0, 0) }
    /* The grant moves, and its giver may then stop. */
    :: d_step { !isStopped[1 - holder] && (IS_QUIET || HANDOVER_IS_EARLY) ->
           if :: !COPY_LACKS_END -> copied[holder] = logged[holder] :: else fi;
           holder = 1 - holder;
           if :: !ARRIVAL_KEEPS_FLOORS -> raise(holder, 2) :: else fi; skip }
    :: d_step { holder == 1 -> isStopped[0] = 1 }
    /* No admitted request outlives its gateway. */
    :: d_step { IS_QUIET && !RESTART_ACCEPTS_ALL -> raise(holder, 2); skip }
    :: d_step { IS_QUIET && RESTART_ACCEPTS_ALL ->
           for (k : 0 .. 3) { position[k] = position[k] | (1 << holder) }; skip }
    :: d_step { LOSS && logged[holder] != 0 -> logged[holder] = 0; hasGap = 1 }
    :: d_step { ARCHIVE -> archived = archived | logged[holder] }
    od
}

#else

/* An EVM address behind one gateway. The node hides its pool, so both journals take the first nonce that isn't mined,
 * and each block is final. A transaction is a nonce with one of two gas limits. Responses get lost.
 */
#define TRANSACTION(nonce, gas) (1 << (2 * (nonce) + (gas)))
#define OF_NONCE(nonce)         (3 << (2 * (nonce)))
#define OTHER                   (1 - _pid)

/* Sets of transactions, for each journal. */
byte attempt[2], signedFor[2], signedLastFor[2], seenOfOther[2], claimed[2], released, mined;
byte count;                          /* of mined transactions */
bit hasPosition[2];

inline sign(isDelivered) {
    signedFor[_pid] = signedFor[_pid] | attempt[_pid];
    signedLastFor[_pid] = signedLastFor[_pid] | attempt[_pid];
    signedLastFor[OTHER] = signedLastFor[OTHER] & ~attempt[_pid];
    if
    :: WITHHOLDS && !hasPosition[_pid]
    :: else ->
           released = released | attempt[_pid];
           hasPosition[OTHER] = 0;
           if :: isDelivered -> claimed[_pid] = claimed[_pid] | attempt[_pid] :: else -> hasPosition[_pid] = 0 fi
    fi;
    request[_pid] = none
}

#define MAY_ENTER (request[_pid] == sent && (request[OTHER] != admitted || NO_LOCK))
/* An attempt keeps its nonce until that is mined, and the same bytes are signed again after a lost response. */
#define IS_OPEN   (attempt[_pid] & OF_NONCE(count))
#define MAY_SEND  (request[_pid] == none && count < 2 && !(claimed[_pid] & (mined | OF_NONCE(count))))

active [2] proctype signer() {
end:
    do
    :: d_step { MAY_SEND ->
           if
           :: IS_OPEN & signedFor[_pid]
           :: else -> attempt[_pid] = TRANSACTION(count, ((seenOfOther[_pid] & OF_NONCE(count)) != 0 && !REPEATS_BYTES))
           fi;
           request[_pid] = sent }
    :: d_step { MAY_ENTER && hasPosition[_pid] -> request[_pid] = admitted }
    /* A refusal, and the reading. Equal bytes count for the last ID that they were signed for. */
    :: d_step { MAY_ENTER && !hasPosition[_pid] ->
           seenOfOther[_pid] = signedFor[OTHER];
           claimed[_pid] = claimed[_pid] | signedLastFor[_pid];
           hasPosition[_pid] = 1; request[_pid] = none }
    :: d_step { request[_pid] == admitted -> sign(0) }
    :: d_step { request[_pid] == admitted -> sign(1) }
    od
}

active proctype world() {
    bit isClaimedOnce, isOnce;
end:
    do
    :: d_step { count < 2 && (released & TRANSACTION(count, 0)) -> mined = mined | TRANSACTION(count, 0); count++ }
    :: d_step { count < 2 && (released & TRANSACTION(count, 1)) -> mined = mined | TRANSACTION(count, 1); count++ }
    :: d_step { isClaimedOnce = (claimed[0] & claimed[1] & mined) == 0; assert(isClaimedOnce); isClaimedOnce = 0 }
    /* Two transfers pay both IDs. */
    :: d_step { count == 2 -> isOnce = (mined & signedFor[0]) && (mined & signedFor[1]); assert(isOnce); isOnce = 0 }
    od
}

#endif
