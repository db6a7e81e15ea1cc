// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import GatewayAPI
import GatewayAccess
import Session
import TextFormats

/// What a gateway reports about its own setup, and what that means.
struct GatewaySetup {
    static let unknown = Finding.unchecked(
        "The gateway does not report its setup.", cure: "Update it, and let GET /info?verbose pass any proxy.")
    private static let mebibyte: Int64 = 1 << 20

    /// The least by which its clock differs from the user's, in milliseconds.
    let skew: Int64
    let isLoopbackOnly: Bool
    /// Milliseconds since 1970; nil without TLS.
    let certificateEnd: Int64?
    let needsClientCertificate: Bool
    let tokens: Int64?
    /// nil from a gateway of an earlier release.
    let copiedPeers: Int64?
    private let isAuditWritable: Bool?
    private let freeBytes: Int64?
    private let delivery: String?
    private let isWebhookSigned: Bool
    private let webhookFormat: WebhookFormat?

    /// nil if the gateway does not tell.
    static func ask(_ client: GatewayClient, in session: any ToolSession) async -> GatewaySetup? {
        let (call, start) = (Service.Information.call, session.clock())
        guard let answer = try? await client.call(call, option: true), answer.status == 200,
            let report = try? JSONBody(answer: answer.body, call)[Service.Information.keys.installation]
        else { return nil }
        return try? GatewaySetup(report, asked: start, received: session.clock())
    }

    private init(_ body: JSONBody, asked: Moment, received: Moment) throws(RequestError) {
        let keys = InstallationReport.keys
        let time = try body[keys.time]
        skew = max(0, asked.milliseconds - time, time - received.milliseconds)
        isLoopbackOnly = try body[keys.isLoopbackOnly]
        certificateEnd = try body[keys.certificateEnd]
        needsClientCertificate = try body[keys.needsClientCertificate]
        tokens = try body[keys.tokens]
        copiedPeers = try body[keys.copiedPeers]
        isAuditWritable = try body[keys.isAuditWritable]
        freeBytes = try body[keys.auditFreeBytes]
        delivery = try body[keys.webhook]
        isWebhookSigned = try body[keys.isWebhookSigned] ?? false
        webhookFormat = WebhookFormat(rawValue: try body[keys.webhookFormat] ?? WebhookFormat.standard.rawValue)
    }

    var audit: Finding {
        guard let isAuditWritable else {
            return .failure("There is no audit log.", cure: "Set AUDIT_FILE, and restart the gateway.")
        }
        guard isAuditWritable else {
            return .failure(
                "The audit log cannot be written, so nothing is signed.",
                cure: "The gateway's log has the cause; with the packages: journalctl -u renclave-host")
        }
        return .ok("The audit log can be written.")
    }

    var disk: Finding {
        guard let freeBytes else {
            return .unchecked("The free space for the audit log is unknown.", cure: "Put AUDIT_FILE on a local disk.")
        }
        let free = freeBytes / Self.mebibyte
        guard free < 1024 else { return .ok("The audit log's disk has \(free / 1024) GiB free.") }
        let text = "The audit log's disk has only \(free) MiB free. A full disk stops all signing."
        let cure = "Enlarge the disk, or move old logs to your archive."
        return free < 100 ? .failure(text, cure: cure) : .warning(text, cure: cure)
    }

    var webhook: Finding {
        guard let delivery else {
            return .warning(
                "There is no webhook, so no one is told when payments stop.",
                cure: "Set WEBHOOK_URL; on a server: sudo renclave server webhook")
        }
        switch InstallationReport.Delivery(rawValue: delivery) {
        case .succeeded:
            let format = webhookFormat.map { ", in the format \($0.rawValue)" } ?? ""
            let doubt = webhookFormat == .teams ? " Teams confirms before it posts, so look at the channel." : ""
            let signed = isWebhookSigned ? "signed" : "not signed"
            return .ok("The webhook took the last event\(format). Events are \(signed).\(doubt)")
        case .failed:
            return .failure(
                "The webhook has not taken the last event.",
                cure: "Check WEBHOOK_URL and WEBHOOK_FORMAT; the gateway's log has the cause.")
        case .untried, nil:
            return .unchecked(
                "A webhook is set, but has had no event since the gateway started.",
                cure: "Run renclave doctor again after an event, such as a request for approvals.")
        }
    }
}
