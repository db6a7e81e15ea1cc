// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import CoreMetrics
import Intent
import Prometheus
import SignerAPI

/// The gauges of one scrape. No series outlives it, because a chain's label changes when its node first responds.
struct HealthGauges {
    private let registry = PrometheusRegistry()

    /// - Parameter figures: nil if the journal was never read.
    init(_ health: SignerHealth, _ figures: JournalFigures?, of payments: Payments) {
        add(health)
        set(
            "renclave_signer_sender", ("signer", payments.signerName), if: health.role == .sender,
            help: "1 while this signer sends from its journal. A standby has the same label as its sender.")
        if let figures { add(figures) }
        if let deposits = health.deposits { add(deposits) }
        let short = Set(payments.chains.flatMap(\.shortPayers))
        for address in Set(payments.accounts.map(\.payer.address)) {
            let label = ("address", address.description)
            set(
                "renclave_signer_lacks_fees", label, if: short.contains(address),
                help: "1 while the wallet cannot pay a transaction fee.")
            guard let chains = figures?.chains else { continue }
            set(
                "renclave_signer_needs_confirmation", label, if: chains.contains { $0.blocked.contains(address) },
                help: "1 while payments with an ID are refused because the journal is out of sync with the chain.")
        }
    }

    var exposition: String { registry.exposition() }

    private func add(_ health: SignerHealth) {
        set(
            "renclave_signer_journal_usable", if: health.role != .withoutJournal,
            help:
                "0 while sending is stopped because the journal is damaged, from a newer release, full or unreachable.")
        set(
            "renclave_signer_standby", if: health.role == .standby,
            help: "1 while another signer is sending from the PostgreSQL journal.")
        set(
            "renclave_signer_gateway_reachable", if: health.reachesGateway,
            help: "0 while the gateway doesn't respond, or refuses the signer's token.")
        set(
            "renclave_signer_oldest_undelivered_event_seconds", to: health.oldestEvent / .seconds(1),
            help: "The age of the oldest event that the webhook hasn't acknowledged, or 0.")
        set(
            "renclave_signer_can_catch_up", if: health.canCatchUp,
            help: "0 while the signer can't read the whole audit log, or a proxy drops its position in that log.")
        set(
            "renclave_signer_second_journal", if: health.sharesAddresses,
            help: "1 for an hour after another journal has paid from one of this signer's addresses.")
        if let bytes = health.freeBytes {
            set("renclave_signer_journal_free_bytes", to: Double(bytes), help: "The free space on the journal's disk.")
        }
        for chain in health.chains {
            set(
                "renclave_signer_can_pay", ("chain", chain.name), if: health.canPay(on: chain),
                help: "1 while this signer can pay from its first address on the chain. It's 0 on a standby.")
            set(
                "renclave_signer_oldest_waiting_seconds", ("chain", chain.name), to: chain.oldestWait / .seconds(1),
                help: "The longest that an unsent payment has been waiting for anything but people, or 0.")
        }
    }

    private func add(_ figures: JournalFigures) {
        for state in JournalFigures.countedStates {
            let count: Int64 = figures.chains.compactMap { $0.counts[state] }.reduce(0, +)
            set(
                "renclave_signer_payments", ("state", state.rawValue), to: Double(count),
                help: "The number of payments in the journal that are open or have an unknown outcome.")
        }
        guard let count = figures.undelivered?.count else { return }
        set(
            "renclave_signer_undelivered_events", to: Double(count),
            help: "The number of events that the webhook hasn't acknowledged yet.")
    }

    private func add(_ deposits: DepositHealth) {
        set(
            "renclave_signer_deposits_highest_known", if: deposits.status.warning == nil,
            help: "0 while the backend doesn't send its highest number, or sends one below a funded address.")
        for chain in deposits.chains {
            let (label, status) = (("chain", chain.name), chain.status)
            if let behind = chain.behind {
                set(
                    "renclave_signer_deposits_behind_seconds", label, to: behind / .seconds(1),
                    help: "The age of the last final block that was read for deposits.")
            }
            set(
                "renclave_signer_deposits_scan_failing", label, if: status.problem != nil,
                help: "1 while the signer can't read the chain's deposits.")
            set(
                "renclave_signer_deposits_block_changed", label, if: status.hasChangedBlock,
                help: "1 while the scan has stopped, because the hash of a final block has changed.")
            set(
                "renclave_signer_deposits_oldest_uncredited_seconds", label, to: chain.oldestUncredited / .seconds(1),
                help: "The longest that a deposit has been waiting for the backend to credit or hold it, or 0.")
            set(
                "renclave_signer_deposits_oldest_unswept_seconds", label, to: chain.oldestDue / .seconds(1),
                help: "The longest that an address has had enough credited money for a sweep, or 0.")
            set(
                "renclave_signer_deposits_unexplained", label, to: Double(status.unexplainedCount),
                help: "The number of balances on deposit addresses that their transfers don't add up to.")
            set(
                "renclave_signer_deposits_unverified", label, to: Double(status.unverifiedCount),
                help: "The number of deposits and addresses in the journal that have failed verification.")
            set(
                "renclave_signer_deposits_above_budget", label, to: Double(status.aboveBudgetCount),
                help: "The number of unswept deposits that exceed a whole budget for sweeps.")
        }
    }

    private func set(_ name: String, _ label: (String, String)? = nil, if isTrue: Bool, help: String) {
        set(name, label, to: isTrue ? 1 : 0, help: help)
    }

    private func set(_ name: String, _ label: (String, String)? = nil, to value: Double, help: String) {
        registry.describe(name, help: help)
        registry.makeMeter(label: name, dimensions: label.map { [$0] } ?? []).set(value)
    }
}
