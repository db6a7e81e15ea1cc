// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// The header with which a signer says how far it has read the audit logs for one address.
///
/// A position is `GATEWAY-NUMBER`, and only that gateway's process can interpret it.
package struct LogClaim: Equatable, Sendable {
    /// The header's name.
    package static let header = "Renclave-Position"
    /// A signer keeps one for each gateway that has refused it recently.
    package static let mostPositions = 16

    /// As the signer names it. Each chain of an address has an engine of its own.
    package let chain: String
    /// The address that signs.
    package let address: String
    /// At most one for each gateway.
    package let positions: [String]

    /// No part may contain a space.
    package init(chain: String, address: String, positions: [String]) {
        self.chain = chain
        self.address = address
        self.positions = positions
    }

    /// A malformed header has no position, so it counts as below every floor.
    package init(header: String) {
        let words = header.split(separator: " ", maxSplits: Self.mostPositions + 2).map(String.init)
        let isValid = (2...Self.mostPositions + 2).contains(words.count)
        self.init(
            chain: isValid ? words[0] : "", address: isValid ? words[1] : "",
            positions: isValid ? Array(words.dropFirst(2)) : [])
    }

    /// The header's value.
    package var text: String { ([chain, address] + positions).joined(separator: " ") }

    /// The part of a position that names its gateway; nil unless it can be sent in the header.
    package static func gateway(of position: String) -> Substring? {
        let parts = position.split(separator: "-", omittingEmptySubsequences: false)
        return parts.count == 2 && parts.allSatisfy { UInt64($0) != nil } ? parts[0] : nil
    }
}
