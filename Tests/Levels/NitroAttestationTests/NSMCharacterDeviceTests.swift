// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Attestation
import Testing

@testable import NitroAttestation

@Suite("device of a Nitro Security Module")
struct NSMCharacterDeviceTests {
    @Test(
        "if the path is missing, a file or a directory, the module is absent",
        arguments: ["/nonexistent/nsm", #filePath, "/"])
    func absent(path: String) {
        #expect(throws: SecurityModuleError.absent) { try NitroSecurityModule(opening: path) }
    }

    @Test("another kind of device is refused", arguments: ["/dev/null", "/dev/zero"])
    func other(path: String) {
        #expect(throws: SecurityModuleError.unfit) { try NitroSecurityModule(opening: path) }
    }
}
