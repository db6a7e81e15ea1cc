// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors
//
// The state of grant.pml, and the reductions that keep its search small.
//
// A ticket has no name (0) until a member approves it. So restarts and handovers need no counter, and no bound. A grant
// has the name of its first ticket. Time is counted in ticks. "Earlier" within a tick is counted in `takes`.

#ifndef NAMES
#define NAMES (GRANTS + 1)
#endif
#define NOBODY 3
#define APPROVAL_LIFE 2  // ticks until an approval of a new grant lapses
#define MIN(a, b) ((a) < (b) -> (a) : (b))
#define MAX(a, b) ((a) > (b) -> (a) : (b))
#define EACH_RUN for (eachRun : 0 .. RUNS - 1)
#define EACH_MEMBER for (eachMember : 0 .. 2)
#define EACH_NAME for (eachName : 1 .. names)

// A simulation prints its steps for Tests/ModelTests, which replays them. It takes destructive steps only about once
// in n times, or members would hardly ever complete a grant. A search takes every step.
#ifdef TRACE
int luck = 1, tickOdds;
#define ONE_IN(n) (luck % (n) == 0)
#define PRINT(...) printf(__VA_ARGS__)
#else
#define ONE_IN(n) true
#define PRINT(...) skip
#endif

typedef Grant {
    byte name;  // 0: none
    byte ends
}

// RunStatus.Custody
#define NONE 0
#define EXPECTED 1
#define HELD 2
#define ENDED 3
// What a machine's status says of its enclave.
#define SILENT 0
#define LOCKED 1
#define RUNNING 2

// What a command knows about one run and its machine.
typedef Proof {
    bit isShown;               // the run's status is in the current proof
    unsigned ticket : 4;
    unsigned custody : 2;
    unsigned grant : 4;
    unsigned ends : 3;
    unsigned takenBefore : 4;  // the time of the status, if a record can come to have it
    bit isOutdated;            // the run has had another ticket since
    bit isWaiting;             // the member is unlocking it, so its ticket is known without a status
    bit isProposed;            // the first proof chose it for the grant
    bit wasListed;             // in the first proof
    bit wasShown;              // in the previous proof
    unsigned machine : 2;
    bit storesGrant;
    bit hasRestarted;          // between the machine's status and the run's
    bit wasCleared;            // in the previous proof
    bit wasLocked;             // in the previous proof
    bit hasHadKey              // since its last status as a locked machine
}

#define SLOW 0
#define QUICK 1
#define PROOF(c, r) runs[r].proofs[c]

typedef Run {
    byte ticket;
    bit isExpecting;  // the ticket is an open challenge
    bit isLocked;
    Grant grant;
    Grant arriving;   // a handover for that challenge, which the host has
    Grant stored;
    Proof proofs[2]
}

// What the host has of one member's approvals for one name.
typedef Signatures {
    unsigned ends : 3;      // of the approval as a new grant; 0: none
    unsigned lapses : 3;
    unsigned renewals : 7   // a bit for each end
}

typedef Member {
    byte grant;     // GrantMemory.Record; 0: no record
    byte ends;
    byte since;
    byte lapses;    // of the record's approval as a new grant; 0 once the member has seen the grant
    bit isAsking;   // the slow command is theirs
    Signatures signatures[NAMES]
}

#define CLOSED 0
#define ASKING_MACHINES 1
#define ASKING_RUNS 2
#define ANSWERING 3
#define IS_OPEN(c) (commands[c].phase != CLOSED)

typedef Command {
    byte phase;
    byte round;       // 0 for the first proof
    byte ends;
    bit isOffline;    // it has one status from another member's line, and no gateway
    bit hasUnproven;  // the question was about a server without a proof
    bit hasChanged;
    bit hasRejoined
}

Run runs[3];
Member members[3];
Command commands[2];
byte ticks, names, takes, approvals;
byte takenAs[NAMES];  // RunStatus.Grant.since

// The choices within one step.
byte pickedRun, pickedOther, pickedMember, pickedEnd, pickedSet;
bit isBacked, keepsEarlier;
hidden byte eachRun, eachMember, eachName;

#ifndef TRACE
#define IS_AT(r, n) (runs[r].ticket == n || runs[r].grant.name == n || runs[r].arriving.name == n || \
    runs[r].stored.name == n)

// No run can use the renewals of a grant that exists nowhere.
inline dropUselessRenewals() {
    EACH_NAME {
        if
        :: IS_AT(0, eachName) || IS_AT(1, eachName) || IS_AT(2, eachName)
        :: else -> EACH_MEMBER { members[eachMember].signatures[eachName].renewals = 0 }
        fi
    }
}

// Runs are interchangeable, and so are members, and no state between two steps has the index of either. So the search
// needs only one order of each. The order is descending, which leaves the unused runs at the end.
c_decl {
    static inline void sort_items(void *items, int count, size_t size) {
        char spare[256], *item = items;
        for (int last = count - 1; last > 0; last--)
            for (char *one = item; one < item + last * size; one += size)
                if (memcmp(one, one + size, size) < 0) {
                    memcpy(spare, one, size);
                    memcpy(one, one + size, size);
                    memcpy(one + size, spare, size);
                }
    }
}

inline sortRunsAndMembers() {
    c_code { sort_items(now.runs, 3, sizeof now.runs[0]); sort_items(now.members, 3, sizeof now.members[0]); }
}
#endif
