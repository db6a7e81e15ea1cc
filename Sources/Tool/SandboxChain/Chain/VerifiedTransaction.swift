// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import CRecovery
import Chains
import Intent
import Primitives

/// A signed transfer for this chain, with the sender that its signature proves.
struct VerifiedTransaction {
    private static let undecodable = NodeError("failed to decode signed transaction")
    private static let badSignature = NodeError("invalid sender: invalid transaction v, r, s values")
    /// Far more than any transfer takes.
    private static let mostBytes = 4096

    let fields: EthereumTransaction
    /// r ‖ s ‖ v, with v as 0 or 1.
    let signature: [UInt8]
    let hash: [UInt8]
    let sender: EthereumAddress
    let transfer: TestTransfer
    /// The most that it can cost, in wei.
    let cost: Amount

    init(_ bytes: [UInt8]) throws {
        guard bytes.count <= Self.mostBytes else { throw NodeError.noContracts }
        let (fields, signature) = try Self.split(bytes)
        guard fields.chainID == Amount(SandboxNetwork.chainID) else {
            throw NodeError("invalid sender: invalid chain id for signer: want \(SandboxNetwork.chainID)")
        }
        guard fields.type <= 2, fields.accessList.isEmpty else { throw NodeError.noContracts }
        var point = [UInt8](repeating: 0, count: 65)
        // The three arrays have the lengths that the C function declares.
        guard unsafe renclave_recover_key(signature, ChainHash.keccak256(fields.encoded()), &point) else {
            throw Self.badSignature
        }
        self.fields = fields
        self.signature = signature
        hash = ChainHash.keccak256(bytes)
        sender = EthereumAddress(ofPoint: point.suffix(64))
        transfer = try TestTransfer(to: fields.to, value: fields.value, data: fields.data)
        cost = fields.value + fields.price.times(fields.gas.low)
    }

    var nonce: UInt64 { fields.nonce.low }
    var tip: Amount { fields.type == 2 ? fields.priorityFee : fields.price }
    var effectivePrice: Amount { min(fields.price, GasSchedule.baseFee + tip) }

    /// The enclave's decoder reads only unsigned transactions, so this takes the signature off for it.
    private static func split(_ bytes: [UInt8]) throws -> (EthereumTransaction, signature: [UInt8]) {
        let type = bytes.prefix(1).filter { $0 < 0xC0 }
        let list = try content(ofFirstItem: bytes.dropFirst(type.count))
        var items: [ArraySlice<UInt8>] = []
        var rest = list
        while !rest.isEmpty {
            let item = try content(ofFirstItem: rest)
            items.append(item)
            rest = rest[item.endIndex...]
        }
        let last = items.suffix(3).map { Amount(bytes: Array($0)) }
        guard let lastField = items.dropLast(3).last else { throw undecodable }
        var body = Array(list[..<lastField.endIndex])
        var parity = last[0]
        if type.isEmpty {
            guard last[0] >= Amount(35) else {
                throw NodeError("only replay-protected (EIP-155) transactions allowed over RPC")
            }
            let (chainID, remainder) = last[0].reduced(by: Amount(35)).divided(by: 2)
            for field in [chainID.bytes, [], []] { body.append(rlp: field) }
            parity = Amount(remainder)
        }
        guard parity.bitCount <= 1, last.allSatisfy({ $0.bitCount <= 256 }) else { throw badSignature }
        let signature = last[1].word + last[2].word + [UInt8(parity.low)]
        var unsigned = Array(type)
        unsigned.append(rlpList: body)
        // The comparison refuses every encoding but the canonical one.
        guard let fields = try? EthereumTransaction(bytes: unsigned), fields.encoded(signature: signature) == bytes
        else { throw undecodable }
        return (fields, signature)
    }

    /// An RLP item without its length.
    private static func content(ofFirstItem bytes: ArraySlice<UInt8>) throws -> ArraySlice<UInt8> {
        guard let first = bytes.first else { throw undecodable }
        guard first >= 0x80 else { return bytes.prefix(1) }
        let mark = Int(first & 0x3F)
        guard mark > 55 else { return bytes.dropFirst().prefix(mark) }
        let length = bytes.dropFirst().prefix(mark - 55)
        return bytes[length.endIndex...].prefix(Int(clamping: Amount(bytes: Array(length)).low))
    }
}
