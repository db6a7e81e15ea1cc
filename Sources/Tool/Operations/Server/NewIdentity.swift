// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import GatewayAccess
import MachineCreation
import MachineIdentity
import Members
import SecretMemory
package import Session

/// A machine's identity that was just created. Its secret is in locked memory.
package struct NewIdentity: ~Copyable {
    private let created: NewMachine
    let machine: Machine

    /// The rule for names, for error messages.
    package static let nameRule =
        "must have 1 to 63 letters, digits, hyphens or underscores, begin with a letter or digit, and not end with a "
        + "hyphen"

    /// Whether a machine can have this name.
    package static func isValid(name: String) -> Bool { NewMachine.isValid(name: name) && KeyName(name) != nil }

    init(name: String) throws(CommandFailure) {
        let created = try Self.create(name)
        guard let machine = Machine(certificate: created.certificate) else {
            throw .misuse("The name \(Self.nameRule).")
        }
        self.machine = machine
        self.created = created
    }

    /// The text of `NAME.machine`.
    var machineFile: [UInt8] { Array(created.machineFile.utf8) }

    /// Writes `NAME.identity`, which is not encrypted, and `NAME.machine`.
    package static func write(
        name: String, to directory: String, replacing: Bool, in session: any ToolSession
    ) throws(CommandFailure) -> Machine {
        let place = Directory.path(of: name, in: directory)
        if !replacing, let path = ["\(place).identity", "\(place).machine"].first(where: MemberFiles.exists) {
            throw .failed(
                "\(path) already exists. Nothing was changed.",
                hint: """
                    To replace it, add --replace-identity. This then counts as a new machine, which the members must \
                    approve.
                    """)
        }
        let identity = try NewIdentity(name: name)
        try Directory.make(directory)
        let secret = try identity.created.identityFile.withBytes { (text) throws(CommandFailure) in
            try StagedFile(text, for: "\(place).identity", mode: 0o600)
        }
        let text = identity.machineFile
        let certificate = try StagedFile(text.span, for: "\(place).machine", mode: 0o644)
        for file in [secret, certificate] {
            try file.publish(replacing: replacing, conflict: CommandFailure.alreadyThere)
        }
        return identity.machine
    }

    /// The identity as systemd's credential. It is decrypted once, because systemd-creds can succeed with a result
    /// that it cannot decrypt.
    func encrypted(usesTPM: Bool) throws(CommandFailure) -> [UInt8] {
        guard !usesTPM || MemberFiles.exists("/dev/tpmrm0") else {
            throw .failed(
                "This machine has no TPM 2.0. Nothing was changed.",
                hint: "Enable the TPM in the firmware or the hypervisor. Or add --no-tpm, but then anyone with a "
                    + "copy of the disk can impersonate this machine.")
        }
        // Nothing extends register 16, so no update of firmware or kernel changes it. systemd 252 needs a register.
        let encrypt = SystemProgram(
            "systemd-creds", "encrypt", "--name=identity", "--with-key=\(usesTPM ? "host+tpm2" : "host")",
            "--tpm2-pcrs=16", "-", "-")
        let decrypt = SystemProgram("systemd-creds", "decrypt", "--name=identity", "-", "-")
        do throws(SystemProgram.Failure) {
            let credential = try created.identityFile.withBytes { (text) throws(SystemProgram.Failure) in
                try encrypt.run(secret: text)
            }
            let opened = try decrypt.runForSecret(input: credential.span)
            guard opened.withBytes({ try? ServerIdentity(text: $0).certificate }) == machine.certificate else {
                throw SystemProgram.Failure(
                    program: "systemd-creds", cause: "the decrypted identity doesn't match the original")
            }
            return credential
        } catch {
            // TPM_RC_LOCKOUT. The TPM's library prints this code; systemd's own words differ between versions.
            guard error.details.contains("0x00000921") || error.details.contains("lockout") else {
                throw error.explained(
                    hint: "Nothing was changed. This requires systemd 252 or later, and tpm2-tools if you use a TPM.")
            }
            throw .failed(
                "The TPM is locked, which can happen after several power failures. Nothing was changed.",
                hint: "Wait until it unlocks itself, or run: sudo tpm2_dictionarylockout --clear-lockout")
        }
    }

    private static func create(_ name: String) throws(CommandFailure) -> NewMachine {
        do {
            return try NewMachine(name: name)
        } catch {
            throw .failed(error.words)
        }
    }
}
