// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Attestation
package import Quorum
import QuotedText
package import Session
import SwiftASN1
import TextFormats
import X509

/// A server, known by the root certificate of its identity.
package struct Machine: Equatable, Sendable {
    /// DER.
    package let certificate: [UInt8]
    /// The certificate's common name. Anyone can choose it; only the words identify a machine.
    package let name: String
    package let root: RootFingerprint

    /// nil for AWS's root, the development root, and a certificate without a usable name.
    package init?(certificate: [UInt8]) {
        guard KnownRoot(certificate) == nil, let parsed = try? Certificate(derEncoded: certificate),
            let attribute = parsed.subject.joined().first(where: { $0.type == .RDNAttributeType.commonName }),
            let name = String(attribute.value), KeyName(name) != nil
        else { return nil }
        self.certificate = certificate
        self.name = name
        root = RootFingerprint(ofCertificate: certificate)
    }

    /// Reads a file `NAME.machine`.
    package static func read(_ path: String, in session: any ToolSession) throws(CommandFailure) -> Machine {
        let bytes = try MemberFiles.read(path, "machine", in: session)
        // An identity ends with its certificate, so it would pass.
        guard !bytes.starts(with: "renclave-identity ".utf8) else {
            throw .failed(
                """
                \(path.quoted) is a machine's secret identity, not its certificate. Anyone who has this file can \
                get the quorum key.
                """,
                hint:
                    """
                    Use NAME.machine instead. If the identity has been copied off its machine, create a new one \
                    with renclave server init.
                    """)
        }
        guard let certificate = try? RootCertificateFile.parse(bytes), let machine = Machine(certificate: certificate)
        else {
            throw .failed(
                "\(path.quoted) is not a machine certificate.",
                hint: "Use the NAME.machine file created by renclave server init.")
        }
        return machine
    }

    /// The words that `renclave server init` showed.
    package func words() throws(CommandFailure) -> SpokenWords { try SpokenWords(certificate) }

    /// Shows the words, so that a replaced file is noticed.
    package func remarkWords(on output: any Reporter) throws(CommandFailure) {
        output.remark("The machine \(name.quoted) has the words: \(try words().text)")
        output.remark("Compare them with what renclave server init showed on that machine. Stop if they differ.")
    }
}

extension [Machine] {
    /// The names in quotes, with commas between them.
    package var names: String { map(\.name.quoted).joined(separator: ", ") }

    /// Those that are not among the others.
    package func except(_ others: [Machine]) -> [Machine] { filter { !others.contains($0) } }
}

extension NitroConfig {
    /// Empty unless PCR3 names a server, and every root is a machine.
    package var machines: [Machine] {
        guard serverLevel != nil else { return [] }
        let machines = roots.compactMap { Machine(certificate: $0) }
        return machines.count == roots.count ? machines : []
    }
}

extension CheckedManifest {
    /// The servers that may have the key; empty on the other levels.
    package var machines: [Machine] { manifest.enclave.machines }
}
