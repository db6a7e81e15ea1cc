// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import FoundationEssentials
import Glibc
import QuotedText
package import Session
import TextFormats

/// The temporary folder of a sandbox, with its keys and the settings by which commands reach it.
package struct SandboxFolder: Sendable {
    /// The environment variable that names it.
    package static let variable = "RENCLAVE_SANDBOX"

    private static let prefix = "renclave-sandbox-"
    private static let settingsFile = "environment.json"
    /// The path of a Unix socket has at most 107 bytes, and the folder and the socket add 37 to this.
    private static let longestParent = 70

    package let path: String

    /// Creates an empty folder that only this user can enter.
    package static func create(in session: CommandSession) throws(CommandFailure) -> SandboxFolder {
        let parent = parent(in: session)
        var path = Array(Directory.path(of: prefix + String(repeating: "X", count: 6), in: parent).utf8CString)
        // The function replaces the last six letters in place.
        guard unsafe mkdtemp(&path) != nil else {
            throw .failed(
                CommandFailure.system("The sandbox can't create a folder in \(parent)", errno).sentence,
                hint: "Set TMPDIR to a folder that you can write to.")
        }
        return SandboxFolder(
            path: String(decoding: path.dropLast().map { UInt8(truncatingIfNeeded: $0) }, as: UTF8.self))
    }

    /// The one that the variable names. An empty value counts too, so that a script's mistake can't reach production.
    package static func named(in session: CommandSession) -> SandboxFolder? {
        session.environment(variable).map { SandboxFolder(path: $0) }
    }

    /// This user's sandboxes.
    package static func running(in session: CommandSession) -> [SandboxFolder] {
        let parent = parent(in: session)
        return Directory.files(in: parent).filter { $0.hasPrefix(prefix) }
            .map { SandboxFolder(path: Directory.path(of: $0, in: parent)) }
            .filter { (try? $0.settings(in: session)) != nil }
    }

    /// The path of a file in it.
    package func file(_ name: String) -> String { Directory.path(of: name, in: path) }

    /// Saves the environment variables of every command in this sandbox.
    package func save(_ settings: [String: String]) throws {
        let members = settings.sorted(by: <).map { JSONMember(name: $0.key, value: .string($0.value)) }
        try Data(JSONValue.object(members).compact()).write(
            to: URL(filePath: file(Self.settingsFile)), options: .atomic)
    }

    /// Removes it with all its files.
    package func remove() throws(CommandFailure) {
        try? FileManager.default.removeItem(atPath: path)
        guard MemberFiles.exists(path) else { return }
        throw .failed("The sandbox can't remove its folder.", hint: "Run: rm -r \(path.shellWord)")
    }

    func settings(in session: CommandSession) throws(CommandFailure) -> [String: String] {
        guard isOwn, let bytes = try? MemberFiles.read(file(Self.settingsFile), "settings", in: session),
            case .object(let members) = try? JSONValue(parsing: bytes)
        else {
            throw .failed(
                "\(Self.variable) is \(path.quoted), but you have no sandbox running there. Nothing was done.",
                hint: "Use the commands that your current sandbox printed. To start one, run: renclave sandbox")
        }
        var settings: [String: String] = [:]
        for member in members {
            if case .string(let value) = member.value { settings[member.name] = value }
        }
        return settings
    }

    /// Once a sandbox has stopped, another user could create a folder with its name.
    private var isOwn: Bool {
        var status = stat()
        // Both pointers are valid during the call.
        return unsafe lstat(path, &status) == 0 && status.st_uid == geteuid()
    }

    private static func parent(in session: CommandSession) -> String {
        guard let chosen = session.environment("TMPDIR"), chosen.hasPrefix("/"), chosen.utf8.count <= longestParent
        else { return "/tmp" }
        return chosen
    }
}
