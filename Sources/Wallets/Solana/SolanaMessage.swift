// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Protocol
import TextFormats

/// What the signers of a Solana transaction sign, in the legacy form or that of version 0.
package struct SolanaMessage: Sendable {
    /// The most that a transaction with its signatures can have.
    private static let packetBytes = 1232

    let bytes: [UInt8]
    private let signers: [SolanaAccount]
    private let blockhash: [UInt8]
    package let instructions: [SolanaInstruction]
    package let hasLookupTables: Bool

    init(_ bytes: [UInt8]) throws {
        guard bytes.count <= Self.packetBytes else { throw Self.tooLong }
        do {
            self = try TransactionReader.whole(bytes) { try SolanaMessage(&$0) }
        } catch {
            let rest = Array(bytes.dropFirst(1 + 64 * Int(bytes.first ?? 0)))
            guard (try? TransactionReader.whole(rest) { try SolanaMessage(&$0) }) != nil else { throw error }
            throw WalletRefusal(
                .alreadySigned, "transaction", "is a whole transaction with its signatures",
                hint: "send only its serialized message")
        }
        guard 1 + 64 * signers.count + bytes.count <= Self.packetBytes else { throw Self.tooLong }
    }

    private static var tooLong: WalletRefusal {
        WalletRefusal(.outOfRange, "transaction", "must have at most \(packetBytes) bytes with its signatures")
    }

    private init(_ reader: inout TransactionReader) throws {
        bytes = Array(reader.rest)
        let hasVersion = bytes.first ?? 0 >= 0x80
        guard try !hasVersion || reader.byte() == 0x80 else {
            throw WalletRefusal(.notSupported, "transaction", "must be a legacy message, or one of version 0")
        }
        let (signing, readOnlySigning, readOnly) = try (Int(reader.byte()), Int(reader.byte()), Int(reader.byte()))
        let listed = try reader.list(reader.shortSize()) { SolanaAccount.key(try $0.take(32)) }
        blockhash = try reader.take(32)
        let calls = try reader.list(reader.shortSize()) {
            try (program: Int($0.byte()), accounts: $0.take($0.shortSize()), data: $0.take($0.shortSize()))
        }
        let accounts = listed + (hasVersion ? try Self.lookups(&reader) : [])
        guard readOnlySigning < signing, signing + readOnly <= listed.count else {
            throw WalletRefusal.malformed("has no signer who pays the fee, or fewer accounts than its header says")
        }
        guard Set(accounts).count == accounts.count, accounts.count <= 256 else {
            throw WalletRefusal.malformed("has an account twice, or more than 256")
        }
        instructions = try calls.map { call in
            guard (1..<listed.count).contains(call.program), call.accounts.allSatisfy({ $0 < accounts.count }) else {
                throw WalletRefusal.malformed("has an instruction whose program or account is not listed")
            }
            return SolanaInstruction(listed[call.program], call.accounts.map { accounts[Int($0)] }, call.data)
        }
        signers = Array(listed.prefix(signing))
        hasLookupTables = accounts.count > listed.count
    }

    /// The writable accounts of all tables, then the others.
    private static func lookups(_ reader: inout TransactionReader) throws -> [SolanaAccount] {
        var (writable, others): ([SolanaAccount], [SolanaAccount]) = ([], [])
        for _ in 0..<(try reader.shortSize()) {
            let (table, before) = (try reader.take(32), writable.count + others.count)
            writable += try reader.take(reader.shortSize()).map { .entry($0, table: table) }
            others += try reader.take(reader.shortSize()).map { .entry($0, table: table) }
            guard writable.count + others.count > before else {
                throw WalletRefusal.malformed("has an unused lookup table")
            }
        }
        return writable + others
    }

    /// The most lamports that it costs: 5000 for each signer, and the price of its compute units.
    package var fee: Amount {
        var (units, price): (UInt64?, UInt64) = (nil, 0)
        for case .unitLimit(let limit) in instructions { units = max(units ?? 0, UInt64(limit)) }
        for case .unitPrice(let each) in instructions { price = max(price, each) }
        let count = min(units ?? 200_000 * UInt64(instructions.count), 1_400_000)
        // The price is in millionths of a lamport.
        let rest = (price % 1_000_000 * count + 999_999) / 1_000_000
        return Amount(price / 1_000_000).times(count, plus: rest + 5000 * UInt64(signers.count))
    }

    var words: [Statement] {
        instructions.map(\.words) + [
            ("Fee", "at most \(fee.text(decimals: 9)) SOL, paid by \(signers[0])"),
            ("Signers", signers.map(\.description).joined(separator: ", ")),
            ("Blockhash", Base58.usual.encode(blockhash)),
        ]
    }

    /// The transaction has zeros where others must still sign. Its id is the first signature.
    func sign(with key: ExtendedKey) throws -> Signed {
        guard let place = signers.firstIndex(of: .key(try key.publicKey())) else {
            throw WalletRefusal(.foreignKey, "transaction", "does not name the key at this path as a signer")
        }
        let signature = try key.sign(bytes)
        let all = signers.indices.flatMap { $0 == place ? signature : [UInt8](repeating: 0, count: 64) }
        return Signed(
            key: key, signature: Hex.encode(signature),
            transaction: Base64.encode([UInt8(signers.count)] + all + bytes),
            identifier: place == 0 ? Base58.usual.encode(signature) : nil)
    }
}

extension TransactionReader {
    /// A length with seven bits in each byte. No message is long enough for a third byte.
    fileprivate mutating func shortSize() throws -> Int {
        let low = Int(try byte())
        guard low >= 0x80 else { return low }
        let high = Int(try byte())
        guard (1..<0x80).contains(high) else { throw WalletRefusal.notShortest }
        return high << 7 | low & 0x7F
    }
}
