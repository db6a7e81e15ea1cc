// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors
//
// What a run does in grant.pml: Custody, ApprovedGrant, Handover and, on a server, GrantKeeper.

#define IS_HOLDER(r) (runs[r].grant.name != 0 && runs[r].grant.ends > ticks)
#define CUSTODY(r) (IS_HOLDER(r) -> HELD : (runs[r].isExpecting -> EXPECTED : (runs[r].grant.name -> ENDED : NONE)))

inline copy(target, source) { target.name = source.name; target.ends = source.ends }
inline clear(target) { target.name = 0; target.ends = 0 }

// Approvals and handovers for the old ticket are void. The replay checks that by offering them to the real Custody.
inline useTicket(r) {
    EACH_MEMBER {
        members[eachMember].signatures[runs[r].ticket].ends = 0;
        members[eachMember].signatures[runs[r].ticket].lapses = 0
    }
    runs[r].ticket = 0;
    runs[r].isExpecting = 0;
    if
    :: HANDOVER_IS_REUSABLE
    :: else -> clear(runs[r].arriving)
    fi;
    PROOF(SLOW, r).isOutdated = PROOF(SLOW, r).isShown || PROOF(SLOW, r).wasShown || PROOF(SLOW, r).isWaiting
}

// Restarts and the disk. A stopped run is the same as a new one that the host hides.

#define MAY_RESTART(r) (runs[r].ticket != 0 || runs[r].grant.name != 0 || runs[r].isExpecting || \
    IS_OPEN(SLOW) || SERVERS && !runs[r].isLocked)

inline restart(r) {
    PRINT("step restart %d\n", r);
    useTicket(r);
    clear(runs[r].grant);
    clear(runs[r].arriving);
    runs[r].isLocked = SERVERS;
    PROOF(SLOW, r).hasRestarted =
        PROOF(SLOW, r).hasRestarted || PROOF(SLOW, r).machine == RUNNING && !PROOF(SLOW, r).isShown
}

// Assumption: a server that proves to be locked, and then gets the key, keeps its state until the command ends.
#define MAY_FORGET(r) (!PROOF(SLOW, r).hasHadKey || ERASED_DURING_COMMAND)

// `renclave server forget`, or more than an hour without the key.
inline forget(r) {
    restart(r);
    PRINT("step forget %d\n", r);
    clear(runs[r].stored);
    PROOF(SLOW, r).hasHadKey = 0
}

inline unlock(r) {
    PRINT("step unlock %d\n", r);
    runs[r].isLocked = 0;
    copy(runs[r].grant, runs[r].stored);
    PROOF(SLOW, r).hasHadKey = PROOF(SLOW, r).machine == LOCKED || PROOF(SLOW, r).wasLocked
}

#define IS_UNWRITTEN(r) \
    (!runs[r].isLocked && (runs[r].stored.name != runs[r].grant.name || runs[r].stored.ends != runs[r].grant.ends))

inline write(r) {
    PRINT("step write %d\n", r);
    copy(runs[r].stored, runs[r].grant)
}

// A run keeps a grant that it has failed to write.
inline writeUnlessLate(r) {
    if
    :: SERVERS && !DELAYS -> write(r)
    :: else
    fi
}

// Handovers.

#define MAY_CHALLENGE(r) (!runs[r].isLocked && !IS_HOLDER(r) && !runs[r].isExpecting)
#define MAY_RECEIVE(r) (runs[r].isExpecting && runs[r].arriving.name != 0)

inline challenge(r) {
    PRINT("step challenge %d\n", r);
    useTicket(r);
    runs[r].isExpecting = 1
}

inline lapse(r) {
    PRINT("step lapse %d\n", r);
    useTicket(r)
}

// An ended grant can be given too.
inline give(giver, receiver) {
    PRINT("step give %d %d\n", giver, receiver);
    copy(runs[receiver].arriving, runs[giver].grant);
    if
    :: GIVER_KEEPS_STORED_GRANT
    :: else -> clear(runs[giver].stored)
    fi;
    if
    :: GIVER_KEEPS_GRANT
    :: else -> clear(runs[giver].grant)
    fi;
    if
    :: GIVER_KEEPS_TICKET
    :: else -> useTicket(giver)
    fi
}

inline receive(r) {
    PRINT("step receive %d\n", r);
    copy(runs[r].grant, runs[r].arriving);
    useTicket(r);
    writeUnlessLate(r)
}

// Without DELAYS, the three steps are one.
inline handOver(giver, receiver) {
    if
    :: giver == receiver
    :: DELAYS && runs[receiver].isExpecting -> give(giver, receiver)
    :: !DELAYS && MAY_CHALLENGE(receiver) -> challenge(receiver); give(giver, receiver); receive(receiver)
    :: else
    fi;
    printRun(receiver)
}

// Approvals. The host sends those of all members but one. A third approval could only make the end earlier, to what
// another pair gives.

#define ONE(absent) ((absent + 1) % 3)
#define OTHER(absent) (ONE_APPROVAL_IS_ENOUGH -> ONE(absent) : (absent + 2) % 3)
#define NEW_END(r, m) members[m].signatures[runs[r].ticket].ends
#define AGREED_END(r, absent) MIN(NEW_END(r, ONE(absent)), NEW_END(r, OTHER(absent)))
#define MAY_TAKE(r, absent) (MAY_CHALLENGE(r) && AGREED_END(r, absent) > ticks)

inline takeNewGrant(r, absent) {
    if
    :: MAY_TAKE(r, absent) ->
        PRINT("step take %d %d %d\n", r, absent, runs[r].ticket);
        runs[r].grant.name = runs[r].ticket;
        runs[r].grant.ends = AGREED_END(r, absent);
        takes++;
        takenAs[runs[r].ticket] = takes;
        useTicket(r);
        writeUnlessLate(r)
    :: else
    fi
}

#define RENEWALS(r, m) members[m].signatures[runs[r].grant.name].renewals
#define HAS_RENEWAL(r) ((RENEWALS(r, 0) | RENEWALS(r, 1) | RENEWALS(r, 2)) >> (runs[r].grant.ends + 1))
// Both have signed this end or a later one, and one has signed exactly this end.
#define MAY_RENEW(r, absent, e) (e > ticks && e > runs[r].grant.ends && \
    RENEWALS(r, ONE(absent)) >> e && RENEWALS(r, OTHER(absent)) >> e && \
    (RENEWALS(r, ONE(absent)) | RENEWALS(r, OTHER(absent))) >> e & 1)

inline takeRenewal(r, absent, e) {
    if
    :: MAY_RENEW(r, absent, e) ->
        PRINT("step renew %d %d %d\n", r, absent, e);
        runs[r].grant.ends = e;
        writeUnlessLate(r)
    :: else
    fi
}

// Time. Approvals that have lapsed or ended are dropped.

inline tick() {
    PRINT("step tick\n");
    ticks++;
    EACH_NAME {
        EACH_MEMBER {
#define SIGNED members[eachMember].signatures[eachName]
            SIGNED.renewals = SIGNED.renewals & ~(1 << ticks);
            if
            :: SIGNED.ends <= ticks || SIGNED.lapses <= ticks -> SIGNED.ends = 0; SIGNED.lapses = 0
            :: else
            fi
        }
    }
}

// A run's state, and which of the host's messages it would accept.
#define MAY_RENEW_ANY(r, e) (MAY_RENEW(r, 0, e) || MAY_RENEW(r, 1, e) || MAY_RENEW(r, 2, e))
inline printRun(r) {
    PRINT("step run %d %d %d %d %d %d %d\n", r, CUSTODY(r), runs[r].grant.name, runs[r].grant.ends,
        MAY_TAKE(r, 0) || MAY_TAKE(r, 1) || MAY_TAKE(r, 2),
        MAY_RENEW_ANY(r, (ticks + 1)) || MAY_RENEW_ANY(r, (ticks + 2)) || MAY_RENEW_ANY(r, (ticks + 3)), MAY_RECEIVE(r))
}
