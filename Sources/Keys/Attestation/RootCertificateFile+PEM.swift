// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import SwiftASN1
import X509

extension RootCertificateFile {
    /// The file text for a certificate, which ``parse(_:)`` can read: PEM with a final line feed.
    ///
    /// - Parameter der: the certificate.
    package static func pem(of der: [UInt8]) -> String {
        PEMDocument(type: Certificate.defaultPEMDiscriminator, derBytes: der).pemString + "\n"
    }
}
