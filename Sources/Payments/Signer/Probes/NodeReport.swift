// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import ChainNaming
package import ChainTransfers
package import NodeAccess

/// What one node has shown to `renclave doctor`. It has facts, and no verdicts.
package struct NodeReport: Sendable {
    /// A fact, or why the node didn't tell it.
    package typealias Reading<Value: Sendable> = Result<Value, ChainReader.Failure>

    /// How the node's final block follows its newest one.
    package enum Finality: Sendable {
        case follows(byBlocks: Int64)
        /// It's too far behind for the signer to build a transaction on it.
        case stalled(byBlocks: Int64)
        /// An EVM node doesn't know `finalized`.
        case missing
    }

    /// What the node knows about the past.
    package enum History: Sendable {
        /// It knows the outcome of a transaction in this block, or on an EVM chain a balance there.
        case reaches(block: Int64)
        /// It has pruned blocks or receipts of the last day.
        case short
        /// An EVM node has no old state.
        case noArchive
        /// A lite java-tron refuses to look up transactions.
        case closed
        /// It doesn't serve a block that it should have, or the outcome of a transaction in one.
        case missing
        /// The sampled blocks had no transaction to look up.
        case noSample
    }

    /// One method that the signer or a reconciliation calls.
    package struct Read: Sendable {
        package let method: String
        package let isForPayments: Bool
        /// nil if there was nothing on the chain to try it on.
        package let outcome: Reading<Void>?
    }

    /// What a node on the right chain has shown.
    package struct Facts: Sendable {
        package let chain: ChainName
        /// Of the block that transactions are built on, by this machine's clock.
        package let age: Reading<Duration>
        /// The age beyond which the signer waits; nil where transactions don't expire.
        package let oldestView: Duration?
        package let finality: Reading<Finality>
        package let history: Reading<History>
        package let reads: [Read]
        /// nil if it serves the reads of a signer that watches deposits.
        package var flawForDeposits: SourceFlaw?
    }

    /// Its scheme, host and port, which hold no key.
    package let origin: String
    /// nil if neither the command line nor a node has named it.
    package let chain: ChainName?
    package let facts: Reading<Facts>
}
