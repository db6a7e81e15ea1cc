// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// How the enclave of an ordinary server gets its key after a restart. PCR3 names it, so members approve it.
package enum ServerLevel: String, CaseIterable, Sendable {
    case membersUnlock = "renclave/level/server/v1"
    case unlocksItself = "renclave/level/server-auto-unlock/v1"

    /// 48 bytes. No role of AWS has this value, because the name of a role begins with `arn:`.
    package var pcr3: [UInt8] { PCR.extended(by: Array(rawValue.utf8)) }

    /// nil for a trial and for Nitro.
    package init?(pcr3: [UInt8]) {
        guard let level = Self.allCases.first(where: { $0.pcr3 == pcr3 }) else { return nil }
        self = level
    }
}

extension NitroConfig {
    /// nil for a trial and for Nitro.
    package var serverLevel: ServerLevel? { ServerLevel(pcr3: pcr3) }

    /// The root certificates, in DER: on a server one for each machine, otherwise only one. It is empty if the list of
    /// machines is malformed.
    package var roots: [[UInt8]] {
        guard serverLevel != nil else { return [awsRootCertificate] }
        var roots: [[UInt8]] = []
        var rest = awsRootCertificate[...]
        while !rest.isEmpty {
            // A root of P-384 has more than 255 bytes, so it is a SEQUENCE whose length takes two bytes.
            let head = Array(rest.prefix(4))
            guard head.count == 4, head.starts(with: [0x30, 0x82]) else { return [] }
            let length = head.count + Int(head[2]) * 256 + Int(head[3])
            guard length <= rest.count else { return [] }
            roots.append(Array(rest.prefix(length)))
            rest = rest.dropFirst(length)
        }
        return roots
    }
}
