// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Networks

// Litecoin's extension block, MWEB, hides amounts and receivers, so no rule could judge them.

extension BitcoinFormat {
    /// Litecoin and its test networks. Elsewhere, MWEB's marks have no meaning.
    var hasMWEB: Bool { witnessPrefix?.hasSuffix("ltc") == true }
}

extension PSBT {
    /// The global entry that counts MWEB's kernels (LIP-0007). Each transaction of MWEB has at least one.
    private static let kernelCountKey: UInt8 = 0x92
    /// How the scripts begin that move coins into MWEB, and that hold all of its coins: versions 9 and 8 of SegWit.
    private static let headsOfMWEB: [[UInt8]] = [[0x59, 32], [0x58, 32]]

    /// For the global map. What follows it cannot be read if the PSBT uses MWEB.
    static func refuseMWEB(in global: [Entry]) throws {
        let hasKernels = global.value(of: kernelCountKey).map { $0 != [0] } == true
        if hasKernels || hasMarkOfMWEB(global.value(of: transactionKey)) { throw mweb("transaction") }
    }

    /// For inputs and outputs.
    func refuseMWEB() throws {
        for (index, output) in transaction.outputs.enumerated() where output.script.count == 34 {
            if Self.headsOfMWEB.contains(Array(output.script.prefix(2))) {
                throw Self.mweb("transaction.outputs[\(index)]")
            }
        }
        if let index = inputs.firstIndex(where: { Self.hasMarkOfMWEB($0[.previousTransaction]) }) {
            throw RequestError(
                .notSupported, "transaction.inputs[\(index)]",
                "has a previous transaction in MWEB format, which isn't supported",
                hint: "fetch the previous transaction from a node that runs with -rpcserialversion=1")
        }
    }

    /// A zero and flags follow the version: 8 for MWEB, and 1 for witnesses.
    private static func hasMarkOfMWEB(_ transaction: [UInt8]?) -> Bool {
        [[0, 8], [0, 9]].contains(Array((transaction ?? []).dropFirst(4).prefix(2)))
    }

    private static func mweb(_ field: String) -> RequestError {
        RequestError(
            .notSupported, field, "uses MWEB, so the enclave can't read its amounts and recipients",
            hint: "use coins and addresses outside MWEB")
    }
}
