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
            "cannot be read: \(SystemError(code)); make the enclave's user its owner, and put it in a "
                + "directory that this user can access"
        case .notAFile: "is not a regular file; specify the path of the NAME.identity file"
        case .foreignOwner: "belongs to another user; use chown to make the enclave's user its owner"
        case .openToOthers:
            "is accessible to other users, and anyone with a copy can obtain the quorum key; make the "
                + "enclave's user its owner, and set its mode to 600. If someone may have read it, the members must "
                + "replace this machine"
        case .notAnIdentity:
            "is not a machine identity; specify the NAME.identity file that renclave server init created"
        case .unknownVersion: "has a version that this release cannot read; install the release that created it"
        case .damaged:
            "is damaged; create a new machine identity with renclave server init NAME, and ask the members to add it"
        case .memory: "cannot be read into locked memory; raise the limit, for example with `ulimit -l 16384`"
        }
    }
}
