// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Prometheus
import Protocol
import Testing

@testable import Contract
@testable import HostGateway

@Suite("causes of a failed join")
struct JoinFailureTests {
    private static let causes: [(JoinFailure.Cause, JoinMetrics.Outcome)] = [
        (.unreachable, .peerLost), (.timedOut, .peerLost), (.badAnswer, .badAnswer),
        (.refused(status: 500, reason: nil), .peerRefused), (.ownInstance, .noReadyPeer), (.notReady, .noReadyPeer),
        (.otherKey, .otherKey), (.enclaveRefused(.badSignature), .enclaveRefused),
        (.manifestFixed, .enclaveRefused), (.interrupted, .interrupted), (.tls(.untrusted), .peerLost),
    ]

    @Test("each cause has its outcome in the metrics, and its own words")
    func counted() {
        for (cause, outcome) in Self.causes {
            #expect(JoinMetrics.Outcome(cause) == outcome)
            #expect(JoinFailure(step: .export, cause: cause).isOfThePeer == (cause != .interrupted))
        }
        #expect(Set(Self.causes.map { "\($0.0)" }).count == Self.causes.count)
        #expect(
            "\(JoinFailure.Cause.refused(status: 422, reason: "bad_nonce"))"
                == "it refused the request with status 422 bad_nonce")
        #expect("\(JoinFailure.Cause.refused(status: 404, reason: nil))" == "it refused the request with status 404")
        #expect(
            "\(JoinFailure.Cause.enclaveRefused(.sharesHeld))" == "this instance's enclave refused with wrong_state")
    }

    @Test("a refusal by this instance's enclave ends the round, unless another peer could succeed")
    func ownEnclave() {
        let passing: Set<EnclaveError.Code> = [
            .wrongState, .busy, .deadlineExceeded, .entropyFailed, .outOfSecureMemory, .internalFailure,
            .unknownOperation, .malformedMessage,
        ]
        for reason in EnclaveError.Code.allCases {
            let cause = JoinFailure.Cause(ofOwnEnclave: EnclaveError(reason))
            let expected: JoinFailure.Cause =
                switch reason {
                case .otherQuorumKey: .otherKey
                case .manifestFixed: .manifestFixed
                default: passing.contains(reason) ? .interrupted : .enclaveRefused(reason)
                }
            #expect(cause == expected)
        }
        #expect(JoinFailure.Cause(ofOwnEnclave: EnclaveCallError.tooLarge) == .enclaveRefused(.tooLarge))
        for error in [EnclaveCallError.unavailable, .timedOut, .busy, .wrongAnswer] {
            #expect(JoinFailure.Cause(ofOwnEnclave: error) == .interrupted)
        }
        #expect(JoinFailure.Cause(ofOwnEnclave: CancellationError()) == .interrupted)
    }

    @Test("the metrics show every outcome from the start")
    func metrics() {
        let registry = PrometheusRegistry()
        let metrics = JoinMetrics(registry: registry)
        metrics.attempted(.joined)
        metrics.attempted(.noReadyPeer)
        metrics.attempted(.noReadyPeer)
        let lines = registry.exposition().split(separator: "\n").map(String.init)
        #expect(lines.contains("# TYPE renclave_join_attempts_total counter"))
        #expect(lines.contains { $0.hasPrefix("# HELP renclave_join_attempts_total ") })
        #expect(lines.contains(#"renclave_join_attempts_total{outcome="joined"} 1"#))
        #expect(lines.contains(#"renclave_join_attempts_total{outcome="no_ready_peer"} 2"#))
        #expect(lines.contains(#"renclave_join_attempts_total{outcome="other_key"} 0"#))
        #expect(lines.count == 2 + JoinMetrics.Outcome.allCases.count)
    }
}
