// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Foundation
import GatewayAPI
import Logging
import Testing

@testable import HostGateway

@Suite("the gateway's store", .serialized)
struct StoreTests {
    /// One kind, with what is promised for it. Each sample contains ``marker``.
    struct Row: Sendable, CustomTestStringConvertible {
        enum Reach { case never, whilePeerRuns, savedOnReading, savedUnasked }

        let kind: StoreKind
        let suffixes: [String]
        let reach: Reach
        let list: String
        let add: @Sendable (StoreGateway) async throws -> Void

        var testDescription: String { "\(kind)" }

        func isListed(at gateway: StoreGateway) async throws -> Bool {
            try await gateway.call("GET \(list)").contains(marker)
        }

        func faults(at gateway: StoreGateway) -> [FileFault] {
            gateway.parts.store.files?.all.first { $0.kind == kind }?.faults ?? []
        }
    }

    private static let marker = "carol"
    private static let signature = [UInt8](repeating: 1, count: 64)
    private static let upload = Array(#"{"kind":"wallet","name":"carol","content":"{}"}"#.utf8)

    private static func rules(_ version: Int) -> [UInt8] {
        let approval = #"{"member_alias":"carol","signature":"\#(String(repeating: "01", count: 64))"}"#
        return Array(#"{"document":"{\"version\":\#(version)}","approvals":[\#(approval)]}"#.utf8)
    }

    private static func mirrored(_ suffix: String) -> [String] { [suffix, "\(suffix).copy"] }

    static let rows: [Row] = [
        Row(kind: .inbox, suffixes: mirrored(".inbox"), reach: .savedOnReading, list: "/inbox") { gateway in
            var entry = try InboxTests.entry(1, paymentID: "INV-1", validUntil: 1 << 46)
            entry.rejection = InboxEntry.Rejection(name: marker, reason: "duplicate", at: 1)
            await gateway.parts.inbox.take([entry])
        },
        Row(kind: .proposals, suffixes: mirrored(".proposals"), reach: .savedOnReading, list: "/proposals") { gateway in
            let json = Array(#"{"document":"{}","proposed_by":"carol","changes":[],"approvals_needed":2}"#.utf8)
            let proposal = try RulesProposal(
                JSONBody(json, ProposalCalls.propose.request), identifier: RulesProposal.identifier(of: "{}"),
                version: 1, at: 1)
            await gateway.parts.proposals.take([proposal], requestIdentifier: "test")
        },
        Row(kind: .freezes, suffixes: mirrored(".freezes"), reach: .savedUnasked, list: "/budgets/offers") { gateway in
            let freeze = Freeze(identifier: [UInt8](repeating: 0, count: 16), author: marker, time: 1)
            gateway.parts.freeze.offer([SignedText(freeze.orderText, signature: signature, member: marker)])
        },
        Row(kind: .uploads, suffixes: mirrored(".uploads"), reach: .savedUnasked, list: "/uploads") { gateway in
            try await gateway.call("POST /uploads", upload)
        },
        Row(kind: .peerUploads, suffixes: mirrored(".uploads.peers"), reach: .savedUnasked, list: "/uploads") {
            await $0.parts.uploads.take([Upload(.wallet, name: marker, content: "{}", sender: nil, time: 1)])
        },
        Row(kind: .earlierRules, suffixes: [".rules"], reach: .savedUnasked, list: "/audit/rules") { gateway in
            _ = await gateway.parts.history.keep(rules(1))
        },
        Row(kind: .grantOffers, suffixes: [], reach: .whilePeerRuns, list: "/budgets/offers") { gateway in
            var body = JSONObject()
            body.write(
                BudgetCalls.approvals, texts: [SignedText(Array("{}".utf8), signature: signature, member: marker)])
            try await gateway.call("POST /budgets/offers", body.finished())
        },
        Row(kind: .passkeyOffers, suffixes: [], reach: .whilePeerRuns, list: "/passkeys") { gateway in
            let passkey = #"{"origin":"o","id":"i","public_key":"\#(String(repeating: "04", count: 65))"}"#
            try await gateway.call("POST /passkeys", Array(#"{"name":"carol","passkey":\#(passkey)}"#.utf8))
        },
        Row(kind: .rulesOffers, suffixes: [], reach: .never, list: "/rules/offers") { gateway in
            try await gateway.call("POST /rules/offers", rules(1))
        },
        Row(kind: .reports, suffixes: [], reach: .whilePeerRuns, list: "/reports") { gateway in
            try await gateway.call("POST /reports", KeptReportsTests.body(marker))
        },
    ]

    static let savedRows = rows.filter { !$0.suffixes.isEmpty }

    private func tear(_ path: String) throws {
        try Data(contentsOf: URL(filePath: path)).prefix(130).write(to: URL(filePath: path))
    }

    @Test("the table has every kind that clients add to")
    func complete() {
        #expect(Self.rows.map(\.kind) == StoreKind.allCases.filter { $0 != .warnings && $0 != .endedTokens })
    }

    @Test("a restart keeps exactly the kinds that have files", arguments: rows)
    func restart(_ row: Row) async throws {
        try await StoreGateway.withFolder { folder in
            try await StoreGateway.run(in: folder) { gateway in
                try await row.add(gateway)
                #expect(try await row.isListed(at: gateway))
            }
            try await StoreGateway.run(in: folder) { gateway in
                let isListed = try await row.isListed(at: gateway)
                #expect(isListed == !row.suffixes.isEmpty && row.faults(at: gateway).isEmpty)
            }
        }
    }

    @Test("a torn copy loses nothing, and a loss is reported or prevents a start", arguments: savedRows)
    func torn(_ row: Row) async throws {
        try await StoreGateway.withFolder { folder in
            try await StoreGateway.run(in: folder, row.add)
            let paths = row.suffixes.map { "\(folder)/audit\($0)" }
            for path in paths where paths.count > 1 {
                try tear(path)
                try await StoreGateway.run(in: folder) { gateway in
                    await gateway.parts.storeService.saveAll()
                    let isListed = try await row.isListed(at: gateway)
                    #expect(isListed && row.faults(at: gateway) == [.oneCopyDamaged])
                }
            }
            for path in paths { try tear(path) }
            let files = paths.joined(separator: " and ")
            guard row.kind != .freezes else {
                #expect(throws: FileProblem.damagedFreezes(in: files)) { try StoreFiles(beside: "\(folder)/audit") }
                return
            }
            try await StoreGateway.run(in: folder) { gateway in
                #expect(row.faults(at: gateway) == [.damaged(files: files)])
                try await row.add(gateway)
            }
            try await expect(row, isSavedIn: folder)
        }
    }

    @Test("a file that can't be opened is reported, or prevents a start if it may hide a freeze", arguments: savedRows)
    func unopened(_ row: Row) async throws {
        try await StoreGateway.withFolder { folder in
            for suffix in row.suffixes {
                let path = "\(folder)/audit\(suffix)"
                try? FileManager.default.removeItem(atPath: path)
                try FileManager.default.createDirectory(atPath: path, withIntermediateDirectories: true)
                guard row.kind != .freezes else {
                    #expect(throws: FileProblem.self) { try StoreFiles(beside: "\(folder)/audit") }
                    continue
                }
                try await StoreGateway.run(in: folder) { gateway in
                    #expect(row.faults(at: gateway).contains(.cannotOpen(suffix: suffix)))
                    #expect(gateway.parts.store.files?.reports.first?.level == .warning)
                    try await row.add(gateway)
                }
            }
        }
    }

    @Test("a late peer gets each shared kind, and returns what it saved after a disk is lost", arguments: rows)
    func latePeerAndLostDisk(_ row: Row) async throws {
        try await StoreGateway.withFolder { folder in
            let (first, late) = ("\(folder)/first", "\(folder)/late")
            try await StoreGateway.run(in: first) { gateway in
                try await row.add(gateway)
                try await copy(row, from: gateway, to: late)
            }
            guard !row.suffixes.isEmpty else { return }
            try FileManager.default.removeItem(atPath: first)
            try await StoreGateway.run(in: late) { try await copy(row, from: $0, to: first) }
            try await expect(row, isSavedIn: first)
        }
    }

    private func copy(_ row: Row, from source: StoreGateway, to folder: String) async throws {
        try await source.serve { peer in
            try await StoreGateway.run(in: folder, peer: peer) { gateway in
                guard row.reach != .savedUnasked else { return await gateway.catchUp() }
                let isListed = try await row.isListed(at: gateway)
                #expect(isListed == (row.reach != .never))
            }
        }
    }

    private func expect(_ row: Row, isSavedIn folder: String) async throws {
        try await StoreGateway.run(in: folder) { gateway in
            let isListed = try await row.isListed(at: gateway)
            #expect(isListed)
        }
    }

    @Test("a peer fetches each missing version of the rules once, and lists them in the same order")
    func longHistory() async throws {
        try await StoreGateway.withFolder { folder in
            try await StoreGateway.run(in: "\(folder)/first") { first in
                for version in 1...100 { _ = await first.parts.history.keep(Self.rules(version)) }
                try await first.serve { peer in
                    try await StoreGateway.run(in: "\(folder)/late", peer: peer) { late in
                        _ = await late.parts.history.keep(Self.rules(100))
                        for _ in 1...100 { await late.parts.history.catchUp() }
                        #expect(await late.parts.history.hashes == first.parts.history.hashes)
                    }
                    #expect(peer.calls.count { !$0.contains("revision=") } == 99)
                    let idle = try await first.call(#require(peer.calls.last), isPassed: true)
                    #expect(!idle.contains("hashes"))
                }
            }
        }
    }

    @Test("copies of rules have a quota, and a line feed can't split a line")
    func inventedRules() throws {
        var index = RulesIndex()
        for version in 1...RulesIndex.copyLimit {
            index.add(try #require(RulesIndex.Version(line: Self.rules(version))), at: 0..<1)
        }
        #expect(!index.hasRoomForCopies)
        #expect(RulesIndex.Version(line: Self.rules(1).dropLast() + Array("\n}".utf8)) == nil)
    }
}
