// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
package import Networks
import Protocol

/// The id of a request or a proposal, as a user types it.
package enum InboxIdentifier {
    /// The length of a whole id.
    package static let digits = 32

    /// Refuses what can't be an id or its beginning.
    package static func requireDigits(_ id: String) throws {
        guard (1...Self.digits).contains(id.utf8.count), id.allSatisfy({ $0.isASCII && $0.isHexDigit }) else {
            throw ValidationError("The id has up to \(Self.digits) hexadecimal digits. renclave inbox lists the ids.")
        }
    }
}

extension SeedLanguage: ExpressibleByArgument {}

extension SeedStrength: ExpressibleByArgument {}

extension Network: ExpressibleByArgument {
    /// The network with this name.
    package init?(argument: String) {
        self.init(named: argument)
    }

    /// For help and completion.
    package static var allValueStrings: [String] { all.map(\.name) }
}
