// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import HTTPClient
import NIOSSL

/// Why TLS with a peer failed. The words are the gateway's and its TLS library's, never the peer's.
enum TLSFault: Equatable, Sendable, CustomStringConvertible {
    /// This gateway does not accept the peer's certificate.
    case untrusted
    /// The peer's certificate is for another name or address.
    case otherName
    /// The peer sent an alert about this gateway's certificate, by the library's name for it.
    case ownCertificate(alert: String)
    /// The peer's answer is not TLS.
    case notTLS
    /// Any other failure of the handshake, by the library's name for it.
    case other(String)

    private static let certificateAlerts = ["CERTIFICATE", "UNKNOWN_CA"]

    /// nil for an error that has another cause, such as a connection that broke.
    init?(_ error: any Error) {
        switch error {
        case let error as NIOSSLExtraError where error == .failedToValidateHostname:
            self = .otherName
        case HTTPClientError.noAuthorities:
            self = .untrusted
        case NIOSSLError.handshakeFailed(let cause):
            self.init(cause)
        // With TLS 1.3, a client learns only after its handshake that its certificate was refused.
        case BoringSSLError.sslError(let stack):
            guard let name = stack.lazy.compactMap(Self.name).first else { return nil }
            self.init(name: name)
        default:
            return nil
        }
    }

    private init(name: String) {
        if name == "CERTIFICATE_VERIFY_FAILED" {
            self = .untrusted
        } else if name == "WRONG_VERSION_NUMBER" {
            self = .notTLS
        } else if name.contains("ALERT"), Self.certificateAlerts.contains(where: { name.contains($0) }) {
            self = .ownCertificate(alert: name)
        } else {
            self = .other(name)
        }
    }

    /// The library gives an error only as text: `Error: NUMBER error:CODE:LIBRARY:FUNCTION:NAME at FILE:LINE`.
    private static func name(of error: BoringSSLInternalError) -> String? {
        let fields = error.description.split(separator: ":").dropFirst(5)
        return fields.first.map { String($0.prefix { $0 != " " }) }
    }

    var description: String {
        switch self {
        case .untrusted:
            "its certificate has expired, is not a server certificate, or was not issued by a CA in PEER_CA_FILE"
        case .otherName: "its certificate does not match the name or address in PEERS"
        case .ownCertificate(let alert):
            "it rejected this gateway's certificate (\(alert)): set PEER_CERT_FILE to a clientAuth certificate "
                + "issued by a CA in the peer's TLS_CLIENT_CA_FILE"
        case .notTLS: "it does not use TLS: use http in PEERS, or set TLS_CERT_FILE on the peer"
        case .other(let name): "the handshake failed (\(name)): both certificates must use an RSA, P-256 or P-384 key"
        }
    }
}
