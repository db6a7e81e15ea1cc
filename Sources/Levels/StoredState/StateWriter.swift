// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Logging
import Protocol

/// The records as they should be, and what the disk has of them.
struct StateWriter: Sendable {
    /// nil while the machine knows no quorum key.
    var holdings: HoldingsRecord?
    var counts = CountsRecord() {
        didSet { areCountsWritten = false }
    }
    /// What the disk has. The machine signs only for this.
    private(set) var writtenHoldings: HoldingsRecord?
    /// Whether a copy on the disk may still give a grant.
    private(set) var mayHaveWrittenGrant = false
    /// Of the last write.
    private(set) var failure: WriteFailure?

    /// Both are false at a start, because a crash may have left only one copy.
    private var areCountsWritten = false
    private var areBothHoldingsWritten = false
    private var records: StateRecords
    private let logger: Logger

    /// Reads all that can be read. Any flaw is in ``counts``.
    init(reading records: StateRecords, wasCut: Bool, logger: Logger) {
        self.records = records
        self.logger = logger
        var flaws: [StateFlaw] = wasCut ? [.cut] : []
        func parsed<Record>(_ content: StateRecords.Content, _ parse: ([UInt8]) throws -> Record) -> Record? {
            switch content {
            case .nothing: break
            case .unusable(let flaw): flaws.append(flaw)
            case .text(let text):
                if let record = try? parse(text) { return record }
                flaws.append(.laterFormat)
            }
            return nil
        }
        holdings = parsed(self.records.read(.holdings), HoldingsRecord.init(text:))
        let stored = parsed(self.records.read(.counts), CountsRecord.init(text:))
        let lacksOneRecord = (holdings == nil) != (stored == nil)
        if lacksOneRecord { flaws.append(.damaged) }
        writtenHoldings = holdings
        counts = stored ?? CountsRecord()
        let mayBeReadLater = flaws.contains(.laterFormat) || flaws.contains(.unreadable)
        mayHaveWrittenGrant = mayBeReadLater || holdings != nil && counts.grant != nil
        if let flaw = flaws.first { counts.invalidate(for: flaw) }
    }

    /// Writes what has changed. A file without holdings that can be read stays as it is until the key arrives.
    mutating func flush() throws(EnclaveError) {
        guard let holdings else { return }
        do {
            try write(holdings)
        } catch {
            if failure != error { logger.error("\(error.words)") }
            failure = error
            throw EnclaveError(.stateUnwritable)
        }
        if failure.take() != nil { logger.notice("the state file is writable again") }
    }

    private mutating func write(_ holdings: HoldingsRecord) throws(WriteFailure) {
        // The counts of a former state must never meet these holdings.
        if writtenHoldings == nil { try writeCounts() }
        if let writtenHoldings, !holdings.isSame(as: writtenHoldings) { areBothHoldingsWritten = false }
        // Otherwise they come first, so that no grant is stored without the floor that came with it.
        if !areBothHoldingsWritten {
            try records.write(holdings.text, as: .holdings)
            writtenHoldings = holdings
            areBothHoldingsWritten = true
        }
        try writeCounts()
    }

    private mutating func writeCounts() throws(WriteFailure) {
        guard !areCountsWritten else { return }
        if counts.grant != nil { mayHaveWrittenGrant = true }
        try records.write(counts.text, as: .counts)
        mayHaveWrittenGrant = counts.grant != nil
        areCountsWritten = true
    }
}

extension WriteFailure {
    var sentence: String { "The enclave cannot save its state, so it won't sign anything: \(cause)." }
    var words: String { "\(sentence) To continue, \(wayOut)." }
}
