// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import Contract
import SignerAPI

/// A role at a gateway or at a signer. Their token files have the same format, and no role in common.
struct TokenRole: RawRepresentable, CaseIterable, Sendable, ExpressibleByArgument {
    static let allCases: [TokenRole] = (Role.allCases.map(\.rawValue) + SignerRole.allCases.map(\.rawValue))
        .compactMap { TokenRole(rawValue: $0) }

    let rawValue: String

    init?(rawValue: String) {
        guard Role(rawValue: rawValue) != nil || SignerRole(rawValue: rawValue) != nil else { return nil }
        self.rawValue = rawValue
    }

    var isForSigner: Bool { SignerRole(rawValue: rawValue) != nil }
}
