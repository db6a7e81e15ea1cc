// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import ArgumentParser
package import GatewayAccess
import Primitives
package import Session
import TAPNetwork
import TextFormats

/// Which gateway a command calls. Every command has the same option.
package struct GatewayOptions: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "The gateway's address. (default: \(GatewayAddress.variable), then your profile, then "
                + "\(GatewayAddress.standard.text))",
            valueName: "url"
        )
    )
    package var url: String?

    /// Refuses options that are invalid, or that contradict each other.
    package func validate() throws {
        // The error does not repeat the address, because it may contain a password.
        if let url, GatewayAddress(url) == nil {
            throw ValidationError("--url \(GatewayAddress.rule).")
        }
    }

    /// The address from the option, else from the environment, else from the profile, else the default.
    ///
    /// - Throws: A misuse if `RENCLAVE_URL` is not a valid address, or if several profiles fit.
    package func address(in session: CommandSession) throws(CommandFailure) -> GatewayAddress {
        guard let text = url ?? session.environment(GatewayAddress.variable) else {
            return try Profiles(in: session).standardInvitation()?.address ?? .standard
        }
        guard let address = GatewayAddress(text) else {
            throw .misuse("\(url == nil ? GatewayAddress.variable : "--url") \(GatewayAddress.rule).")
        }
        return address
    }

    /// The same address, unless secrets would be sent unencrypted over a network.
    ///
    /// - Parameter secrets: What is sent, such as "the words".
    package func address(sending secrets: String, in session: CommandSession) throws(CommandFailure) -> GatewayAddress {
        let address = try address(in: session)
        try address.requireEncryption(of: secrets, in: session)
        return address
    }

    /// The session for a signer, which only warns about plain HTTP: a refusal would stop the payments of an
    /// installation that reaches its gateway over a container network.
    package func toleratingPlainHTTP(in session: CommandSession) -> CommandSession {
        let variable = GatewayAddress.plainHTTPVariable
        guard let address = try? address(in: session), address.isExposed, session.environment(variable) != "1" else {
            return session
        }
        session.output.remark(
            "Warning: \(address.text) is not encrypted: others on the network can read wallets and passphrases. "
                + "Use https.")
        let environment = session.environment
        return CommandSession(
            environment: { name in name == variable ? "1" : environment(name) }, input: session.input,
            output: session.output, timeLimit: session.timeLimit, clock: session.clock, tap: session.tap,
            pins: session.pins)
    }

    /// Creates it without values, as the parser requires.
    package init() {}
}

extension CommandSession {
    /// The session in which a command's `--url` stands in for `RENCLAVE_URL`. So all its groups of options choose the
    /// same profile, and none takes the quorum file of one gateway to another. Likewise, `--caller` stands in for
    /// `RENCLAVE_CALLER`, so that every client of the gateway can prove its token with that key.
    func addressed(by command: any ToolCommand, _ arguments: [String]) -> CommandSession {
        var given: [String: String] = [:]
        // Reflection is slow.
        if arguments.contains(where: { $0.hasPrefix("--url") }) {
            given[GatewayAddress.variable] = Self.options(GatewayOptions.self, in: command)?.url
        }
        if arguments.contains(where: { $0.hasPrefix("--caller") }) {
            given[CallerKey.variable] = Self.options(CallerOptions.self, in: command)?.caller
        }
        guard !given.isEmpty else { return self }
        return CommandSession(
            environment: { [environment, given] name in given[name] ?? environment(name) },
            input: input, output: output, timeLimit: timeLimit, clock: clock, tap: tap, pins: pins)
    }

    private static func options<Group>(_ group: Group.Type, in value: Any) -> Group? {
        if let found = value as? Group { return found }
        for child in Mirror(reflecting: value).children {
            if let found = options(group, in: child.value) { return found }
        }
        return nil
    }
}

/// Which quorum key enclaves must hold. Every command that checks several enclaves has the same option.
package struct ExpectedKeyOptions: ParsableArguments {
    /// The environment variable that replaces the option.
    package static let variable = "EXPECTED_QUORUM_KEY"

    @Option(
        help: ArgumentHelp(
            "The fingerprint of the quorum key that enclaves must hold. (default: \(variable), if set)",
            valueName: "hex")
    )
    var expectKey: String?

    /// Refuses options that are invalid, or that contradict each other.
    package func validate() throws {
        guard expectKey.map({ Self.fingerprint($0) != nil }) ?? true else {
            throw ValidationError("--expect-key \(Self.rule).")
        }
    }

    /// 64 hexadecimal characters in lower case; nil if no key is expected.
    ///
    /// - Throws: A misuse if `EXPECTED_QUORUM_KEY` is not a valid fingerprint.
    package func fingerprint(in session: CommandSession) throws(CommandFailure) -> String? {
        guard let text = expectKey ?? session.environment(Self.variable) else { return nil }
        guard let fingerprint = Self.fingerprint(text) else { throw .misuse("\(Self.variable) \(Self.rule).") }
        return fingerprint
    }

    private static let rule = "must be a fingerprint: 64 hexadecimal characters"

    private static func fingerprint(_ text: String) -> String? {
        Hex.decode(text).flatMap { $0.count == SHA256.byteCount ? Hex.encode($0) : nil }
    }

    /// Creates it without values, as the parser requires.
    package init() {}
}
