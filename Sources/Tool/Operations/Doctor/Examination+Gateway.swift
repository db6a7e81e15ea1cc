// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Attestation
import CClock
import Contract
import GatewayAPI
import GatewayAccess
import Session
import TextFormats

/// The points about the way to the gateway, and about its clock.
extension Examination {
    /// As in the alerts and the webhook.
    private static let certificateDays: Int64 = 14
    /// In milliseconds. Time services stay far below it.
    private static let noticeableSkew: Int64 = 5000

    /// nil if only the gateway could tell.
    func tls(_ setup: GatewaySetup?) -> Finding? {
        let address = client.address
        let cure = "Set TLS_CERT_FILE and TLS_KEY_FILE, and use https."
        guard address.isEncrypted || address.isLoopback else {
            return .failure("Your requests and your access token are sent over the network unencrypted.", cure: cure)
        }
        guard let setup else { return nil }
        if let end = setup.certificateEnd { return certificate(endingAt: end).reported() }
        guard !address.isEncrypted else {
            return .unchecked(
                "Your connection is only encrypted up to a proxy.",
                cure: "Check when the proxy's certificate expires, and that only the proxy can reach the gateway."
            ).reported()
        }
        guard setup.isLoopbackOnly else {
            return .failure("The gateway is listening on a non-loopback address without TLS.", cure: cure).reported()
        }
        return .ok("TLS isn't needed because the gateway only listens on loopback.").reported()
    }

    private func certificate(endingAt end: Int64) -> Finding {
        let (left, time) = (end - session.clock().milliseconds, Moment(milliseconds: end).text)
        let cure =
            "Replace TLS_CERT_FILE. On a server, run: sudo renclave server init NAME --keep-identity --new-certificate"
        if left <= 0 { return .failure("The certificate expired at \(time).", cure: cure) }
        if left < Self.certificateDays * Self.day { return .warning("The certificate expires at \(time).", cure: cure) }
        return .ok("The certificate is valid until \(time).")
    }

    /// Asks for the gateway's information as a client without a token.
    func tokens(_ setup: GatewaySetup?) async -> Finding {
        let answer: GatewayAnswer
        do {
            answer = try await client.callWithoutToken(Service.Information.call)
        } catch {
            return .unchecked(after: error)
        }
        if answer.status == 401 {
            let count = setup?.tokens.map { " Tokens configured, according to the gateway: \($0)." } ?? ""
            return .ok("Requests without a token are rejected.\(count)")
        }
        guard answer.status == 200 else { return .unchecked(after: answer.refusal(from: client.address)) }
        let cure = "Set API_TOKENS_FILE, and give each client its own token: renclave token create"
        guard setup?.needsClientCertificate == true else {
            return .failure("Anyone who can reach the gateway can make any API call.", cure: cure)
        }
        return .warning("Any client with a certificate can make any API call.", cure: cure).reported()
    }

    /// - Parameter isHere: whether the enclave runs on this machine.
    func clock(_ setup: GatewaySetup, isHere: Bool) -> Finding {
        let cure = "Run a time service, such as systemd-timesyncd or chrony"
        guard setup.skew <= Self.noticeableSkew else {
            let text = "The gateway's clock differs from yours by \(setup.skew / 1000) seconds."
            let both = "\(cure), on both machines."
            let refusesCalls = setup.skew >= AttestationPolicy.clockTolerance
            return refusesCalls ? .failure(text, cure: both).reported() : .warning(text, cure: both).reported()
        }
        // A clock always agrees with itself.
        guard isHere || client.address.isLoopback else {
            return .ok("The gateway's clock agrees with yours.").reported()
        }
        switch renclave_clock_is_synchronised() {
        case 1: return .ok("This machine's clock is synchronized by a time service.")
        case 0: return .warning("This machine's clock isn't synchronized by a time service.", cure: "\(cure).")
        default:
            return .unchecked(
                "The kernel doesn't report whether the clock is synchronized.",
                cure: "Run renclave doctor on another machine too.")
        }
    }
}
