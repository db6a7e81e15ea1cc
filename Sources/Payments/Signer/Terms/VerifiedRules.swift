// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import Contract
import GatewayAccess
import Intent
import PaymentEngine
import Protocol
import Quorum
import Rules
import Session
import SignerAPI
import Synchronization
import TextFormats
import Timing

/// The rules in force, verified against the signer's quorum file. They say what a name and a symbol mean, so a gateway
/// that could choose them could choose the receiver.
final class VerifiedRules: Sendable {
    private struct Sight {
        let rules: SigningRules
        /// The gateway's answer. The same bytes need no second verification.
        let answer: [UInt8]
        let time: Instant
    }

    /// Payments that follow each other within this time share one call to the gateway.
    private static let longestReuse = Duration.seconds(1)

    private let client: WalletClient
    /// Keeps the highest version across restarts; nil if the signer has no place for its journal.
    private let directory: String?
    private let clock: any SignerClock
    private let history: NameHistory
    private let last = Mutex<Sight?>(nil)
    private let lastNames = Mutex<[ChainName: (mark: RulesMark, names: ChainNames)]>([:])

    init(client: WalletClient, directory: String?, clock: any SignerClock) {
        self.client = client
        self.directory = directory
        self.clock = clock
        history = NameHistory(at: client.gateway, directory: directory, clock: clock)
    }

    /// The rules that the gateway had at most a second ago.
    func recent() async throws -> SigningRules {
        guard let sight = last.withLock({ $0 }), clock.instant < sight.time + Self.longestReuse else {
            return try await fresh()
        }
        try sight.rules.requireValid(at: clock.now.milliseconds)
        return sight.rules
    }

    /// While the enclave is locked or away, the last rules that the signer has verified. A payment that they resolve
    /// must be checked against newer ones before it is signed.
    func recentOrLast() async throws -> SigningRules {
        do {
            return try await recent()
        } catch {
            guard SignerError(error).setback == .outage, let known = last.withLock({ $0?.rules }) else { throw error }
            try known.requireValid(at: clock.now.milliseconds)
            return known
        }
    }

    /// nil for a signer that verifies nothing, and for a trial that has no rules yet. Any other enclave signs nothing
    /// without them.
    func ifAny(fresh needsFresh: Bool) async throws -> SigningRules? {
        guard let trust = client.trust else { return nil }
        do {
            return needsFresh ? try await fresh() : try await recent()
        } catch let error as SignerError where error.reason == Reason.rulesRequired.rawValue {
            guard case .trial = trust.manifest.level, last.withLock({ $0 == nil }) else { throw error }
            return nil
        }
    }

    /// All that these rules and the earlier ones have named.
    func names(before rules: SigningRules) async throws -> EarlierNames {
        try await history.names(before: rules, under: trust().manifest)
    }

    /// The names of ``recent()``.
    func names(on chain: ChainName) async throws -> ChainNames { names(on: chain, in: try await recent()) }

    func names(on chain: ChainName, in rules: SigningRules) -> ChainNames {
        lastNames.withLock { last in
            if let known = last[chain], known.mark == rules.mark { return known.names }
            let names = ChainNames(rules.names, rules: rules.rules, on: chain)
            last[chain] = (rules.mark, names)
            return names
        }
    }

    /// Why the signer can't verify the gateway's rules, if only an operator can end that.
    func lastingFlaw() async -> SignerError? {
        do {
            _ = try await recent()
            return nil
        } catch {
            let error = SignerError(error)
            return error.isOf(.forgedAnswer) || error.reason == Reason.olderRules.rawValue ? error : nil
        }
    }

    /// The rules that the gateway has now.
    func fresh() async throws -> SigningRules {
        let (trust, time) = (try trust(), clock.instant)
        let answer = try await client.gateway.call(RulesCalls.held)
        guard answer.status == 200 else { throw SignerError(refused: answer, by: client.gateway.address) }
        let rules: SigningRules
        if let known = last.withLock({ $0 }), known.answer == answer.body {
            rules = known.rules
        } else {
            rules = try await verified(answer.body, by: trust)
            // First, because expired rules have a reason of their own.
            try rules.requireValid(at: clock.now.milliseconds)
            // The enclave's own word, so that even a signer without a record gets no replaced version.
            if let objection = RulesActivity(of: rules.mark, runs: try await runs(), seen: 0).objection {
                throw SignerError(
                    .failed, .olderRules, "The gateway has version \(rules.version) of the rules, but \(objection).",
                    hint:
                        "ask a member to run renclave rules load; if other rules are active, do not trust this gateway")
            }
        }
        try rules.requireValid(at: clock.now.milliseconds)
        try last.withLock { last in
            try Self.require(rules, notOlderThan: last?.rules.version ?? 0)
            try record(rules)
            if last?.rules.mark != rules.mark { history.record(rules, in: answer.body, under: trust.manifest) }
            last = Sight(rules: rules, answer: answer.body, time: time)
        }
        return rules
    }

    /// The fresh statuses of the instance and its peers, signed by the quorum key.
    func runs() async throws -> [RunStatus] {
        try await client.gateway.runs(of: trust().manifest.quorumKey).map(\.status)
    }

    private func trust() throws(SignerError) -> FollowedTrust {
        guard let trust = client.trust else {
            throw SignerError(
                .failed, .rulesRequired,
                """
                Recipient names and asset symbols require verified rules, but this signer is running without \
                verification.
                """,
                hint: "start the signer with --quorum FILE and without --insecure-development")
        }
        return trust
    }

    private func verified(_ answer: [UInt8], by trust: FollowedTrust) async throws -> SigningRules {
        do {
            return try await trust.rules(in: answer, from: client.gateway)
        } catch {
            throw SignerError(flaw: error)
        }
    }

    private static func require(_ rules: SigningRules, notOlderThan seen: UInt64) throws(SignerError) {
        guard rules.version < seen else { return }
        throw SignerError(
            .failed, .olderRules,
            "The gateway has version \(rules.version) of the rules, but the signer has already seen version \(seen).",
            hint: "ask a member to run renclave rules load; if that version is active, do not trust this gateway")
    }

    static func folder(for rules: SigningRules, in directory: String) -> String {
        Directory.path(of: "rules-\(Hex.encode(rules.quorumKey))", in: directory)
    }

    /// Each version is an empty file, `rules-FINGERPRINT/VERSION`, so signers that share the folder lose nothing.
    private func record(_ rules: SigningRules) throws {
        guard let directory else { return }
        let folder = Self.folder(for: rules, in: directory)
        let highest = Directory.files(in: folder).compactMap { UInt64($0) }.max() ?? 0
        try Self.require(rules, notOlderThan: highest)
        guard rules.version > highest else { return }
        do {
            try Directory.make(folder)
            let path = Directory.path(of: "\(rules.version)", in: folder)
            try StagedFile(Span(), for: path, mode: 0o600).publish(replacing: MemberFiles.exists(path))
        } catch {
            throw SignerError(.journalUnavailable, error.sentence)
        }
    }
}

extension SignerError {
    fileprivate init(flaw: HeldRulesFlaw) {
        switch flaw {
        case .missing:
            self.init(
                .failed, .rulesRequired,
                "The enclave has no rules loaded, so recipient names and asset symbols can't be resolved.",
                hint: """
                    ask the members to run renclave unlock if the enclave is locked, or renclave rules load if it \
                    isn't
                    """)
        case .unapproved:
            self.init(
                .forgedAnswer,
                "The gateway's rules are missing the required approvals from the members in the signer's quorum file.",
                hint: """
                    if the members have changed, ask one of them to run renclave status; otherwise do not trust this \
                    gateway
                    """
            )
        case .ofAnotherQuorum:
            self.init(
                .forgedAnswer,
                """
                The gateway's rules belong to a different quorum. Check that the signer's gateway URL and quorum file \
                are for the same quorum.
                """)
        }
    }
}
