// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Attestation
import Primitives
import QuotedText
package import Session
import TextFormats

/// Which attestation documents a user accepts.
package protocol AttestationChoices: Sendable {
    /// Files with root certificates.
    var root: [String] { get }
    /// A policy file.
    var policy: String? { get }
}

extension AttestationChoices {
    /// Whether any of the options is used.
    package var isGiven: Bool { !root.isEmpty || policy != nil }

    /// The policy of the file. --root replaces its roots; without any, AWS's root is trusted.
    package func read(in session: any ToolSession) throws(CommandFailure) -> AttestationPolicy {
        var accepted = AttestationPolicy()
        if let policy { accepted = try AttestationPolicy(named: policy, in: session) }
        if !root.isEmpty {
            accepted.roots = try root.map { (name) throws(CommandFailure) in try rootCertificate(name, in: session) }
        }
        return accepted
    }

    /// The same policy as a verifier of enclaves; nil if none of the options is used.
    package func vouching(in session: any ToolSession) throws(CommandFailure) -> EnclaveVouching? {
        guard isGiven else { return nil }
        let vouching = EnclaveVouching(policy: try read(in: session), clock: session.clock)
        try vouching.requireKnownProgram()
        return vouching
    }

    private func rootCertificate(_ name: String, in session: any ToolSession) throws(CommandFailure) -> RootFingerprint
    {
        let bytes = try MemberFiles.read(name, "root certificate", in: session)
        do {
            return RootFingerprint(ofCertificate: try RootCertificateFile.parse(bytes))
        } catch {
            throw .failed("The root certificate \(name.quoted) cannot be used: \(error.words).")
        }
    }
}

extension AttestationPolicy {
    /// Reads a policy file.
    package init(named name: String, in session: any ToolSession) throws(CommandFailure) {
        let bytes = try MemberFiles.read(name, "policy", in: session)
        do {
            try self.init(file: bytes)
        } catch {
            throw .failed("The policy \(name.quoted) cannot be used: \(error.words).")
        }
    }
}

/// Nonces that prove that a document was made after the request.
package enum AttestationNonce {
    /// 32 random bytes.
    package static func fresh() throws(CommandFailure) -> [UInt8] {
        do {
            return try EntropySource().bytes(32)
        } catch {
            throw .failed("Couldn't get random numbers from the operating system.")
        }
    }

    /// The nonce of an option: at most 512 bytes in hexadecimal; nil for anything else.
    package static func read(_ text: String) -> [UInt8]? {
        Hex.decode(text).flatMap { (1...512).contains($0.count) ? $0 : nil }
    }
}
