// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import GatewayAPI
import GatewayAccess
import Members
import Quorum
import QuotedText
import RuleAnalysis
import Rules
import Session
import TextFormats

/// The points about rules and budgets.
extension Examination {
    static let renewal = "Have a member run: \(RulesEnding.renewal)"

    func rulesAndLimits() async -> (rules: Finding, limits: Finding) {
        guard let enclave, enclave.key != nil else { return (.noResponse, .noResponse) }
        let unknown = Finding.unchecked("There are no valid rules to check.", cure: #"Fix the "rules" check first."#)
        if let freeze = enclave.freeze {
            let cure = "Resolve the reason for the freeze, then have the members run: renclave unfreeze"
            return (.failure("Signing is frozen \(freeze).", cure: cure).reported(), unknown)
        }
        guard let end = enclave.rulesValidUntil else {
            let cure =
                (enclave.lowestRulesVersion ?? 0) == 0
                ? "Have a member run renclave rules new, then renclave rules propose."
                : "Have a member run renclave unlock, or if the rules have expired: \(RulesEnding.renewal)"
            return (.failure("The enclave has no rules.", cure: cure).reported(), unknown)
        }
        let held: ApprovedRules
        do {
            held = try await heldRules()
        } catch {
            return (ending(at: end)?.reported() ?? .unchecked(after: error), .unchecked(after: error))
        }
        let rules = held.rules
        if let manifest, rules.quorumKey != manifest.quorumKey.fingerprint || !held.isComplete(under: manifest) {
            let text = "Not enough current members have approved these rules for your quorum key."
            return (.failure(text, cure: "Have a member run: renclave rules propose --new-members"), unknown)
        }
        // Approvals do not prove that these are the rules in force, so both stay the gateway's report.
        return (term(of: rules).reported(), Self.limits(of: rules).mentioning(rules.importRisks).reported())
    }

    func heldRules() async throws(CommandFailure) -> ApprovedRules {
        let answer = try await client.call(RulesCalls.held)
        guard answer.status == 200 else { throw answer.refusal(from: client.address) }
        guard let held = try? ApprovedRules(JSONBody(answer: answer.body, RulesCalls.held)) else {
            throw .failed(
                "This tool cannot read the enclave's rules.",
                hint: "Install the release of renclave that the enclave is running.")
        }
        return held
    }

    private func term(of rules: SigningRules) -> Finding {
        if let ending = ending(at: rules.validUntil) { return ending }
        let seen: UInt64
        do {
            seen = try RulesMemory(quorumKey: rules.quorumKey, in: session).highest
        } catch {
            return .unchecked(after: error)
        }
        guard seen <= rules.version else {
            return .warning(
                """
                Version \(rules.version) is active, but you have already seen version \(seen). Either that version \
                hasn't been loaded yet, or the enclave was rolled back.
                """,
                cure: "Once the newer version has enough approvals, run: renclave rules load FILE")
        }
        return .ok("Version \(rules.version) is valid until \(Moment(milliseconds: rules.validUntil).text).")
    }

    /// nil if the end is far off.
    private func ending(at end: Int64) -> Finding? {
        let (now, time) = (session.clock(), Moment(milliseconds: end).text)
        guard end > now.milliseconds else { return .failure("The rules expired at \(time).", cure: Self.renewal) }
        guard RulesEnding(validUntil: end, now: now) != nil else { return nil }
        return .warning("The rules expire at \(time). After that, nothing can be signed.", cure: Self.renewal)
    }

    private static func names(_ exposures: [Exposure]) -> String {
        Set(exposures.map(\.rule.quoted)).sorted().joined(separator: ", ")
    }

    /// Members may choose to trust their approvers with everything, so this doesn't change the verdict.
    private static func lossByApprovers(under rules: SigningRules) -> String {
        let all = rules.callers.flatMap { rules.exposuresWithApprovals(of: $0.name) }
        guard !all.isEmpty else { return "Approvals can't override any limit." }
        if let total = all.total(quote: \.quoted) { return "Deceived approvers can lose \(total)." }
        return "Deceived approvers can lose ANY AMOUNT under \(names(all.filter(\.budgets.isEmpty))); see --ceiling in "
            + "docs/guides/everyday-rules.md."
    }

    private static func limits(of rules: SigningRules) -> Finding {
        let all = rules.callers.flatMap { rules.exposures(of: $0.name) }
        let open = all.filter { $0.budgets.isEmpty && $0.stake != .uncounted }
        let payments = open.filter { !$0.isOnlyFee }
        let calls = all.filter { $0.uncounted != nil && $0.uncounted != .staking }
        let staking = all.filter { $0.uncounted == .staking }
        let cure = "Add budgets or approvals. For details, run: renclave rules exposure FILE"
        guard payments.isEmpty else {
            return .failure(
                "Anyone who steals a caller's key can spend without limit under \(names(payments)).", cure: cure)
        }
        var gaps = open.isEmpty ? [] : ["fees under \(names(open))"]
        if !calls.isEmpty { gaps.append("transfers that contracts make on their own under \(names(calls))") }
        if !staking.isEmpty { gaps.append("staked amounts under \(names(staking))") }
        let byPasskeys = rules.callers.flatMap { rules.exposuresWithConsole(of: $0.name) }.filter(\.budgets.isEmpty)
        if !byPasskeys.isEmpty { gaps.append("anything that passkeys alone can approve under \(names(byPasskeys))") }
        let approved = lossByApprovers(under: rules)
        guard gaps.isEmpty else {
            return .warning("No budget covers \(gaps.joined(separator: ", or ")). \(approved)", cure: cure)
        }
        return .ok("Every payment either requires approvals or counts against a budget. \(approved)")
    }

    func grant() async -> Finding {
        guard let enclave, enclave.key != nil else { return .noResponse }
        let needless = Finding.notApplicable("The enclave has no budgets.").reported()
        guard enclave.hasRunToTell else { return needless }
        let runs: [ProvenRun]
        do {
            runs = try await client.runs(of: manifest?.quorumKey)
        } catch {
            return .unchecked(after: error)
        }
        let cure = "Have the members run: renclave budget grant"
        do {
            try runs.requireOneGrant()
        } catch {
            return .failure(of: error, cure: cure).reported(manifest == nil)
        }
        guard runs.contains(where: { !$0.status.budgets.isEmpty }) else { return needless }
        let history = quorum?.confirmed.map(\.checked) ?? []
        if let keeper = await client.grantKeeper(beside: runs, under: history, in: session) {
            return .failure("Rules with budgets can't sign: \(keeper.words).", cure: "Unlock that machine.")
        }
        guard let holder = runs.holder, holder.status.custody == .held, let end = holder.status.grant?.validUntil else {
            return .failure("No enclave holds a grant, so rules with budgets can't sign.", cure: cure).reported()
        }
        let text = "The grant is held by \(holder.words), until \(Moment(milliseconds: end).text)."
        let endsSoon = RulesEnding(validUntil: end, now: session.clock()) != nil
        let renewal = end < enclave.rulesValidUntil ?? end ? cure : Self.renewal
        return (endsSoon ? Finding.warning(text, cure: renewal) : .ok(text)).reported(manifest == nil)
    }
}
