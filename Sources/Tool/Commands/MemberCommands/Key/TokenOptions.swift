// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import CommandKit
import Members
import Session

/// The hardware token on which a new member's key lives.
struct TokenOptions: ParsableArguments {
    @Option(
        name: .customLong("pkcs11"),
        help: ArgumentHelp("Keep the key on a hardware token, with this PKCS#11 module.", valueName: "module"),
        completion: .file())
    var module: String?

    @Option(
        name: .customLong("pkcs11-token"),
        help: ArgumentHelp("Choose among several tokens, by label or serial number.", valueName: "label"))
    var token: String?

    @Option(
        name: .customLong("signing-id"),
        help: ArgumentHelp("Sign with this existing key on the token instead of creating one.", valueName: "hex"))
    var signingID: String?

    @Option(
        name: .customLong("encryption-id"),
        help: ArgumentHelp("Decrypt with this existing key on the token instead of creating one.", valueName: "hex"))
    var encryptionID: String?

    private var existing: TokenKeyIDs? { TokenKeyIDs(hexSigning: signingID ?? "", hexEncryption: encryptionID ?? "") }

    func validate() throws {
        let namesKeys = signingID != nil || encryptionID != nil
        guard let module else {
            if namesKeys || token != nil { throw ValidationError("Specify the token's PKCS#11 module with --pkcs11.") }
            return
        }
        guard TokenKeyFile.isModulePath(module) else {
            throw ValidationError("--pkcs11 must be the absolute path to the module.")
        }
        guard !namesKeys || existing != nil else {
            throw ValidationError("Use --signing-id and --encryption-id together, with two different hexadecimal IDs.")
        }
    }

    /// Creates or finds the key on the token.
    ///
    /// - Returns: nil without `--pkcs11`.
    func enroll(label: String, in session: CommandSession) throws(CommandFailure) -> TokenKeyFile? {
        guard let module else { return nil }
        return try TokenKey.enroll(module: module, token: token, existing: existing, label: label, in: session)
    }
}
