// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Glibc
import HTTPClient
import NIOCore
import NIOHTTP1
import NIOPosix
import Session

extension CommandFailure {
    /// The gateway did not answer.
    static func unreachable(_ address: GatewayAddress, because cause: String) -> Self {
        let sentence = "The gateway at \(address.text) cannot be reached: \(cause)."
        if address.isSamePlace(as: .standard), isShutOutOfServer {
            return .failed(
                sentence,
                hint: "On a server, only root can read the gateway's address and token. Run the command with sudo.")
        }
        let hint = "Is renclave-host running there? To use another address, set --url or \(GatewayAddress.variable)."
        guard address.isSamePlace(as: .standard) else { return .failed(sentence, hint: hint) }
        return .failed(sentence, hint: "\(hint) To set up a new server, run: sudo renclave server init")
    }

    /// Whether this machine has a server's invitation that the user may not read. The tool then calls the standard
    /// address, which lacks the server's TLS.
    private static var isShutOutOfServer: Bool {
        // The path is copied for the call.
        let isReadable = unsafe access(Invitation.installedFile, R_OK) == 0
        return !isReadable && MemberFiles.exists(Invitation.installedFile)
    }
}

extension GatewayAddress {
    /// Why an exchange with this address failed, in a few words.
    package func cause(of error: any Error) -> String {
        switch error {
        case let error as NIOConnectionError:
            return error.connectionErrors.first.map { cause(of: $0.error) } ?? "no such host"
        case let error as IOError:
            // The string belongs to the C library and is copied at once.
            return unsafe String(cString: strerror(error.errnoCode)).lowercased()
        case HTTPClientError.connectTimeout:
            return "the connection timed out"
        case HTTPClientError.closed:
            return "the connection was closed before the response was complete"
        case HTTPClientError.noAuthorities:
            return "this machine has no certificate authorities (install ca-certificates, or set SSL_CERT_FILE)"
        case is HTTPParserError:
            return "the server there does not speak HTTP"
        default:
            return isEncrypted
                ? "the encrypted connection failed (does the server use https, and is its certificate trusted here?)"
                : "the connection failed"
        }
    }
}
