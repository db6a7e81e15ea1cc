/* SPDX-License-Identifier: MIT
   Copyright (c) the renclave authors

   The quorum file's chain of changes. Alice, Bob and a caller each have a file. Carol, the third member, signs
   anything, and the gateway shows each tool whichever branch it likes. FAULT selects a planted fault, BY_NONCE the
   design in which the highest nonce wins, and TRACE prints each step for the replay.

   The model checks that no removed holder returns without a choice by enough remaining members, that a tool never
   returns to a branch that it has left, and that two members with different manifests are told to choose.

   Not modeled: equal nonces, other thresholds, what enclaves store, and a member's records.

   Replay: QuorumReplayTests runs random traces against Following and ShareSet with real signatures and shares, and
   compares each file. */

#ifndef CHANGES
#define CHANGES 2
#endif
#ifndef CHOICES
#define CHOICES 2
#endif
#ifndef FAULT
#define FAULT 0
#endif
#ifndef BY_NONCE
#define BY_NONCE 0
#endif
#ifndef CAROL_CHOOSES
#define CAROL_CHOOSES 1
#endif
#ifndef WATCHED
#define WATCHED (CAROL | OLD_MACHINE)
#endif

#define IGNORES_BASE            (FAULT == 1)
#define SPLIT_OVERTAKES_ALL     (FAULT == 2)
#define REMOVED_MEMBER_CHOOSES  (FAULT == 3)
#define ONE_MEMBER_CHOOSES      (FAULT == 4)
#define UNNAMED_BYPASSES_CHAIN  (FAULT == 5)
#define UNNAMED_RETURNS_MACHINE (FAULT == 6)
#define CHOICE_DROPS_ANY_HEAD   (FAULT == 7)
#define RETURNS_TO_ABANDONED    (FAULT == 8)
#define HIDES_DISAGREEMENT      (FAULT == 9)

#define N (CHANGES + 1)
#define BIT(n) (1 << (n))
#define HAS(set, n) (((set) & BIT(n)) != 0)
#define LAST(set) \
    ((set) >= 32 -> 5 : ((set) >= 16 -> 4 : ((set) >= 8 -> 3 : ((set) >= 4 -> 2 : ((set) >= 2 -> 1 : 0)))))
#define FIRST(set) LAST((set) & (0 - (set)))

/* Who may hold the key, besides Alice, Bob and the first machine. */
#define CAROL 1
#define OLD_MACHINE 2
#define NEW_MACHINE 4
#define MACHINES(c) (holders[c] & (OLD_MACHINE | NEW_MACHINE))
#define SAME_MEMBERS(c, d) ((holders[c] & CAROL) == (holders[d] & CAROL))

/* The first two split the key again. Any enclave that wasn't told of a rival will do that. */
#define REMOVE_CAROL 1
#define SPLIT_AGAIN 2
#define REMOVE_MACHINE 3
#define ADD_MACHINE 4
#define RELEASE 5
#define CALLER 2

/* A change's number is its nonce, and 0 is the genesis. Sets of changes are bits. */
byte count = 1;
byte base[N], holders[N], build[N], ancestry[N], approvers[N];
byte splits;        /* changes of members; the quorum key signs their base */
byte named;         /* other changes that name their base; the rest come from a tool of an earlier release */
byte complete = 1;

byte chain[3] = 1, abandoned[3];
byte choices;       /* how many Alice and Bob have signed */
byte chooser[CHOICES], keeps[CHOICES], drops[CHOICES];

hidden byte line[N];    /* for each change in a tool's tree, the changes that lead to it */
hidden byte placed, proven, head, leaf, mine, theirs, common, node, each, one, parent, removed, before, wasAbandoned;
hidden byte isDisputed, voters, winner, ownWins, hasCarol, isRelease, isFork, isOpen, isChosen, isTold;
hidden byte isOvertaken, lastKept[2], lastDropped[2], kept[4];

/* Whether these changes only approve releases after the change `from`. */
inline onlyReleases(set, from) {
    isRelease = (((set) & splits) == 0);
    for (one : 1 .. CHANGES) { isRelease = (isRelease && !(HAS(set, one) && holders[one] != holders[from])) }
}

/* Sets `removed` to what these changes have had, and their last one has not. */
inline former(set) {
    removed = 0;
    for (one : 0 .. CHANGES) { removed = removed | (HAS(set, one) -> holders[one] : 0) }
    removed = removed & ~holders[LAST(set)]
}

#define UNNAMED_FOLLOWS(c, set) ((((set) & named) == 0 || UNNAMED_BYPASSES_CHAIN) \
    && ((MACHINES(c) & removed) == 0 || UNNAMED_RETURNS_MACHINE) \
    && (build[c] == build[LAST(set)] || MACHINES(c) == MACHINES(LAST(set))))

inline place(t) {
    parent = N;
    proven = proven | BIT(node);
    if
    :: HAS(chain[t], node) ->
        parent = LAST(chain[t] & (BIT(node) - 1));
        parent = (HAS(named | splits, node) && HAS(placed, base[node]) && HAS(line[base[node]], parent) ->
            base[node] : parent)
    :: !HAS(chain[t], node) && HAS(splits, node) && HAS(placed, base[node]) ->
        parent = base[node];
        for (each : 1 .. CHANGES) {
            onlyReleases(line[each] & ~line[base[node]], base[node]);
            parent = (HAS(placed, each) && HAS(line[each], base[node]) && (isRelease || SPLIT_OVERTAKES_ALL)
                && (HAS(chain[t], each) || HAS(line[each], head)) -> each : parent)
        }
    :: !HAS(chain[t], node) && HAS(named, node) && HAS(placed, base[node]) ->
        parent = (IGNORES_BASE && head < node && !HAS(line[base[node]], head) && SAME_MEMBERS(node, head) ->
            head : base[node])
    :: !HAS(chain[t] | named | splits, node) ->
        for (each : 0 .. CHANGES) { parent = (HAS(placed, each) && SAME_MEMBERS(node, each) -> each : parent) }
        for (each : 0 .. CHANGES) { parent = (HAS(line[each], head) && SAME_MEMBERS(node, each) -> each : parent) }
        each = (parent < N -> line[parent] : 1);
        former(each);
        proven = (parent < N && UNNAMED_FOLLOWS(node, line[parent]) -> proven : proven & ~BIT(node))
    :: else
    fi;
    if
    :: parent < N -> line[node] = line[parent] | BIT(node); placed = placed | BIT(node)
    :: else
    fi
}

inline advance(t) {
    for (each : 1 .. CHANGES) {
        head = (HAS(placed & proven & ~abandoned[t], each) && line[each] == (line[head] | BIT(each)) -> each : head)
    }
}

/* The honest members whose latest choice keeps the change `one`, and drops this head. Carol makes every choice. */
#define CHOSE(m, head) (lastKept[m] == one && (lastDropped[m] == head || CHOICE_DROPS_ANY_HEAD))
#define DISPUTES(m) (lastKept[m] < N && (HAS(theirs, lastKept[m]) || HAS(mine, lastDropped[m])))
#define VOTERS(head) (CHOSE(0, head) + 2 * CHOSE(1, head))
#define ARE_ENOUGH (voters == 3 || voters != 0 && (hasCarol || REMOVED_MEMBER_CHOOSES || ONE_MEMBER_CHOOSES) \
    || ONE_MEMBER_CHOOSES && hasCarol)

/* Compares the tool's branch with the one that ends at `leaf`. */
inline judge(t) {
    mine = line[head] & ~line[leaf]; theirs = line[leaf] & ~line[head]; common = LAST(line[head] & line[leaf]);
    hasCarol = holders[head] & holders[leaf] & CAROL & CAROL_CHOOSES;
    onlyReleases(theirs, common);
    isFork = (theirs != 0 && !(isRelease && HAS(splits, FIRST(mine)))
        && (((theirs | BIT(FIRST(mine))) & (named | splits)) != 0 || leaf > FIRST(mine)));
    lastKept[0] = N; lastKept[1] = N;
    for (one : 1 .. choices) {
        if
        :: HAS(mine | theirs, keeps[one - 1]) || HAS(mine, drops[one - 1]) ->
            lastKept[chooser[one - 1]] = keeps[one - 1]; lastDropped[chooser[one - 1]] = drops[one - 1]
        :: else
        fi
    }
    isDisputed = (DISPUTES(0) || DISPUTES(1));
    winner = 0; ownWins = false;
    for (one : 0 .. CHANGES) {
        voters = (HAS(theirs, one) -> VOTERS(head) : 0);
        winner = (HAS(theirs, one) && ARE_ENOUGH -> one : winner);
        voters = (HAS(mine, one) -> VOTERS(leaf) : 0);
        ownWins = (ownWins || HAS(mine, one) && ARE_ENOUGH && !ONE_MEMBER_CHOOSES)
    }
    onlyReleases(mine, common);
    isOvertaken = (isRelease && HAS(splits, FIRST(theirs)));
    isOpen = (isFork && (isDisputed && !HIDES_DISAGREEMENT || mine == 0 || isOvertaken
        || !ownWins && (theirs & ~abandoned[t]) != 0))
}

inline leave(t, target) {
    abandoned[t] = (abandoned[t] | line[head]) & ~line[target];
    head = target;
    advance(t)
}

/* Judges the branch that goes through `leaf`, and moves to it if the tool would. */
inline consider(t) {
    for (each : 1 .. CHANGES) { leaf = (!HAS(line[head], leaf) && HAS(line[each], leaf) -> each : leaf) }
    judge(t);
    if
    :: isFork && ((theirs & abandoned[t]) == 0 || RETURNS_TO_ABANDONED) ->
        if
        :: isOvertaken -> leave(t, FIRST(theirs))
        :: !isOvertaken && winner != 0 ->
            voters = ((lastKept[0] == winner && lastDropped[0] == head)
                + (lastKept[1] == winner && lastDropped[1] == head));
            isChosen = (voters + hasCarol >= 2);
            leave(t, winner)
        :: else
        fi;
        judge(t)
    :: else
    fi;
    abandoned[t] = abandoned[t] | (isFork && !isOpen -> theirs : 0)
}

/* What `Following` does with an offer of one branch, and of all choices. */
inline follow(t, offer) {
    head = LAST(chain[t]); placed = 1; proven = 1; isChosen = false;
    for (node : 1 .. CHANGES) { line[node] = 0 }
    line[0] = 1;
    for (node : 1 .. CHANGES) {
        if
        :: HAS(chain[t] | abandoned[t] | offer, node) -> place(t)
        :: else
        fi
    }
    advance(t);
    /* An unnamed change can be placed apart from the changes before it, which then form a branch of their own. */
    leaf = LAST(offer & ~line[head] & ~line[LAST(offer & ~line[head])]);
    if
    :: leaf != 0 -> consider(t)
    :: else
    fi;
    leaf = LAST(offer & ~line[head]);
    consider(t);
    chain[t] = line[head]
}

inline followHighestNonce(t, offer) {
    isChosen = false;
    for (node : 1 .. CHANGES) {
        head = LAST(chain[t]);
        chain[t] = chain[t] | (HAS(offer, node) && node > head && (HAS(splits, node) || SAME_MEMBERS(node, head)) ->
            BIT(node) : 0)
    }
    head = LAST(chain[t])
}

inline synchronize(t, offer) {
    before = chain[t]; wasAbandoned = abandoned[t];
#if BY_NONCE
    followHighestNonce(t, offer);
#else
    follow(t, offer);
#endif
    /* No one comes back, unless enough members who are on both branches have given up exactly this one. */
    former(before);
    assert(isChosen || (holders[head] & removed & WATCHED) == 0);
    /* A change that names its base is undone only by a choice, except that a change of members overtakes releases. */
    one = LAST(before);
    assert(isChosen || !HAS(named, one) || HAS(ancestry[head], one)
        || holders[one] == holders[base[one]] && (ancestry[head] & splits & ~ancestry[one]) != 0);
    /* Replayed choices can't move a tool back and forth. */
    assert(!HAS(wasAbandoned, head))
}

/* If Alice and Bob use an honest gateway, they have the same manifest, or one of them is told to choose. Choosing the
   other's words always gives them the same one, with which they can unlock. */
inline checkHints() {
    kept[0] = chain[0]; kept[1] = chain[1]; kept[2] = abandoned[0]; kept[3] = abandoned[1];
    isTold = false;
    for (who : 0 .. 3) {
        other = chain[1 - who % 2];
        follow(who % 2, other);
        isTold = (isTold || who >= 2 && isOpen)
    }
    /* Two files can place an unnamed change differently. Then it may be `unlock` that tells a member to choose, when
       the enclave has a manifest that they have abandoned. */
    other = complete & ~(named | splits | 1);
    isTold = (isTold || other != 0
        && (HAS(abandoned[0], LAST(chain[1])) || HAS(abandoned[1], LAST(chain[0]))));
    assert(LAST(chain[0]) == LAST(chain[1]) || isTold);
    chain[0] = kept[0]; chain[1] = kept[1]; abandoned[0] = kept[2]; abandoned[1] = kept[3]
}

active proctype world() {
    byte who, c, other, offered;
    holders[0] = CAROL | OLD_MACHINE; ancestry[0] = 1;
end:
    do
    :: atomic {
        select(c : 0 .. CHANGES); select(who : 0 .. 2);
        if
        :: count < N && HAS(complete, c) && who < 2 && !(BY_NONCE && who == 1) ->
            /* Anyone proposes a change, from any file. `who` is 1 if its tool names the base. */
            if
            :: holders[c] & CAROL -> other = REMOVE_CAROL; holders[count] = holders[c] & ~CAROL
            :: other = SPLIT_AGAIN; holders[count] = holders[c]
            :: holders[c] & OLD_MACHINE -> other = REMOVE_MACHINE; holders[count] = holders[c] & ~OLD_MACHINE
            :: !(holders[c] & NEW_MACHINE) -> other = ADD_MACHINE; holders[count] = holders[c] | NEW_MACHINE
            :: other = RELEASE; holders[count] = holders[c]
            fi;
            base[count] = c; ancestry[count] = ancestry[c] | BIT(count);
            build[count] = (other == RELEASE -> count : build[c]);
            splits = splits | (other <= SPLIT_AGAIN -> BIT(count) : 0);
            named = named | (other > SPLIT_AGAIN && who -> BIT(count) : 0);
            printf("step propose %d %d %d %d %d\n", c, holders[count], build[count], HAS(splits, count), who);
            count++
        :: who != CALLER && c < count && !HAS(complete, c) && LAST(chain[who]) == base[c] ->
            /* Carol can keep her signature back for as long as she likes, as the gateway can. */
            approvers[c] = approvers[c] | BIT(who);
            if
            :: approvers[c] == 3 || holders[c] & CAROL -> complete = complete | BIT(c); approvers[c] = 0
            :: else
            fi
        :: c > 0 && HAS(complete, c) ->
            d_step { synchronize(who, ancestry[c]); other = (isFork && !BY_NONCE -> leaf : 0) }
            printf("step follow %d %d %d %d\n", who, c, LAST(chain[who]), isOpen);
            if
            :: other != 0 && who != CALLER && choices < CHOICES ->
                offered = ancestry[c];
                /* The hidden variables are lost when the search backtracks, so each choice computes them again. */
                if
                :: c = other
                :: c = LAST(chain[who])
                fi;
                d_step {
                    follow(who, offered);
                    node = (c == other -> head : other);
                    chooser[choices] = who; keeps[choices] = c; drops[choices] = node; choices++;
                    abandoned[who] = (abandoned[who] | line[node]) & ~line[c];
                    chain[who] = line[c]
                }
                printf("step choose %d %d %d\n", who, c, node)
            :: skip
            fi
#if !defined(TRACE) && !BY_NONCE
        :: c == 0 && who == CALLER -> d_step { checkHints() }
#endif
        :: else
        fi;
        who = 0; c = 0; other = 0; offered = 0
    }
    od
}
