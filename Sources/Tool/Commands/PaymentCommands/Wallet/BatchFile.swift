// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Protocol
import Session
import TextFormats

/// The file of `wallet sign-batch`: a JSON list of requests, the body of `POST /sign/batch`, or JSON Lines.
struct BatchFile {
    private static let forms =
        "Use a JSON list of requests, the body of POST /sign/batch, or one request per line."

    /// At least one, and no more than a batch takes.
    let requests: [JSONNode]

    /// - Parameter source: an object with the fields of the command's wallet.
    init(_ text: [UInt8], source: [UInt8]) throws(CommandFailure) {
        let values = try Self.values(in: text)
        if values.count == 1, let list = try Self.list(in: values[0], source: source) {
            guard let elements = try? list.elements(atMost: Limits.batchRequests.upperBound) else { throw Self.tooMany }
            requests = elements
        } else {
            requests = values
        }
        guard requests.count <= Limits.batchRequests.upperBound else { throw Self.tooMany }
        guard !requests.isEmpty else { throw .failed("The list of requests is empty.") }
    }

    private static var tooMany: CommandFailure {
        .failed(
            "A batch can contain at most \(Limits.batchRequests.upperBound) requests. Nothing was signed.",
            hint: "Split the list.")
    }

    /// The file's one value, or that of each line that is not blank.
    private static func values(in text: [UInt8]) throws(CommandFailure) -> [JSONNode] {
        do {
            return [try JSONNode(parsing: text)]
        } catch {
            let lines = try Self.lines(of: text)
            guard let first = lines.first, (try? JSONNode(parsing: Array(text[first])))?.kind == .object else {
                throw failure(error, in: text)
            }
            return try lines.map { line throws(CommandFailure) in try value(in: line, of: text) }
        }
    }

    private static func lines(of text: [UInt8]) throws(CommandFailure) -> [Range<Int>] {
        do {
            return try SavedText.lines(of: text.span).filter { !text[$0].allSatisfy(SavedText.isWhiteSpace) }
        } catch {
            throw .failed("The list of requests cannot be read: \(error.words).")
        }
    }

    private static func value(in line: Range<Int>, of text: [UInt8]) throws(CommandFailure) -> JSONNode {
        do {
            return try JSONNode(parsing: Array(text[line]))
        } catch {
            throw failure(JSONFault(kind: error.kind, offset: line.lowerBound + error.offset), in: text)
        }
    }

    private static func failure(_ fault: JSONFault, in text: [UInt8]) -> CommandFailure {
        .failed("The list of requests is not valid JSON: \(fault.words(in: text.span)).", hint: forms)
    }

    /// nil if the value is a single request.
    private static func list(in value: JSONNode, source: [UInt8]) throws(CommandFailure) -> JSONNode? {
        if value.kind == .array { return value }
        guard value.kind == .object else { throw .failed("The file doesn't contain any requests.", hint: forms) }
        guard let body = try? value.object(), let list = body[SignBatch.requests.name] else { return nil }
        guard list.kind == .array else { throw .failed("The field \"requests\" must be a JSON list.") }
        let known = [SignBatch.requests.name] + WalletCalls.sourceFields.all.map(\.name)
        _ = try CommandFailure.explaining { try value.object(known) }
        // The screens and the call use the command's wallet, so the body must not mean another one.
        let own = try? JSONNode(parsing: source).object()
        for name in body.names where name != SignBatch.requests.name && !isSame(body[name], own?[name]) {
            throw .failed(
                "The top-level field \"\(name)\" in the file doesn't match the wallet on the command line.",
                hint: "Specify the same wallet in the same way in both places, or remove the field.")
        }
        return list
    }

    /// Texts may differ in their escapes.
    private static func isSame(_ one: JSONNode?, _ other: JSONNode?) -> Bool {
        guard let one, let other else { return false }
        guard let text = try? one.utf8() else { return one.written == other.written }
        return text == (try? other.utf8())
    }
}
