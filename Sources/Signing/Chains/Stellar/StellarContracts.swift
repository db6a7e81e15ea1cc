// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract

// The XDR of Soroban, Stellar's smart contracts. Nothing states its length, so it is passed field by field to find its
// end. All but a `StellarAssetTransfer` stays unread.

extension TransactionReader {
    /// Bounds the stack. Values within values, and calls within calls, count together.
    private static let deepestInContracts = 64

    /// One of ``StellarOperation/typesOfContracts``.
    mutating func skipContractOperation(type: UInt32) throws {
        switch type {
        case 24: // InvokeHostFunction
            try skipHostFunction()
            try skipEach { try ($0.skipCredentials(), $0.skipAuthorizedCall(depth: 1)) }
        case 25: _ = try (choice("extension", among: 0...0), take(4)) // ExtendFootprintTTL
        default: _ = try choice("extension", among: 0...0) // RestoreFootprint
        }
    }

    /// The extension of a transaction. It has a `SorobanTransactionData` once a node has simulated the transaction.
    ///
    /// - Returns: the keys of the entries that it uses.
    mutating func contractFootprint() throws -> [[UInt8]] {
        guard try choice("extension", among: 0...1) == 1 else { return [] }
        // The places of archived entries.
        if try choice("resource extension", among: 0...1) == 1 { try skipEach { try $0.take(4) } }
        // The entries that it reads, and those that it writes.
        var keys: [[UInt8]] = []
        for _ in 0..<2 {
            try skipEach { reader in keys.append(try reader.recording { try $0.skipFootprintKey() }.1) }
        }
        // Three limits, and the part of the transaction's fee that pays for them.
        _ = try take(20)
        return keys
    }

    // MARK: Calls

    private mutating func skipHostFunction() throws {
        switch try choice("host function type", among: 0...3) {
        case 0: try skipInvocation(depth: 1)
        case 1: try skipCreation()
        case 2: _ = try opaque(atMost: .max) // Code to upload
        default: _ = try (skipCreation(), skipValues(depth: 1)) // With the arguments of a constructor
        }
    }

    /// The cases of a host function without the upload, and then the calls that this one may make.
    private mutating func skipAuthorizedCall(depth: Int) throws {
        try Self.require(depth: depth)
        switch try choice("authorized function type", among: 0...2) {
        case 0: try skipInvocation(depth: depth)
        case 1: try skipCreation()
        default: _ = try (skipCreation(), skipValues(depth: depth))
        }
        try skipEach { try $0.skipAuthorizedCall(depth: depth + 1) }
    }

    /// A contract, the name of its function, and the arguments.
    private mutating func skipInvocation(depth: Int) throws {
        _ = try (skipContractAddress(), opaque(atMost: 32), skipValues(depth: depth))
    }

    /// An address and a salt, or else an asset; then the code.
    private mutating func skipCreation() throws {
        if try choice("contract origin", among: 0...1) == 0 {
            _ = try (skipContractAddress(), take(32))
        } else {
            _ = try stellarAsset()
        }
        try skipExecutable()
    }

    private mutating func skipExecutable() throws {
        switch try choice("executable type", among: 0...2) {
        case 0: _ = try take(32) // The hash of its code
        case 1: break // The network's code for an asset
        default: _ = try (skipContractAddress(), opaque(atMost: .max)) // Another contract's code, by its tag
        }
    }

    /// Those of the operation's source are empty. The others have an address, a nonce, a last ledger and a signature.
    private mutating func skipCredentials() throws {
        let kind = try choice("credential type", among: 0...3)
        guard kind != 0 else { return }
        _ = try (skipContractAddress(), take(12), skipValue(depth: 1))
        if kind == 3 { try skipDelegates(depth: 1) }
    }

    private mutating func skipDelegates(depth: Int) throws {
        try skipEach { try ($0.skipContractAddress(), $0.skipValue(depth: depth), $0.skipDelegates(depth: depth + 1)) }
    }

    // MARK: Values

    /// An `SCVal`.
    private mutating func skipValue(depth: Int) throws {
        try Self.require(depth: depth)
        switch try choice("value type", among: 0...22) {
        case 0: _ = try choice("boolean value", among: 0...1)
        case 1, 20: break // Void, and the key of a contract's instance
        case 2: try skipError()
        case 3, 4: _ = try take(4)
        case 5...8, 21: _ = try take(8) // Numbers, a time, a duration and a nonce
        case 9, 10: _ = try take(16)
        case 11, 12: _ = try take(32)
        case 15: _ = try opaque(atMost: 32) // A symbol
        case 16: _ = try optional { try $0.skipValues(depth: depth + 1) }
        case 17: try skipMap(depth: depth + 1)
        case 18: try skipContractAddress()
        case 19: _ = try (skipExecutable(), skipMap(depth: depth + 1)) // A contract's instance
        default: _ = try opaque(atMost: .max) // Bytes, a text, or the tag of an executable
        }
    }

    private mutating func skipValues(depth: Int) throws { try skipEach { try $0.skipValue(depth: depth) } }

    private mutating func skipMap(depth: Int) throws {
        _ = try optional { try $0.skipEach { try ($0.skipValue(depth: depth), $0.skipValue(depth: depth)) } }
    }

    /// Only a contract chooses its own codes.
    private mutating func skipError() throws {
        let isOfContract = try choice("error type", among: 0...9) == 0
        _ = try choice("error code", among: 0...(isOfContract ? .max : 9))
    }

    /// An `SCAddress`.
    private mutating func skipContractAddress() throws {
        switch try choice("address type", among: 0...5) {
        case 0: _ = try stellarAccount()
        case 1, 4: _ = try take(32) // A contract, or a pool
        case 3: try skipBalanceID()
        default: _ = try take(40) // An account or a contract, with an id
        }
    }

    private mutating func skipFootprintKey() throws {
        switch try choice("ledger entry type", among: 0...9) {
        case 6: _ = try (skipContractAddress(), skipValue(depth: 1), choice("durability", among: 0...1)) // Data
        case 7, 9: _ = try take(32) // Code, or the lifetime of an entry
        case 8: _ = try choice("network setting", among: 0...20)
        case let kind: try skipLedgerKey(kind: kind)
        }
    }

    /// A list that only the size of the transaction limits.
    private mutating func skipEach<Element>(_ skip: (inout TransactionReader) throws -> Element) throws {
        for _ in 0..<(try bigEndian(UInt32.self)) { _ = try skip(&self) }
    }

    private static func require(depth: Int) throws {
        guard depth <= deepestInContracts else {
            throw RequestError.malformed("has values or calls nested more than \(deepestInContracts) levels deep")
        }
    }
}
