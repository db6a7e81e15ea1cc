// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract

/// What a gateway says about its own setup, for `renclave doctor`. It names no path, address or person.
package struct InstallationReport: FieldSet {
    /// The fields.
    package static let keys = InstallationReport()

    package let time = Field("time_ms", Whole<Int64>(), "The gateway's time.")
    package let isLoopbackOnly = Field("loopback_only", Truth(), "Whether the gateway listens on loopback only.")
    package let certificateEnd = Field(
        "certificate_valid_until_ms", Whole<Int64>().optional, "With TLS: when the gateway's certificate expires.")
    package let needsClientCertificate = Field(
        "client_certificates", Truth(), "Whether the gateway requires client certificates.")
    package let tokens = Field("tokens", Whole<Int64>().optional, "With `API_TOKENS_FILE`: the number of tokens.")
    package let isAuditWritable = Field(
        "audit_writable", Truth().optional, "With `AUDIT_FILE`: whether the log can be written.")
    package let auditFreeBytes = Field(
        "audit_free_bytes", Whole<Int64>().optional, "The free space on the audit log's disk, if the system reports it."
    )
    package let copiedPeers = Field(
        "copied_peers", Whole<Int64>().optional, "How many peers' audit logs have an up-to-date copy on this instance.")
    package let webhook = Field(
        "webhook", Word(of: Delivery.self).optional,
        """
        With `WEBHOOK_URL`: whether the last delivery `succeeded` or `failed`, or `untried` if none has been \
        attempted since the gateway started.
        """)
    package let isWebhookSigned = Field(
        "webhook_signed", Truth().optional, "With `WEBHOOK_URL`: whether `WEBHOOK_SECRET_FILE` is set.")
    package let webhookFormat = Field(
        "webhook_format", Word(of: WebhookFormat.self).optional, "With `WEBHOOK_URL`: the value of `WEBHOOK_FORMAT`.")

    /// How the last attempt to post an event ended.
    package enum Delivery: String, CaseIterable, Sendable {
        case untried, succeeded, failed
    }
}
