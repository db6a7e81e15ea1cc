// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import TextFormats

/// What a node has made of a signed transaction.
enum NodeVerdict {
    /// It did not have it, and has it now.
    case taken
    /// It had it before.
    case known
    /// A mined transaction has the nonce. That can be this one.
    case nonceUsed(SignerError)
    /// It has found a fault before it took the transaction.
    case refused(SignerError)
    /// It may have the transaction, or may have passed it on.
    case unclear(SignerError)

    /// Nodes have no codes for these cases, so their words decide: those of geth and its forks, Erigon, Nethermind,
    /// Besu and Reth, without spaces and capitals. Other words are unclear, such as a balancer's or a time limit's.
    init(_ error: SignerError) {
        if error.nodeSays(anyOf: Self.wordsForKnown) || error.nodeLetters.hasPrefix("knowntransaction") {
            self = .known
        } else if error.nodeSays(anyOf: Self.wordsForUsedNonce) {
            self = .nonceUsed(error)
        } else if error.nodeSays(anyOf: Self.wordsForFunds + Self.wordsForOtherFaults) {
            self = .refused(error)
        } else {
            self = .unclear(error)
        }
    }

    private static let wordsForKnown = ["alreadyknown", "alreadyimported", "alreadyexists", "alreadyinmempool"]
    private static let wordsForUsedNonce = ["noncetoolow", "oldnonce"]
    fileprivate static let wordsForFunds = ["insufficientfunds", "insufficientbalance", "upfrontcost", "cannotafford"]
    private static let wordsForOtherFaults = [
        "underpriced", "feetoolow", "intrinsicgas", "floordatagas", "exceedsblockgaslimit", "gaslimittoohigh",
        "gaslimitexceeded", "lessthanblockbasefee", "higherthanmaxfeepergas", "exceedstheconfiguredcap",
        "gaspricebelow", "oversizeddata", "maxinitcodesize", "invalidsender", "typenotsupported", "noncetoohigh",
        "noncegap", "txpoolisfull", "accountlimitexceeded", "addressalreadyreserved", "inflighttransactionlimit",
        "triestoreplacepending", "invalidblob", "toomanyblobs",
    ]
}

extension Node {
    /// Sends signed bytes once.
    func offer(_ raw: [UInt8], hash: [UInt8]) async -> NodeVerdict {
        do {
            let stated = try await call("eth_sendRawTransaction", .list([.data(raw)]))
            guard (try? stated?.hex()) != hash else { return .taken }
            return .unclear(SignerError(.nodeUnavailable, "The node answered with another transaction's hash."))
        } catch {
            return NodeVerdict(error)
        }
    }
}

extension SignerError {
    /// Whether the signer or the node has found a balance too low.
    var lacksFunds: Bool { isOf(.insufficientFunds) || nodeSays(anyOf: NodeVerdict.wordsForFunds) }

    fileprivate func nodeSays(anyOf words: [String]) -> Bool {
        let letters = nodeLetters
        return words.contains { letters.contains($0) }
    }

    /// Empty unless it is the node's error.
    fileprivate var nodeLetters: String { (nodeMessage ?? "").lowercased().filter(\.isLetter) }
}
