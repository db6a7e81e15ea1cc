// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import ArgumentParser

extension CommandConfiguration {
    /// A command whose help ends with examples.
    ///
    /// - Parameter examples: Command lines of at most 77 columns, so that the help does not break them. A test gives
    ///   each to the parser.
    package init(
        commandName: String, abstract: String, usage: String? = nil, discussion: String = "", examples: [String],
        version: String = "", subcommands: [any ParsableCommand.Type] = [], groupedSubcommands: [CommandGroup] = [],
        defaultSubcommand: (any ParsableCommand.Type)? = nil
    ) {
        let heading = examples.count == 1 ? "Example:" : "Examples:"
        let block = ([heading] + examples.map { "  " + $0 }).joined(separator: "\n")
        self.init(
            commandName: commandName, abstract: abstract, usage: usage,
            discussion: discussion.isEmpty ? block : discussion + "\n\n" + block, version: version,
            subcommands: subcommands, groupedSubcommands: groupedSubcommands, defaultSubcommand: defaultSubcommand)
    }
}
