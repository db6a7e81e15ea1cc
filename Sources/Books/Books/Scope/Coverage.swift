// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import GatewayAccess
import Intent
import Networks
import QuotedText
import Rules
import Session
import TextFormats

// A checkpoint identifies an acknowledged finding by its text, so a reworded one is reported again.
extension Reconciliation {
    /// Reports each part of the scope that can't be checked.
    mutating func reportGapsInScope() {
        // The chains that were used have their own finding.
        for key in chainsWithoutNode.subtracting(usedChains).sorted() { report(Self.finding(ofChain: key)) }
        for finding in walletGaps + gapsInWatchedWallets + rulesGaps { report(finding) }
        for books in chains where books.wallets.isEmpty {
            let sentence = "\(books.chain): No address is known. Add --deposits or --address, or omit this node."
            report(Finding(.interrupted, sentence, chain: books.chain.word))
        }
    }

    /// What was checked, in a sentence for each chain.
    var checked: [String] {
        chains.filter { $0.history != nil }.map { books in
            let held = Set((books.history?.closing.balances ?? [:]).keys.map(\.asset))
            let symbols = held.union(books.units.keys).map { books.unit(of: $0).symbol }.sorted()
            let roles = Dictionary(grouping: books.wallets.keys, by: books.role)
            let counts = WalletRole.allCases.compactMap { role in roles[role].map { role.counted($0.count) } }
            return "\(books.chain) (\(symbols.joined(separator: ", "))): \(books.extent)."
                + (counts.isEmpty ? "" : " This covers \(counts.joined(separator: ", ")).")
        }
    }

    /// What wasn't checked, even if it has been acknowledged or doesn't affect the verdict.
    var notChecked: [String] {
        var sentences = chains.filter { $0.history == nil }.map { "\($0.chain) couldn't be read completely." }
        sentences += chainsWithoutNode.sorted().map { "There is no node for \(Self.name(ofChain: $0))." }
        sentences += (walletGaps + gapsInWatchedWallets + rulesGaps).map(\.sentence) + chains.flatMap(\.limits)
        if versions.isEmpty { sentences.append("The wallets and chains of the rules, because no rules are available.") }
        if lateStart != nil {
            let unless = terms.checkpoint?.chains.isEmpty == false ? ", unless an earlier run saved them" : ""
            sentences.append(
                "Addresses that appear only in log files that weren't read\(unless). Add --archive FOLDER.")
        }
        if scope.unconfirmedCount > 0 {
            let addresses = scope.unconfirmedCount.counting("address", "addresses")
            sentences.append("Whether you own \(addresses) that only --address or the scope file names.")
        }
        if let end = endOfGivenLogs {
            sentences.append("Wallets and chains that were added after the logs end, at \(scope.timeZone.text(end)).")
        }
        sentences.append(unknownDepositWallets)
        if !scope.listed.isEmpty, !scope.isListConfirmed {
            sentences.append("Whether the listed seed data is right. Add a deposit_address to each row of --deposits.")
        }
        return sentences + ["All other chains and tokens, and a wallet's further addresses that aren't in the log."]
    }

    /// What was and wasn't checked, in lines for people.
    package var coverage: [String] {
        let trial =
            scope.isTrial ? ["This is a trial, whose log can be forged. It proves nothing about real money."] : []
        let read = checked
        return trial + (read.isEmpty ? ["Nothing."] : read).map { "Checked: \($0)" }
            + notChecked.map { "Not covered: \($0)" }
    }

    // MARK: Chains

    /// Stands for the chains of a rule that names no chain ID. Other keys are those of ``LoggedBooks/key(of:)``.
    private static let anyEVMChain = "any EVM chain"

    private var usedChains: Set<String> {
        let watched = (terms.checkpoint?.chains ?? [:]).keys.compactMap { ChainName($0).map(LoggedBooks.key) }
        let signed = log.lastSignatures.filter { ChainName($0.key) != nil || $0.value >= period.lowerBound }
        return Set(watched).union(signed.keys)
    }

    private var chainsWithoutNode: Set<String> {
        var keys = usedChains.union(scope.chains.map(LoggedBooks.key)).union(versionsInPeriod.flatMap(Self.chainKeys))
        if networks.contains(.ethereum) { keys.remove(Self.anyEVMChain) }
        return keys.subtracting(chains.map { LoggedBooks.key(of: $0.chain) })
    }

    private static func chainKeys(in rules: SigningRules) -> [String] {
        func key(_ network: String, _ chain: ChainID?) -> String {
            guard network == Network.ethereum.name else { return network }
            guard let chain, chain != .number(.zero) else { return anyEVMChain }
            return chain.description
        }
        var keys = rules.names.assets.map { key($0.network, $0.chainID) }
        for rule in rules.rules {
            guard let network = rule.kind.network?.name else { continue }
            keys += rule.chainIDs.identifiers?.map { key(network, $0) } ?? [key(network, rule.domain.chainID)]
        }
        return keys
    }

    private static func name(ofChain key: String) -> String { ChainName(key)?.description ?? key }

    private static func finding(ofChain key: String) -> Finding {
        guard let word = key == anyEVMChain ? Network.ethereum.name : ChainName(key)?.word else {
            return Finding(.uncheckable, "The rules include \(key). Only EVM chains, Solana and Tron are compared.")
        }
        let sentence =
            "The rules or the scope include \(name(ofChain: key)), which has no node. Add --node \(word)=URL."
        return Finding(.doubtful, sentence, chain: word)
    }

    // MARK: Wallets

    /// A gap in the wallets or the rules holds the checkpoint, because a later period would no longer have it.
    private var walletGaps: [Finding] {
        let (named, active) = (namedWallets, Set((sortedVersions.last?.namedWallets ?? []).map(Scope.Wallet.init)))
        let deposits = scope.deposits
        return networks.sorted { $0.name < $1.name }.flatMap { network in
            var findings = named.filter { scope.lacks($0, on: network) }.map { wallet in
                let fact = "The wallet \((wallet.name?.text ?? "").quoted) has no proven \(network.name) address."
                let orScope = "or pass the \(ScopeFile.name) of an evidence folder with --scope."
                guard !active.contains(Scope.Wallet(wallet)) else {
                    return Finding(.interrupted, "\(fact) Fetch the logs from an unlocked instance, \(orScope)")
                }
                // The version keeps an acknowledgment from covering a later wallet of the same name.
                let last = sortedVersions.last { $0.namedWallets.map(Scope.Wallet.init).contains(Scope.Wallet(wallet)) }
                let removal = "It was removed from the rules after version \(last?.version ?? 0)"
                return Finding(.doubtful, "\(fact) \(removal), so add --caller FILE, \(orScope)")
            }
            let missing = deposits.count { scope.lacks($0, on: network) }
            guard missing > 0 else { return findings }
            let sentence =
                "Can't check \(WalletRole.deposit.counted(missing)) on \(network.name), because only a caller's key "
                + "can list their addresses. Add --caller FILE with such a key, and fetch the logs from a gateway."
            findings.append(Finding(.interrupted, sentence))
            return findings
        }
    }

    private var rulesGaps: [Finding] {
        let loads = log.governance.rulesLoaded
        let relevant =
            loads.filter { $0.time < period.lowerBound }.suffix(1) + loads.filter { period.contains($0.time) }
        return relevant.filter { $0.rules.flatMap { versions[$0] } == nil }.map {
            Finding(
                .doubtful, "The enclave \($0.text). That version's wallets and chains are unknown. Add it with --rules."
            )
        }
    }
}

extension Int {
    /// Such as `1,200 addresses`.
    func counting(_ one: String, _ many: String) -> String { "\("\(self)".withThousands) \(self == 1 ? one : many)" }
}
