// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import TextFormats

/// How to treat members of a JSON object that its schema does not have.
enum UnknownMembers {
    /// Versions 0 and 1: they are ignored, also in the hash.
    case ignored
    /// Version 2: they are refused, because members must know everything that they sign.
    case refused

    /// - Throws: ``QuorumError/malformedManifest`` if `value` is not an object or has a refused member.
    func check(_ value: JSONValue, knowing names: [String]) throws(QuorumError) {
        let members = try value.members()
        guard self == .refused else { return }
        for member in members where !names.contains(where: member.isNamed) {
            throw .malformedManifest
        }
    }
}
