// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Attestation
import DevelopmentAttestation
import EmulatedAttestation
import Primitives
import Quorum
import SecretMemory
import Testing

@testable import EnclaveCore

@Suite("self-test")
struct SelfTestTests {
    @Test("the self-test passes and releases all secret memory")
    func passes() throws {
        let arena = try SecretArena()
        try SelfTest.run(arena: arena, entropy: EntropySource())
        #expect(arena.slotsLent == 0)
    }

    @Test("the self-test fails if the random source is stuck")
    func stuck() throws {
        let arena = try SecretArena()
        let stuck = EntropySource { $0.update(repeating: 0) }
        #expect(throws: SelfTest.Failure(primitive: "random source")) {
            try SelfTest.run(arena: arena, entropy: stuck)
        }
        #expect(arena.slotsLent == 0)
    }

    /// Every primitive that the enclave uses, in the order of the tests.
    private static let primitives = [
        "SHA-256", "SHA-384", "SHA-512", "HMAC-SHA512", "HKDF-SHA512", "PBKDF2-HMAC-SHA512", "NFKD", "word lists",
        "BIP39", "random source", "constant-time comparison", "AES-256-GCM", "P-256 points", "P-256 agreement",
        "envelope", "ECDSA signature", "ECDSA verification", "key check", "derived seed", "GF(256)",
        "share splitting", "share combining", "ceremony",
        "an address of bitcoin", "an address of ethereum", "an address of sui", "signatures on secp256k1",
        "signatures on Ed25519",
    ]

    @Test("each primitive is tested once")
    func complete() {
        #expect(SelfTest.knownAnswers.map(\.primitive) == Self.primitives)
        #expect(Set(Self.primitives).count == Self.primitives.count)
    }

    @Test("one wrong answer fails the self-test, which names the primitive", arguments: primitives.indices)
    func otherAnswer(index: Int) throws {
        let arena = try SecretArena()
        let means = SelfTest.Means(arena: arena, entropy: EntropySource(), library: Samples.library)
        var answers = SelfTest.knownAnswers
        // Change only the last digit, which a partial comparison would miss.
        let last = answers[index].answer.removeLast()
        answers[index].answer.append(last == "0" ? "1" : "0")
        #expect(throws: SelfTest.Failure(primitive: Self.primitives[index])) {
            try SelfTest.run(answers, with: means)
        }
        answers[index].answer = ""
        #expect(throws: SelfTest.Failure(primitive: Self.primitives[index])) {
            try SelfTest.run(answers, with: means)
        }
        #expect(arena.slotsLent == 0)
    }

    @Test("the self-test fails if there is too little secret memory")
    func memory() throws {
        let arena = try SecretArena([.init(bytes: 64, slots: 1)])
        #expect(throws: SelfTest.Failure(primitive: "PBKDF2-HMAC-SHA512")) {
            try SelfTest.run(arena: arena, entropy: EntropySource())
        }
    }
}

@Suite("self-test of the security module")
struct ModuleSelfTestTests {
    private static let failed = SelfTest.Failure(primitive: "attestation")

    private func module(_ registers: [[UInt8]] = Samples.measurements.registers) throws -> EmulatedSecurityModule {
        try EmulatedSecurityModule(
            root: .development, registers: EmulatedRegisters(values: registers), now: { DocumentDraft.moment })
    }

    @Test("a module whose documents can be verified passes")
    func passes() throws {
        try SelfTest.run(try module(), measured: Samples.measurements, entropy: EntropySource())
        try SelfTest.run(
            RecordingModule(signing: true), measured: Samples.measurements, entropy: EntropySource())
    }

    @Test("a module with other measurements fails", arguments: 0..<4)
    func otherMeasurements(index: Int) throws {
        var registers = Samples.measurements.registers
        registers[index][0] ^= 1
        let module = RecordingModule(registers, signing: true)
        #expect(throws: Self.failed) {
            try SelfTest.run(module, measured: Samples.measurements, entropy: EntropySource())
        }
    }

    @Test("a module whose documents are under another root fails")
    func otherRoot() throws {
        var measured = Samples.measurements
        measured.rootCertificate[0] ^= 1
        #expect(throws: Self.failed) {
            try SelfTest.run(RecordingModule(signing: true), measured: measured, entropy: EntropySource())
        }
    }

    @Test("a module that makes no valid documents, or has no clock, fails")
    func failing() throws {
        for call in [RecordingModule.Call.attest, .milliseconds] {
            let module = RecordingModule(signing: true)
            module.fail(call, with: .failed)
            #expect(throws: Self.failed) {
                try SelfTest.run(module, measured: Samples.measurements, entropy: EntropySource())
            }
        }
        #expect(throws: Self.failed) {
            try SelfTest.run(RecordingModule(), measured: Samples.measurements, entropy: EntropySource())
        }
    }

    @Test("a module whose clock is far from the time of its documents fails")
    func otherTime() throws {
        let module = RecordingModule(signing: true)
        module.once(before: .milliseconds) { module.clock.advance(by: DocumentDraft.lifetime + 1000) }
        #expect(throws: Self.failed) {
            try SelfTest.run(module, measured: Samples.measurements, entropy: EntropySource())
        }
    }

    @Test("the self-test fails if the random source is stuck")
    func stuck() throws {
        #expect(throws: Self.failed) {
            try SelfTest.run(
                RecordingModule(signing: true), measured: Samples.measurements,
                entropy: EntropySource { $0.update(repeating: 1) })
        }
    }
}
