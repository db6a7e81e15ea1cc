// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract
import Intent
import Primitives
package import Protocol
import TextFormats

/// A credential of WebAuthn with ES256, and the one page on which it counts.
package struct Passkey: Equatable, Sendable {
    private static let userIsPresent: UInt8 = 0b001
    private static let userIsVerified: UInt8 = 0b100
    /// The hash of the RP ID, the flags, and a counter that an enclave cannot keep.
    private static let leastAuthenticatorBytes = 37

    /// Such as `https://console.example.com`.
    package let origin: String
    /// In base64url. Only the page uses it.
    package let identifier: String
    /// On P-256, uncompressed.
    package let point: [UInt8]
    /// The RP ID.
    private let host: String

    package init(_ node: JSONNode) throws {
        let object = try node.object(["origin", "id", "public_key"])
        let (page, name, key) = try (object.required("origin"), object.required("id"), object.required("public_key"))
        origin = try page.string()
        identifier = try name.string()
        guard let host = Self.host(of: origin) else {
            throw page.refusal(
                .badRules, "must be https://NAME or http://localhost, in lowercase, with an optional port",
                hint: "copy the entry that the console shows")
        }
        guard (1...1364).contains(identifier.utf8.count), identifier.utf8.isAlphanumeric(or: "-_") else {
            throw name.refusal(.badRules, "must be base64url")
        }
        guard let point = P256.uncompressed(try key.hex()) else {
            throw key.refusal(.badRules, "is not a P-256 public key")
        }
        self.host = host
        self.point = point
    }

    /// nil unless a browser can state this origin, and makes passkeys there.
    private static func host(of origin: String) -> String? {
        let isSecure = origin.hasPrefix("https://")
        guard isSecure || origin.hasPrefix("http://"), origin == origin.lowercased() else { return nil }
        let parts = origin.dropFirst(isSecure ? 8 : 7).split(separator: ":", omittingEmptySubsequences: false)
        guard parts.count <= 2, let host = parts.first, (1...253).contains(host.utf8.count),
            host.utf8.isAlphanumeric(or: ".-"), isSecure || host == "localhost"
        else { return nil }
        guard parts.count == 2 else { return String(host) }
        // Browsers leave out the usual port.
        guard let port = UInt16(parts[1]), "\(port)" == parts[1], port != (isSecure ? 443 : 80) else { return nil }
        return String(host)
    }

    /// Why an assertion does not sign a message, as the end of a sentence; nil if it does (WebAuthn, section 7.2).
    ///
    /// - Throws: a failure of the machine.
    package func objection(
        to assertion: ApproverSignature.Assertion, signature: [UInt8], of message: [UInt8]
    ) throws -> String? {
        if let objection = objection(toClientData: assertion.clientData, of: message) { return objection }
        let data = assertion.authenticatorData
        guard data.count >= Self.leastAuthenticatorBytes, data.starts(with: SHA256.digest(Array(host.utf8))) else {
            return "was created for a site other than \(host)"
        }
        let flags = data[SHA256.byteCount]
        guard flags & Self.userIsPresent != 0, flags & Self.userIsVerified != 0 else {
            return "was created without user verification, such as a PIN or a fingerprint"
        }
        let digest = SHA256.digest(data + SHA256.digest(assertion.clientData))
        guard let numbers = Self.numbers(inDER: signature),
            try P256.verify(numbers, digest: digest, point: point) == .valid
        else { return "wasn't created with this person's passkey" }
        return nil
    }

    private func objection(toClientData bytes: [UInt8], of message: [UInt8]) -> String? {
        let names = ["type", "challenge", "origin", "crossOrigin", "topOrigin"]
        guard let data = try? JSONNode(parsing: bytes).object(names, others: { _ in }) else {
            return "has client data that is not a JSON object"
        }
        func has(_ name: String, _ expected: String) -> Bool { (try? data[name]?.utf8()) == Array(expected.utf8) }
        guard has("type", "webauthn.get") else { return "is not of the type webauthn.get" }
        guard has("challenge", Base64.encodeForURL(SHA256.digest(message))) else {
            return "was created for a different message"
        }
        guard has("origin", origin) else { return "was created on a page other than \(origin)" }
        let isCrossOrigin = data["crossOrigin"].map { (try? $0.truth()) != false } ?? false
        guard !isCrossOrigin, data["topOrigin"] == nil else {
            return "was created inside a frame embedded in another page"
        }
        return nil
    }

    /// r ‖ s, from a sequence of two integers.
    private static func numbers(inDER bytes: [UInt8]) -> [UInt8]? {
        guard bytes.count >= 2, bytes[0] == 0x30, bytes[1] == bytes.count - 2 else { return nil }
        var (rest, numbers) = (bytes.dropFirst(2), [UInt8]())
        for _ in 1...2 {
            guard rest.popFirst() == 0x02, let length = rest.popFirst().map(Int.init), length <= rest.count else {
                return nil
            }
            let digits = rest.prefix(length).drop { $0 == 0 }
            guard digits.count <= P256.scalarBytes else { return nil }
            numbers += [UInt8](repeating: 0, count: P256.scalarBytes - digits.count) + digits
            rest = rest.dropFirst(length)
        }
        return rest.isEmpty ? numbers : nil
    }
}
