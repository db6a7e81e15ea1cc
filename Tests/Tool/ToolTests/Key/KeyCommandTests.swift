// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Foundation
import Primitives
import Quorum
import Testing
import TextFormats

@testable import Session

/// The first key vector of QuorumOS.
private enum Known {
    static let secret = Hex.encode(Array(0..<32))
    static let encryption =
        "046eae4d17a1a7aea6f2adc6baad7cba061d20e263aa27783c8d77af2af6301f30"
        + "f493367756b8eb3141f87d5ac3c163c8eb3e116ebc2dd016dd3719f6cf09ea0b"
    static let signing =
        "047516371d03733b46d880508616d359e38d86812d2c2a360bef997a9a7f88449a"
        + "97ac341074043cdd3572cbc73cc2cee9338b294a32115413a054c6b8be6b133a"
    static let publicKey = encryption + signing
    static let fingerprint = Hex.encode(SHA256.digest(Hex.decode(publicKey) ?? []))
}

@Suite("renclave key generate")
struct KeyGenerateCommandTests {
    let folder: TrialFolder

    init() throws {
        folder = try TrialFolder()
    }

    private func arguments(_ more: [String] = []) -> [String] {
        ["key", "generate", "alice", "--directory", folder.path] + more
    }

    @Test("a key pair is written in QuorumOS's format, and only the public key is printed")
    func files() async throws {
        let run = await RecordedSession.run(arguments(["--no-passphrase"]))
        #expect(run.status == .done)
        #expect(run.errors.isEmpty)
        #expect(try folder.permissions("alice.secret") == 0o600)
        #expect(try folder.permissions("alice.pub") == 0o644)
        let secret = try folder.text("alice.secret")
        #expect(secret.utf8.count == 65)
        let pair = try SeedFile.read(Array(secret.utf8).span)
        #expect(try folder.text("alice.pub") == Hex.encode(pair.publicKey.bytes) + "\n")
        #expect(run.output.contains(Hex.encode(pair.publicKey.fingerprint)))
        #expect(!run.output.contains(secret.dropLast()))
    }

    @Test("a new directory is accessible only to its owner, and each key pair is different")
    func directory() async throws {
        let path = folder.path(of: "keys")
        for name in ["alice", "bob"] {
            let line = ["key", "generate", name, "--no-passphrase", "--directory", path]
            #expect(await RecordedSession.run(line).status == .done)
        }
        #expect(try folder.permissions("keys") == 0o700)
        #expect(try folder.text("keys/alice.pub") != folder.text("keys/bob.pub"))
    }

    @Test("missing parent directories are created, and a file in their place is an error")
    func nested() async throws {
        let line = ["key", "generate", "alice", "--no-passphrase", "--directory", folder.path(of: "p/q/r")]
        #expect(await RecordedSession.run(line).status == .done)
        #expect(try folder.permissions("p/q/r") == 0o700)
        #expect(try folder.permissions("p/q/r/alice.secret") == 0o600)
        try folder.write("", "file")
        let blocked = await RecordedSession.run([
            "key", "generate", "a", "--no-passphrase", "--directory", folder.path(of: "file/d"),
        ])
        #expect(blocked.status == .failed)
    }

    @Test("--json prints the paths of the files and the public key")
    func json() async throws {
        let run = await RecordedSession.run(arguments(["--no-passphrase", "--json"]))
        #expect(run.status == .done)
        let answer = try JSONValue(parsing: Array(run.output.utf8))
        #expect(try answer.required("secret_file") == .string(folder.path(of: "alice.secret")))
        #expect(try answer.required("public_key_file") == .string(folder.path(of: "alice.pub")))
        let key = try QuorumPublicKey(answer.required("public_key").hexBytes())
        #expect(try answer.required("fingerprint") == .string(Hex.encode(key.fingerprint)))
        #expect(try folder.text("alice.pub") == Hex.encode(key.bytes) + "\n")
    }

    @Test("a key file with a passphrase opens only with that passphrase")
    func passphrase() async throws {
        let passphrase = try folder.write("pass word\n", "passphrase")
        let run = await RecordedSession.run(arguments(["--passphrase-file", passphrase]))
        #expect(run.status == .done)
        let secret = try folder.text("alice.secret")
        #expect(secret.hasPrefix(Hex.encode(Array("renclave-secret-v1\0".utf8))))
        #expect(try folder.permissions("alice.secret") == 0o600)
        let show = ["key", "show", folder.path(of: "alice.secret")]
        let asked = await RecordedSession.run(show, typed: ["pass word"])
        #expect(asked.status == .done)
        #expect(asked.output.contains(try folder.text("alice.pub").dropLast()))
        let wrong = await RecordedSession.run(show, typed: ["password"])
        #expect(wrong.status == .failed)
        #expect(
            wrong.errors.hasSuffix(
                """
                The passphrase is incorrect, or the secret key file has been modified. Try again, or restore the file \
                from your backup.\n
                """))
        let noTerminal = await RecordedSession.run(show)
        #expect(noTerminal.status == .failed)
        #expect(noTerminal.errors.hasSuffix("hint: Put the passphrase in a file and add --passphrase-file FILE.\n"))
        let file = await RecordedSession.run(show + ["--passphrase-file", passphrase])
        #expect(file.status == .done)
    }

    @Test("nothing is written if the two typed passphrases differ")
    func slip() async throws {
        let run = await RecordedSession.run(arguments(["--passphrase-prompt"]), typed: ["one", "two"])
        #expect(run.status == .failed)
        #expect(try FileManager.default.contentsOfDirectory(atPath: folder.path).isEmpty)
    }

    @Test("at a terminal a passphrase is asked for; without one, no key is created")
    func passphraseByDefault() async throws {
        let typed = await RecordedSession.run(arguments(), typed: ["one", "one"])
        #expect(typed.status == .done)
        #expect(try folder.text("alice.secret").utf8.count == 207)
        let piped = await RecordedSession.run(["key", "generate", "bob", "--directory", folder.path])
        #expect(piped.status == .misuse && piped.errors.contains("--no-passphrase"))
        #expect(!FileManager.default.fileExists(atPath: folder.path(of: "bob.secret")))
    }

    @Test("a passphrase can be set, changed and removed, and the key stays the same")
    func changedPassphrase() async throws {
        let made = await RecordedSession.run(arguments(["--no-passphrase", "--json"]))
        let file = folder.path(of: "alice.secret")
        let steps: [([String], [String])] = [
            ([], ["one", "one"]), ([], ["one", "two", "two"]), (["--remove"], ["two"]),
        ]
        for (options, typed) in steps {
            let run = await RecordedSession.run(["key", "passphrase", file] + options, typed: typed)
            #expect(run.status == .done, "\(run.errors)")
        }
        let shown = await RecordedSession.run(["key", "show", file, "--json"])
        let key = try JSONValue(parsing: Array(made.output.utf8)).member("public_key")
        #expect(try JSONValue(parsing: Array(shown.output.utf8)).member("public_key") == key)
        let wrong = await RecordedSession.run(["key", "passphrase", file], piped: "")
        #expect(wrong.status == .misuse)
    }

    @Test("neither file is replaced without --force", arguments: ["alice.secret", "alice.pub"])
    func present(name: String) async throws {
        try folder.write("older", name)
        let run = await RecordedSession.run(arguments())
        #expect(run.status == .failed)
        #expect(run.errors.contains("\(name) already exists. Nothing was written.\n  hint: Choose a different name, "))
        #expect(try FileManager.default.contentsOfDirectory(atPath: folder.path) == [name])
        #expect(try folder.text(name) == "older")
        let forced = await RecordedSession.run(arguments(["--force", "--no-passphrase"]))
        #expect(forced.status == .done)
        #expect(try folder.text(name) != "older")
        #expect(try folder.text("\(name).old") == "older")
        let path = folder.path(of: name)
        #expect(
            forced.errors == """
                Note: The previous \(path) was renamed to \(path).old. Keep it until you're sure that you don't need \
                it.\n
                """)
    }

    @Test("nothing is written if the directory cannot be created")
    func unwritable() async throws {
        try folder.write("", "a")
        let run = await RecordedSession.run([
            "key", "generate", "alice", "--no-passphrase", "--directory", folder.path(of: "a/b"),
        ])
        #expect(run.status == .failed)
        #expect(run.errors.hasSuffix("cannot be created: File exists.\n"))
        #expect(try FileManager.default.contentsOfDirectory(atPath: folder.path) == ["a"])
    }

    @Test(
        "an invalid alias or an unexpected argument is misuse",
        arguments: [
            ["a/b"], ["a.b"], [""], ["."], [" a"], ["a\u{7}"], [String(repeating: "a", count: 65)],
            ["alice", "hunter2"],
            [], ["alice", "--passphrase-file", "x", "--passphrase-prompt"],
        ]
    )
    func misuse(words: [String]) async throws {
        let run = await RecordedSession.run(["key", "generate"] + words + ["--directory", folder.path])
        #expect(run.status == .misuse)
        #expect(run.output.isEmpty)
        #expect(!run.errors.contains("hunter2"))
        #expect(try FileManager.default.contentsOfDirectory(atPath: folder.path).isEmpty)
    }
}

@Suite("renclave key show")
struct KeyShowCommandTests {
    private static let page = """
        Public key        \(Known.publicKey)
        Fingerprint       \(Known.fingerprint)
        Encryption point  \(Known.encryption)
        Signing point     \(Known.signing)

        """

    @Test(
        "a secret key and its public key are shown in the same way",
        arguments: [
            Known.secret, Known.secret + "\n", "0x" + Known.secret.uppercased(), Known.publicKey + "\n",
            "\u{FEFF}" + Known.secret, Known.secret.prefix(32) + "\r\n" + Known.secret.dropFirst(32) + "\r\n",
            "\u{FEFF}0x" + Known.encryption + "\n" + Known.signing,
        ]
    )
    func page(text: String) async throws {
        let folder = try TrialFolder()
        let file = await RecordedSession.run(["key", "show", try folder.write(text, "key")])
        let piped = await RecordedSession.run(["key", "show", "-"], piped: text)
        for run in [file, piped] {
            #expect(run.status == .done)
            #expect(run.output == Self.page)
            #expect(run.errors.isEmpty)
            #expect(!run.output.contains(Known.secret))
        }
    }

    @Test("a key typed at a terminal is not shown")
    func typed() async {
        let run = await RecordedSession.run(["key", "show", "-"], typed: [Known.secret])
        #expect(run.output == Self.page)
        #expect(run.errors == "Enter the key (not shown): \n")
    }

    @Test("--json prints the same four values")
    func json() async throws {
        let run = await RecordedSession.run(["key", "show", "-", "--json"], piped: Known.secret)
        #expect(
            try JSONValue(parsing: Array(run.output.utf8))
                == .fields([
                    "public_key": .string(Known.publicKey), "fingerprint": .string(Known.fingerprint),
                    "encryption_point": .string(Known.encryption), "signing_point": .string(Known.signing),
                ])
        )
    }

    @Test("there is a warning if other users can read a secret key, but not for a public key")
    func openToOthers() async throws {
        let folder = try TrialFolder()
        let path = try folder.write(Known.secret, "key")
        try folder.openToOthers("key")
        let warned = await RecordedSession.run(["key", "show", path])
        #expect(warned.status == .done)
        #expect(
            warned.errors == "Warning: Other users may have access to the secret key. Run chmod 600 on its file.\n")
        try folder.write(Known.publicKey, "key")
        try folder.openToOthers("key")
        #expect(await RecordedSession.run(["key", "show", path]).errors.isEmpty)
    }

    @Test(
        "an invalid key is refused, and no part of it is printed",
        arguments: [
            "", "hunter2", Known.secret.dropLast() + "", Known.secret + "00", Known.publicKey.dropLast(2) + "zz",
        ]
    )
    func refused(text: String) async {
        let run = await RecordedSession.run(["key", "show", "-"], piped: text)
        #expect(run.status == .failed)
        #expect(run.output.isEmpty)
        #expect(!run.errors.contains("hunter2"))
        #expect(!run.errors.contains(Known.secret.prefix(8)))
    }

    @Test("a secret in place of the file name is not printed")
    func misplaced() async {
        let run = await RecordedSession.run(["key", "show", Known.secret])
        #expect(run.status == .failed)
        #expect(run.errors == "Error: The key cannot be read: No such file or directory.\n")
        let two = await RecordedSession.run(["key", "show", "file", Known.secret])
        #expect(two.status == .misuse)
        #expect(!two.errors.contains(Known.secret))
    }

    @Test("the key and the passphrase cannot both come from standard input")
    func standardInput() async {
        let run = await RecordedSession.run(["key", "show", "-", "--passphrase-file", "-"], piped: Known.secret)
        #expect(run.status == .misuse)
    }
}
