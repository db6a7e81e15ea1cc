// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Timing

/// All that a signer does by itself, and how often. The engines and the schedules behind these timers decide what is
/// due in a round, and most rounds find nothing.
enum TimerName: String {
    /// Lets each engine with open payments survey its chain, resend, raise prices and retry. ``Watch``,
    /// ``Broadcaster`` and ``Schedule`` pace those by the payments' states.
    case engines
    /// Ends a fault of the journal that has passed. With PostgreSQL, it keeps the lock, or takes it over.
    case journal
    /// Copies SQLite's write-ahead log into the journal's file. ``CheckpointSchedule`` does that after 3 seconds
    /// without a commit, and otherwise every 30.
    case checkpoint
    /// Bounds a journal that is only in memory.
    case oldPayments = "old-payments"
    /// For each chain: continues the open payments that no other signer has.
    case takeover
    /// For each chain: gives engines to the deposit addresses whose sweeps aren't final. Also forgets old jobs.
    case sweeps
    /// For each watched chain: reads the final blocks for deposits, and compares balances. It doesn't pause while a
    /// round has work left, except behind payments.
    case deposits
    /// Derives the watched addresses that are missing, behind payments and within the caller's rate limit.
    case depositAddresses = "deposit-addresses"
    /// For each watched chain: sweeps credited deposits, as often as the chain is read, and sooner after a top-up.
    case automaticSweeps = "automatic-sweeps"
    /// For each chain: finds out whether addresses without coins for their fees have been funded.
    case shortPayers = "short-payers"
    /// Keeps the journal's bookmark close to the end of the audit log. ``ReadingSchedule`` reads every 5 seconds
    /// while payments change, and otherwise every 2 minutes.
    case auditLog = "audit-log"
    /// Repeats for the audit log the stops that no payment has: cancellations of rows that never arrived, and the
    /// holds of lists.
    case stops
    /// Writes the readings to the copy of the audit log. While they don't serve it, ``CopySchedule`` reads every 10
    /// seconds. It fetches the rules and the quorum's changes after an entry about them.
    case logCopy = "log-copy"
    /// Posts new events. It backs off after a failure, and doesn't pause while more are waiting.
    case webhook
    /// Measures the metric of `--low-balance`.
    case lowBalances = "low-balances"
    /// Tells the gateway about recent payments. ``ReportSchedule`` sends changes at most every 2 seconds, and
    /// otherwise reports once a minute.
    case report
    /// Reads the balances for that report: every 30 seconds to 2 minutes after payments, and otherwise every 10.
    case reportedBalances = "reported-balances"
    /// Finds the problems that have lasted long enough to need a person.
    case health
    /// Asks the gateway for its state, and sooner while that is changing.
    case gatewayProbe = "gateway-probe"
    /// For each chain: asks a node for its newest block, and sooner after a failure. Providers bill by the call.
    case nodeProbe = "node-probe"
    /// Reloads a certificate whose files have changed.
    case credentials

    /// The usual pause between two rounds, and whether the first round comes at once.
    var schedule: (pause: Duration, startsAtOnce: Bool) {
        switch self {
        case .engines: (.milliseconds(250), true)
        case .journal: (.seconds(1), true)
        case .checkpoint: (.seconds(1), false)
        case .oldPayments: (.seconds(1000), false)
        case .takeover: (.seconds(1), true)
        case .sweeps: (.seconds(1), true)
        case .automaticSweeps: (.seconds(60), true)
        case .deposits: (.seconds(60), true)
        case .depositAddresses: (.seconds(1), true)
        case .shortPayers: (.seconds(4), true)
        case .auditLog: (.milliseconds(250), true)
        case .stops: (.seconds(15), false)
        case .logCopy: (.seconds(2), false)
        case .webhook: (.milliseconds(200), true)
        case .lowBalances: (.seconds(30), true)
        case .report: (.seconds(1), false)
        case .reportedBalances: (.seconds(1), false)
        case .health: (.seconds(30), false)
        case .gatewayProbe: (.seconds(10), false)
        case .nodeProbe: (.seconds(120), false)
        case .credentials: (.seconds(2), false)
        }
    }

    func timer(_ round: @escaping @Sendable () async -> Void) -> SignerTimer {
        pacedTimer {
            await round()
            return nil
        }
    }

    /// - Parameter round: returns another pause than the usual one, or nil.
    func pacedTimer(firstPause: Duration? = nil, _ round: @escaping @Sendable () async -> Duration?) -> SignerTimer {
        let (usual, startsAtOnce) = schedule
        return SignerTimer(rawValue, firstPause: firstPause ?? (startsAtOnce ? .zero : usual)) {
            await round() ?? usual
        }
    }
}
