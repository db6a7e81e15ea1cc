// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import GatewayAPI
import Quorum
import TextFormats

// How a quorum file travels through a gateway. A short one is uploaded whole. Of a long one, each member uploads only
// the end, and each earlier change is uploaded once, as a link.

extension Uploads {
    /// The distinct contents of one kind, the oldest first. Anyone with a member's token can have left a damaged one,
    /// which must not keep the others from working.
    private func documents(_ kind: Upload.Kind) -> [JSONValue] {
        var seen: Set<String> = []
        let distinct = all.reversed().filter { $0.kind == kind && seen.insert($0.content).inserted }
        return distinct.reversed().compactMap { try? JSONValue(parsing: Array($0.content.utf8)) }
    }

    private func offer(in kind: Upload.Kind) -> QuorumOffer {
        documents(kind).compactMap { try? QuorumOffer($0) + QuorumFile.forks(in: $0) }.reduce(QuorumOffer(), +)
    }

    /// Everything that people have uploaded of their quorum files.
    package var quorumOffer: QuorumOffer {
        var links = offer(in: .quorumLink)
        // A link is a completed change, and each pending one costs work for every proposal.
        links.changes = []
        return links + offer(in: .quorumFile)
    }

    /// For a user without a file: one for each genesis and branch, the last upload's first. Nothing vouches for them
    /// until a person has compared their words.
    package var unconfirmedFiles: [QuorumFile] {
        var distinct: [StoredGenesis] = []
        for genesis in documents(.quorumFile).reversed().compactMap({ try? QuorumFile.genesis(in: $0) }) {
            if !distinct.contains(where: { $0.json == genesis.json }) { distinct.append(genesis) }
        }
        let offer = quorumOffer
        return distinct.flatMap { genesis in
            let following = Following(QuorumFile(genesis), offer, by: .gateway)
            return following.branches.map { following.choosing($0).file }
        }
    }

    /// The links for some of a file's manifests that the gateway lacks.
    func missingLinks(_ linked: [ApprovedManifest], of file: QuorumFile) -> [(name: String, content: String)] {
        guard !linked.isEmpty else { return [] }
        // A link's name proves nothing, because a departed member could have taken it.
        var uploaded = VerifiedParts(of: QuorumFile(file.genesis))
        uploaded.add(offer(in: .quorumLink))
        let splits = uploaded.splitBases
        return linked.compactMap { manifest in
            let link = file.offer(of: [manifest])
            let isThere = link.splits.isEmpty ? uploaded[manifest.hash]?.missing == 0 : splits[manifest.hash] != nil
            return isThere
                ? nil : (manifest.linkName, String(decoding: JSONValue.object(link.members).compact(), as: UTF8.self))
        }
    }

    /// Whether the gateway seems to have all of a file. It verifies nothing, because every command asks.
    func has(_ file: QuorumFile) -> Bool {
        let (names, linked) = (Set(names(of: .quorumLink)), file.linkedManifests)
        let content = file.upload(without: linked)
        return all.contains { $0.kind == .quorumFile && $0.content == content }
            && linked.allSatisfy { names.contains($0.linkName) }
    }
}

extension ApprovedManifest {
    fileprivate var linkName: String { Hex.encode(Array(hash.prefix(16))) }
}

extension QuorumFile {
    /// Twelve such files fit into a gateway's room.
    private static let mostWholeBytes = 80_000

    /// What travels as links. The rest is still a quorum file: it has the genesis, the present shares, and the
    /// manifest that enclaves run until the newest is installed.
    var linkedManifests: [ApprovedManifest] {
        guard confirmed.count + abandoned.count > 3, upload(without: []).utf8.count > Self.mostWholeBytes else {
            return []
        }
        let needed = [lastChange?.manifest.hash, change?.change.before]
        return confirmed.dropFirst().dropLast(2).filter { !needed.contains($0.hash) } + abandoned
    }

    /// The document of a waiting enclave is only for members who don't reach the gateway.
    func upload(without linked: [ApprovedManifest]) -> String {
        var shared = self
        shared.document = nil
        let omitted = Set(linked.map(\.hash))
        let text = shared.text(
            of: manifests.filter { !omitted.contains($0.hash) },
            abandoned: abandoned.filter { !omitted.contains($0.hash) })
        return String(decoding: text, as: UTF8.self)
    }
}
