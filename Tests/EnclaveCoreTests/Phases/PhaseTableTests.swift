// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Protocol
import Testing

@testable import EnclaveCore

@Suite("table of states")
struct PhaseTableTests {
    /// One letter for each state, in the order of ``Phase``; a dot if the transition is not permitted.
    private static let letters: [Phase: Character] = [
        .waitingForBootInstruction: "B", .genesisBooted: "G", .waitingForQuorumShards: "S",
        .waitingForForwardedKey: "F", .quorumKeyProvisioned: "P", .applicationReady: "A", .unrecoverableError: "U",
    ]

    private func row(_ phases: [Phase]) -> String {
        String(Phase.allCases.map { phase in phases.contains(phase) ? Self.letters[phase] ?? "?" : "." })
    }

    @Test("each operation is permitted in these states")
    func operations() {
        let table = Operations.all.map { "\(row($0.phases)) \($0.name)" }
        #expect(
            table.joined(separator: "\n") == """
                BGSFPAU info
                BGSFPA. generateSeed
                .....A. deriveSeed
                BGSFPAU validateSeed
                B...... genesisBoot
                BGSFPAU genesisAnswer
                ..S.... injectShares
                B.S.... bootStandard
                BGSFPAU manifest
                B..F... shareManifest
                BGSFPA. generateAttestation
                .....A. exportChallenge
                .....A. exportKey
                ...F... injectKey
                BGSFPA. sealSeed
                .....A. changeMembers
                BGSFPA. wallet
                .....A. loadRules
                BGSFPAU rules
                BGSFPAU entries
                .....A. head
                .....A. members
                .....A. learnMembers
                .....A. run
                BGSFPA. batch
                BGSFPA. machine
                """
        )
    }

    @Test("a successful request can be repeated in these states")
    func repeats() {
        let table = Operations.all.filter { !$0.repeats.isEmpty }.map { "\(row($0.repeats)) \($0.name)" }
        #expect(table == ["..S.... genesisBoot", ".....A. injectShares", ".....A. injectKey"])
        for operation in Operations.all { #expect(Set(operation.phases).isDisjoint(with: operation.repeats)) }
    }

    @Test("the transitions are these")
    func edges() {
        let table = Phase.allCases.map { "\(Self.letters[$0] ?? "?") \(row(PhaseTable.successors(of: $0)))" }
        #expect(
            table.joined(separator: "\n") == """
                B .GSF..U
                G ..S...U
                S ..S.P.U
                F ...FP.U
                P .....AU
                A ......U
                U .......
                """
        )
    }

    @Test("each operation has at least one permitted state, listed in the usual order")
    func order() {
        for operation in Operations.all {
            #expect(operation.phases == Phase.allCases.filter { operation.phases.contains($0) }, "\(operation.name)")
            #expect(!operation.phases.isEmpty, "\(operation.name)")
        }
    }
}
