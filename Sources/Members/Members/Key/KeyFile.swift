// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import MemberFormats
import Primitives
package import Quorum
package import SecretMemory
package import Session

/// A member's secret key in a file: 64 hexadecimal characters as QuorumOS writes them, or the same seed encrypted with
/// a passphrase. A ``TokenKeyFile`` may take its place.
package enum KeyFile {
    /// Reads the key.
    ///
    /// - Parameters:
    ///   - name: a path, or `-` for standard input.
    ///   - passphraseFile: the file with the passphrase. If nil, an encrypted key file asks for it at the terminal.
    ///   - isBackup: whether the file may be on a disk that is read-only or has no permissions, such as a USB stick.
    package static func read(
        _ name: String,
        passphraseFile: String?,
        isBackup: Bool = false,
        in session: any ToolSession
    ) throws(CommandFailure) -> MemberKey {
        let text = try MemberFiles.readSecret(name, "secret key", warning: false, in: session)
        if let file = try text.withBytes(TokenKeyFile.read) {
            try file.requireChosenModule(in: session)
            return .token(try TokenKey(file, in: session))
        }
        let isEncrypted = text.withBytes { EncryptedKeyFile.isEncrypted($0) }
        let isPublic = text.withBytes { PublicKeyFile.isOne($0) }
        if isBackup || isEncrypted || isPublic {
            MemberFiles.warnIfOpenToOthers(name, "secret key", in: session)
        } else {
            try MemberFiles.requirePrivate(name, "secret key", in: session)
        }
        return .file(try seed(in: text, passphraseFile: passphraseFile, in: session))
    }

    /// Reads a key that must be in the file itself.
    package static func readSeed(
        _ name: String, passphraseFile: String?, in session: any ToolSession
    ) throws(CommandFailure) -> QuorumKeyPair {
        let text = try MemberFiles.readSecret(name, "secret key", in: session)
        if let file = try text.withBytes(TokenKeyFile.read) {
            throw .failed(
                "This key is stored on the hardware token \(file.token), not in the file.",
                hint: "To change a token's PIN, use the manufacturer's tool.")
        }
        return try seed(in: text, passphraseFile: passphraseFile, in: session)
    }

    /// Where the key of a file is on a token; nil for any other file.
    package static func onToken(_ path: String, in session: any ToolSession) -> TokenKeyFile? {
        try? MemberFiles.readSecret(path, "secret key", warning: false, in: session).withBytes(TokenKeyFile.read)
    }

    /// Whether the file can be read, and has no passphrase.
    package static func lacksPassphrase(_ path: String, in session: any ToolSession) -> Bool {
        do {
            let text = try MemberFiles.readSecret(path, "secret key", warning: false, in: session)
            return !text.withBytes { EncryptedKeyFile.isEncrypted($0) }
        } catch {
            return false
        }
    }

    /// Reads the key from the text of a file that holds its seed.
    package static func seed(
        in text: borrowing SecretBytes,
        passphraseFile: String?,
        in session: any ToolSession
    ) throws(CommandFailure) -> QuorumKeyPair {
        guard !text.withBytes({ PublicKeyFile.isOne($0) }) else {
            throw .failed("This is a public key, but a secret key is required.", hint: secretName)
        }
        guard text.withBytes({ EncryptedKeyFile.isEncrypted($0) }) else {
            if passphraseFile != nil {
                session.reporter.remark("Note: The secret key has no passphrase. The passphrase file was not used.")
            }
            return try quorum(reading: text) { (text) throws(QuorumError) in try SeedFile.read(text) }
        }
        return try open(text, with: passphrase(from: passphraseFile, in: session), in: session)
    }

    /// Tries each form of the passphrase that the file may be encrypted with.
    private static func open(
        _ text: borrowing SecretBytes,
        with given: borrowing SecretBytes,
        in session: any ToolSession
    ) throws(CommandFailure) -> QuorumKeyPair {
        var flaw: SecretInputError?
        for way in KeyPassphrase.allCases {
            let passphrase: SecretBytes
            do throws(SecretInputError) {
                guard let bytes = try given.withBytes(way.bytes) else { continue }
                passphrase = bytes
            } catch {
                flaw = flaw ?? error
                continue
            }
            if let pair = try open(text, passphrase) {
                if flaw != nil { session.reporter.remark(needsFile) }
                return pair
            }
        }
        if let flaw { throw flaw.failure(of: "The passphrase") }
        for remark in given.withBytes(PassphraseText.remarks(onGiven:)) { session.reporter.remark("Note: \(remark)") }
        throw QuorumError.cannotDecrypt.failure(readingKey: ())
    }

    fileprivate static let secretName = "Secret key files usually end in .secret."

    private static let needsFile =
        "Note: Every line of the passphrase file is part of this key's passphrase. Don't edit the file."

    /// - Returns: nil if the passphrase is wrong.
    private static func open(
        _ text: borrowing SecretBytes,
        _ passphrase: borrowing SecretBytes
    ) throws(CommandFailure) -> QuorumKeyPair? {
        do {
            return try text.withBytes { text throws(QuorumError) in
                try passphrase.withBytes { passphrase throws(QuorumError) in
                    try EncryptedKeyFile.open(text, passphrase: passphrase)
                }
            }
        } catch .cannotDecrypt {
            return nil
        } catch {
            throw error.failure(readingKey: ())
        }
    }

    /// The text of a new file: one line.
    ///
    /// - Parameter passphrase: nil for an unencrypted file.
    package static func text(
        of pair: QuorumKeyPair, passphrase: borrowing SecretBytes?
    ) throws(CommandFailure) -> SecretBytes {
        do {
            switch passphrase {
            case .none: return try line(SeedFile.text(of: pair, memory: .guarded))
            case .some(let passphrase):
                let text = try passphrase.withBytes { passphrase throws(QuorumError) in
                    try EncryptedKeyFile.seal(pair, passphrase: passphrase, entropy: EntropySource())
                }
                return try line(text.span)
            }
        } catch {
            throw error.failure(writing: "secret key")
        }
    }

    private static func line(_ text: borrowing SecretBytes) throws(QuorumError) -> SecretBytes {
        try text.withBytes { (text) throws(QuorumError) in try line(text) }
    }

    private static func line(_ text: borrowing Span<UInt8>) throws(QuorumError) -> SecretBytes {
        var line: SecretBytes
        do {
            line = try SecretBytes(guardedCount: text.count + 1)
        } catch {
            throw .memory(error)
        }
        line.withMutableBytes { span in
            span.copy(text, at: 0)
            span[span.count - 1] = UInt8(ascii: "\n")
        }
        return line
    }

    private static func passphrase(
        from file: String?,
        in session: any ToolSession
    ) throws(CommandFailure) -> SecretBytes {
        guard file != nil || session.input.isTerminal else {
            throw .failed(
                "The secret key requires a passphrase, but there is no terminal to enter it in.",
                hint: "Put the passphrase in a file and add --passphrase-file FILE."
            )
        }
        do {
            let origin = file.map { SecretOrigin($0) } ?? .terminal
            return try origin.read(prompt: "Secret key passphrase (not shown): ", in: session)
        } catch {
            throw error.failure(of: "The passphrase")
        }
    }

    private static func quorum(
        reading text: borrowing SecretBytes,
        _ body: (borrowing Span<UInt8>) throws(QuorumError) -> QuorumKeyPair
    ) throws(CommandFailure) -> QuorumKeyPair {
        do {
            return try text.withBytes(body)
        } catch {
            throw error.failure(readingKey: ())
        }
    }
}

extension QuorumError {
    /// The failure to read a secret key.
    fileprivate func failure(readingKey: Void) -> CommandFailure {
        switch self {
        case .malformedHex:
            .failed(
                "This is not a key file. A secret key has 64 hexadecimal characters, and a public key has 260.",
                hint: KeyFile.secretName
            )
        case .badSecret:
            .failed(
                "This secret key is invalid: no key pair can be derived from it. Restore the file from your backup.")
        case .malformedEnvelope:
            .failed(
                "This is not a passphrase-protected secret key, or the file is damaged.",
                hint: "Check the file name, or restore the file from your backup.")
        case .cannotDecrypt:
            .failed(
                """
                The passphrase is incorrect, or the secret key file has been modified. Try again, or restore the file \
                from your backup.
                """)
        default: failure(writing: "secret key")
        }
    }

    /// The failure to create something, caused by the machine and not by the user.
    ///
    /// - Parameter content: what could not be created, such as "secret key".
    package func failure(writing content: String) -> CommandFailure {
        switch self {
        case .memory:
            .failed(
                "There is not enough locked memory for the \(content).",
                hint: "To see how much memory may be locked, run: ulimit -l"
            )
        case .primitive(.entropyFailed): .failed("The system's random number generator failed its test.")
        default: .failed("The \(content) cannot be created on this machine.")
        }
    }
}

extension CommandFailure {
    /// Runs an operation that fails only because of the machine.
    ///
    /// - Parameter content: what is created, such as "secret key", for the error.
    package static func making<Result: ~Copyable>(
        _ content: String,
        _ body: () throws(QuorumError) -> Result
    ) throws(CommandFailure) -> Result {
        do {
            return try body()
        } catch {
            throw error.failure(writing: content)
        }
    }
}
