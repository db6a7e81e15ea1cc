// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import FoundationEssentials
import GatewayAPI
import GatewayAccess
import Intent
import Quorum
import Rules
import Session
import SignerAPI
import Synchronization
import TextFormats
import Timing

/// Collects ``EarlierNames`` from the rules that the signer verifies, and from the versions that the gateway keeps.
///
/// The gateway is asked only for versions that the signer may have missed, so a failure there stops no signer that has
/// read them before. For any other, it's an outage: the payment waits, and continues by itself.
final class NameHistory: Sendable {
    private struct Version {
        let number: UInt64
        let previous: UInt64
        let names: Names
        let isVerified: Bool
    }

    private static let fileName = "recipients.json"
    /// Far more than a change each day for ten years. It ends the search at a gateway that invents versions.
    private static let mostVersions = 10_000

    private let gateway: GatewayClient
    /// The signer's record of the rules, `rules-FINGERPRINT`, is in it; nil to keep the names only in memory.
    private let directory: String?
    /// nil until the file has been read.
    private let known = Mutex<EarlierNames?>(nil)
    private let hasAsked = Mutex(false)

    init(at gateway: GatewayClient, directory: String?, clock: any SignerClock) {
        self.gateway = gateway.waitingAtRateLimit { try await clock.pause(for: $0) }
        self.directory = directory
    }

    /// For each new version that the signer has verified. A gateway without an audit log keeps none.
    ///
    /// - Parameter answer: the response of `GET /rules` that has them.
    func record(_ rules: SigningRules, in answer: [UInt8], under manifest: CheckedManifest) {
        let approved = try? ApprovedRules(JSONBody(answer: answer, RulesCalls.held)).checked(under: manifest)
        let previous = (approved ?? ApprovedRules(rules, approvals: [])).previousVersion
        update(for: rules) { $0.add(rules.names, ofVersion: rules.version, following: previous) }
    }

    /// With every version before these rules, which must have been recorded.
    func names(before rules: SigningRules, under manifest: CheckedManifest) async throws -> EarlierNames {
        let present = known.withLock { $0 } ?? EarlierNames()
        let wasRead = present.readThrough >= rules.version
        // A history with gaps is read once more after each start, because a gateway can fill them from its peers.
        if present.completeThrough >= rules.version || wasRead && hasAsked.withLock({ $0 }) { return present }
        var found: [Version] = []
        do {
            try await forEachKept(after: present.completeThrough) { kept in
                guard kept.rules.quorumKey == rules.quorumKey, kept.rules.version <= rules.version else { return }
                found.append(
                    Version(
                        number: kept.rules.version, previous: kept.previousVersion, names: kept.rules.names,
                        isVerified: kept.isComplete(under: manifest)))
            }
        } catch {
            guard wasRead else { throw Self.unreadable(error) }
        }
        hasAsked.withLock { $0 = true }
        return update(for: rules) { names in
            for version in found { names.add(earlier: version.names, isVerified: version.isVerified) }
            for version in found.reversed() { names.cover(version.number, following: version.previous) }
            names.markRead(through: rules.version)
        }
    }

    private static func unreadable(_ error: any Error) -> SignerError {
        SignerError(
            .gatewayUnavailable,
            "The signer can't read the earlier rules, which show whether members have removed this recipient. "
                + SignerError(error).sentence,
            hint: "check that the gateway has the signer's release, and that GET /audit/rules reaches it")
    }

    /// The newest first.
    private func forEachKept(after version: UInt64, _ take: (ApprovedRules) -> Void) async throws {
        // Each instance has its own list.
        let gateway = self.gateway.withOwnConnection()
        func page(_ index: Int) async throws -> (count: Int, rules: ApprovedRules?) {
            let answer = try await gateway.call(AuditCalls.rules, option: true, value: "\(index)")
            let (count, kept) = try answer.read(AuditCalls.rules, from: gateway.address) { body throws(RequestError) in
                (try body[AuditCalls.versionCount], try body[AuditCalls.version])
            }
            guard kept != nil || index >= count else { throw CommandFailure.failed("A version is missing.") }
            // One that this release can't parse never becomes readable, and must not stop payments for good.
            return (count, kept.flatMap { try? ApprovedRules(JSONBody(answer: $0, RulesCalls.held)) })
        }
        // A gateway first catches up with its peers if it's asked for the oldest.
        let oldest = try await page(0)
        guard oldest.count <= Self.mostVersions else { throw CommandFailure.forged }
        for index in (0..<oldest.count).reversed() {
            let (count, kept) = index == 0 ? oldest : try await page(index)
            guard count == oldest.count else { throw CommandFailure.failed("The list changed while it was read.") }
            guard let kept else { continue }
            guard kept.rules.version > version else { return }
            take(kept)
        }
    }

    /// The file is only a cache. If it's lost or damaged, or another signer's replaces it, the gateway is asked again.
    @discardableResult
    private func update(for rules: SigningRules, _ change: (inout EarlierNames) -> Void) -> EarlierNames {
        let path = directory.map { Directory.path(of: Self.fileName, in: VerifiedRules.folder(for: rules, in: $0)) }
        return known.withLock { known in
            let before = known ?? path.flatMap(Self.stored) ?? EarlierNames()
            var names = before
            change(&names)
            known = names
            guard let path, names != before else { return names }
            let bytes = names.json
            try? StagedFile(bytes.span, for: path, mode: 0o600).publish(replacing: true)
            return names
        }
    }

    private static func stored(at path: String) -> EarlierNames? {
        FileManager.default.contents(atPath: path).flatMap { try? EarlierNames(json: Array($0)) }
    }
}

extension ApprovedRules {
    /// The highest version that can have been active before. An enclave refuses a proposal if other rules have been
    /// active since the base that its approvals name.
    fileprivate var previousVersion: UInt64 { approvals.first?.base?.version ?? max(rules.version, 1) - 1 }
}
