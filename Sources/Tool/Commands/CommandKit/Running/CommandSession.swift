// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import CLinux
import GatewayAPI
package import GatewayAccess
import Glibc
import QuotedText
package import SecretMemory
package import Session
package import TAPNetwork
package import TextFormats

/// Everything outside the process that a command may use, passed in so that tests can run whole sessions.
package struct CommandSession {
    /// The value of an environment variable; nil if it is not set.
    package let environment: @Sendable (_ name: String) -> String?
    /// Standard input and the terminal.
    package let input: any CommandInput
    /// Standard output and standard error.
    package let output: CommandOutput
    /// The time limit for all calls of a command to the gateway together.
    package let timeLimit: Duration
    /// The time of day.
    package let clock: @Sendable () -> Moment
    /// The TAP interfaces of this machine.
    package let tap: any TAPControl
    /// The PINs of hardware tokens that the command has asked for.
    package let pins: TokenPINs

    /// Creates a session that uses the system's clock and network.
    package init(
        environment: @escaping @Sendable (_ name: String) -> String?,
        input: any CommandInput,
        output: CommandOutput,
        timeLimit: Duration
    ) {
        self.init(
            environment: environment, input: input, output: output, timeLimit: timeLimit, clock: { Moment.now })
    }

    /// Creates a session.
    package init(
        environment: @escaping @Sendable (_ name: String) -> String?,
        input: any CommandInput,
        output: CommandOutput,
        timeLimit: Duration,
        clock: @escaping @Sendable () -> Moment,
        tap: any TAPControl = TAPDevice(),
        pins: TokenPINs = TokenPINs()
    ) {
        self.environment = environment
        self.input = input
        self.output = output
        self.timeLimit = timeLimit
        self.clock = clock
        self.tap = tap
        self.pins = pins
    }
}

extension CommandSession: ToolSession {
    package var reporter: any Reporter { output }

    package var withoutEnvironment: any ToolSession {
        CommandSession(environment: { _ in nil }, input: input, output: output, timeLimit: timeLimit)
    }

    /// Writes the prompt to standard error, and reads from the terminal.
    package func askForSecret(
        _ prompt: String, limit: Int, isWhole: (borrowing Span<UInt8>) -> Bool
    ) throws(SecretInputError) -> SecretBytes {
        output.prompt(prompt)
        defer { output.endPrompt() }
        return try input.hiddenText(limit: limit, isWhole: isWhole)
    }
}

extension CommandSession {
    /// Says how to use an invitation that a profile has taken.
    package func remarkOnKept(_ invitation: Invitation, in profile: Profile) {
        let address = invitation.address.text
        let use = profile.gateways.first == invitation ? "now connect to \(address)" : "can also use --url \(address)"
        output.remark("Your commands \(use). Delete the invitation, because it contains a secret token.")
        if Profiles(in: self).names.count > 1 {
            output.remark(
                "You have several profiles. To use this one, set \(Profiles.variable)=\(profile.name.shellWord).")
        }
    }
}

extension CommandSession {
    /// Warns of rules that end soon.
    ///
    /// - Parameter end: milliseconds since 1970.
    package func warnIfRulesEnd(at end: Int64) {
        if let ending = RulesEnding(validUntil: end, now: clock()) { output.remark("Warning: \(ending.warning)") }
    }
}
