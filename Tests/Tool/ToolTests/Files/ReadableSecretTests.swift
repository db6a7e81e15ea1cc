// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Testing

@testable import Session

@Suite("secret files that other users can read")
struct ReadableSecretTests {
    @Test("a key without a passphrase is refused if every user can read it, but not in a private directory")
    func readableKey() async throws {
        let (folder, quorum) = (try TrialFolder(), try TrialQuorum())
        let genesis = try folder.write(quorum.answer.line, "genesis.json")
        let key = try folder.write(TrialQuorum.secret("bob"), "bob.secret")
        let line = ["share", "decrypt", "--key", key, "--genesis", genesis, "--alias", "bob"]
        try folder.openToOthers("bob.secret")
        try folder.setPermissions(0o755, of: ".")
        let refused = await RecordedSession.run(line)
        #expect(refused.status == .failed)
        #expect(refused.output.isEmpty)
        #expect(refused.errors.contains("Error: Every user of this machine can read the secret key"))
        try folder.setPermissions(0o700, of: ".")
        #expect(await RecordedSession.run(line).status == .done)
    }
}
