// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import ArgumentParser
package import Members
import Quorum
package import Session

/// What other members sent, the same option on every command with a quorum file.
package struct AdditionOptions: ParsableArguments {
    @Option(
        parsing: .upToNextOption,
        help: ArgumentHelp(
            "Add what other members sent you: a line that begins with renclave:, or a file that contains such "
                + "a line, an approval, or another copy of the quorum file.",
            valueName: "line-or-file"),
        completion: .file())
    package var add: [String] = []

    /// Adds everything to a file.
    ///
    /// - Returns: the sealed shares, which are for a waiting enclave and are not kept.
    package func apply(
        to file: inout QuorumFile, in session: CommandSession
    ) throws(CommandFailure) -> [RemoteShare] {
        var shares: [RemoteShare] = []
        for text in add {
            guard let message = try message(in: text, adding: &file, session) else { continue }
            switch message {
            case .approval(let approval): try file.add(approval)
            case .drill(let answer): try file.add(answer)
            case .change(let approvals):
                guard let change = file.change?.change else { continue }
                file.add(ApprovedChange(change), approvals)
            case .grant:
                throw .failed(
                    "This line is an approval of a budget grant, which this command doesn't accept.",
                    hint: "Pass it to renclave budget grant --add.")
            case .share(let share): shares.append(share)
            }
        }
        if !add.isEmpty { file.remember(in: session) }
        return shares
    }

    /// - Returns: nil for another copy of the file, which is added at once.
    private func message(
        in text: String, adding file: inout QuorumFile, _ session: CommandSession
    ) throws(CommandFailure) -> MemberMessage? {
        guard !MemberMessage.isOne(text) else { return try MemberMessage(line: text) }
        if MemberFiles.isDirectory(text) {
            try file.add(QuorumFile.read(text, in: session))
            return nil
        }
        let bytes = try MemberFiles.read(text, "file", in: session)
        if let line = String(validating: bytes, as: UTF8.self), MemberMessage.isOne(line) {
            return try MemberMessage(line: line)
        }
        if let approval = try? Approval.decode(bytes) { return .approval(approval) }
        try file.add(QuorumFile(bytes)).warnings.forEach(session.output.remark)
        return nil
    }

    /// Creates it without values, as the parser requires.
    package init() {}
}
