// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Testing

@testable import Session

/// A key file of the first builds, which used the whole passphrase file except one line end.
struct OldKeyFile: Sendable {
    let secret: String
    let fingerprint: String
    /// The content of its passphrase file.
    let passphraseFile: String
    /// The same passphrase as typed text; nil if it cannot be typed.
    let typed: String?

    static let marked = OldKeyFile(
        secret:
            "72656e636c6176652d7365637265742d7631000300000000000100493789b416f2499c42e98ecd9fd5963901a5ce6c0470ee44a"
            + "dd4da3a1a55d87f7b7f1ad16e5d634a53ae6f319a536b197ccdb63d31e4604f91b242e855291b51985a5bb90c4de8b10e0babef",
        fingerprint: "8c2e641414481d709d7f5180f143072b8d10c4f9d997c54121d3fd7d846cf5b7",
        passphraseFile: "\u{FEFF}correct horse\n",
        typed: "correct horse")
    static let twoLines = OldKeyFile(
        secret:
            "72656e636c6176652d7365637265742d7631000300000000000100c3e8bd34529e5827b8208e063fef2a5ac580dbbe0d4d38cdc"
            + "dcb2906db1df9d918a90b95665ac98c4dddc6edeb923838842f2bd5aa3ec85036e649e064a7f0ea83682f6efcbeaceeb3394be9",
        fingerprint: "2507365ba03c4f63ac7bce352d2ad890502dca63968a16577dadce53e2d1e04c",
        passphraseFile: "correct horse\n\n",
        typed: nil)
    static let decomposed = OldKeyFile(
        secret:
            "72656e636c6176652d7365637265742d763100030000000000010006509beeb96503842ea0f21d142f1df30743b7fbcb522500c"
            + "11f645c0e1e9284399051be810c6b4b25a2ae69d66f27d7636728d3971903253c992148476db2d56409a625a27c8dc92eb3ebf3",
        fingerprint: "542f6bb1293f17298ed2e1e3c5527adac7e3a6c4c6b23d745c7d0685748541dc",
        passphraseFile: "Zu\u{308}rich\n",
        typed: "Z\u{FC}rich")
    static let markedAndDecomposed = OldKeyFile(
        secret:
            "72656e636c6176652d7365637265742d76310003000000000001007303f5d9f0012853840a023e090b93aea9aea4485719663bf"
            + "e557bff788b437c5c25978cee3d819088b872829cb39ea3b71da1ee3b6ad53f0dd84f73cd147bf9dfba4a6ea502587a9ade4399",
        fingerprint: "d01b0c86974a7a7729252499895ab74f60f0051baf4b9dc2096e23c3ce8dda49",
        passphraseFile: "\u{FEFF}Zu\u{308}rich\r\n",
        typed: "Zu\u{308}rich")
    static let plain = OldKeyFile(
        secret:
            "72656e636c6176652d7365637265742d76310003000000000001003e2b9aa326b47649df224e1304647bf67c080b23e7a4a5a3f"
            + "20caece698041d6e2be7abcf2463655fb737723d7e123e1c85c8ebca76bb6d98846a74dc104193d4d62862b951334ac9c8ea596",
        fingerprint: "785b50e0d803a3513e91fbdec74f11ad1475e68e4bf5d875175b1e4b0a299e93",
        passphraseFile: "correct horse\n",
        typed: "correct horse")
}

@Suite("The passphrase of a key file")
struct KeyPassphraseTests {
    let folder: TrialFolder

    init() throws {
        folder = try TrialFolder()
    }

    @Test(
        "a key file of the first builds opens with its passphrase file or the typed passphrase",
        arguments: [
            OldKeyFile.plain, .marked, .twoLines, .decomposed, .markedAndDecomposed,
        ]
    )
    func old(file: OldKeyFile) async throws {
        let show = ["key", "show", try folder.write(file.secret, "old.secret")]
        let passphrase = try folder.write(file.passphraseFile, "passphrase")
        let opened = await RecordedSession.run(show + ["--passphrase-file", passphrase])
        #expect(opened.status == .done)
        #expect(opened.output.contains(file.fingerprint))
        #expect(opened.errors.isEmpty == (file.typed != nil))
        guard let typed = file.typed else { return }
        let asked = await RecordedSession.run(show, typed: [typed])
        #expect(asked.output.contains(file.fingerprint))
    }

    @Test(
        "an accented letter may be one character or two, and a byte order mark is ignored",
        arguments: ["Z\u{FC}rich\n", "Zu\u{308}rich", "\u{FEFF}Z\u{FC}rich\r\n"]
    )
    func new(contents: String) async throws {
        let passphrase = try folder.write(contents, "passphrase")
        let made = await RecordedSession.run(
            ["key", "generate", "alice", "--directory", folder.path, "--passphrase-file", passphrase])
        #expect(made.status == .done)
        #expect(made.errors.isEmpty)
        for typed in ["Z\u{FC}rich", "Zu\u{308}rich"] {
            let run = await RecordedSession.run(["key", "show", folder.path(of: "alice.secret")], typed: [typed])
            #expect(run.status == .done)
        }
    }

    @Test("the error says what is wrong with the passphrase, and a note points out spaces around it")
    func wrong() async throws {
        let show = ["key", "show", try folder.write(OldKeyFile.plain.secret, "old.secret"), "--passphrase-file"]
        let cases = [
            ("correct horse \n", "Note: The passphrase begins or ends with a space."),
            ("other\nlines\n", "Error: The passphrase has more than one line."),
            ("c\0o\0r\0r\0", "Error: The passphrase is not UTF-8 text."),
        ]
        for (contents, words) in cases {
            let run = await RecordedSession.run(show + [try folder.write(contents, "passphrase")])
            #expect(run.status == .failed)
            #expect(run.errors.contains(words))
        }
        let plain = await RecordedSession.run(show + [try folder.write("other\n", "passphrase")])
        #expect(
            plain.errors == """
                Error: The passphrase is incorrect, or the secret key file has been modified. Try again, or restore \
                the file from your backup.\n
                """)
    }
}
