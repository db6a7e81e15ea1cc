// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import CommandKit
import Contract
import GatewayAPI
import NodeAccess
import Session
import TextFormats

/// Where a reconciliation posts its findings.
struct ReconcileNoticeOptions: ParsableArguments {
    /// A webhook with its format.
    struct Chat {
        fileprivate let address: NodeAddress
        fileprivate let format: WebhookFormat
        fileprivate let topic: String?

        /// - Returns: why the notice wasn't accepted; nil if it was.
        func failure(posting lines: [String], result: String) async -> String? {
            let inert = lines.map(ChatMessage.inert)
            let text = JSONValue.string(inert.joined(separator: "\n"))
            let body = ChatMessage.body(of: inert, at: .now, as: format, topic: topic)
            return await address.failure(posting: body ?? ["text": text, "content": text, "result": .string(result)])
        }
    }

    private static let variable = "RENCLAVE_NOTIFY"
    private static let formatVariable = "RENCLAVE_NOTIFY_FORMAT"
    private static let formats = WebhookFormat.allCases.map(\.rawValue).joined(separator: ", ")

    @Option(
        help: ArgumentHelp(
            "Post the result to this chat webhook, unless it's clean. (default: \(Self.variable))", valueName: "url"))
    var notify: String?

    @Option(
        help: ArgumentHelp(
            "The webhook's format: \(Self.formats). (default: \(Self.formatVariable), or as its URL implies)",
            valueName: "format"))
    var notifyFormat: String?

    /// nil without a URL.
    func chat(in session: CommandSession) throws(CommandFailure) -> Chat? {
        guard let url = notify ?? session.environment(Self.variable), !url.isEmpty else { return nil }
        guard let given = NodeAddress(url) else { throw .misuse("The notification URL \(NodeAddress.rule).") }
        let name = (notifyFormat ?? session.environment(Self.formatVariable)).flatMap { $0.isEmpty ? nil : $0 }
        let implied = WebhookFormat(ofURL: url) ?? .standard
        guard let format = WebhookFormat(rawValue: name ?? implied.rawValue) else {
            throw .misuse("--notify-format must be one of \(Self.formats).")
        }
        guard format != .standard else { return Chat(address: given, format: format, topic: nil) }
        let host = url.firstRange(of: "://")?.upperBound ?? url.startIndex
        let site = url[..<(url[host...].firstIndex { $0 == "/" || $0 == "?" } ?? url.endIndex)]
        guard let destination = format.destination(of: url), let address = NodeAddress(site + destination.path) else {
            throw .misuse("The notification URL must be \(format.urlRule).")
        }
        return Chat(address: address, format: format, topic: destination.topic)
    }
}
