// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import Attestation
import CommandKit
import GatewayAccess
import Quorum
import QuotedText
import Session
import TextFormats

/// `renclave attestation show`
struct AttestationShowCommand: ToolCommand {
    static let configuration = CommandConfiguration(
        commandName: "show",
        abstract: "Show an attestation document's contents without verifying it.",
        discussion: """
            This checks only the format, so the contents could be forged. To verify a document, use renclave \
            attestation verify.
            """
    )

    @Argument(help: ArgumentHelp("The document, or - for standard input.", valueName: "file"), completion: .file())
    var file: String

    @Flag(
        help: """
            Print one JSON object: file, module_id, timestamp (ms since 1970), digest, pcrs, user_data, nonce, \
            public_key.
            """
    )
    var json = false

    func run(in session: CommandSession) async throws -> CommandStatus {
        let bytes = try AttestationForm.document(in: MemberFiles.read(file, "attestation document", in: session))
        let document: AttestationDocument
        do {
            document = try AttestationDocument(parsing: bytes)
        } catch {
            throw CommandFailure.failed("This is not an attestation document: \(error.words).")
        }
        if json {
            let name = JSONMember(name: "file", value: .string(file))
            try session.output.json(JSONValue.object([name] + AttestationPage.json(of: document)).line)
        } else {
            var rows = LabelledLines()
            rows.add("Document", file.quoted)
            rows.add("Verdict", "NOT VERIFIED: the contents may be forged")
            AttestationPage(document).add(to: &rows)
            try session.output.lines(rows.lines)
        }
        return .done
    }
}
