// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
package import GatewayAccess
import Intent
package import Networks
import QuotedText
import Rules
import TextFormats

// A signer's list of its deposit wallets isn't trusted. Each address needs the enclave's proof, the numbers can have no
// gaps, the rules say on which networks they're needed, and the audit log shows how high they must at least go.
extension Scope {
    /// Requires the wallets from 1 to this number to be checked.
    package mutating func watch(seedType: String, upTo highest: Int64) {
        highestNumbers[seedType] = max(highestNumbers[seedType] ?? 0, highest)
        for number in stride(from: 1, through: highest, by: 1) {
            watch(WalletSource(seedType: seedType, seedData: String(number)))
        }
    }

    /// Requires a watched wallet to be checked, and takes its address only if the proof is valid.
    package mutating func add(
        watched wallet: WalletSource, on network: Network, address: String, signature: [UInt8], keys: inout LiveKeys
    ) {
        watch(wallet)
        let proof = AddressProof(of: wallet, on: network, address: address, signature: signature)
        if keys.haveSigned(proof) { add(proof, of: wallet) }
    }

    func watchedAddresses(on network: Network) -> Set<String> {
        Set(watched.compactMap { proofs[network]?[.derived($0)]?.address })
    }

    mutating func watch(_ wallet: WalletSource) {
        if let origin = wallet.origin { watched.insert(origin) }
    }
}

extension Reconciliation {
    /// The watched wallets without an address, on each network for which the latest rules name their seed type.
    package var unprovenWatchedWallets: [Network: [WalletSource]] {
        let rules = sortedVersions.last?.rules ?? []
        var unproven: [Network: [WalletSource]] = [:]
        for network in networks {
            let types = Set(rules.filter { $0.kind.network == network }.flatMap(\.wallets.seedTypes))
            let needed = scope.watched.filter { types.contains(Array($0.type.utf8)) }.map(WalletSource.init(derived:))
            let missing = needed.filter { scope.lacks($0, on: network) }
            if !missing.isEmpty { unproven[network] = missing }
        }
        return unproven
    }

    var gapsInWatchedWallets: [Finding] {
        unprovenWatchedWallets.sorted { $0.key.name < $1.key.name }.map { network, wallets in
            let count = wallets.count.counting("watched deposit wallet", "watched deposit wallets")
            return Finding(
                .interrupted,
                "There is no proven \(network.name) address for \(count). Try again with --signer once renclave "
                    + "deposits shows that all addresses are read. If that doesn't help, add --caller FILE.")
        }
    }

    /// Call it while the logs have only their own wallets. A number that the member has listed needs no signer.
    mutating func reportUnwatchedNumbers() {
        for (type, highest) in scope.highestNumbers.sorted(by: { $0.key < $1.key }) {
            let labels = log.wallets.values.flatMap(\.values).filter { $0.hasPrefix("\(type) ") }
            let wallets = labels.map { WalletSource(seedType: type, seedData: String($0.dropFirst(type.count + 1))) }
            let unlisted = wallets.compactMap(\.origin).filter { !scope.listed.contains($0) }
            guard let logged = unlisted.compactMap({ CustomerNumber.of(seedData: $0.data) }).max(), logged > highest
            else { continue }
            report(
                Finding(
                    .doubtful,
                    "The audit log has the wallet \("\(type) \(logged)".quoted), but the signer's numbers end below "
                        + "it, so addresses may be missing. Try again with --signer once the backend has sent its "
                        + "highest number. If that wallet isn't a numbered one, list it with --deposits FILE."))
        }
    }

    /// Only the backend knows about these.
    var unknownDepositWallets: String {
        if let highest = scope.highestNumbers.values.max()?.description.withThousands {
            return "Deposit wallets that are neither in the log nor listed. The signer's numbers end at \(highest). "
                + "Compare that with the backend's highest number."
        }
        guard !scope.listed.isEmpty else {
            return "Deposit wallets that aren't in the log yet. Add --signer URL, or list them with --deposits FILE."
        }
        let listed = "\(scope.listed.count)".withThousands
        return "Deposit wallets that are neither in the log nor among the \(listed) listed."
    }
}
