// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Foundation
import Protocol
import Quorum
import Testing
import VectorKit

@testable import EnclaveCore

/// Random sequences of what people do with a quorum key. The model is one key check, and all generations of members.
@Suite("random changes of members, restarts and forwarding")
struct MemberChangeModelTests {
    /// `RENCLAVE_STEPS` runs more steps.
    private static let steps =
        ProcessInfo.processInfo.environment["RENCLAVE_STEPS"].flatMap { Int($0) } ?? RunLength.of(short: 60, long: 120)

    private enum Step: CaseIterable {
        case change
        /// Too few of the present members approve.
        case weakChange
        /// Former members approve a change of their own.
        case formerChange
        case restart
        /// Members bring shares of different generations.
        case mixedRestart
        case forward
        /// An enclave that missed changes is told of them, in any order.
        case catchUp
    }

    private var generator = SeededGenerator(seed: 15)
    private var former: [Generation] = []
    private var present: Generation
    private var enclave: TestEnclave

    init() throws {
        present = try Generation.first()
        enclave = try present.unlocked()
    }

    @Test("the key never changes, no mixture of old and new shares opens it, and those who left have no power")
    mutating func sequences() throws {
        let check = enclave.enclave.info().quorum?.keyCheck
        for number in 0..<Self.steps {
            try take(Step.allCases.randomElement(using: &generator) ?? .restart, number)
            #expect(enclave.enclave.info().quorum?.keyCheck == check, "step \(number)")
            let members = present.members
            for member in members { #expect(try enclave.counts(member), "step \(number)") }
            for member in former.flatMap(\.members) where !members.contains(where: { $0.alias == member.alias }) {
                #expect(try !enclave.counts(member), "step \(number)")
            }
        }
        #expect(former.count > 3)
    }

    private mutating func take(_ step: Step, _ number: Int) throws {
        let (older, enclave) = (former.randomElement(using: &generator), enclave)
        switch (step, older) {
        case (.change, _):
            let draft = try draft(from: present, number)
            former.append(present)
            present = try present.next(draft, try enclave.enclave.changeMembers(draft.request))
        case (.weakChange, _):
            var draft = try draft(from: present, number)
            draft.sharing.removeLast()
            let request = try draft.request
            enclave.expect(EnclaveError(.notEnoughApprovals, field: "approvals")) {
                try enclave.enclave.changeMembers(request)
            }
        case (.restart, _): self.enclave = try present.unlocked()
        case (.formerChange, let older?):
            var draft = try draft(from: older, number)
            draft.next.namespaceNonce = 1_000_000
            #expect(throws: EnclaveError.self) { try enclave.enclave.changeMembers(draft.request) }
        case (.mixedRestart, let older?):
            let scene = try present.boot(TestEnclave())
            for place in 0..<min(older.shares.count, present.shares.count) {
                let result = try scene.inject([try scene.approved(older.shares[place], by: place)])
                #expect(result.judgements.map(\.flaw) == [.badShare])
            }
            #expect(scene.enclave.phase == .waitingForQuorumShards)
        case (.forward, let older?):
            let receiver = try Member("receiver")
            let exported = try enclave.enclave.exportKey(present.export(to: receiver, succession: present.commitments))
            #expect(try receiver.open(exported.ciphertext) == Samples.hex(KnownQuorum.seedText))
            #expect(throws: EnclaveError.self) { try enclave.enclave.exportKey(older.export(to: receiver)) }
        case (.catchUp, let older?):
            self.enclave = try older.unlocked()
            for generation in (former + [present]).shuffled(using: &generator) {
                _ = try? self.enclave.enclave.learnMembers(generation.news)
            }
        case (_, nil): break
        }
    }

    /// Some members stay, and some come.
    private mutating func draft(from present: Generation, _ number: Int) throws -> ChangeDraft {
        let staying = present.members.shuffled(using: &generator).prefix(Int.random(in: 1...3, using: &generator))
        let coming = try (1...Int.random(in: 1...3, using: &generator)).map { try Member("member\(number).\($0)") }
        let members = Array(staying) + coming
        return try ChangeDraft(
            from: present, to: members, threshold: Int.random(in: 2...members.count, using: &generator))
    }
}
