// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
package import Intent
import Primitives
package import Protocol
import TextFormats

/// A program that the rules know by its key.
package struct KnownCaller: Equatable, Sendable {
    package let name: String
    /// On P-256, uncompressed.
    package var point: [UInt8] { key.point }
    package let callsPerMinute: Int?
    fileprivate let key: P256.VerifyingKey

    init(_ node: JSONNode) throws {
        let object = try node.object(["name", "public_key", "calls_per_minute"])
        let (written, key) = (try object.required("name"), try object.required("public_key"))
        name = try written.string()
        guard name.isPlainName else { throw written.refusal(.badRules, "must have \(String.plainNameRule)") }
        guard let point = P256.uncompressed(try key.hex()) else {
            throw key.refusal(
                .badRules, "is not a P-256 public key", hint: "run renclave caller create NAME to generate one")
        }
        self.key = try P256.VerifyingKey(point: point)
        callsPerMinute = try object["calls_per_minute"]?.number(in: 1...100_000_000)
    }

    /// For members.
    package var words: Statement {
        let limit = callsPerMinute.map { "\($0) calls per minute" } ?? "no rate limit"
        return ("Caller", "\(name), \(limit), key \(Hex.encode(P256.compressed(point)))")
    }
}

/// The `Authorization` of a caller.
package struct CallSignature: Sendable, CustomStringConvertible {
    let caller: String
    /// Milliseconds since 1970, UTC.
    let time: Int64
    let signature: [UInt8]

    package init(caller: String, time: Int64, signature: [UInt8]) {
        self.caller = caller
        self.time = time
        self.signature = signature
    }

    init?(_ header: String) {
        let parts = Array(header.utf8).split { $0 == UInt8(ascii: ",") || $0 == UInt8(ascii: " ") }
        func value(_ name: String) -> ArraySlice<UInt8> {
            parts.first { $0.starts(with: name.utf8) }?.dropFirst(name.utf8.count) ?? []
        }
        let digits = Array(value("signature="))
        guard parts.count == 4, let time = Int64(String(decoding: value("time="), as: UTF8.self)), time >= 0,
            let signature = Base64.decode(digits.span), signature.count == P256.signatureBytes
        else { return nil }
        self.init(caller: String(decoding: value("caller="), as: UTF8.self), time: time, signature: signature)
    }

    package var description: String {
        "Renclave caller=\(caller),time=\(time),signature=\(Base64.encodeForURL(signature))"
    }

    /// The SHA-256 of what a caller signs.
    package static func digest(quorumKey: [UInt8], target: String, time: Int64, bodyDigest: [UInt8]) -> [UInt8] {
        let parts: [[UInt8]] = [
            Array("renclave/call/v1\0".utf8), quorumKey, UInt16(clamping: target.utf8.count).littleEndianBytes,
            Array(target.utf8),
            time.littleEndianBytes, bodyDigest,
        ]
        return SHA256.digest(parts.reduce(into: []) { $0 += $1 })
    }
}

extension SigningRules {
    /// The caller that has signed this call just now.
    package func caller(
        of context: CallContext?, path: String, bodyDigest: [UInt8], at now: Int64
    ) throws -> KnownCaller {
        guard let context, let header = context.authorization else {
            throw RequestError(
                .callerRequired, message: "The rules require every call to be signed by a caller.",
                hint:
                    "send Authorization: Renclave caller=NAME,time=MILLISECONDS,signature=BASE64URL; with the "
                    + "renclave command, pass --caller"
            )
        }
        guard let claim = CallSignature(header) else {
            throw RequestError(
                .badCaller, message: "The Authorization header is malformed.",
                hint: """
                    it must contain caller, time and signature; the signature is 64 bytes (r and s, not DER) in \
                    base64url
                    """)
        }
        guard (claim.time - max(0, now)).magnitude <= Limits.clockSkewMilliseconds else {
            throw RequestError(
                .badCaller, message: "The call's timestamp differs from the enclave's clock by more than 60 seconds.",
                hint: "check the caller's clock; the enclave's time is \(now) (milliseconds since 1970)")
        }
        let digest = CallSignature.digest(
            quorumKey: quorumKey, target: context.target, time: claim.time, bodyDigest: bodyDigest)
        // The gateway states the target, so it must be the call that the enclave makes.
        guard context.target.utf8.prefix(while: { $0 != UInt8(ascii: "?") }).elementsEqual("POST \(path)".utf8),
            let caller = callers.first(where: { $0.name == claim.caller }),
            try caller.key.verify(claim.signature, digest: digest) == .valid
        else {
            throw RequestError(
                .badCaller, message: "This call wasn't signed by any caller listed in the rules.",
                hint:
                    "check the caller's name and key against renclave rules show; the signature must cover the "
                    + "quorum key, the path and the exact body")
        }
        return caller
    }
}
