// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import ChainTransfers
import Contract
import NodeAccess
import Primitives
import QuotedText
import Session
import TextFormats

/// The payment IDs that earlier runs have seen paid on one chain. They outlast archived logs and pruned blocks.
///
/// Each takes 16 bytes: 12 of a digest of its payer and itself, and 4 of a digest of its transaction's ID. A
/// ``CallersID`` takes a second record.
struct PaidIDs: Sendable {
    /// What is paid at most once.
    struct Key: Hashable, Sendable {
        let payer: String
        let id: String

        /// nil for a transaction that pays no ID.
        init?(_ transaction: LoggedTransaction) {
            guard let id = transaction.paymentID, !transaction.isCancellation else { return nil }
            payer = transaction.payer
            self.id = id
        }
    }

    private static let keyBytes = 12
    private static let recordBytes = 16

    /// It has every payment that was signed since this time, in milliseconds since 1970; nil before the first run.
    var completeSince: Int64?
    private var records: [UInt8] = []
    /// The digest of each key's first transaction, by its own.
    private var marks: [UInt128: UInt128] = [:]

    init() {}

    init(_ json: JSONNode?) throws {
        guard let object = try json?.object() else { return }
        completeSince = try object.required("since_ms").whole()
        let digests = try object.required("digests")
        let text = try digests.utf8()
        guard let bytes = Base64.decode(text.span), bytes.count % Self.recordBytes == 0 else {
            throw digests.refusal(.badEncoding, "must be whole records in Base64")
        }
        records = bytes
        for start in stride(from: 0, to: bytes.count, by: Self.recordBytes) {
            let record = bytes[start..<start + Self.recordBytes]
            marks[Self.number(record.prefix(Self.keyBytes))] = Self.number(record.dropFirst(Self.keyBytes))
        }
    }

    /// nil before the first run.
    var json: JSONValue? {
        guard let completeSince else { return .none }
        return .some(["since_ms": .number(max(0, completeSince)), "digests": .string(Base64.encode(records))])
    }

    private static func number(_ bytes: ArraySlice<UInt8>) -> UInt128 { bytes.reduce(0) { $0 << 8 | UInt128($1) } }

    private typealias Record = (key: ArraySlice<UInt8>, mark: ArraySlice<UInt8>)

    private static func record(of transaction: LoggedTransaction) -> Record? {
        Key(transaction).flatMap { record(named: "\($0.payer) \($0.id)", of: transaction) }
    }

    /// No address is the word `caller`.
    private static func callersRecord(of transaction: LoggedTransaction) -> Record? {
        CallersID(transaction).flatMap { record(named: "caller \($0.caller) \($0.id)", of: transaction) }
    }

    private static func record(named name: String, of transaction: LoggedTransaction) -> Record? {
        guard let id = transaction.id else { return nil }
        let digest = SHA256.digest(Array(name.utf8))
        return (digest.prefix(keyBytes), SHA256.digest(Array(id.utf8)).prefix(recordBytes - keyBytes))
    }

    /// Whether this very transaction was the first to pay its ID.
    func contains(_ transaction: LoggedTransaction) -> Bool {
        guard let record = Self.record(of: transaction) else { return false }
        return marks[Self.number(record.key)] == Self.number(record.mark)
    }

    /// Whether another transaction has paid its ID.
    func isRepeated(by transaction: LoggedTransaction) -> Bool { hasOther(than: Self.record(of: transaction)) }

    /// The same for its caller's ID, from any address of this chain.
    func isRepeatedForCaller(by transaction: LoggedTransaction) -> Bool {
        hasOther(than: Self.callersRecord(of: transaction))
    }

    private func hasOther(than record: Record?) -> Bool {
        guard let record, let mark = marks[Self.number(record.key)] else { return false }
        return mark != Self.number(record.mark)
    }

    /// Adds a run that is settled, and that the next one continues from `next`.
    mutating func add(_ books: ChainBooks, next: ChainState) {
        guard let history = books.history else { return }
        for (_, logged) in books.payments(in: history) {
            for case let record? in [Self.record(of: logged), Self.callersRecord(of: logged)] {
                guard marks[Self.number(record.key)] == nil else { continue }
                marks[Self.number(record.key)] = Self.number(record.mark)
                records += record.key
                records += record.mark
            }
        }
        var since = completeSince ?? history.opening.block.time
        for block in history.gaps.lost.values { since = max(since, block.time) }
        let hasGivenUp = history.gaps.unread.keys.contains { next.behind[$0] == nil }
        // What is signed from now on can't be in those blocks, whatever their times say.
        completeSince = min(hasGivenUp ? history.closing.block.time : since, Moment.now.milliseconds)
    }
}

extension ChainBooks {
    /// An attempt that was replaced was never executed, and one that has failed or was cancelled has moved nothing.
    func payments(in history: ChainHistory) -> [(id: String, logged: LoggedTransaction)] {
        var payments: [(id: String, logged: LoggedTransaction)] = []
        for case (let execution, .logged(let place)) in zip(history.executions, causes) where execution.succeeded {
            if PaidIDs.Key(log.transactions[place]) != nil { payments.append((execution.id, log.transactions[place])) }
        }
        return payments
    }

    mutating func reportRepeatedIDs(in history: ChainHistory) {
        var firsts = otherPayments
        for (id, logged) in payments(in: history) {
            guard let key = PaidIDs.Key(logged) else { continue }
            guard let first = firsts[key] ?? earlierPayment(repeatedBy: logged) else {
                firsts[key] = id
                continue
            }
            let fact = "\(name(of: key.payer)) has paid the ID \(key.id.quoted) twice, in \(first) and \(id)."
            report(.unexplained, fact, transaction: id)
        }
    }

    private func earlierPayment(repeatedBy logged: LoggedTransaction) -> String? {
        guard paid.isRepeated(by: logged) else { return nil }
        let first = log.transactions.first { PaidIDs.Key($0) == PaidIDs.Key(logged) && paid.contains($0) }
        return first?.id ?? "a transaction from an archived log"
    }

    /// Since when any attempt of a payer would have been seen mined, by this run or an earlier one.
    private func watchStart(of payer: String, in history: ChainHistory) -> Int64 {
        if let lost = history.gaps.lost[.coin(of: payer)] { return lost.time }
        return min(history.opening.position(of: .coin(of: payer)).time, paid.completeSince ?? .max)
    }

    /// The other attempts for the period's IDs that may have been mined where no run has looked.
    private func earlierAttempts(in history: ChainHistory) -> [LoggedTransaction] {
        let mined = Dictionary(history.executions.map { ($0.id, $0.succeeded) }) { one, _ in one }
        var payments: [PaidIDs.Key: LoggedTransaction] = [:]
        for logged in log.transactions where mined[logged.id ?? ""] == true && !paid.isRepeated(by: logged) {
            if let key = PaidIDs.Key(logged) { payments[key] = logged }
        }
        return log.transactions.filter { attempt in
            guard let id = attempt.id, mined[id] == nil, let key = PaidIDs.Key(attempt), let payment = payments[key]
            else { return false }
            if let nonce = attempt.nonce {
                let isLost = history.gaps.lost[.coin(of: key.payer)] != nil
                let wasUnused = nonce >= history.opening.nonces[key.payer] ?? .max
                if nonce == payment.nonce || wasUnused && !isLost { return false }
            }
            return attempt.time < watchStart(of: key.payer, in: history) + Permissions.clockSkew
        }
    }

    /// Asks the node about a transaction outside the period.
    func hasPaid(_ transaction: LoggedTransaction) async -> Result<Bool, ChainReader.Failure> {
        guard let source else { return .failure(ChainReader.Failure("The node of \(chain) couldn't be read.")) }
        do {
            return .success(try await source.reader.hasPaid(transaction, in: source.scope))
        } catch {
            return .failure(source.scope.failure(error))
        }
    }

    /// Asks the node whether one of the earlier attempts has paid.
    mutating func lookUpEarlierAttempts(
        in history: inout ChainHistory, _ scope: ChainScope, from reader: any HistoryReader
    ) async {
        let attempts = earlierAttempts(in: history)
        let results: [Result<Bool, ChainReader.Failure>]
        do {
            results = try await scope.attempts("earlier attempts", attempts) { try await reader.hasPaid($0, in: scope) }
        } catch {
            history.gaps.stop = scope.failure(error)
            return
        }
        for (attempt, result) in zip(attempts, results) {
            guard let key = PaidIDs.Key(attempt), let id = attempt.id else { continue }
            switch result {
            case .success(let hasPaid): if hasPaid { otherPayments[key] = id }
            // The next run then meets the payment again.
            case .failure(let failure) where !failure.lacksState: history.gaps.unread[.coin(of: key.payer)] = failure
            case .failure:
                history.findings.append(
                    Finding(
                        .uncheckable,
                        "\(name(of: key.payer)) has paid the ID \(key.id.quoted), and the node can no longer tell "
                            + "whether its earlier attempt \(id) was mined too. Look that up in a block explorer.",
                        transaction: id))
            }
        }
    }
}
