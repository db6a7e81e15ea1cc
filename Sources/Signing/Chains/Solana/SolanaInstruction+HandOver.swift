// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

// The hand-overs among the instructions that stay unread. Programs ignore further bytes and accounts, so only the tag
// of an instruction counts here.

extension SolanaInstruction {
    /// The tags of four bytes that give away an instruction's first account.
    private static let handOverTags: [SolanaAccount: [UInt8]] = [
        // Allocate, after which anyone can make a nonce account of it; AllocateWithSeed; CreateAccountAllowPrefund
        .system: [8, 9, 13],
        // The four forms of Authorize; the two of SetLockup, whose custodian decides when the stake can leave; and the
        // two of Initialize, which are read if they name one authority and no lock-up
        .stake: [1, 8, 10, 11, 6, 12, 0, 9],
        // The four forms of Authorize
        .vote: [1, 7, 10, 11],
        // The two forms of SetAuthority
        .loader: [4, 7],
    ]

    private static let setAuthority: UInt8 = 6
    private static let batch: UInt8 = 255

    /// The first account that an unknown instruction gives to another program or authority.
    var accountHandedOver: SolanaAccount? {
        if [.token, .token2022].contains(program), data.first == Self.batch { return accountHandedOverInBatch }
        let tags = Self.handOverTags[program, default: []]
        return tags.contains { data.starts(with: [$0, 0, 0, 0]) } ? accounts.first : nil
    }

    /// The new account of a CreateAccount, however that is written.
    var accountCreated: SolanaAccount? {
        program == .system && data.starts(with: [0, 0, 0, 0]) ? accounts.dropFirst().first : nil
    }

    /// Each part has the number of its accounts, the length of its data, and that data. A batch inside a batch could
    /// hide a hand-over, and so counts as one.
    private var accountHandedOverInBatch: SolanaAccount? {
        var rest = data.dropFirst()
        var unused = accounts[...]
        while let accountCount = rest.popFirst(), let length = rest.popFirst() {
            if rest.first == Self.setAuthority || rest.first == Self.batch { return unused.first }
            rest = rest.dropFirst(Int(length))
            unused = unused.dropFirst(Int(accountCount))
        }
        return nil
    }
}
