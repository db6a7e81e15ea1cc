// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import CLinux
import Glibc
package import TAPNetwork
package import TextFormats

/// Everything outside the process that a command may use, passed in so that tests can run whole sessions.
package struct CommandSession: Sendable {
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
    /// The hardware tokens that hold members' keys.
    package let tokens: HardwareTokens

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
        tokens: HardwareTokens = HardwareTokens()
    ) {
        self.environment = environment
        self.input = input
        self.output = output
        self.timeLimit = timeLimit
        self.clock = clock
        self.tap = tap
        self.tokens = tokens
    }
}
