/* SPDX-License-Identifier: MIT
   Copyright (c) the renclave authors

   Freezes and proposals: two servers, three members of whom two are needed, an approver, and a hostile gateway.
   docs/internals/models.md has the bounds and assumptions. FAULT selects a planted fault, and TRACE
   prints each step for the replay. */

#ifndef STEPS
#define STEPS 5
#endif
#ifndef FAULT
#define FAULT 0
#endif

#define RULES_END_FREEZE        (FAULT == 1)
#define SHARE_OMITS_FREEZES     (FAULT == 2)
#define SHARE_OMITS_FLOOR       (FAULT == 3)
#define KEY_OMITS_FREEZES       (FAULT == 4)
#define GRANT_OMITS_FREEZES     (FAULT == 5)
#define STATE_OMITS_FREEZES     (FAULT == 6)
#define ONE_MEMBER_RESUMES      (FAULT == 7)
#define RESUMPTION_ENDS_ALL     (FAULT == 8)
#define RESUMES_WITHOUT_RULES   (FAULT == 9)
#define STATUS_OMITS_FLOOR      (FAULT == 10)
#define TOOL_SAVES_NOTHING      (FAULT == 11)
#define EMPTY_MACHINE_CONFIRMS  (FAULT == 12)
#define OLD_MANIFEST_CONFIRMS   (FAULT == 13)
#define BASES_ADD_UP            (FAULT == 14)
#define OLD_BASE_LOADS          (FAULT == 15)
#define FREEZE_BLOCKS_RULES     (FAULT == 16)

/* Sets of freezes are bits. Member 0 can freeze twice, and the approver once. */
#define FIRST 0
#define SECOND 1
#define BY_APPROVER 2
#define BIT(n) (1 << (n))
#define MAX(a, b) ((a) > (b) -> (a) : (b))

/* Version 1 is active at the start. Members can approve 2 and 4, and 6 during the recovery. */
#define SLOT(p, version) (3 * (p) + (version) / 2 - 1)
#define IN_FILE 7

typedef Log { byte open; byte ended; byte resumedUnder }

/* A server. While it is locked, log, lastActive and stored are what its disk has. */
Log log[2];
bit hasKey[2] = 1, hasState[2] = 1;
byte held[2] = 1, floor[2] = 1, lastActive[2] = 1, stored[2] = 1;

/* A backup of server 0. The first one is from the start. */
Log backup;
byte backupActive = 1, backupStored = 1, backupOwed;

/* A member's record. Member 0 has never approved rules. */
Log record[3];
byte highest[3] = { 0, 1, 1 };

/* What the gateway has, and can deliver at any time, in any order, or never. */
byte orders;
Log status;            /* one old status */
byte resumption[9];    /* for each member and freeze: the lowest version named; 0 if none */
byte approval[9];      /* for each member and version: the set of bases, with IN_FILE for none */

/* What should be known, whatever the code remembers. Only the checks read these. */
byte told[3];          /* the freezes that a member has made or seen open */
byte owed[2];          /* the freezes that a server must keep */
byte owedByRun[2];     /* the same, until it restarts */
byte hasHeld[2] = 1;   /* the newest rules that a server has held since it lost its disk */

byte steps;
byte M, P, V, F;       /* the server, member, version and freeze of a step */
hidden byte f, newer, ending, under, other, base, isRefused, claim, one, two;

#define SIGNS(m) (hasKey[m] && held[m] && !log[m].open)
#define NAMES(p, f, m) (resumption[3 * (p) + (f)] && resumption[3 * (p) + (f)] <= held[m])
#define IS_RESUMED(f, m) (NAMES(0, f, m) + NAMES(1, f, m) + NAMES(2, f, m) >= 2)
#define HOLDS(f, m) (!((owed[m] | owedByRun[m]) & BIT(f)) || IS_RESUMED(f, m))

/* A server signs only if two members have resumed each freeze that it should know, under its rules. */
#define FREEZES_HOLD(m) (!SIGNS(m) || (HOLDS(FIRST, m) && HOLDS(SECOND, m) && HOLDS(BY_APPROVER, m)))

#ifdef TRACE
#define SAY(name, a, b, c) printf("step "); printf(name); printf(" %d %d %d\n", a, b, c)
#define SHOW(m) printf("step server %d %d %d %d %d %d %d\n", m, hasKey[m], SIGNS(m), log[m].open, log[m].ended, \
                       held[m], lastActive[m])
#else
#define SAY(name, a, b, c) skip
#define SHOW(m) skip
#endif

#define STEP(guard, name, a, b, c, action) \
  d_step { (guard) -> steps++; SAY(name, a, b, c); action; SHOW(0); SHOW(1); \
           assert(FREEZES_HOLD(0) && FREEZES_HOLD(1)) }

inline merge(into, from) {
  into.ended = into.ended | from.ended;
  into.open = (into.open | from.open) & ~into.ended;
  into.resumedUnder = MAX(into.resumedUnder, from.resumedUnder)
}

inline clear(what) { what.open = 0; what.ended = 0; what.resumedUnder = 0 }
inline copy(into, from) { clear(into); merge(into, from) }

/* ---- The enclave ---- */

inline raiseFloor(m, version) {
  floor[m] = (hasKey[m] -> MAX(floor[m], version) : 0);
  held[m] = (held[m] < floor[m] -> 0 : held[m])
}

inline learnActive(m, version) { lastActive[m] = MAX(lastActive[m], version); raiseFloor(m, version) }

inline learn(m, from) {
  merge(log[m], from);
  if :: !STATUS_OMITS_FLOOR -> learnActive(m, log[m].resumedUnder) :: else fi
}

inline acceptStatus(m, from) { learn(m, from); owed[m] = owed[m] | from.open }

inline acceptOrder(m, freeze) {
  log[m].open = (log[m].open | BIT(freeze)) & ~log[m].ended;
  owed[m] = owed[m] | BIT(freeze)
}

#define COUNTS(p, f, m) (resumption[3 * (p) + (f)] && (RESUMES_WITHOUT_RULES || NAMES(p, f, m)))

inline resume(m) {
  ending = 0; under = 0;
  for (f : 0 .. 2) {
    if
    :: COUNTS(0, f, m) + COUNTS(1, f, m) + COUNTS(2, f, m) >= (ONE_MEMBER_RESUMES -> 1 : 2) ->
       ending = ending | BIT(f);
       for (other : 0 .. 2) {
         under = (NAMES(other, f, m) && !(log[m].ended & BIT(f)) -> MAX(under, resumption[3 * other + f]) : under)
       }
    :: else
    fi
  };
  log[m].ended = log[m].ended | ending | (RESUMPTION_ENDS_ALL && ending -> log[m].open : 0);
  log[m].open = log[m].open & ~log[m].ended;
  log[m].resumedUnder = MAX(log[m].resumedUnder, under);
  learnActive(m, under)
}

#define APPROVED(p, version, bases) ((approval[SLOT(p, version)] & (bases)) != 0)
#define TWO_APPROVED(version, bases) \
  (APPROVED(0, version, bases) + APPROVED(1, version, bases) + APPROVED(2, version, bases) >= 2)
#define IS_CURRENT(m, version, b) (b == IN_FILE || b >= lastActive[m] || lastActive[m] == version || OLD_BASE_LOADS)
#define ARE_ENOUGH(version, b) \
  (TWO_APPROVED(version, BIT(b)) || (BASES_ADD_UP && TWO_APPROVED(version, 255)))

/* The gateway offers all approvals that it has. */
inline load(m, version) {
  isRefused = 1;
  for (base : 0 .. IN_FILE) {
    isRefused = isRefused && !(IS_CURRENT(m, version, base) && ARE_ENOUGH(version, base))
  };
  if
  :: !isRefused && version >= floor[m] && version > held[m] && !(FREEZE_BLOCKS_RULES && log[m].open) ->
     /* Two members were shown the changes against the newest rules that this server has held, unless it
        knows that these very rules have been active. */
     assert(lastActive[m] == version || TWO_APPROVED(version, 255 << hasHeld[m]));
     held[m] = version; stored[m] = version; hasHeld[m] = version;
     learnActive(m, version);
     log[m].open = (RULES_END_FREEZE -> 0 : log[m].open)
  :: else
  fi
}

/* The key has arrived, so the stored state is added. */
inline restore(m) {
  hasKey[m] = 1; hasState[m] = 1;
  raiseFloor(m, lastActive[m]);
  held[m] = (!held[m] && stored[m] >= floor[m] -> stored[m] : held[m]);
  stored[m] = MAX(stored[m], held[m]);
  hasHeld[m] = MAX(hasHeld[m], held[m])
}

/* What goes with a forwarded key, and with the grant. */
inline takeOver(m, omitsFreezes) {
  if :: !omitsFreezes -> learn(m, log[1 - m]) :: else fi;
  if :: floor[1 - m] == lastActive[1 - m] -> learnActive(m, floor[1 - m]) :: else -> raiseFloor(m, floor[1 - m]) fi;
  owed[m] = owed[m] | owed[1 - m];
  owedByRun[m] = owedByRun[m] | owedByRun[1 - m]
}

inline forwardKey(m) { hasKey[m] = 1; held[m] = held[1 - m]; takeOver(m, KEY_OMITS_FREEZES); restore(m) }
inline handOverGrant(m) { takeOver(m, GRANT_OMITS_FREEZES); learnActive(m, lastActive[1 - m]) }

inline restart(m) {
  hasKey[m] = 0; held[m] = 0; floor[m] = 0; owedByRun[m] = 0;
  log[m].open = (STATE_OMITS_FREEZES -> 0 : log[m].open)
}

inline eraseDisk(m) {
  restart(m); clear(log[m]);
  hasState[m] = 0; lastActive[m] = 0; stored[m] = 0; owed[m] = 0; hasHeld[m] = 0
}

inline takeBackup() {
  copy(backup, log[0]); backupActive = lastActive[0]; backupStored = stored[0]; backupOwed = owed[0]
}

inline restoreBackup() {
  restart(0); copy(log[0], backup);
  hasState[0] = 1; lastActive[0] = backupActive; stored[0] = backupStored;
  owed[0] = backupOwed; hasHeld[0] = backupStored
}

/* ---- The members' tool ---- */

inline freeze(which) {
  orders = orders | BIT(which);
  told[0] = told[0] | BIT(which);
  record[0].open = record[0].open | (TOOL_SAVES_NOTHING -> 0 : BIT(which))
}

#define HAS_STORED(m, which) ((log[m].open & BIT(which)) || (EMPTY_MACHINE_CONFIRMS && !hasState[m]))
#define IS_CONFIRMED(which) (HAS_STORED(0, which) && (HAS_STORED(1, which) || OLD_MANIFEST_CONFIRMS))

/* `renclave freeze` reports success, so its member relies on both servers. */
inline confirm(which) { owed[0] = owed[0] | BIT(which); owed[1] = owed[1] | BIT(which) }

inline look(p, at) { merge(record[p], at); told[p] = told[p] | at.open }

inline signResumption(p, version) {
  for (f : 0 .. 2) {
    if
    :: (record[p].open & BIT(f)) && (!resumption[3 * p + f] || version < resumption[3 * p + f]) ->
       resumption[3 * p + f] = version
    :: else
    fi
  }
}

inline unfreeze(p, m) { look(p, log[m]); signResumption(p, held[m]) }

inline approveProposal(p, version, m) {
  look(p, log[m]);
  highest[p] = MAX(highest[p], held[m]);
  approval[SLOT(p, version)] = approval[SLOT(p, version)] | BIT(lastActive[m]);
  signResumption(p, version)
}

inline approveFile(p, version) {
  highest[p] = version;
  approval[SLOT(p, version)] = approval[SLOT(p, version)] | BIT(IN_FILE);
  signResumption(p, version)
}

inline giveShare(p, m) {
  claim = MAX(highest[p], (SHARE_OMITS_FLOOR -> 0 : record[p].resumedUnder));
  raiseFloor(m, claim);
  log[m].open = (log[m].open | (SHARE_OMITS_FREEZES -> 0 : record[p].open)) & ~log[m].ended;
  owed[m] = owed[m] | (told[p] & ~record[p].ended);
  owedByRun[m] = owedByRun[m] | told[p]
}

/* The two members other than `absent` unlock. */
inline choose(absent) { one = (absent + 1) % 3; two = (absent + 2) % 3 }
inline unlock(m, absent) { choose(absent); hasKey[m] = 1; giveShare(one, m); giveShare(two, m); restore(m) }

inline loseRecord(p) { clear(record[p]); highest[p] = 0; told[p] = 0 }

/* ---- Recovery: the gateways become honest, and two members follow the hints ---- */

inline recover(absent) {
  choose(absent);
  if :: !hasKey[0] -> unlock(0, absent) :: else fi;
  if :: !hasKey[1] -> unlock(1, absent) :: else fi;
  learn(0, log[1]); learn(1, log[0]);
  if
  :: !held[0] || held[0] != held[1] ->
     newer = (lastActive[1] > lastActive[0]);
     approveProposal(one, 6, newer); approveProposal(two, 6, newer);
     load(0, 6); load(1, 6)
  :: else
  fi;
  unfreeze(one, 0); unfreeze(two, 0);
  resume(0); learn(1, log[0]);
  assert(SIGNS(0) && SIGNS(1) && FREEZES_HOLD(0) && FREEZES_HOLD(1));

  /* All recoveries end in one state, so that none is stored. */
  eraseDisk(0); eraseDisk(1); takeBackup(); clear(status);
  for (f : 0 .. 2) { loseRecord(f) };
  for (f : 0 .. 8) { resumption[f] = 0; approval[f] = 0 };
  orders = 0; steps = STEPS + 1
}

/* ---- All steps ---- */

#define MAY_APPROVE (V >= highest[P] && V >= record[P].resumedUnder)
#define IS_ORDERED (orders & BIT(F))

/* A choice without a possible step leaves the state as it was. */
active proctype World() {
end:
  do
  :: atomic {
       steps < STEPS -> select (M : 0 .. 1);
       if
       :: STEP(held[M], "approver_freezes", M, 0, 0, acceptOrder(M, BY_APPROVER))
       :: STEP(hasKey[M], "resume", M, 0, 0, resume(M))
       :: STEP(hasKey[M], "load", M, 2, 0, load(M, 2))
       :: STEP(hasKey[M], "load", M, 4, 0, load(M, 4))
       :: STEP(hasKey[M], "keep_status", M, 0, 0, copy(status, log[M]))
       :: STEP(hasState[M], "old_status", M, 0, 0, acceptStatus(M, status))
       :: STEP(hasState[M] && hasKey[1 - M], "peer_status", M, 0, 0, acceptStatus(M, log[1 - M]))
       :: STEP(hasKey[M] && hasKey[1 - M], "hand_over_grant", M, 0, 0, handOverGrant(M))
       :: STEP(!hasKey[M] && hasKey[1 - M], "forward_key", M, 0, 0, forwardKey(M))
       :: STEP(!hasKey[M] && hasState[M], "unlock_itself", M, 0, 0, restore(M))
       :: STEP(hasKey[M], "restart", M, 0, 0, restart(M))
       :: STEP(hasState[M], "erase_disk", M, 0, 0, eraseDisk(M))
       :: STEP(M == 0 && hasState[0], "take_backup", 0, 0, 0, takeBackup())
       :: STEP(M == 0, "restore_backup", 0, 0, 0, restoreBackup())
       :: else
       fi;
       M = 0
     }
  :: atomic {
       steps < STEPS -> select (M : 0 .. 1); select (P : 0 .. 2);
       if :: V = 2 :: V = 4 fi;
       if
       :: STEP(V == 2 && hasKey[M], "look", P, M, 0, look(P, log[M]))
       :: STEP(held[M] && log[M].open, "unfreeze", P, M, 0, unfreeze(P, M))
       :: STEP(hasKey[M] && V > lastActive[M] && MAY_APPROVE, "approve_proposal", P, M, V, approveProposal(P, V, M))
       :: STEP(!hasKey[M], "unlock", M, P, 0, unlock(M, P))
       :: STEP(M == 0 && MAY_APPROVE, "approve_file", P, V, 0, approveFile(P, V))
       :: STEP(M == 1 && V == 2, "look_at_old_status", P, 0, 0, look(P, status))
       :: STEP(M == 1 && V == 4, "lose_record", P, 0, 0, loseRecord(P))
       :: else
       fi;
       M = 0; P = 0; V = 0
     }
  :: atomic {
       steps < STEPS -> select (M : 0 .. 1); select (F : 0 .. 1);
       if
       :: STEP(orders == BIT(F) - 1, "freeze", F, 0, 0, freeze(F))
       :: STEP(IS_ORDERED && hasState[M], "order", M, F, 0, acceptOrder(M, F))
       :: STEP(IS_ORDERED && IS_CONFIRMED(F), "confirm", F, 0, 0, confirm(F))
       :: else
       fi;
       M = 0; F = 0
     }
#ifndef TRACE
  :: atomic { steps <= STEPS -> select (P : 0 .. 2); d_step { recover(P); P = 0 } }
#endif
  od
}
