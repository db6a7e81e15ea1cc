// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import GatewayAccess
import Quorum

/// All completed changes that a tool knows of, each below the one that it follows. `Models/quorum.pml` models it.
struct ManifestTree {
    typealias Hash = [UInt8]

    private struct Node {
        let manifest: CheckedManifest
        /// The positions of the nodes from the genesis to this one.
        let line: [Int]
        /// False for a change that names no base and may undo another. Only people can accept it.
        let isProven: Bool
    }

    private var nodes: [Node]
    private var positions: [Hash: Int]
    private let own: [Hash]
    /// For each change of members, the base that the quorum key has signed.
    private let splitBases: [Hash: Hash]

    /// - Parameters:
    ///   - chain: what the tool has accepted, from the genesis on.
    ///   - others: manifests for the same key. Those that lack approvals or a known base are left out.
    init(chain: [CheckedManifest], others: [ApprovedManifest], splitBases: [Hash: Hash], pending: Set<Hash> = []) {
        own = chain.map(\.hash)
        self.splitBases = splitBases
        nodes = [Node(manifest: chain[0], line: [0], isProven: true)]
        positions = [chain[0].hash: 0]
        let completed = others.filter { $0.missing == 0 || splitBases[$0.hash] != nil }.map(\.checked)
        let accepted = Set(own)
        var previous = 0
        // The sort is stable, so the tool's own manifests come first among those with the same nonce.
        for manifest in (chain + completed).sorted(by: { $0.nonce < $1.nonce }) where !contains(manifest.hash) {
            guard accepted.contains(manifest.hash) else {
                place(manifest, pending: pending)
                continue
            }
            // A tool of an earlier release may have skipped links, which are filled in.
            let base = (splitBases[manifest.hash] ?? manifest.link?.baseHash).flatMap { positions[$0] }
            if let base, base != previous, nodes[base].line.contains(previous) { previous = base }
            append(manifest, below: previous, isProven: true)
            previous = nodes.count - 1
        }
    }

    // MARK: Placing a change

    private mutating func append(_ manifest: CheckedManifest, below parent: Int, isProven: Bool) {
        positions[manifest.hash] = nodes.count
        nodes.append(Node(manifest: manifest, line: nodes[parent].line + [nodes.count], isProven: isProven))
    }

    private mutating func place(_ manifest: CheckedManifest, pending: Set<Hash>) {
        guard let parent = parent(of: manifest), nodes[parent].manifest.nonce < manifest.nonce,
            nodes[parent].manifest.place.mayMove(to: manifest.place)
        else { return }
        if !changesMembers(manifest), manifest.awaitsSplit(after: nodes[parent].manifest, pending: pending) { return }
        let isProven = changesMembers(manifest) || manifest.continues(nodes[parent].line.map { nodes[$0].manifest })
        guard isProven || manifest.link == nil else { return }
        append(manifest, below: parent, isProven: isProven)
    }

    private func parent(of manifest: CheckedManifest) -> Int? {
        if let link = manifest.link, !changesMembers(manifest) { return positions[link.baseHash] }
        let earlier = nodes.indices.filter { nodes[$0].manifest.nonce < manifest.nonce }
        guard let signedBase = splitBases[manifest.hash] else {
            let fitting = earlier.filter { nodes[$0].manifest.hasMembers(of: manifest) }
            return fitting.last(where: followsOwnHead) ?? fitting.last
        }
        guard let base = positions[signedBase] else { return nil }
        // Members can change while a release is approved but not installed. That release stays in the history.
        let release = earlier.last { candidate in
            let (line, hash) = (nodes[candidate].line, nodes[candidate].manifest.hash)
            guard let start = line.firstIndex(of: base), own.contains(hash) || followsOwnHead(candidate) else {
                return false
            }
            return areReleases(line[(start + 1)...].map { nodes[$0].manifest }, after: nodes[base].manifest)
        }
        return release ?? base
    }

    private func followsOwnHead(_ position: Int) -> Bool {
        own.last.flatMap { positions[$0] }.map(nodes[position].line.contains) == true
    }

    // MARK: Reading

    func contains(_ hash: Hash) -> Bool { positions[hash] != nil }

    func changesMembers(_ manifest: CheckedManifest) -> Bool { splitBases[manifest.hash] != nil }

    /// Whether these changes leave the members, the machines and the level as they are.
    func areReleases(_ changes: [CheckedManifest], after base: CheckedManifest) -> Bool {
        changes.allSatisfy { !changesMembers($0) && $0.hasPlace(of: base) }
    }

    /// The manifests from the genesis to this one.
    func chain(to hash: Hash) -> [CheckedManifest] {
        positions[hash].map { nodes[$0].line.map { nodes[$0].manifest } } ?? []
    }

    /// The manifests that nothing follows.
    var leaves: [Hash] {
        let parents = Set(nodes.compactMap { $0.line.dropLast().last })
        return nodes.indices.filter { !parents.contains($0) }.map { nodes[$0].manifest.hash }
    }

    /// The end of the proven continuation of a manifest.
    ///
    /// Where two begin, it takes the one that leads to a preferred manifest, or else the one that removes more holders.
    func end(
        after start: Hash, avoiding abandoned: Set<Hash>, preferring isPreferred: (CheckedManifest) -> Bool
    ) -> Hash {
        guard var head = positions[start] else { return start }
        func rank(_ child: Int) -> (Int, Int) {
            let (old, branch) = (nodes[head].manifest, nodes.filter { $0.line.contains(child) }.map(\.manifest))
            let removals = branch.map { new in
                old.shareSet.keys.count { !new.shareSet.keys.contains($0) } + old.machines.except(new.machines).count
            }
            return (branch.contains(where: isPreferred) ? 1 : 0, removals.reduce(0, max))
        }
        while true {
            let children = nodes.indices.dropFirst(head + 1).filter { position in
                let node = nodes[position]
                return node.line[node.line.count - 2] == head && node.isProven
                    && !abandoned.contains(node.manifest.hash)
            }
            guard let next = children.max(by: { rank($0) < rank($1) }) else { return nodes[head].manifest.hash }
            head = next
        }
    }
}
