// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import GatewayAccess
import Session
import TextFormats

/// The key with which systemd has encrypted the installed identity.
enum IdentityProtection {
    case tpm
    /// A key on the same disk.
    case disk
    case unrecognized

    /// A credential of systemd begins with the id of its kind of key.
    private static let keyOfHostAndTPM = "93a894094874449090caf2fc93cab553"
    private static let keyOfHost = "5a1c6a86df9d4096b1d5a65e0862f19a"

    init(in session: any ToolSession) throws(CommandFailure) {
        let digits = Array(try MemberFiles.read(ServerFiles.identity, "file", in: session).prefix(24))
        switch Hex.encode(Array((Base64.decode(digits.span) ?? []).prefix(16))) {
        case Self.keyOfHostAndTPM: self = .tpm
        case Self.keyOfHost: self = .disk
        default: self = .unrecognized
        }
    }
}
