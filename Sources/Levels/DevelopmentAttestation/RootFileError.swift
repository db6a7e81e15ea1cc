// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Glibc

/// Why the file of a private development root cannot be used.
package enum RootFileError: Error, Equatable, Sendable {
    /// The file cannot be opened or read; with the system's error number.
    case unreadable(Int32)
    /// The file does not exist and cannot be created; with the system's error number.
    case unwritable(Int32)
    /// The path is not a regular file, but a link, a directory, a pipe or a device.
    case notAFile
    /// The file belongs neither to the user of this process nor to root.
    case foreignOwner
    /// The group or others have permissions on the file.
    case openToOthers
    /// The file is too large.
    case tooLarge
    /// The file must contain one certificate and one private key in PEM.
    case malformed
    /// The certificate is not X.509, or too large for a document.
    case badCertificate
    /// The private key is not on P-384, or the certificate is not signed with ecdsa-with-SHA384.
    case notP384
    /// The certificate is not a self-signed root that allows three authorities below it.
    case notARoot
    /// The private key does not match the certificate.
    case keyMismatch
    /// A new root could not be created.
    case failed
}

extension RootFileError {
    /// What is wrong: the rest of a sentence that begins with the file's name.
    package var words: String {
        switch self {
        case .unreadable(let code): "cannot be read: \(Self.text(of: code))"
        case .unwritable(let code): "cannot be created: \(Self.text(of: code))"
        case .notAFile: "is not a regular file"
        case .foreignOwner: "belongs to another user"
        case .openToOthers: "is accessible to other users; restrict it with chmod 600"
        case .tooLarge: "is too large"
        case .malformed: "must contain one certificate and one private key in PEM"
        case .badCertificate: "must contain an X.509 certificate of at most 1024 bytes"
        case .notP384: "has a key or signature that does not use P-384"
        case .notARoot: "does not contain a root certificate"
        case .keyMismatch: "has a private key that does not match its certificate"
        case .failed: "cannot be created: generating the key or signature failed"
        }
    }

    private static func text(of code: Int32) -> String {
        // A constant string of the C library, or its own buffer, copied at once.
        unsafe String(cString: strerror(code))
    }
}
