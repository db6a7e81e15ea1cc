// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// A refusal that crosses the socket: one of a fixed set of codes, with helpful facts and nothing derived from a
/// secret.
package struct EnclaveError: Error, Codable, Equatable, Sendable {
    /// Why the enclave refused, as a number on the socket. `Contract` maps each one to a reason of the REST API.
    package enum Code: UInt8, Codable, CaseIterable, Sendable {
        /// This enclave does not know the operation's tag.
        case unknownOperation = 1
        /// The message could not be read.
        case malformedMessage = 2
        /// The current state does not permit the operation.
        case wrongState = 3
        /// A field's value, length or encoding is not allowed.
        case outOfRange = 4
        /// The operation does not fit in the enclave's locked buffer.
        case tooLarge = 5
        /// Too many requests are waiting.
        case busy = 6
        /// The random source failed its test; the next draw is tested again.
        case entropyFailed = 7
        /// No locked memory is free.
        case outOfSecureMemory = 8
        /// The deadline passed, or the caller left, before the work began.
        case deadlineExceeded = 9
        /// An internal check of the enclave failed.
        case internalFailure = 10
        /// A public key is not two different points on the curve.
        case badPublicKey = 11
        /// A member is in a set twice.
        case duplicateMember = 12
        /// The shares are for another namespace or nonce.
        case namespaceMismatch = 13
        /// The manifest cannot be read or contradicts itself.
        case badManifest = 14
        /// The manifest is for another executable.
        case pivotMismatch = 15
        /// The manifest is for other measurements or another root.
        case measurementMismatch = 16
        /// Too few members of the manifest set approved the manifest.
        case notEnoughApprovals = 17
        /// The share commitments are invalid, or required and missing.
        case badCommitments = 18
        /// Shares are accepted only after the manifest set has approved.
        case manifestNotApproved = 19
        /// The enclave holds another manifest, which cannot be replaced while it holds shares.
        case sharesHeld = 20
        /// The enclave holds another manifest, which cannot be replaced; restart the enclave.
        case manifestFixed = 21
        /// The enclave holds no manifest.
        case noManifest = 22
        /// There is no genesis answer to repeat.
        case noGenesis = 23
        /// Derived seeds are only given out encrypted.
        case sealedSeedRequired = 24
        /// The manifest is not the one that the enclave holds or that the document names.
        case manifestMismatch = 25
        /// The manifest's nonce is not higher than that of the enclave's manifest.
        case lowerNonce = 26
        /// The manifest is for another quorum key.
        case otherQuorumKey = 27
        /// The manifest is for a namespace with another name.
        case otherNamespace = 28
        /// The manifest set has other members or another threshold.
        case otherManifestSet = 29
        /// The share set has other members or another threshold.
        case shareSetChanged = 30
        /// The attestation document is malformed, or its signature is wrong.
        case badAttestation = 31
        /// The document's certificates do not lead to a trusted root.
        case untrustedAttestation = 32
        /// A certificate has expired or is not valid yet.
        case expiredAttestation = 33
        /// The document is too old or dated in the future, and no challenge proves that it is fresh.
        case staleAttestation = 34
        /// The nonce is not an open challenge of this enclave, or it is missing and required.
        case badNonce = 35
        /// The document does not bind a setup key to a manifest.
        case notASetupDocument = 36
        /// The document comes from an enclave in debug mode, whose memory can be read.
        case debugEnclave = 37
        /// The signature over the forwarded key is not by the quorum key.
        case badSignature = 38
        /// The forwarded key cannot be decrypted or is invalid.
        case badCiphertext = 39
        /// The forwarded key is not the key in the manifest.
        case keyMismatch = 40
        /// The client's JSON, which only the enclave reads, is invalid.
        case badBody = 41
        /// An approval of an operation is by someone who is not in the manifest set.
        case unknownApprover = 42
        /// The signature of an approval does not match the operation.
        case badApproval = 43
        /// The time until which approvals are valid is over, or too far ahead.
        case badApprovalTime = 44
        /// The manifest does not list the machine.
        case unlistedMachine = 45
        /// A later manifest has removed this machine.
        case removedMachine = 46
        /// The manifest or the document is of another level.
        case otherLevel = 47
        /// The receiver of the key has the giver's identity.
        case ownMachine = 48
        /// The server stores the state of another quorum key.
        case stateOfOtherKey = 49
        /// The server cannot write its state.
        case stateUnwritable = 50
    }

    package let code: Code
    /// The field at fault, by its name in the REST API.
    package let field: String?
    /// The state that refused, for ``Code/wrongState``, ``Code/sharesHeld`` and ``Code/manifestFixed``.
    package let state: Phase?
    /// The states that permit the operation, for ``Code/wrongState``.
    package let allowedStates: [Phase]
    /// Set if the audit log has an entry for this refusal, which must reach the disk before the answer leaves.
    package var entered: Decision?

    package init(_ code: Code, field: StaticString? = nil) {
        self.code = code
        self.field = field.map { "\($0)" }
        self.state = nil
        self.allowedStates = []
    }

    /// A refusal because of what the enclave holds, although its state permits the operation.
    package init(_ code: Code, state: Phase) {
        self.code = code
        self.field = nil
        self.state = state
        self.allowedStates = []
    }

    /// A refusal of a field inside another, such as `share_commitments.signature`.
    package init(_ code: Code, inside parent: StaticString, path: String) {
        self.code = code
        self.field = path.isEmpty ? "\(parent)" : "\(parent).\(path)"
        self.state = nil
        self.allowedStates = []
    }

    /// A refusal of one element of a list, such as `share_members[3].pub_key`.
    package init(_ code: Code, field list: StaticString, index: Int, _ member: StaticString) {
        self.code = code
        self.field = "\(list)[\(index)].\(member)"
        self.state = nil
        self.allowedStates = []
    }

    /// A refusal because of the enclave's state.
    package init(wrongState state: Phase, allowed: [Phase]) {
        self.code = .wrongState
        self.field = nil
        self.state = state
        self.allowedStates = allowed
    }
}
