// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Intent
import Networks
import Primitives
import TextFormats
import Wallets

/// What a Solana transaction does.
struct SignableSolanaTransaction: Signable {
    let intent: Intent
    private let transaction: SolanaTransaction
    private let path: DerivationPath
    private let effects: SolanaEffects

    init(_ request: SigningRequest) throws {
        transaction = try SolanaTransaction(request.content)
        guard transaction.signatures.contains(SolanaTransaction.noSignature) else { throw RequestError.alreadySigned() }
        let message = transaction.message
        func makeIntent(_ effects: SolanaEffects, withStakingUnread: Intent?) -> Intent {
            Intent(
                network: request.network, chainID: nil, path: "\(request.path)", payer: nil,
                subject: .transaction(
                    message.fee(rent: effects.rent), message.hasDurableNonce ? .untilUsed : .aboutAMinute, .none),
                actions: effects.actions, features: effects.features,
                order: [Detail(.blockhash, "\(SolanaAccount.key(message.blockhash))")],
                details: message.details + effects.details, withStakingUnread: withStakingUnread)
        }
        let effects = SolanaEffects(message)
        let unread = effects.features.contains(.staking) ? SolanaEffects(message, readsStaking: false) : nil
        intent = makeIntent(effects, withStakingUnread: unread.map { makeIntent($0, withStakingUnread: nil) })
        self.effects = effects
        path = request.path
    }

    var payload: [UInt8] { transaction.message.bytes }
    var fixedBytes: [UInt8]? { transaction.message.fixedBytes }

    func intent(signedBy address: Address) -> Intent {
        intent.signed(by: address, adding: effects.handOvers(by: address))
    }

    func key(in keys: Keychain) throws -> ExtendedKey {
        let key = try keys.key(at: path)
        _ = try place(of: key)
        return key
    }

    private func place(of key: ExtendedKey) throws -> Int {
        guard let place = transaction.message.signers.firstIndex(of: .key(try key.publicKey())) else {
            throw RequestError(.foreignKey, "transaction", "doesn't list the key at this path as a signer")
        }
        guard transaction.signatures[place] == SolanaTransaction.noSignature else { throw RequestError.alreadySigned() }
        return place
    }

    /// Other signers' signatures stay, and those that are missing stay zeros.
    func sign(with keys: Keychain, entropy: EntropySource) throws -> SignedTexts {
        let key = try keys.key(at: path)
        let place = try place(of: key)
        return texts(with: try key.sign(payload), at: place)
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

extension SolanaEffects {
    /// Those that show only once the wallet's address is known. A wallet without lamports can be made an account of a
    /// program, which then controls all that it receives.
    fileprivate func handOvers(by wallet: Address) -> [Action] {
        let ofWallet = created.filter { $0.account == wallet }.map { creation in
            Action.delegate(
                Delegation(
                    to: nil, instruction: creation.by,
                    "turns the wallet's own address into an account owned by a program",
                    isSideEffect: creation.isUnread))
        }
        return ofWallet + stakeAuthorities.filter { $0.authority != wallet }.map(\.handOver)
    }
}

extension SolanaMessage {
    private static let lamportsPerSignature: UInt64 = 5000

    fileprivate var hasDurableNonce: Bool {
        if case .advanceNonce = instructions.first?.meaning { true } else { false }
    }

    /// Signatures, priority, and the rent of new accounts.
    fileprivate func fee(rent: Amount) -> Fee {
        // The first byte of a verifier's data is the number of its signatures.
        let verified = instructions.filter { SolanaAccount.verifiers.contains($0.program) }.map {
            Int($0.data.first ?? 0)
        }
        let signatures = Amount(Self.lamportsPerSignature * UInt64(verified.reduce(signers.count, +)))
        return Fee(
            signatures + priceOfUnits + Amount(budget.priorityFee ?? 0) + rent, isExact: false,
            remark: rent == .zero ? ", paid by \(signers[0])" : ", including rent; paid by \(signers[0])")
    }

    /// Without a limit, each instruction may use 200,000 units; no transaction gets more than 1,400,000.
    private var priceOfUnits: Amount {
        var limits: [UInt64] = []
        var price: UInt64 = 0
        for case .unitLimit(let limit) in instructions.map(\.meaning) { limits.append(UInt64(limit)) }
        for case .unitPrice(let each) in instructions.map(\.meaning) { price = max(price, each) }
        let units = min(limits.max() ?? 200_000 * UInt64(instructions.count), 1_400_000)
        // The price is in millionths of a lamport.
        let roundedUp = (price % 1_000_000 * units + 999_999) / 1_000_000
        return Amount(price / 1_000_000).times(units, plus: roundedUp)
    }

    fileprivate var details: [Detail] {
        let stated = [
            budget.priorityFee.map { Detail(ofFee: .priorityFee, "\($0) lamports") },
            budget.unitLimit.map { Detail(ofFee: .computeUnits, "\($0)") },
            budget.dataLimit.map { Detail("Data limit", "\($0) bytes") },
            budget.heapBytes.map { Detail("Heap", "\($0) bytes") },
        ]
        return signers.map { Detail(.signer, "\($0)") } + stated.compactMap(\.self)
    }
}
