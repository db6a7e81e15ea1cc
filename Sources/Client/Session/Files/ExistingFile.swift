// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// What is at the path of a command's output. A command replaces only its own earlier output.
package enum ExistingFile: Sendable {
    case absent
    case ownOutput
    /// Anything else, including a file that can't be read.
    case other

    private static let examinedBytes = 1024

    /// - Parameter isOwn: recognizes the command's output by the start of a file.
    package init(at path: String, isOwn: (ArraySlice<UInt8>) -> Bool) {
        guard MemberFiles.exists(path) else {
            self = .absent
            return
        }
        self = Self.start(of: path, satisfies: isOwn) ? .ownOutput : .other
    }

    private static func start(of path: String, satisfies condition: (ArraySlice<UInt8>) -> Bool) -> Bool {
        // Opening a pipe would block.
        guard MemberFiles.isRegular(path), let file = try? ReadableFile(path) else { return false }
        defer { file.close() }
        var chunk = [UInt8](repeating: 0, count: examinedBytes)
        // The path may name a key file by mistake.
        defer { chunk.erase() }
        guard let count = try? file.descriptor.fill(&chunk) else { return false }
        return condition(chunk.prefix(count))
    }
}
