// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import FuzzKit
import Protocol
import TextFormats

@testable import Contract
@testable import GatewayAPI
@testable import HostGateway

/// Reads the bodies of the quorum's calls, and the answers of a fleet's peers: each is an operation that the enclave
/// reads as it was sent, or refused.
///
/// Input: which of them (modulo 8), then the body.
@c(LLVMFuzzerTestOneInput)
package func fuzz(_ start: UnsafePointer<UInt8>?, _ count: Int) -> CInt {
    var input = unsafe FuzzInput(start, count)
    let choice = input.byte() % 8
    let body = Array(input.rest)
    do throws(RequestError) {
        switch choice {
        case 0: checkGenesis(try GenesisBody(body))
        case 1: checkShares(try SharesBody(body))
        case 2: checkBoot(try BootStandardRequest(body))
        case 3: checkShareManifest(try ShareManifestRequest(body), body)
        case 4: checkAttestation(try AttestationRequest(body), body)
        case 5: checkExport(try ExportKeyRequest(body))
        case 6: checkInjection(try InjectKeyRequest(body))
        default: checkPeerAnswers(body)
        }
    } catch {
        checkError(error)
    }
    return 0
}

/// What the gateway makes of a body must be what the enclave reads in the frame.
func checkFrame<Request: Equatable, Result>(_ operation: EnclaveOperation<Request, Result>, _ request: Request) {
    precondition(received(operation, request) == request, "the enclave reads another request")
}

/// What the enclave reads in the frame of a request.
private func received<Request, Result>(
    _ operation: EnclaveOperation<Request, Result>, _ request: Request, secretCount: Int = 0
) -> Request {
    let head = RequestHead(identifier: 1, deadlineMilliseconds: 1, requestIdentifier: "fuzz")
    let sent = Message.request(head, Payload(operation, request: request))
    guard let plain = try? sent.encoded(secretCount: secretCount),
        case .request(let decodedHead, let payload) = try? Message(plain: plain, secretCount: secretCount),
        let decoded = try? payload.request(of: operation)
    else { preconditionFailure("a request cannot be encoded and decoded") }
    precondition(decodedHead == head, "the enclave reads another head")
    return decoded
}

// MARK: Genesis

/// What was asked for can be said in either form.
private func checkGenesis(_ body: GenesisBody) {
    let genesis = body.request
    checkFrame(.genesisBoot, genesis)
    precondition((1...255).contains(genesis.manifestMembers.count), "members without a number")
    precondition((2...255).contains(genesis.shareMembers.count), "members without an x")
    precondition((1...genesis.manifestMembers.count).contains(Int(genesis.manifestThreshold)), "a useless threshold")
    precondition((2...genesis.shareMembers.count).contains(Int(genesis.shareThreshold)), "a useless threshold")
    precondition((try? GenesisBody(genesis.json))?.request == genesis, "the flat form asks for another genesis")
    // The envelope has zeros for a hash that is absent.
    guard genesis.pivotHash != nil else { return }
    let envelope = genesis.envelope(milliseconds: 0, organization: "fuzz")
    precondition((try? GenesisBody(envelope))?.request == genesis, "the envelope asks for another genesis")
}

// MARK: Shares

/// Each plain share is announced with its length, in the order in which they are sent.
private func checkShares(_ body: SharesBody) {
    let counts = body.secrets.map(\.count)
    let announced = body.request.shares.compactMap { $0.plain?.count }
    precondition(announced == counts, "other secrets are announced than are sent")
    precondition(counts.allSatisfy([33, 130].contains), "a share of a length that is not taken")
    let request = received(.injectShares, body.request, secretCount: counts.reduce(0, +))
    precondition(request.namespaceName == body.request.namespaceName, "another namespace is named")
    precondition(request.namespaceNonce == body.request.namespaceNonce, "another manifest is meant")
    precondition(request.shares.count == body.request.shares.count, "the enclave reads other shares")
    var offset = 0
    for (share, sent) in zip(request.shares, body.request.shares) {
        precondition(share.memberAlias == sent.memberAlias, "a share of somebody else")
        precondition(share.sealed == sent.sealed && share.approval == sent.approval, "another share is read")
        precondition((share.plain == nil) != (share.sealed == nil), "a share in both forms or in none")
        precondition(share.plain?.range.lowerBound ?? offset == offset, "a share in another place")
        offset += share.plain?.count ?? 0
    }
}

// MARK: Boot

/// The manifest is passed on as it was sent, and is an object.
private func checkBoot(_ request: BootStandardRequest) {
    checkFrame(.bootStandard, request)
    checkEnvelope(request.manifestEnvelope)
}

/// What is passed on unread is an object all the same.
func checkEnvelope(_ envelope: [UInt8]) {
    precondition(envelope.first == UInt8(ascii: "{") && envelope.last == UInt8(ascii: "}"), "no object is passed on")
    do throws(RequestError) {
        _ = try JSONBody(envelope, .none)
    } catch {
        precondition(error.reason == .unknownField, "an object that was accepted is refused")
    }
}

// MARK: Errors

/// Errors are short and in visible ASCII, whatever the body was.
private func checkError(_ error: RequestError) {
    let reasons: [Reason] = [
        .invalidJSON, .duplicateKey, .missingField, .unknownField, .wrongType, .outOfRange, .badEncoding,
    ]
    precondition(reasons.contains(error.reason), "a reason that is none for a body")
    FuzzKit.checkError(error.field, error.message, error.hint)
}
