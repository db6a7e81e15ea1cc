// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import FoundationEssentials

/// Helpers for directories.
package enum Directory {
    /// The path of a file in a directory.
    package static func path(of name: String, in directory: String) -> String {
        directory.hasSuffix("/") ? directory + name : "\(directory)/\(name)"
    }

    /// Creates a directory and its missing parents. Only their owner can enter them.
    package static func make(_ path: String) throws(CommandFailure) {
        for part in wayTo(path) where !MemberFiles.isDirectory(part) { _ = try MemberFiles.makeDirectory(part) }
    }

    /// The parents of a directory from the top, then the directory itself.
    package static func wayTo(_ path: String) -> [String] {
        var way: [String] = []
        for part in path.split(separator: "/") {
            let above = way.last ?? (path.hasPrefix("/") ? "/" : "")
            way.append(above.isEmpty ? String(part) : Self.path(of: String(part), in: above))
        }
        return way
    }

    /// The names in a directory in alphabetical order; empty if it cannot be read.
    package static func files(in directory: String) -> [String] {
        ((try? FileManager.default.contentsOfDirectory(atPath: directory)) ?? []).sorted()
    }
}
