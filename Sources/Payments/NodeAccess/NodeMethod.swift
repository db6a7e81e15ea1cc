// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// Which of the methods that the signer does not answer itself go to the node.
///
/// A node may have keys of its own, which no rules guard. Nodes invent methods, so this judges the words of a name.
package enum NodeMethod {
    /// Those for a node's keys, and for its operator.
    private static let closedNamespaces: Set<Substring> = [
        "account", "admin", "clef", "clique", "engine", "keystore", "miner", "opsigner", "personal", "priv",
        "secretstore", "signer", "wallet",
    ]
    private static let wordsForKeys = ["sign", "send", "post", "crypt", "unlock", "import"]
    /// These send what is signed already.
    private static let signedSends = ["sendraw", "sendprivate", "sendbundle", "senduseroperation"]
    private static let otherReads: Set<String> = [
        "eth_accounts", "eth_blobBaseFee", "eth_blockNumber", "eth_call", "eth_chainId", "eth_createAccessList",
        "eth_estimateGas", "eth_feeHistory", "eth_gasPrice", "eth_maxPriorityFeePerGas", "eth_simulateV1",
        "eth_syncing", "net_version", "web3_clientVersion",
    ]

    /// Whether the signer passes a client's call on to the node.
    package static func isPassed(_ method: String) -> Bool {
        guard method.utf8.count <= 128, method.allSatisfy({ $0.isASCII && ($0.isLetter || $0.isNumber || $0 == "_") })
        else { return false }
        let parts = method.lowercased().split(separator: "_", maxSplits: 1)
        guard parts.count == 2, !closedNamespaces.contains(parts[0]) else { return false }
        let verb = parts[1]
        if verb.hasPrefix("get") || signedSends.contains(where: verb.hasPrefix) { return true }
        return !wordsForKeys.contains { verb.contains($0) }
    }

    /// Whether it sends what is signed already.
    static func sends(_ method: String) -> Bool {
        let name = method.lowercased()
        return signedSends.contains { name.contains($0) }
    }

    /// Whether making it again, after it has succeeded, does no harm. A filter tells each change only once.
    package static func canRepeat(_ method: String) -> Bool { onlyReads(method) && method != "eth_getFilterChanges" }

    /// Whether it changes nothing, so that its place in a batch does not matter.
    package static func onlyReads(_ method: String) -> Bool {
        ["eth_get", "debug_trace", "trace_"].contains(where: method.hasPrefix) || otherReads.contains(method)
    }
}
