// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Intent
import Primitives

/// A payment to a contract: `transfer` of the contract that the network itself keeps for an asset (CAP-46-6). It runs
/// no code of the receiver.
struct StellarAssetTransfer {
    private static let nativeAsset: [UInt8] = [0, 0, 0, 0]
    /// The start of a trust line's key: its kind, and its account.
    private static let trustLineKind: [UInt8] = [0, 0, 0, 1]
    private static let bytesBeforeAsset = 40

    let sender: Address
    let receiver: Address
    let money: Money

    /// nil if it may do anything else. It is then unread.
    ///
    /// - Parameters:
    ///   - operation: the bytes of an `InvokeHostFunctionOp`.
    ///   - footprint: the keys of the entries that it uses. They suggest the asset, and the contract's id proves it.
    init?(_ operation: [UInt8], footprint: [[UInt8]], networkID: [UInt8]) {
        var reader = TransactionReader(operation)
        do {
            try reader.expect(0) // A call
            let (call, written) = try reader.recording(Self.call)
            // One authorization: by the operation's source, of a call, of this very one, and of no further ones.
            try reader.expect(1, 0, 0)
            guard try reader.take(written.count) == written else { return nil }
            try reader.expect(0)
            try reader.requireEnd()
            let lines = footprint.filter { $0.starts(with: Self.trustLineKind) }
            let assets = [Self.nativeAsset] + lines.map { Array($0.dropFirst(Self.bytesBeforeAsset)) }
            guard let asset = assets.first(where: { Self.contract(of: $0, networkID) == call.contract }) else {
                return nil
            }
            sender = call.sender
            receiver = call.receiver
            money = Money(call.amount, try TransactionReader.whole(asset) { try $0.stellarAsset() })
        } catch {
            return nil
        }
    }

    private static func call(
        _ reader: inout TransactionReader
    ) throws -> (contract: [UInt8], sender: Address, receiver: Address, amount: Amount) {
        try reader.expect(1) // A contract
        let contract = try reader.take(32)
        guard try reader.opaque(atMost: 32).elementsEqual("transfer".utf8) else {
            throw RequestError.malformed("calls a function other than transfer")
        }
        try reader.expect(3) // The number of arguments
        try reader.expect(18, 0) // An address, of an account
        let sender = try reader.stellarAccount()
        try reader.expect(18, 1) // An address, of a contract
        let receiver = Address.stellar(contract: try reader.take(32))
        try reader.expect(10, 0, 0) // A number of 128 bits, whose upper half is zero
        return (contract, sender, receiver, try reader.stellarAmount())
    }

    /// The hash of a `HashIDPreimage`: for a contract's id (8), from an asset (1).
    private static func contract(of asset: [UInt8], _ networkID: [UInt8]) -> [UInt8] {
        let parts: [[UInt8]] = [[0, 0, 0, 8], networkID, [0, 0, 0, 1], asset]
        return SHA256.digest(parts.flatMap(\.self))
    }
}

extension TransactionReader {
    fileprivate mutating func expect(_ numbers: UInt32...) throws {
        for number in numbers { _ = try choice("value", among: number...number) }
    }
}
