// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Attestation
package import GatewayAccess
package import Protocol
import Quorum
package import Session
import TextFormats

/// The evidence that an enclave made a genesis. The genesis alone is no evidence: no signature in it covers the
/// recovery key, and the maker of the quorum key can sign everything else.
package enum GenesisEvidence: Sendable {
    case nothing
    /// A verified document, and which measurements of its enclave were compared with a policy.
    case document(VerifiedAttestation, comparing: Set<Register>)

    /// Measurements of the program, and of the role of the machine that runs it.
    package enum Register: Sendable {
        /// PCR0, PCR1 and PCR2.
        case build
        /// PCR3.
        case role
    }

    /// Verifies the document of a genesis.
    ///
    /// - Parameters:
    ///   - vouching: nil if no verification was requested.
    ///   - request: the member's own copy; nil if there is none.
    ///   - isKept: whether this is a stored genesis.
    package static func of(
        _ genesis: GenesisRecord,
        by vouching: EnclaveVouching?,
        asked request: GenesisBootRequest?,
        isKept: Bool = true
    ) async throws(CommandFailure) -> GenesisEvidence {
        guard let vouching else { return .nothing }
        let attestation = try await vouching.verify(genesis, nonce: request?.nonce, isKept: isKept)
        let accepted = vouching.policy.measurements
        var compared: Set<Register> = []
        if !accepted.isEmpty { compared.insert(.build) }
        if !accepted.isEmpty, accepted.allSatisfy({ $0.pcr3 != nil }) { compared.insert(.role) }
        return .document(attestation, comparing: compared)
    }

    /// Whether these measurements were compared with a policy.
    func compares(_ register: Register) -> Bool {
        guard case .document(_, let compared) = self else { return false }
        return compared.contains(register)
    }

    /// Whether the root was compared.
    var comparesRoot: Bool {
        guard case .document = self else { return false }
        return true
    }

    /// The text for a genesis that names no recovery key.
    package var noRecoveryKey: String {
        switch self {
        case .nothing: "none listed (not attested)"
        case .document: compares(.build) ? "none" : "none listed (attested by an unverified program)"
        }
    }
}

extension Reporter {
    /// Says whether a genesis is attested, and what was not checked.
    ///
    /// - Parameter comparingPCRs: whether PCR0 to PCR2 were compared separately.
    package func remark(_ evidence: GenesisEvidence, comparingPCRs: Bool = false) {
        guard case .document(let attestation, _) = evidence else {
            return remark(
                "Warning: No verified attestation document shows that an enclave created this genesis. The "
                    + "gateway could have generated the key itself, or could be hiding a recovery key. Add --root or "
                    + "--policy to verify the document.")
        }
        remark(
            "Attested: an enclave created this exact genesis on \(attestation.moment.text), verified against "
                + "\(attestation.authority).")
        if !evidence.compares(.build), !comparingPCRs {
            remark(
                "Warning: The program running in that enclave wasn't verified, and any program can attest any "
                    + "genesis. Add --policy with the measurements of the build that the members agreed on.")
        }
    }

    /// Says what was not compared, because the request does not contain it.
    ///
    /// - Parameters:
    ///   - comparingPivot: whether the pivot's hash was compared separately.
    ///   - comparingPCRs: the same for PCR0 to PCR2.
    package func remarkGaps(
        after request: GenesisBootRequest,
        _ evidence: GenesisEvidence,
        comparingPivot: Bool = false,
        comparingPCRs: Bool = false
    ) {
        let isPivotOpen = !request.namesPivot && !comparingPivot
        let pivot = isPivotOpen ? "the pivot's hash, which is not in the request" : nil
        let measured = Self.measuredGaps(evidence, comparingPCRs: comparingPCRs).joined(separator: " and ")
        let gaps = [pivot, measured.isEmpty ? nil : measured].compactMap { $0 }
        if !gaps.isEmpty { remark("Not compared: \(gaps.joined(separator: "; ")).") }
    }

    /// Which measurements were not compared with a member's choice, in words.
    package static func measuredGaps(_ evidence: GenesisEvidence, comparingPCRs: Bool) -> [String] {
        var gaps: [String] = []
        if !evidence.compares(.build), !comparingPCRs {
            gaps.append("PCR0 to PCR3")
        } else if !evidence.compares(.role) {
            gaps.append("PCR3")
        }
        if !evidence.comparesRoot { gaps.append("the root") }
        return gaps
    }
}

extension EnclaveVouching {
    /// Verifies that an enclave made exactly this genesis.
    ///
    /// - Parameters:
    ///   - nonce: from the member's own copy of the request; nil if it has none.
    ///   - isKept: as in ``verify(_:nonce:isKept:)``.
    package func verify(
        _ genesis: GenesisRecord,
        nonce: [UInt8]?,
        isKept: Bool
    ) async throws(CommandFailure) -> VerifiedAttestation {
        guard let document = genesis.attestationDocument, let manifest = genesis.manifest else {
            throw .failed(
                "The genesis has no attestation document to verify.",
                hint: "Use the gateway's complete genesis response, which includes the document in attestation_doc.")
        }
        let verified = try await verify(document, nonce: nonce, isKept: isKept)
        guard verified.document.userData == genesis.outputHash else {
            throw .failed(
                "The attestation document belongs to a different genesis: its user data is not the hash of this "
                    + "one.",
                hint: """
                    Don't use this genesis. Get an unmodified copy of the gateway's response to the genesis \
                    request.
                    """)
        }
        try KeyClaim.checkMeasurements(of: verified.document, manifest.manifest.enclave)
        try checkPlace(verified, under: manifest.manifest.enclave)
        return verified
    }
}
