// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import GatewayAPI
import TextFormats

/// Carries public keys, sealed wallets and the quorum file between people. Nothing here is trusted.
struct UploadRoutes: RouteGroup {
    let uploads: SharedUploads
    let webhook: Webhook?

    var routes: [Route] { [Route(checking: UploadCalls.list, list), Route(checking: UploadCalls.add, add)] }

    private func list(_ received: Received) async -> Answer {
        let client = received.client
        let seesAll = client?.role != .seed && client?.role != .monitor
        if seesAll, let answer = answer(toPoll: received) { return answer }
        let all = await uploads.listed(for: received)
        let shown = all.filter { seesAll || $0.kind.isQuorumData || $0.sender == client?.name }
        return .json { object in
            object.write(UploadCalls.uploads, shown) { $1.write(to: &$0) }
            object.write(UploadCalls.invited, seesAll ? uploads.invited : []) { $1.write(to: &$0) }
            if let client { object.write(UploadCalls.client) { client.write(to: &$0) } }
        }
    }

    private func answer(toPoll received: Received) -> Answer? {
        guard let poll = uploads.revisions.poll(in: received) else { return nil }
        return .json { object in
            object.write(UploadCalls.uploads, poll.isKnown ? [] : uploads.kept.all) { $1.write(to: &$0) }
            object.write(UploadCalls.invited, [Invitee]()) { $1.write(to: &$0) }
            object.write(AuditCalls.revision, poll.revision)
            object.write(UploadCalls.senders, uploads.sendersWithTokens.sorted())
        }
    }

    private func add(_ received: Received) async throws -> Answer {
        let body = try JSONBody(received.body, UploadCalls.add.request)
        let upload = try Upload(request: body, sender: received.client?.name, time: Moment.now.milliseconds)
        guard received.client?.role != .seed || upload.kind == .callerKey || upload.kind == .wallet else {
            throw RequestError(
                .wrongRole, message: "A token with the seed role can only upload a caller's key or a wallet.",
                hint: "use a member's token")
        }
        let event = WebhookEvent.uploaded(upload, notice: try body[UploadCalls.notice])
        if try await uploads.add(upload), let event { webhook?.send(event) }
        return .json { _ in }
    }
}
