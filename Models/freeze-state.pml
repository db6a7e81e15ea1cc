/* SPDX-License-Identifier: MIT
   Copyright (c) the renclave authors

   Part of freeze.pml: its state, and what must hold after every step. */

/* Sets of freezes are bits. Member 0 can freeze twice, and the approver once. */
#define FIRST 0
#define SECOND 1
#define BY_APPROVER 2
#define BIT(n) (1 << (n))
#define MAX(a, b) ((a) > (b) -> (a) : (b))

/* Version 1 is active at the start. Members can approve 2 and 4, and 6 during the recovery. */
#define SLOT(p, version) (3 * (p) + (version) / 2 - 1)
#define IN_FILE 7
#define UP_TO(version) (BIT((version) + 1) - 1)
/* The versions that permit the thief: 2 removes them, and 4 only lowers a limit. */
#define WITH_THIEF (BIT(1) | BIT(4))

/* Sets of members. One change replaces member 2. A rival line of two changes keeps that member. */
#define ORIGINAL 0
#define LATER 1
#define RIVAL 2
#define IS_MEMBER(p, m) ((p) != 2 || log[m].members != LATER)

/* `settled` has those of the ended freezes that the log's own members, or their successors, have ended. */
typedef Log { byte members; byte open; byte ended; byte settled; byte resumedUnder }

/* The statuses that a member has seen, for each set of members. */
typedef Record { byte open[3]; byte settled[3]; byte resumedUnder }
#define OPEN_UNDER(p, set) (record[p].open[set] & ~record[p].settled[(RECORD_TAKES_ANY_END -> ORIGINAL : set)])
#define OPEN_FOR(p) (OPEN_UNDER(p, ORIGINAL) | OPEN_UNDER(p, LATER) | OPEN_UNDER(p, RIVAL))

/* A server. While it is locked, log, lastActive and stored are what its disk has. */
Log log[2];
bit hasKey[2] = 1, hasState[2] = 1;
byte held[2] = 1, floor[2] = 1, lastActive[2] = 1, stored[2] = 1;

/* A backup of server 0. The first one is from the start. */
Log backup;
byte backupActive = 1, backupStored = 1, backupOwed, backupOwedLater;

/* A member's record. Member 0 has never approved rules. */
Record record[3];
byte highest[3] = { 0, 1, 1 };

/* What the gateway has, and can deliver at any time, in any order, or never. */
byte orders;
Log status;            /* one old status */
byte resumption[9];    /* for each member and freeze: the set of versions named */
byte approval[9];      /* for each member and version: the set of bases, with IN_FILE for none */

/* What should be known, whatever the code remembers. Only the checks read these. */
byte told[3];          /* the freezes that a member has made or seen open */
byte owed[2];          /* the freezes that a server must keep */
byte owedByRun[2];     /* the same, until it restarts */
byte toldLater[3];     /* the freezes that a member has seen open under the later members */
byte owedLater[2];     /* the freezes that a server must keep until the later members resume */
byte hasHeld[2] = 1;   /* the newest rules that a server has held since it lost its disk */

byte steps;
byte M, P, V, F;       /* the server, member, version and freeze of a step */
hidden byte f, newer, ending, base, isRefused, claim, one, two, isSame, known;

#define SIGNS(m) (hasKey[m] && held[m] && !log[m].open)
#define NAMED(p, f) resumption[3 * (p) + (f)]
#define AGREED_LATER(f) (NAMED(0, f) & NAMED(1, f))
#define AGREED(f) (AGREED_LATER(f) | (NAMED(2, f) & (NAMED(0, f) | NAMED(1, f))))
#define HOLDS(f, m) ((!((owed[m] | owedByRun[m]) & BIT(f)) || (AGREED(f) & UP_TO(held[m]))) && \
                     (!(owedLater[m] & BIT(f)) || AGREED_LATER(f)))

/* A server signs only if two members have resumed each freeze that it should know under one version, which is its
   own or an older one. The departed member doesn't count for a freeze that was open under the later members. */
#define FREEZES_HOLD(m) (!SIGNS(m) || (HOLDS(FIRST, m) && HOLDS(SECOND, m) && HOLDS(BY_APPROVER, m)))
