// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Intent

/// What the signers of a Solana transaction sign: in the legacy form, or that of version 0 or 1 (SIMD-0385).
struct SolanaMessage: Sendable {
    enum Version {
        case legacy, zero, one

        /// The most that a transaction with its signatures can have.
        var mostBytes: Int { self == .one ? 4096 : 1232 }
    }

    /// What version 1 states in its header, in place of instructions for the compute budget.
    struct Budget {
        /// In lamports.
        var priorityFee: UInt64?
        var unitLimit: UInt32?
        var dataLimit: UInt32?
        var heapBytes: UInt32?
    }

    /// An instruction as it is written: by the places of its accounts.
    private typealias Call = (program: Int, accounts: [UInt8], data: ArraySlice<UInt8>)

    private struct Parts {
        let listed: [SolanaAccount]
        let blockhash: ArraySlice<UInt8>
        let calls: [Call]
        let lookedUp: [SolanaAccount]
        let budget: Budget
        /// Where version 1 has its priority fee and its limit of units.
        var pricing = 0..<0
    }

    let bytes: [UInt8]
    let version: Version
    /// The first one pays the fee.
    let signers: [SolanaAccount]
    let blockhash: [UInt8]
    let instructions: [SolanaInstruction]
    let budget: Budget
    /// Where ``bytes`` has the blockhash, and the numbers that set the priority fee.
    private let openPlaces: [Range<Int>]

    /// The bytes, with zeros for the blockhash and the priority fee.
    var fixedBytes: [UInt8] {
        var fixed = bytes
        for index in openPlaces.joined() { fixed[index] = 0 }
        return fixed
    }

    /// Reads a message, and leaves what follows it.
    init(_ reader: inout TransactionReader) throws {
        let start = reader.rest
        version = try Self.version(&reader)
        let signing = Int(try reader.byte())
        let readOnlySigning = Int(try reader.byte())
        let readOnly = Int(try reader.byte())
        let parts = version == .one ? try Self.partsOfVersionOne(&reader) : try Self.parts(&reader, version)
        let listed = parts.listed
        let accounts = listed + parts.lookedUp
        guard readOnlySigning < signing, signing + readOnly <= listed.count else {
            throw RequestError.malformed("has no fee payer, or has fewer accounts than its header specifies")
        }
        guard Set(accounts).count == accounts.count, accounts.count <= 256 else {
            throw RequestError.malformed("has a duplicate account, or more than 256 accounts")
        }
        let bystanders = listed.count - readOnly..<listed.count
        instructions = try parts.calls.map { call in
            guard (1..<listed.count).contains(call.program), call.accounts.allSatisfy({ $0 < accounts.count }) else {
                throw RequestError.malformed("has an instruction whose program or account is not listed")
            }
            return SolanaInstruction(
                listed[call.program], call.accounts.map { accounts[Int($0)] }, Array(call.data),
                bystanderCount: call.accounts.reversed().prefix { bystanders.contains(Int($0)) }.count)
        }
        bytes = Array(start.dropLast(reader.rest.count))
        signers = Array(listed.prefix(signing))
        blockhash = Array(parts.blockhash)
        let prices = zip(instructions, parts.calls).filter { $0.0.setsPrice }.map { $0.1.data.indices.dropFirst() }
        openPlaces = (prices + [parts.blockhash.indices, parts.pricing]).filter { !$0.isEmpty }
            .map { $0.lowerBound - start.startIndex..<$0.upperBound - start.startIndex }
        budget = parts.budget
    }

    private static func version(_ reader: inout TransactionReader) throws -> Version {
        guard reader.rest.first ?? 0 >= 0x80 else { return .legacy }
        switch try reader.byte() {
        case 0x80: return .zero
        case 0x81: return .one
        default:
            throw RequestError(.notSupported, "transaction", "must be a legacy, version 0 or version 1 message")
        }
    }

    // MARK: Legacy and version 0

    private static func parts(_ reader: inout TransactionReader, _ version: Version) throws -> Parts {
        let listed = try reader.list(reader.shortSize()) { SolanaAccount.key(try $0.take(32)) }
        let blockhash = try reader.slice(32)
        let calls = try reader.list(reader.shortSize()) {
            try (program: Int($0.byte()), accounts: $0.take($0.shortSize()), data: $0.slice($0.shortSize()))
        }
        let lookedUp = version == .zero ? try lookups(&reader) : []
        return Parts(listed: listed, blockhash: blockhash, calls: calls, lookedUp: lookedUp, budget: Budget())
    }

    /// The writable accounts of all tables, then the others.
    private static func lookups(_ reader: inout TransactionReader) throws -> [SolanaAccount] {
        var writable: [SolanaAccount] = []
        var others: [SolanaAccount] = []
        for _ in 0..<(try reader.shortSize()) {
            let table = try reader.take(32)
            let before = writable.count + others.count
            writable += try reader.take(reader.shortSize()).map { .entry($0, table: table) }
            others += try reader.take(reader.shortSize()).map { .entry($0, table: table) }
            guard writable.count + others.count > before else {
                throw RequestError.malformed("has an unused lookup table")
            }
        }
        return writable + others
    }

    // MARK: Version 1

    private static func partsOfVersionOne(_ reader: inout TransactionReader) throws -> Parts {
        let mask = try reader.number(UInt32.self)
        let blockhash = try reader.slice(32)
        let callCount = Int(try reader.byte())
        let accountCount = Int(try reader.byte())
        let listed = try reader.list(accountCount) { SolanaAccount.key(try $0.take(32)) }
        guard callCount <= 64, accountCount <= 64 else {
            throw RequestError.malformed("has more than 64 instructions or accounts")
        }
        let start = reader.rest.startIndex
        let budget = try budget(&reader, mask: mask)
        let pricing = start..<start + 4 * (mask & 0b111).nonzeroBitCount
        let sizes = try reader.list(callCount) {
            try (program: Int($0.byte()), accounts: Int($0.byte()), data: Int($0.number(UInt16.self)))
        }
        let calls: [Call] = try sizes.map { try ($0.program, reader.take($0.accounts), reader.slice($0.data)) }
        return Parts(listed: listed, blockhash: blockhash, calls: calls, lookedUp: [], budget: budget, pricing: pricing)
    }

    /// Each bit of the mask announces four bytes. The priority fee takes the first two.
    private static func budget(_ reader: inout TransactionReader, mask: UInt32) throws -> Budget {
        guard mask < 0b10_0000, mask & 0b11 == 0 || mask & 0b11 == 0b11 else {
            throw RequestError(.notSupported, "transaction", "is a version 1 transaction with an unknown setting")
        }
        return Budget(
            priorityFee: mask & 0b11 == 0 ? nil : try reader.number(UInt64.self),
            unitLimit: mask & 0b100 == 0 ? nil : try reader.number(UInt32.self),
            dataLimit: mask & 0b1000 == 0 ? nil : try reader.number(UInt32.self),
            heapBytes: mask & 0b1_0000 == 0 ? nil : try reader.number(UInt32.self))
    }
}

extension SolanaInstruction {
    fileprivate var setsPrice: Bool {
        switch meaning {
        case .unitLimit, .unitPrice: true
        default: false
        }
    }
}

extension TransactionReader {
    /// The next bytes, whose indices tell where they stand.
    fileprivate mutating func slice(_ count: Int) throws -> ArraySlice<UInt8> {
        let before = rest
        return before.prefix(try take(count).count)
    }

    /// A length with seven bits in each byte. No message is long enough for a third byte.
    fileprivate mutating func shortSize() throws -> Int {
        let low = Int(try byte())
        guard low >= 0x80 else { return low }
        let high = Int(try byte())
        guard (1..<0x80).contains(high) else { throw RequestError.notShortest }
        return high << 7 | low & 0x7F
    }
}
