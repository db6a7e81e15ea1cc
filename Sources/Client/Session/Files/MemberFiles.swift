// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import CFileAccess
import Glibc
import Protocol
package import SecretMemory
import TextFormats

/// Reads the files of a member's command, up to a size limit.
///
/// ``KeyFile`` reads keys. Errors never repeat the name of a file that holds a secret: the user may have typed the
/// secret itself in place of the name.
package enum MemberFiles {
    /// The most bytes of a file that is not secret.
    package static let limit = Limits.largestBodyBytes

    /// Whether a name stands for standard input.
    package static func isStandardInput(_ name: String) -> Bool {
        name.utf8.elementsEqual("-".utf8)
    }

    /// Refuses a command line that reads two files from standard input, or that writes to a file that it reads.
    ///
    /// - Parameters:
    ///   - names: all files that the command reads; nil for options that are not given.
    ///   - outputs: all files that it writes, in the same form.
    /// - Throws: a misuse, which does not repeat the names.
    package static func demandOneStandardInput(
        _ names: [String?],
        writing outputs: [String?] = []
    ) throws(CommandFailure) {
        guard names.count(where: { $0.map(isStandardInput) ?? false }) <= 1 else {
            throw .misuse("Only one file can be read from standard input.")
        }
        let targets = outputs.compactMap { $0.flatMap(FileIdentity.init(of:)) }
        let isOverwritten = names.contains { name in
            name.flatMap { isStandardInput($0) ? nil : FileIdentity(of: $0) }.map(targets.contains) ?? false
        }
        guard !isOverwritten else {
            throw .misuse("This command would overwrite one of its input files. Choose a different output file.")
        }
    }

    /// Reads the exact bytes of a file that is not secret.
    ///
    /// - Parameters:
    ///   - name: a path, or `-` for standard input.
    ///   - content: what it holds, such as "manifest", for errors.
    ///   - isNamed: whether errors may repeat the name; false if a secret could have been typed in its place.
    package static func read(
        _ name: String,
        _ content: String,
        isNamed: Bool = true,
        in session: any ToolSession
    ) throws(CommandFailure) -> [UInt8] {
        do throws(SecretInputError) {
            let bytes = try contents(of: name, in: session)
            // A hash that is to be signed can begin like the mark. In text, an ASCII character follows it.
            guard !SavedText.isUTF16(bytes.span) || !bytes.prefix(4).contains(0) else { throw .utf16 }
            return bytes
        } catch {
            throw error.failure(of: label(of: name, content, isNamed: isNamed), limit: limit)
        }
    }

    /// The same for a file that must be text, whose byte order mark doesn't count.
    package static func readText(
        _ name: String, _ content: String, isNamed: Bool = true, in session: any ToolSession
    ) throws(CommandFailure) -> String {
        guard let text = String(savedFile: try read(name, content, isNamed: isNamed, in: session)) else {
            throw SecretInputError.notUTF8.failure(of: label(of: name, content, isNamed: isNamed))
        }
        return text
    }

    private static func label(of name: String, _ content: String, isNamed: Bool) -> String {
        if isStandardInput(name) { return "The \(content) on standard input" }
        return isNamed ? "The \(content) \(name)" : "The \(content)"
    }

    private static func contents(of name: String, in session: any ToolSession) throws(SecretInputError) -> [UInt8] {
        if isStandardInput(name) { return try session.input.read(limit: limit) }
        let file = try ReadableFile(name)
        defer { file.close() }
        return try file.descriptor.read(limit: limit)
    }

    /// Reads a file that holds a secret.
    ///
    /// - Parameters:
    ///   - name: a path, or `-` for standard input. At a terminal, `-` asks for one line, which is not shown.
    ///   - content: what it holds, such as "secret key", for errors and the prompt.
    ///   - warning: whether to warn if other users have access to the file.
    package static func readSecret(
        _ name: String,
        _ content: String,
        warning: Bool = true,
        in session: any ToolSession
    ) throws(CommandFailure) -> SecretBytes {
        if warning { warnIfOpenToOthers(name, content, in: session) }
        do throws(SecretInputError) {
            let secret = try SecretOrigin(name).read(prompt: "Enter the \(content) (not shown): ", in: session)
            guard !secret.withBytes({ SavedText.isUTF16($0) }) else { throw .utf16 }
            return secret
        } catch {
            throw error.failure(of: "The \(content)")
        }
    }

    /// Warns if the group or other users have any permission on a file that holds a secret.
    package static func warnIfOpenToOthers(_ name: String, _ content: String, in session: any ToolSession) {
        guard !isStandardInput(name), isOpenToOthers(name) else { return }
        session.reporter.remark("Warning: Other users may have access to the \(content). Run chmod 600 on its file.")
    }

    /// Refuses a member's unencrypted secret if every user of this machine can read it.
    ///
    /// Access that is limited to a group or by a private directory can be intended, so it only gets a warning.
    package static func requirePrivate(
        _ name: String, _ content: String, in session: any ToolSession
    ) throws(CommandFailure) {
        guard isStandardInput(name) || !isReadableByEveryone(name) else {
            throw .failed(
                "Every user of this machine can read the \(content), so it wasn't used.",
                hint: "Run chmod 600 on its file. If someone may have copied it, tell the other members.")
        }
        warnIfOpenToOthers(name, content, in: session)
    }

    /// Whether it is a regular file that anyone may read, in directories that anyone may enter.
    private static func isReadableByEveryone(_ path: String) -> Bool {
        guard isRegular(path), let file = status(of: path), file.st_mode & 0o004 != 0 else { return false }
        var folder = path.lastIndex(of: "/").map { String(path[...$0]) } ?? "./"
        while let directory = status(of: folder), directory.st_mode & 0o001 != 0 {
            // Only the root is its own parent.
            if isSame(folder, as: folder + "../") { return true }
            folder += "../"
        }
        return false
    }

    /// Whether it is a regular file on which the group or other users have any permission.
    package static func isOpenToOthers(_ path: String) -> Bool {
        guard let status = status(of: path), status.st_mode & S_IFMT == S_IFREG else { return false }
        guard status.st_mode & 0o077 != 0 else { return false }
        // systemd 257 gives a credential to root, and admits the service's user through an access control list.
        guard status.st_uid == 0 else { return true }
        // The path is copied for the call.
        let file = unsafe open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK)
        guard file >= 0 else { return true }
        defer { close(file) }
        return !renclave_acl_admits_only_this_user(file)
    }

    /// Creates a directory that only its owner can enter, unless it exists.
    ///
    /// - Returns: whether it was created.
    package static func makeDirectory(_ path: String) throws(CommandFailure) -> Bool {
        // The path is copied for the call.
        if unsafe mkdir(path, 0o700) == 0 { return true }
        let code = errno
        if code == EEXIST, isDirectory(path) { return false }
        throw .system("The directory \(path) cannot be created", code)
    }

    /// Whether the name is in use, even by a broken link.
    package static func exists(_ path: String) -> Bool {
        var status = stat()
        // The path is copied for the call, and the pointer to the structure is valid during it.
        return unsafe lstat(path, &status) == 0
    }

    /// Whether nothing has this name. It's false if a directory's permissions hide the answer.
    package static func isMissing(_ path: String) -> Bool {
        // The path is copied for the call.
        unsafe access(path, F_OK) != 0 && errno == ENOENT
    }

    /// Whether it is a directory, or a link to one.
    package static func isDirectory(_ path: String) -> Bool {
        status(of: path).map { $0.st_mode & S_IFMT == S_IFDIR } ?? false
    }

    /// Whether it is a regular file, or a link to one.
    package static func isRegular(_ path: String) -> Bool {
        status(of: path).map { $0.st_mode & S_IFMT == S_IFREG } ?? false
    }

    /// Whether it is a directory of this user, and no other user has any permission on it.
    package static func isPrivate(_ path: String) -> Bool {
        status(of: path).map { $0.st_mode & S_IFMT == S_IFDIR && $0.st_mode & 0o077 == 0 && $0.st_uid == geteuid() }
            ?? false
    }

    /// Whether both paths lead to the same file.
    package static func isSame(_ path: String, as other: String) -> Bool {
        guard let one = status(of: path), let another = status(of: other) else { return false }
        return one.st_dev == another.st_dev && one.st_ino == another.st_ino
    }

    /// When it was last written, in milliseconds since 1970; nil if it is missing.
    package static func timeOfChange(_ path: String) -> Int64? {
        status(of: path).map { Int64($0.st_mtim.tv_sec) &* 1000 &+ Int64($0.st_mtim.tv_nsec / 1_000_000) }
    }

    private static func status(of path: String) -> stat? {
        var status = stat()
        // As above.
        return unsafe stat(path, &status) == 0 ? status : nil
    }
}

extension CommandFailure {
    /// A failed system call.
    ///
    /// - Parameters:
    ///   - sentence: without a full stop.
    ///   - code: the system's error number.
    package static func system(_ sentence: String, _ code: Int32) -> Self {
        // The string belongs to the C library and is copied at once.
        .failed("\(sentence): \(unsafe String(cString: strerror(code))).")
    }
}

extension [UInt8] {
    /// A saved text without its byte order mark and white space.
    package var withoutLayout: [UInt8] { dropFirst(SavedText.markLength(span)).filter { !SavedText.isWhiteSpace($0) } }
}
