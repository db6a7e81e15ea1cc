// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ProcessKit
import Quorum
import Testing

extension TwoProcesses {
    @Suite("share injection over REST")
    struct ShareInjection {
        /// A share with one bit changed.
        private static func spoiled(_ share: [UInt8], at index: Int = 32) -> [UInt8] {
            var share = share
            share[index] ^= 1
            return share
        }

        private static func verdict(_ alias: JSON, _ reason: JSON? = nil) -> JSON {
            let verdict: JSON = ["member_alias": alias, "accepted": .bool(reason == nil)]
            return reason.map { verdict.replacing(["reason"], with: $0) } ?? verdict
        }

        @Test("each share of a call is checked separately, and the valid ones are kept")
        func mixed() throws {
            try Workplace.with { workplace in
                let gateway = try workplace.startBoth()
                let ceremony = try Ceremony.begin(gateway, 3, of: 5)
                let answer = try expectSuccess(
                    ceremony.inject([
                        Ceremony.plain("member1", Self.spoiled(try ceremony.share(0))), try ceremony.plain(1),
                        Ceremony.plain("stranger", try ceremony.share(2)),
                        Ceremony.plain("member4", Self.spoiled(try ceremony.share(3), at: 1)),
                        Ceremony.plain("member5", try ceremony.encryptedShare(4)),
                    ]))
                #expect(answer.names == ["success", "state", "shares_received", "threshold", "shares", "hint"])
                #expect(answer["success"] == false && answer["state"] == "WaitingForQuorumShards")
                #expect(answer["shares_received"] == 1 && answer["threshold"] == 3)
                let verdicts: JSON = [
                    Self.verdict("member1", "bad_share"), Self.verdict("member2"),
                    Self.verdict("stranger", "unknown_member"), Self.verdict("member4", "bad_share"),
                    Self.verdict("member5", "share_still_encrypted"),
                ]
                #expect(answer["shares"] == verdicts)
                try ceremony.expectInfo(Course.born, received: 1)
                // Invalid shares in the last call do not prevent the key from being restored.
                let last = try expectSuccess(
                    ceremony.inject([
                        Ceremony.plain("member4", Self.spoiled(try ceremony.share(3))), try ceremony.plain(4),
                        try ceremony.plain(0), Ceremony.plain("member3", try ceremony.share(3)),
                    ]))
                #expect(last["state"] == "ApplicationReady" && last["success"] == true)
                #expect(last["shares"]?.array?.map { $0["accepted"] } == [false, true, true, false])
                try ceremony.expectInfo(Course.ready(after: Course.born), received: 3)
            }
        }

        @Test("a call without a valid share is refused with a reason for each share, and changes nothing")
        func allBad() throws {
            try Workplace.with { workplace in
                let gateway = try workplace.startBoth()
                let ceremony = try Ceremony.begin(gateway, 2, of: 3)
                _ = try expectSuccess(ceremony.inject([try ceremony.plain(0)]))
                let before = try gateway.get("/enclave/info").json()
                let share = try ceremony.share(1)
                let cases: [(share: JSON, reason: JSON)] = [
                    (Ceremony.plain("nobody", share), "unknown_member"),
                    (Ceremony.plain("Member2", share), "unknown_member"),
                    (Ceremony.plain("member2", Self.spoiled(share)), "bad_share"),
                    (Ceremony.plain("member2", Self.spoiled(share, at: 0)), "bad_share"),
                    (Ceremony.plain("member2", [0] + share.dropFirst()), "bad_share"),
                    // Another member's share, which the enclave has already or not.
                    (Ceremony.plain("member2", try ceremony.share(0)), "bad_share"),
                    (Ceremony.plain("member2", try ceremony.share(2)), "bad_share"),
                    // Another share for a member whose own share is held.
                    (Ceremony.plain("member1", share), "bad_share"),
                    (Ceremony.plain("member2", try ceremony.encryptedShare(1)), "share_still_encrypted"),
                    (Ceremony.plain("member2", try ceremony.encryptedShare(2)), "share_still_encrypted"),
                ]
                for (share, reason) in cases {
                    let refusal = try expectRefusal(ceremony.inject([share]), 422, reason)
                    #expect(refusal["shares"] == [Self.verdict(share["member_alias"] ?? .null, reason)])
                    let isHinted = reason == "share_still_encrypted"
                    #expect((refusal["hint"]?.string?.contains("renclave share decrypt") == true) == isHinted)
                }
                let all = try expectRefusal(ceremony.inject(cases.map(\.share)), 422, "unknown_member")
                #expect(all["shares"]?.array?.map { $0["reason"] } == cases.map(\.reason))
                for bytes in [[2], Array(share.dropLast()), share + [0], [UInt8](repeating: 0, count: 1024)]
                    as [[UInt8]]
                {
                    let refusal = try expectRefusal(
                        ceremony.inject([Ceremony.plain("member2", bytes)]), 400, "out_of_range",
                        field: "shares[0].decrypted_share")
                    #expect(
                        refusal["error"]?.string?.contains("a share must be 33 bytes, but got \(bytes.count)") == true)
                }
                #expect(try gateway.get("/enclave/info").json() == before)
                #expect(try expectSuccess(ceremony.inject([try ceremony.plain(1)]))["state"] == "ApplicationReady")
            }
        }

        @Test("a sealed share is refused if it is for another enclave or member, or has a wrong approval")
        func sealed() throws {
            try Workplace.with { workplace in
                let gateway = try workplace.startBoth()
                let ceremony = try Ceremony.begin(gateway, 3, of: 4)
                let good = try ceremony.sealed(0)
                let signature = try #require(good["approval"]?["signature"])
                let foreign = try ceremony.order.shareMembers[0].seal(
                    try ceremony.share(0), to: try Member(9).key.publicKey)
                let bare = good.replacing(["approval"], with: nil)
                let cases: [(JSON, JSON)] = [
                    (bare.replacing(["sealed_share"], with: JSON(bytes: foreign)), "bad_share"),
                    (
                        bare.replacing(["sealed_share"], with: JSON(bytes: [UInt8](repeating: 4, count: 130))),
                        "bad_share"
                    ),
                    (
                        bare.replacing(["sealed_share"], with: JSON(bytes: try ceremony.encryptedShare(0))),
                        "share_still_encrypted"
                    ),
                    (bare.replacing(["member_alias"], with: "member2"), "bad_share"),
                    // An approval of another share, of another member, and one of zeros.
                    (try ceremony.sealed(0).replacing(["approval", "signature"], with: signature), "bad_approval"),
                    (good.replacing(["member_alias"], with: "member2"), "bad_approval"),
                    (
                        good.replacing(["approval", "signature"], with: JSON(bytes: [UInt8](repeating: 0, count: 64))),
                        "bad_approval"
                    ),
                ]
                for (share, reason) in cases {
                    try expectRefusal(ceremony.inject([share]), 422, reason)
                }
                try ceremony.expectInfo(Course.born, received: 0)
                _ = try expectSuccess(ceremony.inject([good]))
                _ = try expectSuccess(ceremony.inject([try ceremony.sealed(1).replacing(["approval"], with: nil)]))
                // QuorumOS's approval, which covers only the manifest's hash.
                let member = ceremony.order.shareMembers[2]
                let older = try ceremony.sealed(2).replacing(
                    ["approval", "signature"], with: JSON(bytes: try member.key.sign(ceremony.manifestHash)))
                let last = try expectSuccess(ceremony.inject([older]))
                #expect(last["state"] == "ApplicationReady")
            }
        }

        @Test("shares for another namespace or nonce are refused, and none is kept")
        func namespace() throws {
            try Workplace.with { workplace in
                let gateway = try workplace.startBoth()
                let ceremony = try Ceremony.begin(gateway, 2, of: 2)
                let body = ceremony.body([try ceremony.plain(0), try ceremony.plain(1)])
                for (field, value) in [
                    ("namespace_name", "qos-namespacE"), ("namespace_name", "qos-namespace "),
                    ("namespace_nonce", 12344),
                    ("namespace_nonce", 12346), ("namespace_nonce", 0),
                ] as [(String, JSON)] {
                    let wrong = body.replacing([.member(field)], with: value)
                    try expectRefusal(
                        gateway.post("/enclave/inject-shares", wrong.text), 422, "namespace_mismatch",
                        field: .string(field))
                }
                try ceremony.expectInfo(Course.born, received: 0)
                try ceremony.provision()
            }
        }

        @Test("a repeated share is accepted but counts once, in the same call, a later call or another form")
        func replays() throws {
            try Workplace.with { workplace in
                let gateway = try workplace.startBoth()
                let ceremony = try Ceremony.begin(gateway, 2, of: 2)
                let share = try ceremony.plain(0)
                for shares in [
                    [share, share, share], [share], [try ceremony.sealed(0)], [share, try ceremony.sealed(0)],
                ] {
                    let answer = try expectSuccess(ceremony.inject(shares))
                    #expect(answer["shares_received"] == 1 && answer["success"] == false)
                    #expect(answer["shares"]?.array?.allSatisfy { $0["accepted"] == true } == true)
                }
                try ceremony.expectInfo(Course.born, received: 1)
            }
        }

        @Test("a share sent over many connections at once counts once, and all callers get the same answer")
        func concurrent() throws {
            try Workplace.with { workplace in
                let gateway = try workplace.startBoth()
                let ceremony = try Ceremony.begin(gateway, 2, of: 3)
                let first = [try ceremony.plain(0)]
                for answer in try Threads.results(of: 8, { _ in try ceremony.inject(first) }) {
                    #expect(try expectSuccess(answer)["shares_received"] == 1)
                }
                try ceremony.expectInfo(Course.born, received: 1)
                let second = [try ceremony.plain(1)]
                let answers = try Threads.results(of: 8) { _ in try ceremony.inject(second) }
                #expect(try expectSuccess(answers[0])["state"] == "ApplicationReady")
                #expect(answers.allSatisfy { $0.body == answers[0].body })
                try ceremony.expectInfo(Course.ready(after: Course.born), received: 2)
            }
        }

        private static let faults = [
            Fault("no shares", ["shares"], [], "out_of_range", "shares"),
            Fault("a missing list of shares", ["shares"], nil, "missing_field", "shares"),
            Fault("no namespace name", ["namespace_name"], nil, "missing_field", "namespace_name"),
            Fault("a share that is text", ["shares", 0], "x", "wrong_type", "shares[0]"),
            Fault("no alias", ["shares", 0, "member_alias"], nil, "missing_field", "shares[0].member_alias"),
            Fault("no share", ["shares", 0, "decrypted_share"], nil, "missing_field", "shares[0].sealed_share"),
            Fault(
                "an empty share", ["shares", 0, "decrypted_share"], [], "out_of_range",
                "shares[0].decrypted_share"),
            Fault(
                "a plain and a sealed share", ["shares", 0, "sealed_share"], "00", "unknown_field",
                "shares[0].sealed_share"),
            Fault(
                "an approval of a plain share", ["shares", 0, "approval"], [:], "unknown_field",
                "shares[0].approval"),
            Fault(
                "a byte of 256", ["shares", 0, "decrypted_share"], [256], "bad_encoding",
                "shares[0].decrypted_share"),
            Fault("an unknown field", ["shares", 0, "share"], [1], "unknown_field", "shares[0].share"),
        ]

        @Test("an invalid body is refused with the name of the field, and none of its shares is kept")
        func body() throws {
            try Workplace.with { workplace in
                let gateway = try workplace.startBoth()
                let ceremony = try Ceremony.begin(gateway, 2, of: 2)
                for fault in Self.faults {
                    let body = ceremony.body([try ceremony.plain(0)]).replacing(fault.path, with: fault.value)
                    let answer = try gateway.post("/enclave/inject-shares", body.text)
                    try expectRefusal(answer, fault.status, fault.reason, field: .string(fault.field))
                }
                try ceremony.expectInfo(Course.born, received: 0)
            }
        }
    }
}
