// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// Finds how much a node accepts in one call of `eth_getLogs`. Providers limit its blocks, results or addresses.
package struct PageSize: Sendable {
    /// The limit of geth and java-tron.
    package static let mostAddresses = 1000
    static let fewestAddresses = 200
    private static let mostBlocks: Int64 = 160_000
    /// A limit on results depends on the blocks, so a refusal is forgotten after this many pages.
    private static let memory = 64

    private(set) var blocks: Int64 = 10_000
    private(set) var addresses = PageSize.mostAddresses
    private var accepted: Int64 = 0
    private var refused: Int64?
    private var pagesSinceRefusal = 0

    /// For a node that hasn't been asked yet.
    package init() {}

    /// What it has learned about blocks, for the cursor of a walk.
    var text: String { "\(blocks) \(accepted) \(refused ?? 0) \(pagesSinceRefusal)" }

    /// Any other text than ``text`` starts from the default.
    init(_ text: String?) {
        let numbers = (text ?? "").split(separator: " ").compactMap { Int64($0) }
        guard numbers.count == 4, numbers[0] > 0, numbers.allSatisfy({ (0...Self.mostBlocks).contains($0) }) else {
            return
        }
        blocks = numbers[0]
        accepted = numbers[1]
        refused = numbers[2] > 0 ? numbers[2] : nil
        pagesSinceRefusal = Int(numbers[3])
    }

    /// Records that the node has answered for this many blocks.
    mutating func accept(_ count: Int64) {
        guard count == blocks else { return }
        accepted = count
        pagesSinceRefusal += 1
        if pagesSinceRefusal >= Self.memory { refused = nil }
        choose()
    }

    /// - Returns: false if no smaller page is left to try.
    mutating func refuse(_ count: Int64, addresses asked: Int) -> Bool {
        guard count > 1 else {
            guard min(asked, addresses) > Self.fewestAddresses else { return false }
            self = PageSize()
            addresses = Self.fewestAddresses
            return true
        }
        refused = count
        pagesSinceRefusal = 0
        if accepted >= count { accepted = 0 }
        choose()
        return true
    }

    private mutating func choose() {
        guard let refused else { return blocks = min(2 * accepted, Self.mostBlocks) }
        let isNearLimit = refused - accepted <= accepted / 8
        blocks = isNearLimit ? accepted : (accepted + refused) / 2
    }
}
