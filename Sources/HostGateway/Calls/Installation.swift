// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import GatewayAPI
import TextFormats

/// How this gateway is set up, for `GET /info?verbose`.
struct Installation: Sendable {
    let settings: GatewaySettings
    let lock: GatewayLock
    let audit: AuditWriter?
    let copier: AuditCopier?
    let webhook: Webhook?

    func write(to object: inout JSONObject) {
        let keys = InstallationReport.keys
        object.write(keys.time, Moment.now.milliseconds)
        object.write(keys.isLoopbackOnly, settings.isLoopbackOnly)
        object.write(keys.certificateEnd, lock.certificateEnd)
        object.write(keys.needsClientCertificate, settings.lock.clientAuthorityFile != nil)
        object.write(keys.tokens, lock.tokenCount.map { Int64($0) })
        object.write(keys.isAuditWritable, audit?.isWritable)
        object.write(keys.auditFreeBytes, audit?.freeBytes.map { Int64(clamping: $0) })
        object.write(keys.copiedPeers, Int64(copier?.currentCount ?? 0))
        object.write(keys.webhook, webhook?.lastDelivery.rawValue)
        object.write(keys.isWebhookSigned, settings.webhook?.isSigned)
        object.write(keys.webhookFormat, settings.webhook?.format.rawValue)
    }
}
