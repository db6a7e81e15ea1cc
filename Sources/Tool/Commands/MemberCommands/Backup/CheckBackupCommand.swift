// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import CommandKit
import GatewayAccess
import Members
import Quorum
import QuotedText
import Session

/// `renclave check-backup`
struct CheckBackupCommand: ToolCommand {
    static let configuration = CommandConfiguration(
        commandName: "check-backup",
        abstract: "Check that a copy of your folder has your key, your share and the wallets.",
        discussion: """
            Opens the share in the copy with the key in the copy, and compares its quorum file, rules and freezes \
            with the latest that you know. It shows no secret, and doesn't change the copy. Afterward, renclave status \
            tells you when you need a new one.
            """,
        examples: ["renclave check-backup /media/usb/renclave"])

    @Argument(help: "A copy of ~/.local/share/renclave.", completion: .directory)
    var folder: String

    @Option(help: ArgumentHelp("Read the passphrase of your key from a file.", valueName: "file"), completion: .file())
    var passphraseFile: String?

    @OptionGroup var own: QuorumOptions
    @OptionGroup var gateway: GatewayOptions

    func run(in session: CommandSession) async throws -> CommandStatus {
        let synchronized = await own.synchronize(in: session)
        let latest = try synchronized?.copy.file ?? own.bytes(in: session).map { try QuorumFile($0) }
        let backup = try Backups(at: [folder], of: latest?.head.checked.quorumKey, in: session)
        let paths = backup.secretKeys(in: backup.quorum.present.shares)
        guard !paths.isEmpty else {
            throw CommandFailure.failed("The copy has no member's secret key.", hint: "Copy the whole folder again.")
        }
        let originals = try MemberKeyring(in: session).entries(
            of: backup.quorum.head.checked.shareSet.people, in: session)
        guard !paths.contains(where: { path in originals.contains { MemberFiles.isSame($0.path, as: path) } }) else {
            throw CommandFailure.failed(
                "This is the folder that renclave uses, not a copy.",
                hint: "Copy it to another disk, and check the copy.")
        }
        await learnActiveRules(under: latest, in: session)
        let record = BackupRecord(for: latest ?? backup.quorum, in: session)
        for path in paths {
            let key = try KeyFile.read(path, passphraseFile: passphraseFile, isBackup: true, in: session)
            try session.output.lines(["The backup has \(record.check(backup, with: key, isCopy: true))."])
            if KeyFile.onToken(path, in: session) != nil {
                session.output.remark("Note: Your key stays on its hardware token, so a recovery also needs the token.")
            }
        }
        if let reminder = record.reminder { session.output.remark(reminder) }
        for path in backup.oldKeys {
            session.output.remark("Note: \(path.quoted) is an old key. Delete it once you've run renclave key retire.")
        }
        return .done
    }

    private func learnActiveRules(under latest: QuorumFile?, in session: CommandSession) async {
        guard let present = latest?.head.checked else {
            return session.output.remark("Not compared: the current members and rules. To check them, pass --quorum.")
        }
        let proven = try? await ProvenRules(at: gateway.address(in: session), under: present, in: session)
        if let proven, proven.current != nil || proven.lowestVersion <= 1 { return }
        session.output.remark(
            "Warning: Can't verify the active rules, which may name a wallet that you haven't seen. Run this command "
                + "again when renclave status shows that the enclave is ready.")
    }
}
