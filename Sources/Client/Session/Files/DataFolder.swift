// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// Where the tool keeps this user's keys and profiles: one folder for each quorum.
package struct DataFolder: Sendable {
    private let directory: String

    /// `$XDG_DATA_HOME/renclave`, else `~/.local/share/renclave`.
    package init(in session: any ToolSession) throws(CommandFailure) {
        // The XDG Base Directory Specification: relative paths are ignored.
        if let base = session.environment("XDG_DATA_HOME"), base.hasPrefix("/") {
            directory = Directory.path(of: "renclave", in: base)
        } else if let home = session.environment("HOME"), home.hasPrefix("/") {
            directory = Directory.path(of: ".local/share/renclave", in: home)
        } else {
            throw .misuse("Can't find a home directory for your key.", hint: "Specify the key file with --key.")
        }
    }

    /// The names of the folders.
    package var quorums: [String] { Directory.files(in: directory) }

    /// The folder of a quorum.
    package func folder(of quorum: String) -> String {
        Directory.path(of: quorum, in: directory)
    }
}

extension ToolSession {
    /// Where the tool remembers things.
    package var stateDirectory: String? {
        // The XDG Base Directory Specification: relative paths are ignored.
        if let base = environment("XDG_STATE_HOME"), base.hasPrefix("/") {
            return Directory.path(of: "renclave", in: base)
        }
        guard let home = environment("HOME"), home.hasPrefix("/") else { return nil }
        return Directory.path(of: ".local/state/renclave", in: home)
    }
}
