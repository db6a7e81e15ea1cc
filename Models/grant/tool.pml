// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors
//
// What a member's command does in grant.pml: GrantDecision, GrantSituation and the member's truthful answer.
//
// All of this runs inside `d_step`, where an `if` takes its first true option. The argument c is SLOW or QUICK.

mtype = {
    approvesNew, approvesRenewal, keeps, asks, provesAgain,
    declinesRivals, declinesStored, declinesReplaced, declinesPending, declinesMoving, declinesSplit,
    declinesUnreached, declinesWaiting, declinesChanged, declinesUnsteady,
    outOfNames
}
hidden byte outcome, holderRun, targetRun, isFirstProof;
hidden int stateBefore;

#define ME members[pickedMember]
#define ASKING_MEMBER (members[0].isAsking -> 0 : (members[1].isAsking -> 1 : 2))
#define ANY(IS, c) (IS(c, 0) || IS(c, 1) || IS(c, 2))
#define COUNT(IS, c) (IS(c, 0) + IS(c, 1) + IS(c, 2))
#define FIRST(IS, c) (IS(c, 0) -> 0 : (IS(c, 1) -> 1 : (IS(c, 2) -> 2 : NOBODY)))

// Collecting statuses. Machines come first, then runs.

#define IS_SHOWN(c, r) PROOF(c, r).isShown
#define IS_WAITING(c, r) PROOF(c, r).isWaiting
#define HAS_MACHINE(c, r) (PROOF(c, r).machine != SILENT)
#define IS_UNLOCK(c) ANY(IS_WAITING, c)
#define FIRST_PHASE(c) (SERVERS && !commands[c].isOffline -> ASKING_MACHINES : ASKING_RUNS)
#define MAY_WAIT(r) (SERVERS -> runs[r].isLocked : CUSTODY(r) == NONE)

inline openCommand(c) {
    PRINT("step open %d %d\n", c, commands[c].isOffline);
    commands[c].phase = FIRST_PHASE(c)
}

inline showWaiting(c, r) {
    PRINT("step waiting %d %d\n", c, r);
    PROOF(c, r).isWaiting = 1;
    PROOF(c, r).ticket = runs[r].ticket
}

inline showMachine(c, r) {
    PRINT("step machine %d %d\n", c, r);
    commands[c].hasRejoined = commands[c].hasRejoined || runs[r].isLocked && PROOF(c, r).hasHadKey;
    PROOF(c, r).machine = (runs[r].isLocked -> LOCKED : RUNNING);
    PROOF(c, r).storesGrant = runs[r].stored.name != 0;
    PROOF(c, r).wasLocked = 0;
    PROOF(c, r).hasHadKey = 0
}

#define HAS_NEW_TICKET(c, r) (PROOF(c, r).wasShown && PROOF(c, r).isOutdated && !IGNORES_NEW_TICKET)

inline showRun(c, r) {
    PRINT("step status %d %d\n", c, r);
    commands[c].hasChanged = commands[c].hasChanged || HAS_NEW_TICKET(c, r) ||
        PROOF(c, r).wasShown && (PROOF(c, r).grant != runs[r].grant.name || PROOF(c, r).ends != runs[r].grant.ends);
    PROOF(c, r).isShown = 1;
    PROOF(c, r).isOutdated = 0;
    PROOF(c, r).ticket = runs[r].ticket;
    PROOF(c, r).custody = CUSTODY(r);
    PROOF(c, r).grant = runs[r].grant.name;
    PROOF(c, r).ends = runs[r].grant.ends;
    PROOF(c, r).takenBefore = (commands[c].round > 0 || commands[c].isOffline -> takes : 0)
}

inline showNext(c, r) {
    if
    :: commands[c].phase == ASKING_MACHINES && !HAS_MACHINE(c, r) -> showMachine(c, r)
    :: commands[c].phase == ASKING_MACHINES || runs[r].isLocked || IS_SHOWN(c, r) || IS_WAITING(c, r)
    :: commands[c].isOffline && (commands[c].round > 0 || ANY(IS_SHOWN, c))
    :: else -> showRun(c, r)
    fi
}

inline showAll(c, set) {
    EACH_RUN {
        if
        :: SERVERS && set >> eachRun & 1 -> showMachine(c, eachRun)
        :: else
        fi;
        if
        :: !runs[eachRun].isLocked && set >> eachRun & 1 -> showRun(c, eachRun)
        :: else
        fi
    }
    skip
}

// What the statuses say: GrantSituation.

#define SHOWS_GRANT(c, r) (IS_SHOWN(c, r) && PROOF(c, r).grant != 0)
#define SHOWS_HELD(c, r) (IS_SHOWN(c, r) && PROOF(c, r).custody == HELD)
#define SHOWS_CHALLENGE(c, r) (IS_SHOWN(c, r) && PROOF(c, r).custody == EXPECTED && !IGNORES_CHALLENGE)
#define ARE_RIVALS(c, a, b) (SHOWS_HELD(c, a) && SHOWS_HELD(c, b) && PROOF(c, a).grant != PROOF(c, b).grant)
#define HAS_RIVALS(c) (ARE_RIVALS(c, 0, 1) || ARE_RIVALS(c, 0, 2) || ARE_RIVALS(c, 1, 2))
#define SHOWS_ITS_RUN(c, r) (PROOF(c, r).machine == RUNNING && IS_SHOWN(c, r) && !PROOF(c, r).hasRestarted)
#define IS_CLEARED(c, r) (PROOF(c, r).machine == LOCKED || SHOWS_ITS_RUN(c, r))
#define IS_KEEPER(c, r) (PROOF(c, r).storesGrant && !(SHOWS_ITS_RUN(c, r) && SHOWS_GRANT(c, r)))
#define IS_ACTIVE(c) (holderRun != NOBODY && PROOF(c, holderRun).custody == HELD)
#define HAS_KEEPER(c) (ANY(IS_KEEPER, c) && !IS_ACTIVE(c) && !IGNORES_STORED_GRANT)
#define HAS_MY_APPROVAL(c, r) ((IS_SHOWN(c, r) || IS_WAITING(c, r)) && ME.grant != 0 && PROOF(c, r).ticket == ME.grant)
#define IS_BOUND(c, r) (SHOWS_GRANT(c, r) && !IGNORES_ENDED_GRANT || HAS_MY_APPROVAL(c, r) && !IGNORES_OWN_APPROVAL)
#define IS_MISSING(c, r) (PROOF(c, r).wasCleared && !IS_CLEARED(c, r) || PROOF(c, r).wasShown && !IS_SHOWN(c, r))
#define IS_NEW(c, r) (IS_SHOWN(c, r) && !PROOF(c, r).wasShown && !IGNORES_JOINED_SERVER)
#define HAS_JOINED(c) (ANY(HAS_MACHINE, c) && ANY(IS_NEW, c) || commands[c].hasRejoined && !IGNORES_RESTARTED_SERVER)
#define IS_PROPOSED(c, r) PROOF(c, r).isProposed
#define IS_COVERED(c, r) (IS_PROPOSED(c, r) || PROOF(c, r).wasListed && PROOF(c, FIRST(IS_PROPOSED, c)).wasListed)

// The holder is the first run with the latest end. The target is NOBODY if no run can get a new grant.
inline survey(c) {
    holderRun = (SHOWS_GRANT(c, pickedRun) -> pickedRun : NOBODY);
    EACH_RUN {
        if
        :: SHOWS_GRANT(c, eachRun) && (holderRun == NOBODY || PROOF(c, eachRun).ends > PROOF(c, holderRun).ends) ->
            holderRun = eachRun
        :: else
        fi
    }
    if
    :: ANY(SHOWS_CHALLENGE, c) || COUNT(IS_BOUND, c) > 1 -> targetRun = NOBODY
    :: ANY(IS_BOUND, c) -> targetRun = FIRST(IS_BOUND, c)
    :: IS_UNLOCK(c) && !isBacked -> targetRun = FIRST(IS_WAITING, c)
    :: else -> targetRun = (IS_SHOWN(c, pickedRun) -> pickedRun : NOBODY)
    fi
}

// The decisions: GrantDecision.

#define IS_OTHER_GRANT(c) (ME.grant != 0 && ME.grant != PROOF(c, holderRun).grant)
#define IS_EARLIER(c) (takenAs[PROOF(c, holderRun).grant] <= ME.since && !RENEWS_EARLIER_GRANT)
#define IS_PENDING (ticks < ME.lapses && !RENEWS_WHILE_PENDING)
#define HAS_ENDED_EARLY(c) (PROOF(c, holderRun).ends < ME.lapses && !RENEWS_GRANT_THAT_ENDED_EARLY)
#define OBJECTS(c) (IS_OTHER_GRANT(c) && (IS_EARLIER(c) || IS_PENDING || HAS_ENDED_EARLY(c)))
#define MAY_RENEW_ENDED (holderRun != NOBODY && !isBacked)
#define IS_REPEAT(c) (HAS_MY_APPROVAL(c, targetRun) && ME.lapses != 0)
#define HAS_DOUBT(c) (!IS_REPEAT(c) && ME.ends > ticks)

inline decideOnFirstProof(c) {
    if
    :: HAS_RIVALS(c) -> outcome = declinesRivals
    :: HAS_KEEPER(c) -> outcome = (ME.grant != 0 && pickedEnd > ME.ends -> approvesRenewal : declinesStored)
    :: IS_ACTIVE(c) && OBJECTS(c) -> outcome = (IS_PENDING && !IS_EARLIER(c) -> declinesPending : declinesReplaced)
    :: (IS_ACTIVE(c) || MAY_RENEW_ENDED) && !OBJECTS(c) ->
        ME.grant = PROOF(c, holderRun).grant;
        ME.ends = MAX(ME.ends, PROOF(c, holderRun).ends);
        ME.since = takenAs[ME.grant];
        ME.lapses = 0;
        outcome = (pickedEnd > PROOF(c, holderRun).ends -> approvesRenewal : keeps)
    :: ANY(SHOWS_CHALLENGE, c) -> outcome = declinesMoving
    :: COUNT(IS_BOUND, c) > 1 -> outcome = declinesSplit
    :: targetRun == NOBODY -> outcome = (ME.grant != 0 -> approvesRenewal : declinesUnreached)
    :: !HAS_DOUBT(c) -> outcome = provesAgain
    :: IS_UNLOCK(c) && !IS_WAITING(c, targetRun) && !TRUSTS_WAITING_ENCLAVE -> outcome = declinesWaiting
    :: else -> outcome = asks
    fi
}

#define HAS_CHANGED(c) (commands[c].hasChanged || ANY(IS_MISSING, c))
#define HAS_ROUNDS_LEFT(c) (commands[c].round <= COUNT(HAS_MACHINE, c))
#define MUST_ASK_AGAIN(c) \
    (commands[c].hasUnproven && !HAS_CHANGED(c) && HAS_JOINED(c) && HAS_ROUNDS_LEFT(c) && !TRUSTS_OLD_ANSWER)

inline decideOnRepeatedProof(c) {
    if
    :: HAS_CHANGED(c) -> outcome = declinesChanged
    :: HAS_JOINED(c) -> outcome = (HAS_ROUNDS_LEFT(c) -> provesAgain : declinesUnsteady)
    :: targetRun == NOBODY || !IS_COVERED(c, targetRun) -> outcome = declinesUnsteady
    :: PROOF(c, targetRun).ticket == 0 && names == GRANTS -> outcome = outOfNames
    :: else -> outcome = approvesNew
    fi
}

inline nameTicket(c, r) {
    names++;
    PROOF(c, r).ticket = names;
    if
    :: PROOF(c, r).isOutdated
    :: (IS_SHOWN(SLOW, r) || IS_WAITING(SLOW, r)) && !PROOF(SLOW, r).isOutdated ->
        runs[r].ticket = names;
        PROOF(SLOW, r).ticket = names
    :: else -> runs[r].ticket = names
    fi
}

// A ticket is used once, so the host needs only one approval of it from each member. It chooses now which one.
inline approveNew(c) {
    if
    :: PROOF(c, targetRun).ticket == 0 -> nameTicket(c, targetRun)
    :: else
    fi;
    ME.ends = (FORGETS_LATER_END && ME.grant != PROOF(c, targetRun).ticket -> pickedEnd : MAX(ME.ends, pickedEnd));
    ME.grant = PROOF(c, targetRun).ticket;
    ME.since = MAX(ME.since, (IS_WAITING(c, targetRun) -> takes : PROOF(c, targetRun).takenBefore));
    ME.lapses = ticks + APPROVAL_LIFE;
    if
    :: PROOF(c, targetRun).isOutdated || pickedEnd <= ticks || keepsEarlier && ME.signatures[ME.grant].ends != 0
    :: else -> ME.signatures[ME.grant].ends = pickedEnd; ME.signatures[ME.grant].lapses = ME.lapses
    fi
}

// No grant ends before the first tick, so a renewal until then is of no use to the host.
inline approveRenewal() {
    ME.ends = MAX(ME.ends, pickedEnd);
    ME.signatures[ME.grant].renewals = ME.signatures[ME.grant].renewals | (pickedEnd > MAX(ticks, 1)) << pickedEnd
}

inline clearStatus(P) {
    P.isShown = 0; P.custody = NONE; P.takenBefore = 0; P.machine = SILENT; P.storesGrant = 0; P.hasRestarted = 0
}

// Keeps what the next proof is compared with. A line is read again, so its status stays.
inline awaitNextProof(c) {
    if
    :: isFirstProof -> commands[c].hasUnproven = SERVERS && outcome == asks && COUNT(IS_CLEARED, c) < RUNS
    :: else
    fi;
    EACH_RUN {
#define THIS PROOF(c, eachRun)
        if
        :: isFirstProof -> THIS.isProposed = eachRun == targetRun; THIS.wasListed = THIS.isShown
        :: else
        fi;
        THIS.wasCleared = IS_CLEARED(c, eachRun);
        THIS.wasLocked = THIS.machine == LOCKED;
        THIS.hasHadKey = THIS.hasHadKey && THIS.wasLocked;
        if
        :: commands[c].isOffline
        :: else -> THIS.wasShown = THIS.isShown; THIS.ticket = (THIS.isWaiting -> THIS.ticket : 0); clearStatus(THIS)
        fi
    }
    ME.isAsking = c == SLOW;
    commands[c].ends = pickedEnd;
#ifdef TRACE
    commands[c].round++;
#else
    commands[c].round = 1;  // the limit of rounds can only decline, so a search does without it
#endif
    commands[c].hasRejoined = 0;
    commands[c].phase = (outcome == asks -> ANSWERING : FIRST_PHASE(c))
}

inline closeCommand(c) {
    EACH_RUN {
        clearStatus(THIS);
        THIS.ticket = 0; THIS.grant = 0; THIS.ends = 0; THIS.isOutdated = 0; THIS.isWaiting = 0; THIS.isProposed = 0;
        THIS.wasListed = 0; THIS.wasShown = 0; THIS.wasCleared = 0; THIS.wasLocked = 0; THIS.hasHadKey = 0
    }
    EACH_MEMBER { members[eachMember].isAsking = members[eachMember].isAsking && c != SLOW }
    commands[c].phase = CLOSED; commands[c].round = 0; commands[c].ends = 0;
    commands[c].isOffline = 0; commands[c].hasUnproven = 0; commands[c].hasChanged = 0; commands[c].hasRejoined = 0
}

// All that a command can change about its member. One that changes nothing does not count as an approval.
#define MY_STATE (ME.grant | ME.ends << 4 | ME.since << 7 | ME.lapses << 11 | ME.signatures[ME.grant].ends << 14 | \
    ME.signatures[ME.grant].lapses << 17 | ME.signatures[ME.grant].renewals << 20)

inline decide(c) {
    stateBefore = MY_STATE;
    survey(c);
    isFirstProof = commands[c].round == 0 || IS_ACTIVE(c) || HAS_KEEPER(c) || MUST_ASK_AGAIN(c);
    if
    :: isFirstProof -> decideOnFirstProof(c)
    :: else -> decideOnRepeatedProof(c)
    fi;
    if
    :: outcome == approvesNew -> approveNew(c)
    :: outcome == approvesRenewal -> approveRenewal()
    :: else
    fi;
    approvals = approvals + (MY_STATE != stateBefore);
    PRINT("step decide %d %d %d %d %d %d %d %d %d %e\n", c, pickedMember, pickedEnd, pickedRun, isBacked, targetRun,
        ME.grant, ME.ends, ticks < ME.lapses, outcome);
    if
    :: outcome == asks || outcome == provesAgain -> awaitNextProof(c)
    :: else -> closeCommand(c)
    fi
}

// The member makes the answer true before giving it, as docs/operating/lost-grant.md says. A "no" changes nothing.
inline answerYes(c) {
    EACH_RUN {
        if
        :: ANSWER_IS_FALSE
        :: SERVERS && !THIS.wasCleared -> forget(eachRun)
        :: THIS.isWaiting
        :: SERVERS && runs[eachRun].isLocked || !SERVERS && !THIS.wasListed -> restart(eachRun)
        :: else
        fi
    }
    PRINT("step yes %d\n", c);
    commands[c].phase = FIRST_PHASE(c)
}

// A reduction: the search drops a slow command that can only be declined, or do what a simpler command does.

// The repeated proof will fail. At most, the command starts over from that proof, as a new command would.
#define WILL_CHANGE(c, r) (HAS_NEW_TICKET(c, r) && !IS_SHOWN(c, r) || PROOF(c, r).wasCleared && \
    (PROOF(c, r).hasRestarted || commands[c].phase == ASKING_RUNS && !HAS_MACHINE(c, r)))
// This allows only the renewal that a command without any status signs too.
#define IS_LOCKED_KEEPER(c, r) (PROOF(c, r).machine == LOCKED && PROOF(c, r).storesGrant && !IGNORES_STORED_GRANT)
// This rules out a new grant. A renewal depends on one status, so the host can just as well show only that one.
#define BARS_NEW_GRANT(c, r) (SHOWS_HELD(c, r) || SHOWS_CHALLENGE(c, r) || \
    commands[c].round == 0 && IS_SHOWN(c, r) && PROOF(c, r).isOutdated && !IGNORES_NEW_TICKET)
#define KNOWS_MORE(c) (COUNT(IS_SHOWN, c) > 1 || ANY(HAS_MACHINE, c) || IS_UNLOCK(c) || commands[c].round > 0)

inline dropDoomedCommand() {
    if
    :: commands[SLOW].hasChanged || ANY(WILL_CHANGE, SLOW) || ANY(IS_LOCKED_KEEPER, SLOW) -> closeCommand(SLOW)
    :: ANY(BARS_NEW_GRANT, SLOW) && KNOWS_MORE(SLOW) -> closeCommand(SLOW)
    :: else
    fi
}
