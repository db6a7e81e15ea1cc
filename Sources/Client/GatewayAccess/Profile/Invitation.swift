// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import NIOSSL
package import Session
import TextFormats

/// How one person or program reaches one gateway. It is secret because of its token, and it gives no trust in any
/// enclave, machine or quorum file.
package struct Invitation: Equatable, Sendable {
    /// Where `server init` puts the invitation of the server's administrator.
    package static let installedFile = "/etc/renclave/invitation"
    private static let format = VersionedFormat(
        noun: "invitation", fields: ["name", "role", "url", "certificate", "token"])

    /// Whose token it is.
    package let name: String
    /// The token's role, to show. The gateway decides what the token may call.
    package let role: String
    package let address: GatewayAddress
    /// The certificates to trust at this address, in PEM; nil for the system's authorities.
    package let certificate: String?
    package let token: String

    /// - Throws: ``CommandFailure``, also if the token would cross a network unencrypted. It repeats no value.
    package init(
        name: String, role: String, address: GatewayAddress, certificate: String?, token: String
    ) throws(CommandFailure) {
        guard name.isPlainName, role.isPlainName else {
            throw .failed("The name and the role must have \(String.plainNameRule).")
        }
        guard address.isEncrypted || address.isLoopback else {
            throw .failed(
                "The address must begin with https://. Otherwise, others on the network could read the token.")
        }
        guard let token = SavedText.word(in: Array(token.utf8)) else {
            throw .failed("The token must contain only printable ASCII characters, with no spaces.")
        }
        self.name = name
        self.role = role
        self.address = address
        self.certificate = certificate
        self.token = token
        if let authorities, authorities.isEmpty { throw .failed("The certificate is damaged or isn't in PEM format.") }
    }

    var authorities: [NIOSSLCertificate]? {
        certificate.map { $0.isEmpty ? [] : (try? NIOSSLCertificate.fromPEMBytes(Array($0.utf8))) ?? [] }
    }

    /// Whether scheme, host, port and path are those of its gateway.
    package func isFor(_ other: GatewayAddress) -> Bool { address.isSamePlace(as: other) }
}

// MARK: As a file

extension Invitation {
    /// Reads a file, or standard input for `-`. Errors do not repeat the path, where a token may have been pasted.
    package static func read(_ path: String, in session: any ToolSession) throws(CommandFailure) -> Invitation {
        let bytes = try MemberFiles.read(path, "invitation", isNamed: false, in: session)
        do {
            return try Invitation(bytes)
        } catch {
            throw .failed(
                "The invitation cannot be used. \(error.sentence)",
                hint: "Use the complete NAME.invitation file from the gateway's administrator.")
        }
    }

    init(_ bytes: [UInt8]) throws(CommandFailure) {
        try self.init(json: VersionedFormat.json(in: bytes))
    }

    init(json: JSONValue) throws(CommandFailure) {
        try Self.format.check(json)
        guard let address = GatewayAddress(try json.requiredText("url")) else {
            throw .failed("The address \(GatewayAddress.rule).")
        }
        try self.init(
            name: json.requiredText("name"), role: json.requiredText("role"), address: address,
            certificate: json.optionalText("certificate"), token: json.requiredText("token"))
    }

    var json: JSONValue {
        .fields([
            Self.format.mark: .number(Self.format.version), "name": .string(name), "role": .string(role),
            "url": .string(address.text), "certificate": certificate.map { .string($0) }, "token": .string(token),
        ])
    }

    /// One line of JSON, for a file with the mode 0600.
    package var text: [UInt8] { json.compact() + [UInt8(ascii: "\n")] }
}
