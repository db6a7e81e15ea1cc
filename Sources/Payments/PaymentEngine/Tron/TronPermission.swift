// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Intent

/// The owner permission of a Tron account, or one of its active permissions.
package struct TronPermission: Sendable {
    /// The numbers of `ContractType` that leave all money in the account: voting, claiming rewards, and Stake 2.0.
    private static let harmlessOperations: Set<Int> = [4, 13, 54, 55, 56, 57, 58, 59]

    private let threshold: Amount
    /// One bit for each type of contract, from the lowest bit of the first byte. nil permits all.
    private let operations: [UInt8]?
    /// Of the key of the account's own address.
    package var ownWeight = Amount.zero
    package var otherKeys: [(address: [UInt8], weight: Amount)] = []

    package init(threshold: Amount, operations: [UInt8]?) {
        self.threshold = threshold
        self.operations = operations
    }

    package var obeysOwnKey: Bool { ownWeight >= threshold }

    /// The keys that can move money without the account's own, alone or together.
    package var outsiders: [[UInt8]] {
        let reachesThreshold = otherKeys.map(\.weight).reduce(.zero, +) >= threshold
        return reachesThreshold && movesMoney ? otherKeys.map(\.address) : []
    }

    private var movesMoney: Bool {
        guard let operations else { return true }
        let permitted = (0..<8 * operations.count).filter { (operations[$0 / 8] >> ($0 % 8)) & 1 == 1 }
        return !Self.harmlessOperations.isSuperset(of: permitted)
    }
}
