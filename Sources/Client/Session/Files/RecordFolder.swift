// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import FoundationEssentials
import Glibc
import QuotedText

/// A folder in which the tool remembers what its user has accepted, so that nothing older is accepted later.
///
/// Only a missing record counts as empty. One that is damaged or can't be read is an error.
package struct RecordFolder: Sendable {
    package let path: String
    private let noun: String
    private let remedy: String

    /// - Parameters:
    ///   - noun: what it holds, such as "record of nonces".
    ///   - remedy: the hint for a damaged file.
    package init(_ path: String, of noun: String, remedy: String) {
        self.path = path
        self.noun = noun
        self.remedy = remedy
    }

    /// The names of its files, without hidden ones.
    package func names() throws(CommandFailure) -> [String] {
        guard try isPresent(path) else { return [] }
        guard let names = try? FileManager.default.contentsOfDirectory(atPath: path) else {
            throw .failed(
                "The \(noun) \(path.quoted) can't be listed.", hint: "Check that it's a directory and that you own it.")
        }
        return names.filter { !$0.hasPrefix(".") }
    }

    /// Whether it has a file.
    package func has(_ name: String) throws(CommandFailure) -> Bool { try isPresent(path(of: name)) }

    /// The contents of a file; nil if there is none.
    ///
    /// - Parameter decode: throws if the bytes are damaged.
    package func read<Value>(
        _ name: String, in session: any ToolSession, decode: ([UInt8]) throws -> Value
    ) throws(CommandFailure) -> Value? {
        guard try has(name) else { return nil }
        let bytes = try MemberFiles.read(path(of: name), noun, in: session)
        do {
            return try decode(bytes)
        } catch {
            throw damage(in: name)
        }
    }

    /// The error for a file that is not what it should be.
    package func damage(in name: String) -> CommandFailure {
        .failed(
            "The \(noun) \(path(of: name).quoted) is damaged, or was written by a newer version of renclave.",
            hint: remedy)
    }

    /// Creates or replaces a file in one step. Only its owner can read it.
    package func write(_ bytes: [UInt8], to name: String) throws(CommandFailure) {
        try Directory.make(path)
        try StagedFile(bytes.span, for: path(of: name), mode: 0o600).publish(replacing: true)
    }

    /// Removes a file, if it exists.
    package func remove(_ name: String) throws(CommandFailure) {
        // The path is copied for the call.
        guard unsafe unlink(path(of: name)) == 0 || errno == ENOENT else {
            throw .system("\(path(of: name)) cannot be removed", errno)
        }
    }

    /// Waits until no other command changes the records. Read them again while holding the lock.
    ///
    /// - Parameter file: the name of a lock file; nil to lock the folder itself.
    package func lock(file: String? = nil) throws(CommandFailure) -> FileLock {
        try Directory.make(path)
        guard let file else { return try FileLock(directoryOf: path(of: ".")) }
        return try FileLock(path(of: file))
    }

    /// The path of a file.
    package func path(of name: String) -> String { Directory.path(of: name, in: path) }

    private func isPresent(_ path: String) throws(CommandFailure) -> Bool {
        if MemberFiles.exists(path) { return true }
        // Below a file, as with HOME=/dev/null, there can never have been a record.
        guard errno == ENOENT || errno == ENOTDIR else {
            throw .system("The \(noun) \(path.quoted) can't be read", errno)
        }
        return false
    }
}
