// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import CArguments
import CommandKit
import ExpertCommands
import Glibc
import Session

/// Creates the keys of a trial quorum and the request for its genesis.
@main
enum GenesisKeyGenerator {
    static func main() async {
        let arguments = Array(CommandLine.arguments.dropFirst())
        renclave_hide_urls()
        exit(await KeyGeneratorCommand.run(commandLine: arguments, in: .process()).rawValue)
    }
}
