// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ProcessStart
package import SecretMemory

/// Why the identity of a machine cannot be used.
package enum IdentityError: Error, Equatable, Sendable {
    case missing
    /// With the system's error number.
    case unreadable(Int32)
    case notAFile
    /// The file belongs neither to the user of this process nor to root.
    case foreignOwner
    case openToOthers
    case notAnIdentity
    case unknownVersion
    /// It is cut or changed.
    case damaged
    case memory(SecretMemoryError)

    /// What is wrong, and the way out: the rest of a sentence that begins with the file's name.
    package var words: String {
        switch self {
        case .missing: "does not exist; create an identity with renclave server init NAME"
        case .unreadable(let code):
            "cannot be read: \(SystemError(code)); give it to the enclave's user, in a directory that this user can "
                + "enter"
        case .notAFile: "is not a regular file; name the file NAME.identity"
        case .foreignOwner: "belongs to another user; give it to the enclave's user with chown"
        case .openToOthers:
            "is accessible to other users, and a copy can get the quorum key; give it to the enclave's user with mode "
                + "600. If someone may have read it, members must replace this machine"
        case .notAnIdentity: "is not the identity of a machine; name the file NAME.identity from renclave server init"
        case .unknownVersion: "has a version that this release cannot read; install the release that created it"
        case .damaged: "is damaged; create a new machine with renclave server init NAME, and let the members add it"
        case .memory: "cannot be read into locked memory; raise the limit, as with `ulimit -l 16384`"
        }
    }
}
