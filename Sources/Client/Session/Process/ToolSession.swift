// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import SecretMemory
package import TextFormats

/// What a command lends to the modules below it.
///
/// They have no standard output and no terminal. They return their results, pass remarks to the ``reporter``, and ask
/// for secrets through the command.
package protocol ToolSession: Sendable {
    /// The value of an environment variable; nil if it is not set.
    var environment: @Sendable (_ name: String) -> String? { get }
    /// The same session without any environment variable, and so without the user's profiles.
    var withoutEnvironment: any ToolSession { get }
    /// For files that are named `-`.
    var input: any CommandInput { get }
    var reporter: any Reporter { get }
    /// The time limit for all calls of a command to the gateway together.
    var timeLimit: Duration { get }
    /// The time of day.
    var clock: @Sendable () -> Moment { get }
    /// The PINs of hardware tokens that the command has asked for.
    var pins: TokenPINs { get }

    /// Asks the user for a text that is not shown.
    ///
    /// - Parameters:
    ///   - limit: the most bytes to accept.
    ///   - isWhole: whether the text is complete; called at the end of each line.
    func askForSecret(
        _ prompt: String, limit: Int, isWhole: (borrowing Span<UInt8>) -> Bool
    ) throws(SecretInputError) -> SecretBytes
}

/// Receives what the user should know beside a command's result.
package protocol Reporter: Sendable {
    /// A note or a warning.
    func remark(_ text: String)

    /// What a person would do next. A script doesn't need it.
    func suggest(_ text: String)

    /// A step has failed, and the command continues.
    ///
    /// - Parameter subject: what failed.
    func failure(_ failure: CommandFailure, of subject: String?)
}
