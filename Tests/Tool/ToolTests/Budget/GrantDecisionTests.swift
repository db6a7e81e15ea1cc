// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Rules
import Testing

@testable import Members

/// Runs are 1 and 2, and earlier grants are 8 and 9. Today is day 100, and the command wants a grant until day 200.
@Suite("which grant a member approves")
struct GrantDecisionTests {
    private typealias Case = GrantCommandCase

    private static let one = GrantSituation.nothing.run(1)
    private static let active = GrantSituation.nothing.run(1, holding: 9, until: 150)
    private static let ended = GrantSituation.nothing.run(1, holding: 9, until: 90)
    private static let lost = GrantMemory.Record.of(9, until: 150)
    private static let newGrant = "approve 1 from 0 to 107, remember 1 until 200"
    private static let renewal = "renew 9, remember 9 until 200"
    private static let unsteady = "the enclaves changed while the command was running"

    private static let shownGrants: [Case] = [
        Case("an active one is renewed", lost, sees: active, does: renewal),
        Case("so it is by a member without a record", sees: active, does: renewal),
        Case("a later one takes the record's place", .of(8, since: 40, until: 150), sees: active, does: renewal),
        Case(
            "one that lasts long enough is kept", sees: .nothing.run(1, holding: 9, until: 300),
            does: "keep, remember 9 until 300"),
        Case("an ended one is renewed", .of(9, until: 90), sees: ended, does: renewal),
        Case(
            "an ended one is replaced once a member has begun to", sees: ended.run(2).approved(1),
            does: "assume none", "prove", newGrant),
        Case(
            "other members replace an ended one", .of(9, until: 90, members: 2), sees: ended,
            does: "ask beyond [1]", "assume everything", "prove", newGrant),
        Case(
            "a replaced one is not renewed", .of(8, until: 150), sees: active,
            does: "an enclave still holds a grant that you have"
        ),
        Case(
            "none is renewed while an approval is open", .of(8, since: 40, until: 150, lapses: 101), sees: active,
            does: "you approved a different grant"),
        Case("it is after that", .of(8, since: 40, until: 150, lapses: 100), sees: active, does: renewal),
        Case(
            "but not one that ended while the approval was open", .of(8, since: 40, until: 150, lapses: 91),
            sees: ended,
            does: "ask beyond [1]", "assume everything", "prove", newGrant),
        Case(
            "one that outlasted the approval is", .of(8, since: 40, until: 150, lapses: 90), sees: ended,
            does: renewal),
        Case(
            "two are reported", sees: active.run(2, holding: 8, until: 150), does: "more than one enclave holds a grant"
        ),
    ]

    private static let unseenGrants: [Case] = [
        Case("the member's grant is renewed", lost, sees: .nothing.offline, does: renewal),
        Case("a member without one approves nothing", sees: .nothing.offline, does: "no enclave that has the key"),
        Case(
            "nor does one with other members' record", .of(9, until: 150, members: 2), sees: .nothing.offline,
            does: "no enclave that has the key"),
        Case("a stored grant is renewed", lost, sees: one.server(.stored), does: renewal),
        Case("it is not replaced", sees: one.server(.stored), does: "the machine \"first\" may still have"),
        Case(
            "nor is it renewed to an earlier end", .of(9, until: 200), sees: one.server(.stored),
            does: "the machine \"first\" may still have"),
    ]

    private static let newGrants: [Case] = [
        Case("the first needs no confirmation", sees: one, does: "assume none", "prove", newGrant),
        Case(
            "nor does one after the end", .of(9, until: 100), sees: one,
            does: "assume endedAt", "prove", "approve 1 from 100 to 107"),
        Case("nor does a repeat", .of(1, until: 150, lapses: 105), sees: one, does: "assume none", "prove", newGrant),
        Case(
            "a lost one does", lost, sees: one.run(2), does: "ask beyond [1, 2]", "assume everything", "prove", newGrant
        ),
        Case(
            "a line proves only the run that gets it", lost, sees: one.run(2).offline,
            does: "ask beyond [1]", "assume everything", "prove", newGrant),
        Case(
            "the later end of the old one is remembered", .of(9, until: 300), sees: one,
            does: "ask beyond [1]", "assume everything", "prove", "approve 1 from 0 to 107, remember 1 until 300"),
        Case("no means no", lost, sees: one, does: "ask beyond [1]", "no running enclave reports the grant") {
            $0.confirms = false
        },
        Case("figures are required", sees: one, does: "assume none", "you haven't accepted any") {
            $0.acceptsFigures = false
        },
        Case("new members confirm", sees: one, does: "ask beyond [1]", "assume everything", "prove", newGrant) {
            $0.decision.haveMembersChanged = true
        },
        Case("unless it is the first grant", sees: one, does: "assume none", "prove", newGrant) {
            $0.decision.haveMembersChanged = true
            $0.decision.isFirstGrant = true
        },
        Case(
            "figures for older rules do not count", sees: one.approved(1, counting: .logged([]), version: 0),
            does: "assume everything", "prove", newGrant),
    ]

    private static let targets: [Case] = [
        Case("the run that others chose", sees: .nothing.run(2).run(1).approved(1), does: "assume", "prove", newGrant),
        Case(
            "the member's own choice before theirs", .of(1, until: 150, lapses: 105), sees: one.run(2).approved(2),
            does: "assume", "prove", newGrant),
        Case(
            "the enclave that is being unlocked", lost, sees: .waiting(1).run(2),
            does: "ask beyond [2]", "assume", "prove", newGrant),
        Case(
            "no other while that one is left out of the question", lost, sees: .waiting(2).run(1).approved(1),
            does: "the grant would go to a different enclave"),
        Case(
            "another if it has proved that it holds none", lost, sees: .waiting(2).run(1).run(2).approved(1),
            does: "ask beyond [1, 2]", "assume", "prove", newGrant),
        Case("or if there is no question", sees: .waiting(2).run(1).approved(1), does: "assume", "prove", newGrant),
        Case(
            "none during a handover", sees: one.run(2, .expected),
            does: "a grant may be in the middle of a handover to another enclave (the run 02"),
        Case(
            "none if two could come to hold one", .of(2, since: 95, until: 150, lapses: 105), sees: ended.run(2),
            does: "more than one enclave has an expired grant or your approval: the run 01010101; the run 02020202"),
    ]

    private static let secondProofs: [Case] = [
        Case("a grant that has appeared is renewed", sees: one, active, does: "assume", "prove", renewal),
        Case(
            "a run must respond again", sees: one.run(2), one, does: "assume", "prove", "the run 02020202 has stopped"),
        Case(
            "with the same ticket", sees: one.run(2), one.run(2, ticket: 3),
            does: "assume", "prove", "the run 02020202 has changed"),
        Case("so must a server", sees: one.server(), one, does: "assume", "prove", #"the machine "first" has stopped"#),
        Case(
            "a server that has joined proves twice", sees: one.server(), one.run(2).server(run: 2),
            does: "assume", "prove", "prove", newGrant),
        Case(
            "so does one that has had the key and is locked again", sees: one.server(freshUntil: 1),
            one.server(freshUntil: 2),
            does: "assume", "prove", "prove", newGrant),
        Case("one that has stayed locked does not", sees: one.server(freshUntil: 1), does: "assume", "prove", newGrant),
        Case(
            "the member is asked again if a machine gave no proof", lost, sees: one.server(), one.run(2).server(run: 2),
            does: "ask beyond [1]", "assume", "prove", "ask beyond [1, 2]", "assume", "prove", newGrant
        ) { $0.decision.machines = GrantSituation.servers },
        Case(
            "but not if all did", lost, sees: one.server(), one.run(2).server(run: 2),
            does: "ask beyond [1]", "assume", "prove", "prove", newGrant
        ) { $0.decision.machines = [GrantSituation.servers[0]] },
        Case(
            "the rounds are limited", sees: one.server(), one.run(2).server(run: 2), one.run(2).run(3).server(run: 2),
            does: "assume", "prove", "prove", unsteady),
        Case(
            "a listed run that another member has chosen gets it", sees: one.run(2), one.run(2).approved(2),
            does: "assume", "prove", "approve 2"),
        Case("an unlisted one does not", sees: one, one.run(2).approved(2), does: "assume", "prove", unsteady),
    ]

    @Test("a grant that a run shows", arguments: shownGrants)
    func shownGrant(_ command: GrantCommandCase) { command.check() }

    @Test("a grant that no run shows", arguments: unseenGrants)
    func unseenGrant(_ command: GrantCommandCase) { command.check() }

    @Test("the questions before a new grant", arguments: newGrants)
    func questions(_ command: GrantCommandCase) { command.check() }

    @Test("the run that gets a new grant", arguments: targets)
    func target(_ command: GrantCommandCase) { command.check() }

    @Test("the proof after the answers", arguments: secondProofs)
    func secondProof(_ command: GrantCommandCase) { command.check() }
}
