// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Intent

/// An instruction as it is written, and what it does.
struct SolanaInstruction: Equatable, Sendable {
    /// Tokens that move between two token accounts.
    struct TokenTransfer: Equatable, Sendable {
        let source: SolanaAccount
        let destination: SolanaAccount
        /// What leaves the source. A token's own fee is a part of it.
        let amount: UInt64
        /// Only the checked forms name the token and its decimals.
        let mint: SolanaAccount?
        let decimals: UInt8?
    }

    /// A new associated token account.
    struct TokenAccount: Equatable, Sendable {
        let program: SolanaAccount
        let address: SolanaAccount
        let payer: SolanaAccount
        let owner: SolanaAccount
        let mint: SolanaAccount
    }

    /// A new account of a program. Only its initialization tells who controls it.
    struct NewAccount: Equatable, Sendable {
        let address: SolanaAccount
        let payer: SolanaAccount
        let lamports: UInt64
        let bytes: UInt64
        let program: SolanaAccount
    }

    /// An instruction that differs in any way from these forms is unknown.
    enum Meaning: Equatable, Sendable {
        case transfer(from: SolanaAccount, to: SolanaAccount, lamports: UInt64)
        case tokenTransfer(TokenTransfer)
        case createTokenAccount(TokenAccount)
        case createAccount(NewAccount)
        /// Makes a nonce or token account of a new account.
        case initialize(SolanaAccount, controller: SolanaAccount)
        case withdrawNonce(SolanaAccount, to: SolanaAccount, authority: SolanaAccount, lamports: UInt64)
        /// All lamports of the token account go to the destination, also those that are wrapped SOL.
        case close(SolanaAccount, to: SolanaAccount, owner: SolanaAccount)
        /// Turns the lamports of a token account into wrapped SOL.
        case wrap(SolanaAccount)
        /// Gives an account to another program or authority.
        case handOver(SolanaAccount)
        case staking(Staking)
        case advanceNonce(SolanaAccount)
        case memo([UInt8])
        case unitLimit(UInt32)
        case unitPrice(UInt64)
        /// The size of the heap, or of the loaded accounts.
        case memoryLimit(UInt32)
        case unknown
    }

    let program: SolanaAccount
    let accounts: [SolanaAccount]
    let data: [UInt8]
    /// How many accounts at the end of its list neither sign nor change.
    private let bystanderCount: Int
    private(set) var meaning = Meaning.unknown

    init(_ program: SolanaAccount, _ accounts: [SolanaAccount], _ data: [UInt8], bystanderCount: Int) {
        self.program = program
        self.accounts = accounts
        self.data = data
        self.bystanderCount = bystanderCount
        meaning = knownMeaning ?? .unknown
    }

    private var knownMeaning: Meaning? {
        switch program {
        case .system: ofSystem ?? ofNonces
        case .token, .token2022: tokenTransfer.map(Meaning.tokenTransfer) ?? ofTokenAccount
        case .tokenAccounts: ofAssociatedAccounts
        case .memo, .firstMemo: .memo(data)
        case .budget: ofBudget
        case .stake: staking.map(Meaning.staking)
        default: nil
        }
    }

    /// Whether its effect depends on an account whose address only the network knows.
    var usesLookupTable: Bool { decidingAccounts.contains { $0.bytes.isEmpty } }

    /// The compute budget ignores its accounts. A new token account costs its payer at most the same rent, and belongs
    /// to the same owner, whichever token it is for.
    private var decidingAccounts: [SolanaAccount] {
        if case .createTokenAccount(let new) = meaning { return [new.payer, new.address, new.owner] }
        return program == .budget ? [] : accounts
    }

    func number(at start: Int, bytes count: Int = 8) -> UInt64 {
        Amount(bytes: data[start..<start + count].reversed()).low
    }

    func key(at start: Int) -> SolanaAccount { .key(Array(data[start..<start + 32])) }

    func has(tag: [UInt8], bytes count: Int) -> Bool { data.count == count && data.starts(with: tag) }

    /// Whether it has this many accounts, apart from references: bystanders by which a receiver finds its payment.
    private func has(accounts count: Int) -> Bool {
        accounts.count >= count && accounts.count - count <= bystanderCount
    }

    // MARK: The system program

    private var ofSystem: Meaning? {
        // Transfer
        if has(tag: [2, 0, 0, 0], bytes: 12), has(accounts: 2) {
            return .transfer(from: accounts[0], to: accounts[1], lamports: number(at: 4))
        }
        // CreateAccount
        if has(tag: [0, 0, 0, 0], bytes: 52), accounts.count == 2 { return newAccount(fieldsAt: 4) }
        // CreateAccountWithSeed, which has a base and a seed of up to 32 bytes before the same fields.
        if data.starts(with: [3, 0, 0, 0]), (92...124).contains(data.count), number(at: 36) == data.count - 92,
            (2...3).contains(accounts.count)
        {
            return newAccount(fieldsAt: data.count - 48)
        }
        // Assign, AuthorizeNonceAccount, AssignWithSeed
        if [1, 7, 10].contains(where: { data.starts(with: [$0, 0, 0, 0]) }), let account = accounts.first {
            return .handOver(account)
        }
        return nil
    }

    private func newAccount(fieldsAt start: Int) -> Meaning {
        .createAccount(
            NewAccount(
                address: accounts[1], payer: accounts[0], lamports: number(at: start), bytes: number(at: start + 8),
                program: key(at: start + 16)))
    }

    private var ofNonces: Meaning? {
        if has(tag: [4, 0, 0, 0], bytes: 4), accounts.count == 3 { return .advanceNonce(accounts[0]) }
        if has(tag: [5, 0, 0, 0], bytes: 12), accounts.count == 5 {
            return .withdrawNonce(accounts[0], to: accounts[1], authority: accounts[4], lamports: number(at: 4))
        }
        if has(tag: [6, 0, 0, 0], bytes: 36), accounts.count == 3 {
            return .initialize(accounts[0], controller: key(at: 4))
        }
        return nil
    }

    // MARK: Tokens

    private var tokenTransfer: TokenTransfer? {
        // Transfer
        if has(tag: [3], bytes: 9), has(accounts: 3) {
            return TokenTransfer(
                source: accounts[0], destination: accounts[1], amount: number(at: 1), mint: nil, decimals: nil)
        }
        // TransferChecked
        if has(tag: [12], bytes: 10) { return checkedTransfer(amountAt: 1) }
        // TransferCheckedWithFee
        if program == .token2022, has(tag: [26, 1], bytes: 19) { return checkedTransfer(amountAt: 2) }
        return nil
    }

    private func checkedTransfer(amountAt start: Int) -> TokenTransfer? {
        guard has(accounts: 4) else { return nil }
        return TokenTransfer(
            source: accounts[0], destination: accounts[2], amount: number(at: start), mint: accounts[1],
            decimals: data[start + 8])
    }

    private var ofTokenAccount: Meaning? {
        switch (data.first, data.count, accounts.count) {
        // InitializeAccount, and its forms 2 and 3
        case (1, 1, 4): .initialize(accounts[0], controller: accounts[2])
        case (16, 33, 3), (18, 33, 2): .initialize(accounts[0], controller: key(at: 1))
        // SetAuthority
        case (6, _, 1...): .handOver(accounts[0])
        // CloseAccount
        case (9, 1, 3): .close(accounts[0], to: accounts[1], owner: accounts[2])
        // SyncNative, which may name the account of the rent
        case (17, 1, 1...2): .wrap(accounts[0])
        default: nil
        }
    }

    /// Create and CreateIdempotent. Older clients add the account of the rent.
    private var ofAssociatedAccounts: Meaning? {
        guard [[], [0], [1]].contains(data), (6...7).contains(accounts.count),
            [.token, .token2022].contains(accounts[5])
        else { return nil }
        return .createTokenAccount(
            TokenAccount(
                program: accounts[5], address: accounts[1], payer: accounts[0], owner: accounts[2], mint: accounts[3]))
    }

    // MARK: The compute budget

    private var ofBudget: Meaning? {
        switch (data.first, data.count) {
        // The network ignores further bytes and accounts here, so they must not hide a price.
        case (2, 5...): .unitLimit(UInt32(number(at: 1, bytes: 4)))
        case (3, 9...): .unitPrice(number(at: 1))
        case (1, 5), (4, 5): accounts.isEmpty ? .memoryLimit(UInt32(number(at: 1, bytes: 4))) : nil
        default: nil
        }
    }
}
