// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import GatewayAPI
package import Settings

/// Where people open the console.
package struct ConsoleSettings: Sendable {
    /// No error repeats it: the URL that `renclave console` prints has a secret.
    private let url: String?

    init(from reader: SettingsReader) throws(SettingsError) {
        url = try reader.optionalValue(Self.url)
    }

    /// nil if it is not set.
    func address() throws(FileProblem) -> ConsoleAddress? {
        guard let url else { return nil }
        guard let address = ConsoleAddress(url) else { throw FileProblem(Self.url, "must be \(Self.url.allowed)") }
        return address
    }

    /// As a browser writes it in `Origin`; nil if it is not set.
    func origin() throws(FileProblem) -> String? { try address()?.origin }

    /// `CONSOLE_URL`.
    package static let url = Setting<String>(
        name: "CONSOLE_URL",
        summary:
            "The URL where people open the console; that page can call the gateway even before the rules contain a "
            + "passkey from it, and chat notices link to it",
        allowed: ConsoleAddress.rule, parse: { $0 })
}
