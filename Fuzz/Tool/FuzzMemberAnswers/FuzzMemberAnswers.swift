// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Attestation
import FuzzKit
import Protocol
import Quorum
import TextFormats

@testable import CommandKit
@testable import Contract
@testable import ExpertCommands
@testable import GatewayAPI
@testable import GatewayAccess
@testable import Members
@testable import Operations
@testable import OperatorCommands
@testable import QuotedText
@testable import Session

/// Reads what reaches a member: a quorum file, a line from a chat, a genesis, a request for one, a manifest, answers
/// about shares, attestation documents, and what gateways say of their enclaves.
///
/// Input: which of these (modulo 8), then the file or the body.
@c(LLVMFuzzerTestOneInput)
package func fuzz(_ start: UnsafePointer<UInt8>?, _ count: Int) -> CInt {
    var input = unsafe FuzzInput(start, count)
    let choice = input.byte() % 8
    let bytes = Array(input.rest)
    do throws(CommandFailure) {
        switch choice {
        case 0: try checkRecord(GenesisRecord(reading: bytes))
        case 1: try checkRequest(GenesisBootRequest(reading: bytes))
        case 2: try checkManifest(OfferedManifest(bytes))
        case 3: checkInjection(bytes)
        case 4: try checkDocument(AttestationForm.document(in: bytes))
        case 5: try checkFile(QuorumFile(bytes))
        case 6: try checkMessage(MemberMessage(line: String(decoding: bytes, as: UTF8.self)))
        default: checkAnswer(bytes)
        }
    } catch {
        checkShown([error.sentence] + error.details.map(\.text))
    }
    return 0
}

/// What is shown to a person has no character that a terminal obeys.
private func checkShown(_ lines: [String]) {
    for scalar in lines.lazy.flatMap(\.unicodeScalars) {
        switch scalar.properties.generalCategory {
        case .control, .format, .lineSeparator, .paragraphSeparator: preconditionFailure("a line that deceives")
        default: break
        }
    }
}

// MARK: A genesis

/// Each member finds the own share under the own name and key.
private func checkRecord(_ record: GenesisRecord) throws(CommandFailure) {
    checkShown(GenesisPage(record, .nothing).lines)
    let members = record.shareSet.set.members
    precondition(record.shares.map(\.member) == members, "shares of others than the members")
    for (index, member) in members.enumerated() {
        let share = try record.share(ofAlias: member.alias, key: record.shareSet.keys[index])
        precondition(share.envelope == record.shares[index].encryptedShare, "the share of somebody else")
        precondition(share.expectation?.hash == record.shares[index].shareHash, "the hash of another share")
        precondition(share.expectation.map { Int($0.identifier) } == index + 1, "the x of another share")
    }
}

/// What is read is written again, and gives the same.
private func checkFile(_ file: QuorumFile) throws(CommandFailure) {
    let again = try QuorumFile(file.text)
    precondition(again.text == file.text, "a quorum file is read as another")
    let followed = Following(QuorumFile(file.genesis), file.offer, by: .gateway).file
    let saved = try QuorumFile(followed.text)
    precondition(saved.head == followed.head, "a followed chain is read as another")
    for manifest in file.manifests {
        precondition(manifest.checked.quorumKey == file.genesis.manifest.quorumKey, "a manifest of another key")
        checkShown(manifest.silent.map(\.quoted))
    }
}

private func checkMessage(_ message: MemberMessage) throws(CommandFailure) {
    let again = try MemberMessage(line: message.line)
    precondition(again.line == message.line, "a line is read as another")
}

// MARK: A request

private func checkRequest(_ request: GenesisBootRequest) throws(CommandFailure) {
    let again = try GenesisBootRequest(reading: request.json)
    precondition(again == request, "a request is read as another")
    precondition(again.namesPivot == request.namesPivot, "a request is for another application")
}

// MARK: A manifest

private func checkManifest(_ offered: OfferedManifest) throws(CommandFailure) {
    precondition(offered.hash == offered.manifest.hash(), "the hash of another manifest")
    checkShown(ManifestPage(offered).lines)
    let checked = try offered.checked()
    guard let answer = offered.answer else { return }
    try answer.checkCommitments(of: checked)
    guard let commitments = answer.commitments else { return }
    for entry in commitments.shares {
        precondition(answer.shareHash(of: entry.member) == entry.shareHash, "the hash of another share")
    }
}

// MARK: Shares

private func checkInjection(_ bytes: [UInt8]) {
    let answer = GatewayAnswer(status: 200, requestIdentifier: nil, body: bytes)
    checkShown(ShareInjection.verdicts(in: answer).map(\.line))
    guard let injection = try? answer.read(InjectShares.call, from: .standard, ShareInjection.init) else { return }
    checkShown(injection.verdicts.map(\.line))
}

// MARK: Attestation

/// Whatever a document says can be shown, and stays the same in every form in which it may have come.
private func checkDocument(_ bytes: [UInt8]) throws(CommandFailure) {
    let answer = JSONValue.fields(["attestation_doc": .list(of: bytes)]).compact()
    let again = try AttestationForm.document(in: answer)
    precondition(again == bytes, "an answer holds another document")
    guard let document = try? AttestationDocument(parsing: bytes) else { return }
    var rows = LabelledLines()
    AttestationPage(document).add(to: &rows)
    checkShown(rows.lines)
    let json = JSONValue.object(AttestationPage.json(of: document))
    precondition((try? JSONValue(parsing: json.compact())) == json, "a script reads something else")
}

// MARK: A gateway

/// What is said of an enclave is shown in a line of bounded width, and results are read or refused.
private func checkAnswer(_ bytes: [UInt8]) {
    let answer = GatewayAnswer(status: 200, requestIdentifier: nil, body: bytes)
    if let report = try? answer.read(EnclaveInformation.call, from: .standard, EnclaveReport.init) {
        checkShown([FleetTable.cells(of: report).joined(separator: " ")])
        precondition(FleetTable.cells(of: report).allSatisfy { $0.count <= 64 }, "a cell that fills the screen")
    }
    _ = try? answer.read(ShareManifest.call, from: .standard) { body throws(RequestError) in
        try body.key(ShareManifest.answer.ephemeralKey)
    }
    _ = try? answer.read(ExportKey.call, from: .standard, InjectKeyRequest.init)
}
