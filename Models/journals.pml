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

#define NO_FENCE             (FAULT == 1) /* with NO_IMPORT, the design of release 0.3 */
#define NO_IMPORT            (FAULT == 1)
#define RESTART_ACCEPTS_ALL  (FAULT == 2)
#define ARRIVAL_KEEPS_FLOORS (FAULT == 3)
#define POSITION_TAKEN_LAST  (FAULT == 4)
#define NO_SECOND_CHECK      (FAULT == 5) /* a signature that was overtaken is released */
#define POSITION_FOR_BOTH    (FAULT == 6) /* a response moves the other address's position too */
#define COPY_LACKS_END       (FAULT == 7) /* the handover doesn't wait for the peer's copy */
#define MARK_IGNORES_GAP     (FAULT == 8)
#define HOLDS_NOT_IMPORTED   (FAULT == 9)

/* Sets of log entries: the two attempts for each address, and the hold. */
#define ATTEMPT(a, n) (1 << (2 * (a) + (n)))
#define ATTEMPTS(a)   (3 << (2 * (a)))
#define HOLD          16
#define AT(j, a)      (2 * (j) + (a))

byte known[2], snapshot;
bit isMarked, isStarted[2], startedAfterHold[2];
byte position[4];                    /* the gateways at which a journal's position for an address is high enough */

/* Each journal has at most one request, which can outlive it, and one reading. */
mtype = { none, sent, admitted };
mtype request[2] = none;
bit address[2], isHighEnough[2], wantsApprovals[2], isOrphan[2], servedBy[2];
byte readingStep[2], seen[2];        /* after a refusal: 1 before the first log, and 2 before the second */
bit isOfferValid[2];

bit holder, isStopped[2], hasGap, isInInbox, isApproved;
byte logged[2], copied[2], released, dead, mined;

#define READABLE(g)    (isStopped[g] -> copied[g] : logged[g])
#define NEXT(a)        ((released & ATTEMPT(a, 0)) -> ATTEMPT(a, 1) : ATTEMPT(a, 0))
#define MAY_SEND(j, a) ((known[j] & ATTEMPTS(a) & ~dead) == 0 && !(released & ATTEMPT(a, 1)))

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
           if :: !NO_IMPORT -> import(_pid, READABLE(0) | READABLE(1)) :: else fi;
           startedAfterHold[_pid] = ((READABLE(0) | READABLE(1)) & HOLD) != 0;
           isStarted[_pid] = 1; isMarked = 0 }
    :: d_step { IS_IDLE(_pid) && MAY_SEND(_pid, 0) -> send(_pid, 0) }
    :: d_step { ADDRESSES == 2 && IS_IDLE(_pid) && !(released & ATTEMPTS(1)) -> send(_pid, 1) }
    :: d_step { readingStep[_pid] == 1 -> seen[_pid] = READABLE(0); readingStep[_pid] = 2 }
    :: d_step { readingStep[_pid] == 2 ->
           import(_pid, seen[_pid] | READABLE(1));
           if
           :: isOfferValid[_pid] || POSITION_TAKEN_LAST ->
                  position[AT(_pid, address[_pid])] = position[AT(_pid, address[_pid])] | (1 << servedBy[_pid])
           :: else
           fi;
           seen[_pid] = 0; readingStep[_pid] = 0; isOfferValid[_pid] = 0; endRequest(_pid) }
    :: d_step { RESTORES && _pid == 0 -> snapshot = known[0] }
    :: d_step { MAY_RESTORE -> restore(0, snapshot) }
    :: d_step { MAY_RESTORE -> restore(0, 0) }
    od
}

inline admit(j) {
    if
    :: servedBy[j] != holder
    :: servedBy[j] == holder && (isHighEnough[j] || NO_FENCE) -> request[j] = admitted
    :: else -> if :: !isOrphan[j] -> readingStep[j] = 1; isOfferValid[j] = 1 :: else fi
    fi;
    if :: request[j] == sent -> endRequest(j) :: else fi
}

/* A withheld signature is left out, because importing it only makes a journal wait. */
inline sign(j, isDelivered) {
    if
    :: servedBy[j] == holder && (isHighEnough[j] || NO_FENCE || NO_SECOND_CHECK) &&
           (!wantsApprovals[j] || isApproved) && !(released & ATTEMPT(address[j], 1 - address[j])) ->
           bit isReleasedByPeople = isApproved || address[j] == 1 || !startedAfterHold[j] || isOrphan[j];
           assert(isReleasedByPeople);
           isReleasedByPeople = 0;
           logged[holder] = logged[holder] | NEXT(address[j]);
           if :: !isOrphan[j] -> known[j] = known[j] | NEXT(address[j]) :: else fi;
           released = released | NEXT(address[j]);
           raise(holder, address[j]);
           if
           :: isDelivered && !isOrphan[j] ->
                  position[AT(j, address[j])] = position[AT(j, address[j])] | (1 << holder);
                  if :: POSITION_FOR_BOTH -> position[AT(j, 1 - address[j])] = 1 << holder :: else fi
           :: else
           fi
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
    :: d_step { request[0] == sent -> admit(0) }
    :: d_step { request[1] == sent -> admit(1) }
    :: d_step { request[0] == admitted -> sign(0, 0) }
    :: d_step { request[0] == admitted -> sign(0, 1) }
    :: d_step { request[1] == admitted -> sign(1, 1) }
    :: d_step { HOLDS && CAN_HOLD(0) -> hold(0) }
    :: d_step { isInInbox -> isApproved = 1 }
    :: d_step { isInInbox -> isInInbox = 0 }
    :: d_step { IS_OPEN(0, 0) -> mine(0, 0) }
    :: d_step { IS_OPEN(0, 1) -> mine(0, 1) }
    :: d_step { IS_OPEN(0, 0) -> dead = dead | ATTEMPT(0, 0) }
    /* The grant moves, and its giver may then stop. */
    :: d_step { !isStopped[1 - holder] ->
           if :: !COPY_LACKS_END -> copied[holder] = logged[holder] :: else fi;
           holder = 1 - holder;
           if :: !ARRIVAL_KEEPS_FLOORS -> raise(holder, 2) :: else fi; skip }
    :: d_step { holder == 1 -> isStopped[0] = 1 }
    :: d_step { !RESTART_ACCEPTS_ALL -> raise(holder, 2); skip }
    :: d_step { RESTART_ACCEPTS_ALL -> for (k : 0 .. 3) { position[k] = position[k] | (1 << holder) }; skip }
    :: d_step { LOSS && logged[holder] != 0 -> logged[holder] = 0; hasGap = 1 }
    od
}
