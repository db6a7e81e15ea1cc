// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Glibc
import QuotedText
package import Session

/// The user on whose behalf root runs a command.
package struct SystemUser: Sendable {
    package let name: String
    package let home: String
    private let user: uid_t
    private let group: gid_t

    /// - Parameter name: nil for the user who called sudo, or else root.
    package init(named name: String?, in session: any ToolSession) throws(CommandFailure) {
        let caller = session.environment("SUDO_UID").flatMap { uid_t($0) } ?? 0
        // The entry belongs to the C library, and is copied at once.
        guard let entry = unsafe Self.entry(named: name, or: caller) else {
            throw .misuse(
                "This machine has no user \(name?.quoted ?? "with the ID \(caller)").",
                hint: "Add --user with the user who ran renclave join.")
        }
        self.name = unsafe String(cString: entry.pw_name)
        home = unsafe String(cString: entry.pw_dir)
        user = unsafe entry.pw_uid
        group = unsafe entry.pw_gid
    }

    private static func entry(named name: String?, or user: uid_t) -> passwd? {
        guard let name else { return unsafe getpwuid(user)?.pointee }
        return unsafe getpwnam(name)?.pointee
    }

    /// Runs with this user's permissions, in the whole process. So no link in their folders makes root read or write
    /// another file, and new files belong to them.
    package func acting<Value>(_ body: () async throws -> Value) async throws -> Value {
        guard user != 0 else { return try await body() }
        let ownGroup = getegid()
        defer {
            // If this fails, so does the next write to a file of root.
            _ = seteuid(0)
            _ = setegid(ownGroup)
        }
        // The name is copied for the call.
        guard unsafe initgroups(name, group) == 0, setegid(group) == 0, seteuid(user) == 0 else {
            throw CommandFailure.system("Couldn't switch to the user \(name.quoted)", errno)
        }
        return try await body()
    }
}
