// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Intent
package import Networks
import Primitives

/// An account in a message.
enum SolanaAccount: Hashable, Sendable, CustomStringConvertible {
    case key([UInt8])
    /// Only the network knows its address.
    case entry(UInt8, table: [UInt8])

    static let system = program(SolanaProgram.system.rawValue)
    static let token = program(SolanaProgram.token.rawValue)
    static let token2022 = program(SolanaProgram.token2022.rawValue)
    static let tokenAccounts = program(SolanaProgram.tokenAccounts.rawValue)
    static let memo = program(SolanaProgram.memo.rawValue)
    static let firstMemo = program(SolanaProgram.firstMemo.rawValue)
    static let budget = program(SolanaProgram.budget.rawValue)
    static let stake = program(SolanaProgram.stake.rawValue)
    static let vote = program("Vote111111111111111111111111111111111111111")
    static let loader = program("BPFLoaderUpgradeab1e11111111111111111111111")

    /// Accounts through which the network tells programs its state.
    static let clock = program("SysvarC1ock11111111111111111111111111111111")
    static let rent = program("SysvarRent111111111111111111111111111111111")

    /// The mint of wrapped SOL.
    static let nativeMint = program("So11111111111111111111111111111111111111112")
    /// Programs that verify further signatures, each of which costs a fee.
    static let verifiers = [
        program("Ed25519SigVerify111111111111111111111111111"), program("KeccakSecp256k11111111111111111111111111111"),
        program("Secp256r1SigVerify1111111111111111111111111"),
    ]

    private static func program(_ text: String) -> SolanaAccount { .key(Base58.usual.decode(text) ?? []) }

    /// Empty if only the network knows them.
    var bytes: [UInt8] {
        if case .key(let bytes) = self { bytes } else { [] }
    }

    var description: String {
        switch self {
        case .key(let bytes): Base58.usual.encode(bytes)
        case .entry(let index, let table): "UNKNOWN (entry \(index) of the lookup table \(Base58.usual.encode(table)))"
        }
    }

    /// As an intent has it.
    var neutral: Address { Address(bytes: bytes, text: description) }

    /// The associated token account of an owner: the first of 255 hashes that is not a point, so that no key can sign
    /// for it.
    static func associatedAccount(of owner: [UInt8], program: SolanaAccount, mint: SolanaAccount) -> [UInt8]? {
        let seeds = owner + program.bytes + mint.bytes
        let end = tokenAccounts.bytes + "ProgramDerivedAddress".utf8
        for bump in (UInt8(1)...255).reversed() {
            let hash = SHA256.digest(seeds + [bump] + end)
            if !Ed25519.isPoint(hash) { return hash }
        }
        return nil
    }
}

extension SolanaProgram {
    /// An owner's associated account for a mint of this token program.
    package func associatedAccount(of owner: [UInt8], mint: [UInt8]) -> [UInt8]? {
        SolanaAccount.associatedAccount(of: owner, program: .key(Base58.usual.decode(rawValue) ?? []), mint: .key(mint))
    }
}
