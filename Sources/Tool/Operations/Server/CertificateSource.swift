// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import FoundationEssentials
import Session

/// Where the operator keeps a certificate for browsers, and the port that shows it.
package struct CertificateSource: Sendable {
    /// The port, unless an option names another.
    package static let usualPort: UInt16 = 3443

    /// An absolute path. Links stay unresolved, because certbot renews by changing them.
    let certificate: String
    /// Likewise.
    let key: String
    let port: UInt16

    package init(certificate: String, key: String, port: UInt16) {
        let here = FileManager.default.currentDirectoryPath
        self.certificate = certificate.hasPrefix("/") ? certificate : "\(here)/\(certificate)"
        self.key = key.hasPrefix("/") ? key : "\(here)/\(key)"
        self.port = port
    }

    /// What an earlier command has set; nil if the gateway has no certificate for browsers.
    static func stored(in session: any ToolSession) throws(CommandFailure) -> CertificateSource? {
        guard MemberFiles.exists(ServerFiles.certificateSource),
            let port = try UnitSettings(ServerFiles.settings, in: session)["BROWSER_PORT"].flatMap({ UInt16($0) })
        else { return nil }
        let paths = try ServerFiles.text(of: ServerFiles.certificateSource, in: session).split(separator: "\n")
        guard paths.count == 2 else {
            throw .failed(
                "\(ServerFiles.certificateSource) must contain two lines: the certificate's path and the key's path.",
                hint: "Specify them again with --certificate and --certificate-key.")
        }
        return CertificateSource(certificate: String(paths[0]), key: String(paths[1]), port: port)
    }
}
