// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Intent
import Primitives
import TextFormats
import Wallets

/// What a Solana transaction does.
struct SignableSolanaTransaction: Signable {
    let intent: Intent
    private let transaction: SolanaTransaction
    private let path: DerivationPath

    init(_ request: SigningRequest) throws {
        transaction = try SolanaTransaction(request.content)
        guard transaction.signatures.contains(SolanaTransaction.noSignature) else { throw RequestError.alreadySigned() }
        let message = transaction.message
        intent = Intent(
            network: request.network, chainID: nil, path: "\(request.path)",
            subject: .transaction(message.fee, message.hasDurableNonce ? .untilUsed : .aboutAMinute),
            actions: message.actions, order: [Detail("Blockhash", "\(SolanaAccount.key(message.blockhash))")],
            details: message.details)
        path = request.path
    }

    var payload: [UInt8] { transaction.message.bytes }

    /// Other signers' signatures stay, and those that are missing stay zeros.
    func sign(with keys: Keychain, entropy: EntropySource) throws -> Signed {
        let key = try keys.key(at: path)
        guard let place = transaction.message.signers.firstIndex(of: .key(try key.publicKey())) else {
            throw RequestError(.foreignKey, "transaction", "does not name the key at this path as a signer")
        }
        guard transaction.signatures[place] == SolanaTransaction.noSignature else { throw RequestError.alreadySigned() }
        return Signed(by: key, texts(with: try key.sign(payload), at: place))
    }

    func isAnswered(by answer: SignedTexts) -> Bool {
        guard let signature = answer.signature.flatMap(Hex.decode), signature.count == 64 else { return false }
        return transaction.signatures.indices.contains { answer == texts(with: signature, at: $0) }
    }

    /// The id of a transaction is the signature of the account that pays its fee.
    private func texts(with signature: [UInt8], at place: Int) -> SignedTexts {
        var signed = transaction
        signed.signatures[place] = signature
        return SignedTexts(
            signature: Hex.encode(signature), transaction: Base64.encode(signed.encoded),
            identifier: place == 0 ? Base58.usual.encode(signature) : nil)
    }
}

// MARK: Actions

extension SolanaMessage {
    fileprivate var hasDurableNonce: Bool {
        if case .advanceNonce = instructions.first { true } else { false }
    }

    fileprivate var actions: [Action] {
        let tables: [Action] =
            lookedUp.isEmpty
            ? []
            : [
                .unread(
                    Detail("Lookups", "\(lookedUp.count) accounts"), why: "accounts from lookup tables cannot be read")
            ]
        return instructions.compactMap(action) + tables
    }

    private func action(of instruction: SolanaInstruction) -> Action? {
        switch instruction {
        case .transfer(let from, let to, let lamports):
            let money = Money(Amount(lamports), .coin)
            return .pay(Transfer(money, to: Receiver(to.neutral, among: nil), remark: ", from \(from)"))
        case .tokenTransfer(let transfer): return .pay(transfer.neutral)
        case .createTokenAccount(let account):
            // An account holds rent, which its owner can take. Rules judge only the receivers of payments.
            guard !paysTokens(to: account.address) else { return nil }
            return .unread(
                Detail("Unpaid", "\(account.address)"), why: "it pays rent for an account that gets no tokens")
        case .memo(let text): return .memo(text)
        case .advanceNonce, .unitLimit, .unitPrice, .memoryLimit: return nil
        case .unknown(let program, _, _):
            return .unread(
                Detail("UNKNOWN", "a call of \(program)"),
                why: "an unknown instruction can move all that its signers own")
        }
    }

    private func paysTokens(to account: SolanaAccount) -> Bool {
        instructions.contains {
            if case .tokenTransfer(let transfer) = $0 { transfer.destination == account } else { false }
        }
    }
}

extension SolanaInstruction.TokenTransfer {
    fileprivate var neutral: Transfer {
        let asset = Asset.token(contract: mint?.neutral, decimals: decimals.map(Int.init))
        let accounts = mint.map { [program] mint in
            OwnedAccounts(name: program.bytes + mint.bytes) {
                SolanaAccount.associatedAccount(of: $0.bytes, program: program, mint: mint)
            }
        }
        return Transfer(
            Money(Amount(amount), asset), to: Receiver(destination.neutral, among: accounts),
            remark: " (a token account), from \(source)")
    }
}

// MARK: The fee

extension SolanaMessage {
    private static let lamportsPerSignature: UInt64 = 5000

    /// Signatures, priority, and the rent of new accounts.
    fileprivate var fee: Fee {
        let rent = instructions.reduce(UInt64(0)) { sum, instruction in
            guard case .createTokenAccount(let account) = instruction else { return sum }
            return sum + account.mostRent
        }
        let fixed = Amount(Self.lamportsPerSignature * UInt64(signers.count) + rent)
        return Fee(
            fixed + priceOfUnits + Amount(budget.priorityFee ?? 0), isExact: false,
            remark: rent == 0 ? ", paid by \(signers[0])" : ", with rent; paid by \(signers[0])")
    }

    /// Without a limit, each instruction may use 200,000 units; no transaction gets more than 1,400,000.
    private var priceOfUnits: Amount {
        var limits: [UInt64] = []
        var price: UInt64 = 0
        for case .unitLimit(let limit) in instructions { limits.append(UInt64(limit)) }
        for case .unitPrice(let each) in instructions { price = max(price, each) }
        let units = min(limits.max() ?? 200_000 * UInt64(instructions.count), 1_400_000)
        // The price is in millionths of a lamport.
        let roundedUp = (price % 1_000_000 * units + 999_999) / 1_000_000
        return Amount(price / 1_000_000).times(units, plus: roundedUp)
    }
}

extension SolanaInstruction.TokenAccount {
    /// A classic account has 165 bytes. One of Token-2022 has up to 195, depending on the mint's extensions, which only
    /// the network knows. Each byte, and 128 more, cost 6,960 lamports.
    fileprivate var mostRent: UInt64 { 6960 * (128 + (program == .token ? 165 : 200)) }
}

// MARK: Details

extension SolanaMessage {
    fileprivate var details: [Detail] {
        let stated = [
            budget.priorityFee.map { Detail("Priority fee", "\($0) lamports") },
            budget.unitLimit.map { Detail("Compute units", "\($0)") },
            budget.dataLimit.map { Detail("Data limit", "\($0) bytes") },
            budget.heapBytes.map { Detail("Heap", "\($0) bytes") },
        ]
        return signers.map { Detail("Signer", "\($0)") } + stated.compactMap(\.self) + instructions.flatMap(\.details)
    }
}

extension SolanaInstruction {
    fileprivate var details: [Detail] {
        switch self {
        case .transfer, .tokenTransfer, .memo: []
        case .createTokenAccount(let new):
            [
                Detail(
                    "Create",
                    "the account \(new.address) of \(new.owner) for the token \(new.mint); \(new.payer) pays its rent")
            ]
        case .advanceNonce(let account): [Detail("Durable nonce", "\(account)")]
        case .unitLimit(let units): [Detail("Compute units", "\(units)")]
        case .unitPrice(let price): [Detail("Unit price", "\(price) micro-lamports")]
        case .memoryLimit(let bytes): [Detail("Memory limit", "\(bytes) bytes")]
        case .unknown(let program, let accounts, let data):
            [Detail("Program", "\(program)")] + accounts.map { Detail("  account", "\($0)") }
                + [Detail("  data", data: data)]
        }
    }
}
