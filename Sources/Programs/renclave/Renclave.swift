// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import CArguments
import CommandKit
import Glibc
import RootCommand
import Session

/// The operator's tool.
@main
enum Renclave {
    static func main() async {
        let arguments = Array(CommandLine.arguments.dropFirst())
        renclave_hide_urls()
        exit(await RenclaveCommand.run(arguments, in: .process()).rawValue)
    }
}
