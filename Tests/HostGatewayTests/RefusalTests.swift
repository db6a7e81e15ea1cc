// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import HTTPTypes
import NIOCore
import Protocol
import Testing

@testable import Contract
@testable import GatewayAPI
@testable import HostGateway

@Suite("refusals")
struct RefusalTests {
    private func expectInContract(_ refusal: Refusal) {
        let reason = Reason(rawValue: refusal.reason)
        #expect(reason?.meanings.contains { $0.status == refusal.status.code } == true, "\(refusal.reason)")
        // Errors that ask the client to try again say when.
        let passing = ["busy", "out_of_secure_memory", "rate_limited", "floor_unknown"]
        #expect((refusal.retryAfter != nil) == passing.contains(refusal.reason))
    }

    @Test(
        "each reason of the enclave has its HTTP status and name",
        arguments: [
            (.unknownOperation, 500, "internal"), (.malformedMessage, 500, "internal"),
            (.wrongState, 409, "wrong_state"), (.outOfRange, 400, "out_of_range"),
            (.tooLarge, 413, "body_too_large"), (.busy, 503, "busy"), (.entropyFailed, 503, "entropy_failed"),
            (.outOfSecureMemory, 503, "out_of_secure_memory"), (.deadlineExceeded, 504, "enclave_timeout"),
            (.internalFailure, 500, "internal"), (.badPublicKey, 400, "bad_public_key"),
            (.duplicateMember, 400, "duplicate_member"), (.namespaceMismatch, 422, "namespace_mismatch"),
            (.badManifest, 422, "bad_manifest"), (.pivotMismatch, 422, "pivot_mismatch"),
            (.measurementMismatch, 422, "measurement_mismatch"),
            (.notEnoughApprovals, 422, "not_enough_approvals"), (.badCommitments, 422, "bad_commitments"),
            (.manifestNotApproved, 409, "manifest_not_approved"), (.sharesHeld, 409, "wrong_state"),
            (.manifestFixed, 409, "wrong_state"), (.noManifest, 404, "no_manifest"), (.noGenesis, 404, "no_genesis"),
            (.sealedSeedRequired, 422, "sealed_seed_required"),
            (.manifestMismatch, 422, "manifest_mismatch"), (.lowerNonce, 422, "lower_nonce"),
            (.otherQuorumKey, 422, "other_quorum_key"), (.otherNamespace, 422, "other_namespace"),
            (.otherManifestSet, 422, "other_manifest_set"), (.shareSetChanged, 422, "share_set_changed"),
            (.badAttestation, 422, "bad_attestation"), (.untrustedAttestation, 422, "untrusted_attestation"),
            (.expiredAttestation, 422, "expired_attestation"), (.staleAttestation, 422, "stale_attestation"),
            (.badNonce, 422, "bad_nonce"), (.notASetupDocument, 422, "not_a_setup_document"),
            (.debugEnclave, 422, "debug_enclave"), (.badSignature, 422, "bad_signature"),
            (.badCiphertext, 422, "bad_ciphertext"), (.keyMismatch, 422, "key_mismatch"),
            (.badBody, 400, "out_of_range"), (.unknownApprover, 422, "unknown_member"),
            (.badApproval, 422, "bad_approval"), (.badApprovalTime, 422, "bad_approval"),
        ] as [(EnclaveError.Code, Int, String)])
    func enclave(reason: EnclaveError.Code, status: Int, word: String) {
        let refusal = Refusal(EnclaveError(reason))
        #expect(refusal.status.code == status)
        #expect(refusal.reason == word)
        #expect(!refusal.closes)
        expectInContract(refusal)
    }

    @Test("every reason of the enclave and the gateway is in the contract")
    func all() {
        for reason in EnclaveError.Code.allCases { expectInContract(Refusal(EnclaveError(reason))) }
        for reason in Reason.allCases { expectInContract(Refusal(RequestError(reason, message: "x"))) }
    }

    @Test(
        "each failure of a call has its HTTP status and reason",
        arguments: [
            (.unavailable, 503, "enclave_unavailable"),
            (.timedOut, 504, "enclave_timeout"), (.busy, 503, "busy"), (.tooLarge, 413, "body_too_large"),
            (.wrongAnswer, 500, "internal"),
        ] as [(EnclaveCallError, Int, String)])
    func call(error: EnclaveCallError, status: Int, word: String) {
        let refusal = Refusal(error)
        #expect(refusal.status.code == status)
        #expect(refusal.reason == word)
        expectInContract(refusal)
    }

    @Test("a refusal because of the state names the allowed states")
    func wrongState() {
        let refusal = Refusal(EnclaveError(wrongState: .genesisBooted, allowed: [.applicationReady]))
        #expect(refusal.state == .genesisBooted)
        #expect(refusal.allowedStates == [.applicationReady])
        #expect(refusal.message.contains("GenesisBooted"))
    }

    @Test(
        "if the manifest cannot be replaced, the refusal names the state and what to do",
        arguments: [EnclaveError.Code.sharesHeld, .manifestFixed])
    func notReplaced(reason: EnclaveError.Code) {
        let refusal = Refusal(EnclaveError(reason))
        #expect(refusal.state == .waitingForQuorumShards)
        #expect(refusal.allowedStates == [.waitingForBootInstruction])
        #expect(refusal.hint?.contains("restart the enclave") == true)
    }

    @Test("if the manifest cannot be replaced, the refusal names the state that the enclave reports")
    func notReplacedWhileAwaitingAKey() {
        let refusal = Refusal(EnclaveError(.manifestFixed, state: .waitingForForwardedKey))
        #expect(refusal.reason == "wrong_state")
        #expect(refusal.state == .waitingForForwardedKey)
        #expect(refusal.allowedStates == [.waitingForBootInstruction])
    }

    @Test("every reason has its own message")
    func sentences() {
        let unspecific: Set<EnclaveError.Code> = [.unknownOperation, .malformedMessage, .internalFailure]
        let sentences = EnclaveError.Code.allCases.filter { !unspecific.contains($0) }.map {
            Refusal(EnclaveError($0)).message
        }
        #expect(Set(sentences).count == sentences.count)
        #expect(sentences.allSatisfy { $0.hasSuffix(".") && $0.count > 20 })
    }

    @Test(
        "if the client can solve a problem, a hint says how",
        arguments: [
            (.badNonce, "/enclave/export-challenge"), (.notASetupDocument, "/enclave/generate-attestation"),
            (.notASetupDocument, "/enclave/share-manifest"), (.staleAttestation, "from the waiting enclave"),
            (.expiredAttestation, "from the waiting enclave"), (.untrustedAttestation, "attestation_root"),
            (.manifestMismatch, "/enclave/manifest"), (.badCiphertext, "export it again"),
        ] as [(EnclaveError.Code, String)])
    func hints(reason: EnclaveError.Code, words: String) {
        #expect(Refusal(EnclaveError(reason)).hint?.contains(words) == true)
    }

    @Test("the message about held shares is true of the same manifest and of another")
    func sharesHeld() {
        #expect(
            Refusal(EnclaveError(.sharesHeld)).message
                == "The enclave has already received shares for its current manifest, "
                + "so it can't accept a manifest now.")
    }

    @Test("an error names the invalid field")
    func field() {
        for reason in [EnclaveError.Code.badPublicKey, .duplicateMember, .badManifest] {
            let refusal = Refusal(EnclaveError(reason, field: "share_members", index: 3, "pub_key"))
            #expect(refusal.field == "share_members[3].pub_key")
            #expect(refusal.message.hasPrefix("The field \"share_members[3].pub_key\" "))
        }
        #expect(Refusal(EnclaveError(.badManifest)).message == "The manifest is malformed or inconsistent.")
        #expect(Refusal(EnclaveError(.outOfRange, field: "a"), field: "p.a").field == "p.a")
        #expect(Refusal(EnclaveError(.outOfRange, field: "passphrase")).field == "passphrase")
        #expect(Refusal(RequestError.missingField("seed_phrase")).field == "seed_phrase")
    }

    @Test("only an error that leaves a request unread closes the connection", arguments: Reason.allCases)
    func closes(reason: Reason) {
        let refusal = Refusal(RequestError(reason, message: "x"))
        #expect(refusal.closes == (reason == .bodyTooLarge || reason == .requestTimeout))
    }

    @Test("an unexpected error does not show its text")
    func unforeseen() {
        struct Strange: Error, CustomStringConvertible {
            let description = "hunter2"
        }
        let refusal = Refusal(Strange() as any Error)
        #expect(refusal.status == .internalServerError)
        #expect(refusal.reason == "internal")
        let answer = refusal.answer(requestIdentifier: "r", asProblem: false)
        #expect(!String(buffer: answer.body).contains("hunter2"))
    }

    @Test("every type of error becomes the matching refusal")
    func anyError() {
        #expect(Refusal(EnclaveError(.busy) as any Error).reason == "busy")
        #expect(Refusal(EnclaveCallError.timedOut as any Error).reason == "enclave_timeout")
        #expect(Refusal(RequestError(.notFound, message: "x") as any Error).reason == "not_found")
        #expect(Refusal(Refusal(.conflict, "wrong_state", "x") as any Error).reason == "wrong_state")
    }

    @Test("the fields of an error have a fixed order")
    func body() {
        var refusal = Refusal(EnclaveError(wrongState: .genesisBooted, allowed: [.applicationReady]))
        refusal.field = "f"
        refusal.hint = "h"
        let answer = refusal.answer(requestIdentifier: "r-1", asProblem: false)
        #expect(answer.status == .conflict)
        #expect(answer.contentType == "application/json")
        #expect(
            String(buffer: answer.body)
                == #"{"error":"This call is not allowed while the enclave is in the state GenesisBooted.","#
                + #""code":409,"reason":"wrong_state","request_id":"r-1","field":"f","state":"GenesisBooted","#
                + #""allowed_states":["ApplicationReady"],"hint":"h"}"#
        )
    }

    @Test("the hash of the held manifest follows the state")
    func manifestHash() {
        var refusal = Refusal(.methodNotAllowed, "method_not_allowed", "m")
        refusal.state = .applicationReady
        refusal.manifestHash = [1, 2]
        let facts =
            #""reason":"method_not_allowed","request_id":"r","state":"ApplicationReady","manifest_hash":[1,2]}"#
        #expect(
            String(buffer: refusal.answer(requestIdentifier: "r", asProblem: false).body)
                == #"{"error":"m","code":405,\#(facts)"#)
        #expect(String(buffer: refusal.answer(requestIdentifier: "r", asProblem: true).body).hasSuffix(facts))
    }

    @Test("a problem also has the fields of RFC 9457")
    func problem() {
        let answer = Refusal(RequestError(.notFound, message: "There is no such path."))
            .answer(requestIdentifier: "r-1", asProblem: true)
        #expect(answer.contentType == "application/problem+json")
        #expect(
            String(buffer: answer.body)
                == #"{"type":"urn:renclave:problem:not_found","title":"Not Found","status":404,"#
                + #""detail":"There is no such path.","reason":"not_found","request_id":"r-1"}"#
        )
    }
}
