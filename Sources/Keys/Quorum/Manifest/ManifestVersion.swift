// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// The three layouts of a manifest; each has its own hash.
package enum ManifestVersion: Equatable, Sendable {
    /// Without bridges and debug mode.
    case v0
    case v1
    /// JSON only. The only version that names itself.
    case v2

    /// How the JSON of this version treats unknown members.
    var unknownMembers: UnknownMembers { self == .v2 ? .refused : .ignored }
}
