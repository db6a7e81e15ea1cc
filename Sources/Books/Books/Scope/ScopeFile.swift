// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import Contract
import Intent
import GatewayAccess
import Networks
import QuotedText
package import Session
import TextFormats

/// The scope in an evidence folder. Each line is a chain, a proven address, an address without a proof, a listed
/// deposit wallet, or the highest number that a signer watches.
///
/// A proven deposit wallet counts as listed, or as watched if a signer watches its seed type.
package struct ScopeFile: Sendable {
    static let name = "scope.jsonl"

    private let path: String
    private var unproven = Scope()
    private var proofs: [AddressProof] = []

    /// The path of the scope that belongs to a log file; nil unless that file is in an evidence folder.
    package static func path(besideLog log: String) -> String? {
        let path = Directory.path(of: "../\(name)", in: StagedFile.directory(of: log))
        return MemberFiles.exists(path) ? path : nil
    }

    /// Reads the file. Its proofs are verified later, with the keys in the logs.
    package init(_ path: String) throws(CommandFailure) {
        self.path = path
        for (index, line) in try [UInt8](file: path).split(separator: UInt8(ascii: "\n")).enumerated() {
            do { try add(JSONNode(parsing: Array(line)).object()) } catch {
                throw .failed(
                    "Line \(index + 1) of \(path.quoted) is damaged, or is from a newer release.",
                    hint: "Use the file \(Self.name) as --evidence wrote it.")
            }
        }
    }

    private mutating func add(_ line: JSONBody) throws {
        if line["proof"] != nil { return proofs.append(try AddressProof(line)) }
        if let type = try line["watched_seed_type"]?.string() {
            let highest = try line.required("highest").number(in: 0...Int(CustomerNumber.all.upperBound))
            unproven.highestNumbers[type] = Int64(highest)
            return
        }
        if let type = try line["seed_type"]?.string() {
            let data = try line.required("seed_data").string()
            return unproven.require(deposit: WalletSource(seedType: type, seedData: data))
        }
        guard let chain = ChainName(try line.required("chain").string()) else { throw CommandFailure.forged }
        guard let written = try line["address"]?.string() else { return unproven.chains.formUnion([chain]) }
        guard let address = chain.address(written: written) else { throw CommandFailure.forged }
        unproven.statedAddresses.append((chain, address.description))
    }

    /// Widens the scope of a reconciliation that has its rules.
    package func add(to result: inout Reconciliation, keys: inout LiveKeys) {
        result.scope.chains.formUnion(unproven.chains)
        result.scope.statedAddresses += unproven.statedAddresses
        for deposit in unproven.deposits { result.scope.require(deposit: deposit) }
        for (type, highest) in unproven.highestNumbers { result.scope.watch(seedType: type, upTo: highest) }
        var rejected = 0
        for proof in proofs {
            guard keys.haveSigned(proof), let wallet = try? proof.wallet(among: result.versions) else {
                rejected += 1
                continue
            }
            result.scope.add(proof, of: wallet)
            guard wallet.name == nil, let type = wallet.seedType else { continue }
            let isWatched = unproven.highestNumbers[type] != nil
            if isWatched { result.scope.watch(wallet) } else { result.scope.require(deposit: wallet) }
        }
        guard rejected > 0 else { return }
        result.report(
            Finding(
                .interrupted,
                "\(path.quoted) has \(rejected.counting("address", "addresses")) whose proof can't be verified. Either "
                    + "the file was modified, or a log or a version of the rules is missing. Pass all logs and rules."))
    }

    static func lines(of result: Reconciliation) -> [JSONValue] {
        let scope = result.scope
        let chains = scope.chains.union(result.chains.map(\.chain)).map(\.word).sorted()
        let unproven = scope.listed.union(scope.watched).filter { origin in
            scope.proofs.values.allSatisfy { $0[.derived(origin)] == nil }
        }
        let listed = unproven.union(scope.listed.filter { scope.highestNumbers[$0.type] != nil })
        var lines: [JSONValue] = chains.map { ["chain": .string($0)] }
        lines += scope.highestNumbers.map { ["watched_seed_type": .string($0.key), "highest": .number($0.value)] }
        lines += unprovenAddresses(of: result).map {
            ["chain": .string($0.chain.word), "address": .string($0.address)]
        }
        lines += listed.map { ["seed_type": .string($0.type), "seed_data": .string($0.data)] }
        return lines + scope.proofs.values.flatMap(\.values).sorted { $0.address < $1.address }.map(\.json)
    }

    /// Those from the logs are included, so that cutting a log doesn't remove them from the check.
    private static func unprovenAddresses(of result: Reconciliation) -> [(chain: ChainName, address: String)] {
        let checked = result.chains.flatMap { books in books.wallets.keys.sorted().map { (books.chain, $0) } }
        var written = result.scope.proofs.mapValues { Set($0.values.map(\.address)) }
        return (result.scope.statedAddresses + checked).filter { chain, address in
            written[chain.network, default: []].insert(address).inserted
        }
    }
}
