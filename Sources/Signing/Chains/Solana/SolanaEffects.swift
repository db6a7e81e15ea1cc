// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Intent
import Networks

/// What the instructions of a message do together.
///
/// It does not know which signer the wallet is, so it counts what any of them pays. Money stays in the payer's hands
/// only if the message itself shows that.
struct SolanaEffects {
    private typealias Meaning = SolanaInstruction.Meaning

    private(set) var actions: [Action] = []
    private(set) var details: [Detail] = []
    /// The most that new accounts keep as rent.
    private(set) var rent = Amount.zero
    /// It has `accounts` if it creates, closes or wraps, other than creating a stake account or the account that it
    /// pays tokens to.
    private(set) var features: Set<Feature> = []
    /// The addresses that become accounts of programs. One of them can be the wallet's own.
    private(set) var created: [(account: Address, by: Instruction, isUnread: Bool)] = []
    /// The signers that become the authority of a stake account. Each hands it over, unless it is the wallet.
    private(set) var stakeAuthorities: [(authority: Address, handOver: Action)] = []

    private let readsStaking: Bool
    private let signers: [SolanaAccount]
    private let steps: [SolanaInstruction]

    /// - Parameter readsStaking: false for ``Intent/withStakingUnread``.
    init(_ message: SolanaMessage, readsStaking: Bool = true) {
        self.readsStaking = readsStaking
        signers = message.signers
        steps = message.instructions
        for (index, step) in steps.enumerated() {
            let place = Instruction(of: step.program.neutral, place: "instructions[\(index)]")
            read(step.meaning, at: index, place)
            if step.usesLookupTable, step.meaning != .unknown {
                addUnread(index, place, why: "an account from a lookup table could belong to anyone")
            }
        }
    }

    private mutating func read(_ meaning: Meaning, at index: Int, _ place: Instruction) {
        switch meaning {
        case .transfer(let from, let to, let lamports):
            pay(lamports, to: receiver(to, paidBy: from), place, ", from \(from)")
        case .tokenTransfer(let transfer): pay(transfer, program: steps[index].program, place)
        case .createTokenAccount(let account): create(account, place)
        case .createAccount(let account): create(account, at: index, place)
        case .initialize(let account, let controller): handleAccount("Initialize", "\(account), for \(controller)")
        case .wrap(let account): handleAccount("Wrap", "the SOL in \(account)")
        case .withdrawNonce(let account, let to, let authority, let lamports):
            handleAccount("Withdraw", "from the nonce account \(account)")
            let transfer = Transfer(
                Money(Amount(lamports), .coin), to: Receiver(to.neutral), place: place.place, remark: "")
            // An account that is not initialized obeys its own key, whatever the instruction names as its authority.
            let staysWithOwner = to == authority && !signers.contains(account)
            actions.append(staysWithOwner ? .change(transfer) : .pay(transfer))
        case .close(let account, let to, let owner):
            handleAccount("Close", "the token account \(account); its lamports go to \(to)")
            if to != owner {
                addUnread(index, place, why: "all SOL in the closed account goes to someone other than its owner")
            }
        case .handOver(let account):
            addDetails(of: steps[index])
            handOver(account, place, isUnread: false)
        case .staking(let staking): read(staking, at: index, place)
        case .memo(let text): actions.append(.memo(Memo(text, in: .instruction)))
        case .advanceNonce(let account): details.append(Detail("Durable nonce", "\(account)"))
        case .unitLimit(let units): details.append(Detail(ofFee: .computeUnits, "\(units)"))
        case .unitPrice(let price): details.append(Detail(ofFee: .unitPrice, "\(price) micro-lamports"))
        case .memoryLimit(let bytes): details.append(Detail("Memory limit", "\(bytes) bytes"))
        case .unknown:
            let instruction = steps[index]
            if let account = instruction.accountHandedOver { handOver(account, place, isUnread: true) }
            if let account = instruction.accountCreated { created.append((account.neutral, place, isUnread: true)) }
            if let withdrawal = instruction.withdrawal { pay(withdrawal, place) }
            addUnread(index, place, why: "an unknown instruction can move everything its signers own")
        }
    }

    private mutating func handOver(_ account: SolanaAccount, _ place: Instruction, isUnread: Bool) {
        actions.append(Self.handOver(of: account, place, isUnread: isUnread))
    }

    private static func handOver(of account: SolanaAccount, _ place: Instruction, isUnread: Bool) -> Action {
        let words: Wording = "gives control of \(account) to another program or authority"
        return .delegate(Delegation(to: nil, instruction: place, words, isSideEffect: isUnread))
    }

    // MARK: Payments

    private mutating func pay(_ lamports: UInt64, to receiver: Receiver, _ place: Instruction, _ remark: Wording) {
        actions.append(.pay(Transfer(Money(Amount(lamports), .coin), to: receiver, place: place.place, remark: remark)))
    }

    private mutating func pay(_ transfer: SolanaInstruction.TokenTransfer, program: SolanaAccount, _ place: Instruction)
    {
        let asset = Asset.token(contract: transfer.mint?.neutral, decimals: transfer.decimals.map(Int.init))
        let receiver = Receiver(
            transfer.destination.neutral, among: transfer.mint.map { Self.accounts(of: $0, program) })
        let remark: Wording = " \(ScreenPhrase.tokenAccount) \(transfer.source)"
        var payment = Transfer(Money(Amount(transfer.amount), asset), to: receiver, place: place.place, remark: remark)
        for step in steps {
            guard case .createTokenAccount(let new) = step.meaning, new.address == transfer.destination else {
                continue
            }
            payment.statedOwner = new.owner.neutral
        }
        actions.append(.pay(payment))
    }

    /// SOL that is wrapped in the payer's associated account stays the payer's.
    private func receiver(_ account: SolanaAccount, paidBy payer: SolanaAccount) -> Receiver {
        guard steps.contains(where: { $0.meaning == .wrap(account) }) else { return Receiver(account.neutral) }
        let accounts = Self.accounts(of: .nativeMint, .token)
        return Receiver(account.neutral, among: accounts, isOwn: accounts.account(payer.neutral) == account.bytes)
    }

    private static func accounts(of mint: SolanaAccount, _ program: SolanaAccount) -> OwnedAccounts {
        OwnedAccounts(name: program.bytes + mint.bytes) {
            SolanaAccount.associatedAccount(of: $0.bytes, program: program, mint: mint)
        }
    }

    // MARK: New accounts

    /// Each byte, and 128 more, cost 6,960 lamports.
    private static func rent(forBytes count: UInt64) -> UInt64 { 6960 * (128 + count) }

    /// An account of Token-2022 has up to 195 bytes, depending on the mint's extensions, which only the network knows.
    private static let mostAccountBytes: UInt64 = 200

    private mutating func create(_ new: SolanaInstruction.TokenAccount, _ place: Instruction) {
        rent = rent + Amount(Self.rent(forBytes: new.program == .token ? 165 : Self.mostAccountBytes))
        let owner = new.owner.neutral
        details.append(
            Detail(
                .create,
                """
                the account \(new.address), owned by \(owner), for the token \(new.mint.neutral); \(new.payer) \
                pays its rent
                """))
        let isPaid = steps.contains { step in
            guard case .tokenTransfer(let transfer) = step.meaning else { return false }
            return transfer.destination == new.address
        }
        guard !isPaid else { return }
        features.insert(.accounts)
        // Its owner can take the rent, and so must be a receiver that the rule permits.
        if new.owner != new.payer { pay(0, to: Receiver(owner), place, ", who also gets the rent of a new account") }
    }

    /// The lamports go to the controller that the initialization names. If that is the payer, the rent is a part of the
    /// fee.
    private mutating func create(_ new: SolanaInstruction.NewAccount, at index: Int, _ place: Instruction) {
        created.append((new.address.neutral, place, isUnread: false))
        if readsStaking, createStakeAccount(new, at: index, place) { return }
        handleAccount(
            "Create", "the account \(new.address) with \(new.bytes) bytes, owned by the program \(new.program)")
        guard let controller = controller(of: new, after: index) else {
            pay(new.lamports, to: Receiver(new.address.neutral), place, ", a new account")
            return addUnread(index, place, why: "the enclave can't tell who controls the new account")
        }
        let isOwn = controller == new.payer
        let ownRent = isOwn ? min(new.lamports, Self.rent(forBytes: min(new.bytes, Self.mostAccountBytes))) : 0
        rent = rent + Amount(ownRent)
        guard !isOwn || new.lamports > ownRent else { return }
        pay(
            new.lamports - ownRent, to: Receiver(controller.neutral, isOwn: isOwn), place,
            ", in the new account \(new.address)")
    }

    private func controller(of new: SolanaInstruction.NewAccount, after index: Int) -> SolanaAccount? {
        guard case .initialize(new.address, let controller) = firstUse(of: new, after: index) else { return nil }
        return controller
    }

    /// The next instruction that uses the account must initialize it: until then, its own key can take the lamports. A
    /// second initialization would fail the whole transaction.
    private func firstUse(of new: SolanaInstruction.NewAccount, after index: Int) -> Meaning? {
        let next = steps[(index + 1)...].first { $0.accounts.contains(new.address) }
        return next?.program == new.program ? next?.meaning : nil
    }

    private mutating func handleAccount(_ label: String, _ words: Wording) {
        features.insert(.accounts)
        details.append(Detail(label, words))
    }

    // MARK: Staking

    private static let stakeAccountBytes: UInt64 = 200

    private mutating func read(_ staking: SolanaInstruction.Staking, at index: Int, _ place: Instruction) {
        if readsStaking {
            features.insert(.staking)
        } else {
            addUnread(index, place, why: "the rule does not have \"staking\" in \"also\"")
        }
        switch staking {
        case .initialize(let account, let authority):
            details.append(Detail("Initialize", "the stake account \(account), for \(authority)"))
            // As a side effect, so that a rule for hand-overs alone does not permit the transaction.
            let handOver = Self.handOver(of: account, place, isUnread: true)
            guard signers.contains(authority) else { return actions.append(handOver) }
            stakeAuthorities.append((authority.neutral, handOver))
        case .delegate(let account, let validator):
            stakeAll(of: account, with: validator, " (a validator)", place)
        case .merge(let account, let target):
            // Anyone can give the wallet a stake account that is staked with their validator, so rules must name it.
            stakeAll(of: account, with: target, " (a stake account)", place)
        case .split(let account, let target, let lamports):
            details.append(Detail("Split", "\(Money(coins: lamports)) of the stake account \(account) into \(target)"))
        case .deactivate(let account):
            actions.append(
                .unstake(Unstaking(nil, from: account.neutral, "everything in the stake account \(account)")))
        case .withdraw(let withdrawal, let authority):
            guard withdrawal.receiver == authority else { return pay(withdrawal, place) }
            let money = Money(coins: withdrawal.lamports)
            let words: Wording = "\(money) from the stake account \(withdrawal.account) to its authority \(authority)"
            actions.append(.unstake(Unstaking(money, from: withdrawal.account.neutral, words)))
        }
    }

    private mutating func pay(_ withdrawal: SolanaInstruction.Withdrawal, _ place: Instruction) {
        let remark: Wording = ", from the stake account \(withdrawal.account)"
        pay(withdrawal.lamports, to: Receiver(withdrawal.receiver.neutral), place, remark)
    }

    private mutating func stakeAll(
        of account: SolanaAccount, with receiver: SolanaAccount, _ kind: Wording, _ place: Instruction
    ) {
        guard readsStaking else { return }
        let remark: Wording = "\(kind), from the stake account \(account)"
        actions.append(.stake(Transfer(wholeBalanceTo: Receiver(receiver.neutral), place: place.place, remark: remark)))
    }

    /// - Returns: false unless the account becomes its payer's stake account, or takes a split and only its rent.
    private mutating func createStakeAccount(
        _ new: SolanaInstruction.NewAccount, at index: Int, _ place: Instruction
    ) -> Bool {
        switch firstUse(of: new, after: index) {
        case .staking(.initialize(new.address, authority: new.payer)):
            let receiver = Receiver(new.address.neutral, isOwn: true)
            let remark: Wording = ", a new stake account of \(new.payer)"
            actions.append(
                .stake(Transfer(Money(coins: new.lamports), to: receiver, place: place.place, remark: remark)))
        case .staking(.split(_, into: new.address, _)):
            // The lamports go to the withdrawer of the account that is split, who can be anyone.
            guard new.lamports <= Self.rent(forBytes: Self.stakeAccountBytes) else { return false }
            rent = rent + Amount(new.lamports)
        default: return false
        }
        details.append(Detail("Create", "the stake account \(new.address); \(new.payer) pays its rent"))
        return true
    }

    // MARK: What is not read

    private mutating func addUnread(_ index: Int, _ place: Instruction, why: String) {
        addDetails(of: steps[index])
        let detail = Detail("UNKNOWN", "\(place.place), a call to \(place.program)")
        actions.append(.unread(Unread(detail, reach: .instruction(place), why: why)))
    }

    private mutating func addDetails(of instruction: SolanaInstruction) {
        details.append(Detail("Program", "\(instruction.program.neutral)"))
        details += instruction.accounts.map { Detail("  account", "\($0)") }
        details.append(Detail("  data", data: instruction.data))
    }
}
