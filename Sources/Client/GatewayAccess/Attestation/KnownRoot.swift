// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Attestation
import Primitives
import TextFormats

/// The roots of attestation documents that this tool knows.
package enum KnownRoot: String, Sendable {
    /// AWS's root for Nitro Enclaves (G1): SHA-256 of the published certificate.
    case nitro = "641a0321a3e244efe456463195d606317ed7cdcc3c1756e09893f3c68f79bb5b"
    /// renclave's development root, whose private key is public.
    case development = "483e1a19f190596e6bad579552eaf6eae4b4262602b2194e25a75d1ca3cce390"

    /// AWS's published certificate in DER, for the manifest that moves a key to Nitro.
    package static var nitroCertificate: [UInt8] {
        let text = """
            MIICETCCAZagAwIBAgIRAPkxdWgbkK/hHUbMtOTn+FYwCgYIKoZIzj0EAwMwSTELMAkGA1UEBhMCVVMxDzANBgNVBAoMBkFtYXpvbjEM\
            MAoGA1UECwwDQVdTMRswGQYDVQQDDBJhd3Mubml0cm8tZW5jbGF2ZXMwHhcNMTkxMDI4MTMyODA1WhcNNDkxMDI4MTQyODA1WjBJMQsw\
            CQYDVQQGEwJVUzEPMA0GA1UECgwGQW1hem9uMQwwCgYDVQQLDANBV1MxGzAZBgNVBAMMEmF3cy5uaXRyby1lbmNsYXZlczB2MBAGByqG\
            SM49AgEGBSuBBAAiA2IABPwCVOumCMHzaHDimtqQvkY4MpJzbolL//Zy2YlES1BR5TSksfbb48C8WBoyt7F2Bw7eEtaaP+ohG2bnUs99\
            0d0JX28TcPQXCEPZ3BABIeTPYwEoCWZEh8l5YoQwTcU/9KNCMEAwDwYDVR0TAQH/BAUwAwEB/zAdBgNVHQ4EFgQUkCW1DdkFR+eWw5b6\
            cp3PmanfS5YwDgYDVR0PAQH/BAQDAgGGMAoGCCqGSM49BAMDA2kAMGYCMQCjfy+Rocm9Xue4YnwWmNJVA44fA0P5W2OpYow9OYCVRaEe\
            vL8uO1XYru5xtMPWrfMCMQCi85sWBbJwKKXdS6BptQFuZbT73o/gBh1qUxl/nNr12UO8Yfwr6wPLb+6NIwLz3/Y=
            """
        let bytes = Array(text.utf8)
        return Base64.decode(bytes.span) ?? []
    }

    /// - Parameter certificate: DER.
    package init?(_ certificate: [UInt8]) {
        self.init(rawValue: Hex.encode(SHA256.digest(certificate)))
    }

    /// nil for any other root.
    package init?(_ root: RootFingerprint) {
        self.init(rawValue: Hex.encode(root.bytes))
    }

    /// One word, for a script.
    package var name: String {
        switch self {
        case .nitro: "aws_nitro"
        case .development: "renclave_development"
        }
    }

    /// For a person.
    package var meaning: String {
        switch self {
        case .nitro: "AWS Nitro Enclaves"
        case .development: "renclave's development root: INSECURE, anyone can sign with it"
        }
    }
}
