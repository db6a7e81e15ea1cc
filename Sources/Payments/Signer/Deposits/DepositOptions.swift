// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import ChainNaming
package import PaymentLists
package import TextFormats

/// How a signer watches deposit addresses. The tokens, and where they go, come from the rules.
package struct DepositOptions: Sendable {
    /// An amount of one token, on one chain or on all.
    package struct Threshold: Sendable {
        let chain: ChainName?
        let number: String
        let symbol: String

        /// - Parameter chain: nil for all chains.
        package init(_ amount: TypedAmount, on chain: ChainName?) {
            self.chain = chain
            number = String(amount.text.prefix { $0 != " " })
            symbol = String(amount.text.dropFirst(number.count + 1))
        }
    }

    /// Earlier deposits start as held.
    package let since: Moment
    /// Smaller deposits aren't offered.
    package var minimums: [Threshold] = []
    /// Credited money is swept from this amount on.
    package var sweepThresholds: [Threshold] = []
    /// nil for the only one in the deposit rules.
    package var seedType: String?
    /// Wallets to watch beside the numbered ones.
    private(set) var file: DepositList?
    /// How many of those have no number.
    private(set) var unnumberedCount = 0
    /// How many blocks make one final, itself included, on chains whose nodes call none finalized.
    package var depths: [ChainName: Int64] = [:]
    /// The pause between two readings of a chain.
    package var round = Duration.seconds(60)
    /// Within this time, every address is compared with its balance.
    package var checkPeriod = Duration.seconds(86_400)

    /// With the default thresholds.
    package init(since: Moment) { self.since = since }

    /// Adds the wallets of a file.
    package mutating func watch(_ list: DepositList) {
        file = list
        let unnumbered = list.deposits.lazy.map(\.data).filter { CustomerNumber.of(seedData: $0) == nil }
        unnumberedCount = Set(unnumbered.map { Array($0.utf8) }).count
    }
}
