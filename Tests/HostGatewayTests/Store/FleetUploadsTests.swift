// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import GatewayAPI
import Testing

@testable import HostGateway

@Suite("the uploads of a fleet")
struct FleetUploadsTests {
    private func wallet(_ content: String, by sender: String = "carol", at time: Int64) -> Upload {
        Upload(.wallet, name: "hot", content: content, sender: sender, time: time)
    }

    @Test("a replaced upload doesn't come back from a peer")
    func replaced() {
        var uploads = FleetUploads()
        _ = uploads.add(wallet("new", at: 2))
        uploads.merge([wallet("old", at: 1)], at: 3)
        #expect(uploads.all.map(\.content) == ["new"])
    }

    @Test("uploading again replaces a peer's copy, even if the peer's clock is ahead")
    func again() {
        var uploads = FleetUploads()
        _ = uploads.add(wallet("mine", at: 1))
        uploads.merge([wallet("ahead", at: 1000), wallet("forever", at: 1 << 47)], at: 2)
        #expect(uploads.all.map(\.content) == ["ahead"])
        let outcomes = [uploads.add(wallet("mine", at: 3)), uploads.add(wallet("mine", at: 4))]
        #expect(outcomes == [.added, .repeated] && uploads.all.map(\.content) == ["mine"])
    }

    @Test("a peer's flood stays within the quota, settles, and removes nothing that was uploaded here")
    func flood() {
        var uploads = FleetUploads()
        _ = uploads.add(wallet("mine", at: 1))
        let flood = (0..<100).map { wallet("x", by: "\($0)", at: 2) }
        uploads.merge(flood, at: 2)
        let before = uploads
        uploads.merge(flood.reversed(), at: 2)
        #expect(uploads == before && uploads.copies.all.count == 64)
        #expect(uploads.listed(tokens: ["carol"]).map(\.content) == ["mine"])
    }

    @Test("a copy is listed only while its sender has a token")
    func revoked() {
        var uploads = FleetUploads()
        uploads.merge([wallet("copy", at: 1)], at: 1)
        #expect(uploads.listed(tokens: ["carol"]).count == 1 && uploads.listed(tokens: ["bob"]).isEmpty)
    }
}
