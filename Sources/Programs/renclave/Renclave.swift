// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Client
import Glibc
import MemberCommands

/// The operator's tool.
@main
enum Renclave {
    static func main() async {
        let arguments = Array(CommandLine.arguments.dropFirst())
        exit(await RenclaveCommand.run(arguments, in: .process()).rawValue)
    }
}

#if DEBUG
/// Takes the place of ArgumentParser's check of declarations; see `Package.swift`.
@_cdecl("renclave_skip_check")
func skipCheck() {}
#endif
