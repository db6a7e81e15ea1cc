// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Protocol
import Synchronization
import Testing

@testable import HostGateway

private typealias Samples = FleetSamples

@Suite("the expected key of a joining instance", .endsIfItHangs)
struct ExpectedKeyTests {
    private static let expected = Samples.fingerprint
    private static let other = [UInt8](repeating: 0xEE, count: 32)

    @Test("the expected key is accepted", arguments: [EnclaveInfo.Mode.development, .production])
    func expected(mode: EnclaveInfo.Mode) async throws {
        let enclave = ModelEnclave { $0.mode = mode }
        try await TestFleet.with([{ Samples.ready($0) }], enclave: enclave, expectedKey: Self.expected) { fleet, _ in
            try await fleet.until("the enclave is ready") { fleet.attempts(.joined) == 1 }
        }
    }

    @Test("a peer that reports another key is skipped, and not asked for its manifest")
    func saidOther() async throws {
        try await TestFleet.with([{ Samples.ready($0) }], expectedKey: Self.other) { fleet, peers in
            try await fleet.until("several rounds are over") { fleet.attempts(.otherKey) >= 2 }
            #expect(fleet.attempts(.noReadyPeer) == 0)
            #expect(Set(peers[0].calls) == [Samples.information])
            #expect(fleet.enclave.operations.isEmpty)
        }
    }

    @Test("if a peer lies about its key, the enclave notices, and the next peer is asked")
    func lied() async throws {
        let enclave = ModelEnclave { $0.fingerprint = 0xEE }
        let honest: @Sendable (StubPeer.Request) -> StubPeer.Response = { request in
            enclave.state.withLock { $0.fingerprint = 0xEF }
            return Samples.ready(request)
        }
        try await TestFleet.with(
            [{ Samples.ready($0) }, honest], enclave: enclave, expectedKey: Self.expected
        ) { fleet, peers in
            try await fleet.until("the enclave is ready") { fleet.attempts(.joined) == 1 }
            #expect(peers[0].calls == Samples.calls.dropLast())
            #expect(peers[1].calls == Samples.calls)
            #expect(fleet.attempts(.otherKey) == 1)
            #expect(
                enclave.operations == ["shareManifest", "shareManifest", "generateAttestation", "injectKey"])
        }
    }

    @Test("another key than the expected one is never injected, however often it is offered")
    func neverInjected() async throws {
        let enclave = ModelEnclave { $0.fingerprint = 0xEE }
        try await TestFleet.with([{ Samples.ready($0) }], enclave: enclave, expectedKey: Self.expected) {
            fleet, peers in
            try await fleet.until("the key was offered several times") { fleet.attempts(.otherKey) >= 3 }
            #expect(Set(enclave.operations) == ["shareManifest"])
            #expect(!peers[0].calls.contains(Samples.exportCall))
            let warnings = fleet.lines.all.filter { $0.hasPrefix("warning ") }
            #expect(warnings.count == 1)
            #expect(warnings.first?.contains("its quorum key does not match EXPECTED_QUORUM_KEY") == true)
        }
    }

    @Test("if the shared manifest is replaced meanwhile, the peer is not asked for its key")
    func replacedMeanwhile() async throws {
        let enclave = ModelEnclave { $0.heldManifest = 3 }
        try await TestFleet.with([{ Samples.ready($0) }], enclave: enclave, expectedKey: Self.expected) {
            fleet, peers in
            try await fleet.until("the round is over") { fleet.attempts(.enclaveRefused) >= 1 }
            #expect(!peers[0].calls.contains(Samples.exportCall))
            enclave.state.withLock { $0.heldManifest = 4 }
            try await fleet.until("the enclave is ready") { fleet.attempts(.joined) == 1 }
        }
    }

    @Test("in production, an instance without an expected key does not join, and logs this once")
    func production() async throws {
        let enclave = ModelEnclave { $0.mode = .production }
        try await TestFleet.with([{ Samples.ready($0) }], enclave: enclave) { fleet, peers in
            try await fleet.until("the enclave was checked several times") { fleet.waits.all.count >= 5 }
            #expect(peers[0].calls.isEmpty)
            #expect(enclave.operations.isEmpty)
            #expect(
                fleet.status.report
                    == .init(
                        state: .refused,
                        reason: "EXPECTED_QUORUM_KEY is required when PEERS is set in production"))
            #expect(fleet.lines.all.count == 1)
            #expect(fleet.lines.all[0].hasPrefix("error this instance cannot join the fleet"))
            // A key that was loaded in another way also counts.
            enclave.state.withLock { $0.phase = .applicationReady }
            try await fleet.until("the loaded key was noticed") { fleet.status.report.state == .idle }
        }
    }
}
