// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import GatewayAPI
import GatewayAccess
import Members

/// What the demo asks its gateway, only to know when to go on. All that changes something is a command on the screen.
struct DemoGateway {
    let client: GatewayClient
    let address: GatewayAddress
    let port: UInt16

    func isReady() async -> Bool {
        (try? await client.call(Service.Readiness.call))?.status == 200
    }

    /// The first passkey that was created in the console, under any name.
    func offeredPasskey() async throws -> NamedPasskey? {
        let offers = try await client.call(PasskeyCalls.offered).read(PasskeyCalls.offered, from: address) {
            body throws(RequestError) in try body[PasskeyCalls.offers].map(OfferedPasskey.init)
        }
        guard let name = offers.first?.name else { return nil }
        return try await client.passkeys(of: name).first
    }

    /// The entry of the inbox with this id.
    func request(_ identifier: String) async throws -> InboxEntry {
        try await client.inbox().entry(beginningWith: identifier)
    }
}
