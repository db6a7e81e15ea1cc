// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import DevelopmentAttestation
import EmulatedAttestation
import ProcessKit
import Testing

extension TwoProcesses {
    /// Production's rules that need hardware. A test executable applies all of production's rules, with a root and
    /// registers that the test chooses.
    @Suite("production's rules that need hardware")
    struct HardwareRules {
        /// PCR3 of two instance roles, and of none.
        private static let role = String(repeating: "a1", count: 48)
        private static let otherRole = String(repeating: "b2", count: 48)
        private static let nothing = String(repeating: "00", count: 48)

        /// Calls `body` with two instances under one root. The first one has a key.
        private static func withTwo(
            _ first: String, _ second: String,
            _ body: (inout Scene) throws -> Void
        ) throws {
            let files = try TemporaryDirectory()
            let workplaces = try (0..<2).map { _ in try Workplace() }
            defer {
                for workplace in workplaces { workplace.close() }
                files.remove()
            }
            let root = files.file("root.pem")
            let pairs = try zip(workplaces, [first, second]).map { workplace, role in
                try RestartablePair(
                    workplace, ["REHEARSAL_ROOT_FILE": root, "REHEARSAL_PCR3": role], executable: .rehearsalEnclave)
            }
            var scene = Scene(
                pairs: pairs, ceremony: try RehearsedForwarding.provision(pairs[0].gateway),
                root: try AttestationRoot(file: root),
                exchange: Exchange(from: pairs[0].gateway, to: pairs[1].gateway))
            try scene.exchange.take(.manifest)
            try body(&scene)
        }

        private struct Scene {
            let pairs: [RestartablePair]
            let ceremony: Ceremony
            let root: AttestationRoot
            /// With the source's manifest.
            var exchange: Exchange

            /// A later manifest for other registers, approved by some members.
            func update(_ registers: [Int: String], approvedBy places: [Int] = [0, 1]) throws -> JSON {
                var envelope = exchange.envelope.replacing(["manifest", "namespace", "nonce"], with: "12346")
                for (place, value) in registers {
                    envelope = envelope.replacing(
                        ["manifest", "enclave", .member("pcr\(place)")], with: .string(value))
                }
                return ["manifest_envelope": try ceremony.approving(envelope, by: places)]
            }

            /// Requests the key with a document that was forged with the root's private key.
            func askLying(_ manifest: JSON) throws -> HTTPAnswer {
                var asked = exchange
                asked.manifest = manifest
                try asked.take(.challenge)
                let liar = try LyingPeer(under: root, registers: asked.envelope.registers)
                asked.document = JSON(
                    bytes: try liar.document(asked.envelope.manifestHash(), nonce: asked.nonce?.bytes))
                return try asked.answer(to: .export)
            }
        }

        @Test("an instance with the same role gets the key, for the same manifest and for an approved update")
        func sameRole() throws {
            try Self.withTwo(Self.role, Self.role) { scene in
                #expect(try scene.pairs[0].info()["mode"] == "production")
                try scene.exchange.take([.shareManifest, .challenge, .attestation, .export, .injection])
                try RehearsedForwarding.expectSameKey(scene.pairs)
                var pair = scene.pairs[1]
                try pair.restart()
                scene.exchange.manifest = try scene.update([:])
                try scene.exchange.take([.shareManifest, .challenge, .attestation, .export, .injection])
                try RehearsedForwarding.expectSameKey(scene.pairs)
            }
        }

        @Test("an instance with another role does not get the key, even if its manifest names that role")
        func otherRole() throws {
            try Self.withTwo(Self.role, Self.otherRole) { scene in
                try expectRefusal(
                    scene.exchange.answer(to: .shareManifest), 422, "measurement_mismatch",
                    field: "manifest_envelope.manifest.enclave.pcr3")
                scene.exchange.manifest = try scene.update([3: Self.otherRole])
                try scene.exchange.take([.shareManifest, .challenge, .attestation])
                try expectRefusal(
                    scene.exchange.answer(to: .export), 422, "measurement_mismatch", field: "attestation_doc.pcrs[3]")
            }
        }

        @Test("a document without a challenge, or for a manifest without enough approvals, does not get the key")
        func unproven() throws {
            try Self.withTwo(Self.role, Self.role) { scene in
                try scene.exchange.take([.shareManifest, .attestation])
                try expectRefusal(
                    scene.exchange.answer(to: .export), 422, "bad_nonce", field: "attestation_doc.nonce")
                for places in [[], [2], [2, 2]] {
                    let answer = try scene.askLying(try scene.update([:], approvedBy: places))
                    try expectRefusal(
                        answer, 422, "not_enough_approvals", field: "manifest_envelope.manifestSetApprovals")
                }
                try expectResult(scene.askLying(try scene.update([:])), "ExportKeyResponse")
            }
        }

        @Test("an enclave in debug mode does not get the key, whatever its manifest says")
        func debugPeer() throws {
            try Self.withTwo(Self.role, Self.role) { scene in
                for register in 0...2 {
                    let answer = try scene.askLying(try scene.update([register: Self.nothing]))
                    try expectRefusal(answer, 422, "debug_enclave", field: "attestation_doc.pcrs")
                }
            }
        }

        @Test("an enclave in debug mode does not start", arguments: 0...2)
        func debugMode(register: Int) throws {
            try Workplace.with { workplace in
                let settings = [
                    "REHEARSAL_ROOT_FILE": workplace.directory.file("root.pem"),
                    "REHEARSAL_PCR\(register)": Self.nothing,
                ]
                let enclave = try workplace.spawnEnclave(settings, executable: .rehearsalEnclave)
                #expect(try enclave.waitForEnd() == .exited(71))
                #expect(enclave.log.contains("debug mode"))
            }
        }

        @Test("an enclave with production's rules refuses DEV_ATTESTATION_ROOT_FILE")
        func otherRoot() throws {
            try Workplace.with { workplace in
                let settings = [
                    "REHEARSAL_ROOT_FILE": workplace.directory.file("root.pem"),
                    "DEV_ATTESTATION_ROOT_FILE": workplace.directory.file("other.pem"),
                ]
                let enclave = try workplace.spawnEnclave(settings, executable: .rehearsalEnclave)
                #expect(try enclave.waitForEnd() == .exited(71))
                #expect(enclave.log.contains("DEV_ATTESTATION_ROOT_FILE"))
            }
        }
    }
}
