// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Glibc
import NIOSSL

/// The certificate authorities that this machine trusts: those installed, and those in `SSL_CERT_FILE`.
enum SystemAuthorities {
    /// Where NIOSSL looks for them.
    private static let places = ["/etc/ssl/certs/*", "/etc/pki/tls/certs/ca-bundle.crt"]

    /// A configuration that names its own authorities stays as it is.
    ///
    /// - Throws: ``HTTPClientError/noAuthorities`` if it would trust no server.
    static func added(to configuration: TLSConfiguration) throws(HTTPClientError) -> TLSConfiguration {
        guard configuration.trustRoots == .default else { return configuration }
        var configuration = configuration
        let named = namedInEnvironment()
        if places.contains(where: hasFiles) {
            configuration.additionalTrustRoots.append(.certificates(named))
        } else {
            guard !named.isEmpty else { throw .noAuthorities }
            configuration.trustRoots = .certificates(named)
        }
        return configuration
    }

    /// The variable is often set for other programs, so a file that cannot be read is no error.
    private static func namedInEnvironment() -> [NIOSSLCertificate] {
        // The string belongs to the C library and is copied at once.
        guard let value = unsafe getenv("SSL_CERT_FILE") else { return [] }
        let path = unsafe String(cString: value)
        return (try? NIOSSLCertificate.fromPEMFile(path)) ?? []
    }

    private static func hasFiles(matching pattern: String) -> Bool {
        // Only the C library touches the list that it allocates.
        var found = unsafe glob_t()
        defer { unsafe globfree(&found) }
        return unsafe glob(pattern, GLOB_NOSORT, nil, &found) == 0
    }
}
