// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import Networks
import Protocol
package import RuleAnalysis

/// The id of a request or a proposal, as a user types it.
package enum InboxIdentifier {
    /// The length of a whole id.
    package static let digits = 32

    /// Refuses what can't be an id or its beginning.
    package static func requireDigits(_ id: String) throws {
        guard (1...Self.digits).contains(id.utf8.count), id.allSatisfy({ $0.isASCII && $0.isHexDigit }) else {
            throw ValidationError(
                "The ID must be 1 to \(Self.digits) hexadecimal digits. To list the IDs, run: renclave inbox")
        }
    }
}

extension SeedLanguage: ExpressibleByArgument {}

extension SeedStrength: ExpressibleByArgument {}

extension ChainWord: ExpressibleByArgument {
    /// The chain with this name or id.
    package init?(argument: String) {
        self.init(argument)
    }

    /// For help and completion.
    package static var allValueStrings: [String] {
        Network.all.map(\.name) + EVMChain.all.map(\.word).filter { Network(named: $0) == nil }
    }
}

extension Array where Element: Equatable {
    /// Refuses different values of an option that has only one. The parser alone would silently take the last.
    package func requireOneValue(of option: String) throws {
        guard contains(where: { $0 != first }) else { return }
        throw ValidationError(
            """
            \(option) was passed more than once, but this command accepts only one value. Run the command once for \
            each.
            """)
    }
}
