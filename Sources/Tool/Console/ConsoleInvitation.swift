// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import GatewayAPI
import TextFormats

/// The link with which a person sets up the hosted console (`docs/guides/approvers.md`).
package struct ConsoleInvitation {
    private static let tokenEnding = ".console"
    /// What ``init(for:to:)`` demands, for errors.
    package static let nameRule = "1 to 56 letters, digits, dots, hyphens or underscores"

    /// Where the link leads.
    package let console: ConsoleAddress
    package let name: String

    /// The name of the link's token. It is not the person's, so that a member keeps their own.
    package var tokenName: String { name + Self.tokenEnding }

    /// nil unless the name follows ``nameRule``.
    package init?(for name: String, to console: ConsoleAddress) {
        guard name.isPlainName, (name + Self.tokenEnding).isPlainName else { return nil }
        self.name = name
        self.console = console
    }

    /// - Parameter token: nil for a gateway without tokens. It is in the fragment, which a browser sends to no server.
    package func link(token: String?) -> String {
        "\(console.text)#invite=\(name)" + (token.map { "&token=\($0)" } ?? "")
    }
}
