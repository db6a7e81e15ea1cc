// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import Contract
import Intent
import Networks
import Primitives
import Protocol
import Quorum
import SecretMemory
import TextFormats
import Wallets

/// One wallet call that the enclave has admitted: what it costs, and its answer.
final class WalletWork: Sendable {
    /// Content of up to this many bytes is read at once, to learn what it costs. That takes about a signature's time.
    private static let quickContentBytes = 8192

    private let call: WalletCall
    private let pipeline: SigningPipeline
    private let opener: WalletOpener
    /// For `to_wallet`.
    private let recipient: WalletOpener?
    /// nil unless it is a signature whose content is short.
    private let signable: (any Signable)?
    private var enclave: Enclave { pipeline.enclave }
    private var keys: WalletCalls.Answer { WalletCalls.answer }

    init(_ call: WalletCall, _ pipeline: SigningPipeline) throws {
        guard call.isJudged || !pipeline.isRepeat else { throw EnclaveError(.malformedMessage) }
        let seals = if case .create = call.task { true } else { false }
        opener = try WalletOpener(call.source, seals: seals, in: pipeline.enclave)
        recipient = try call.recipient.map { try WalletOpener($0, seals: false, in: pipeline.enclave) }
        if case .sign(let request) = call.task, request.content.byteCount <= Self.quickContentBytes {
            var request = request
            if try pipeline.permitsForeignInputs(on: request.network) {
                // What looks wrong now may be the input of another wallet. The second reading tells.
                request.foreignInputs = .unmarked
                signable = try? request.read()
            } else {
                signable = try request.read()
            }
        } else {
            signable = nil
        }
        self.call = call
        self.pipeline = pipeline
    }

    /// The work apart from opening the wallet.
    func effort() throws -> Effort {
        switch call.task {
        case .create, .export, .account, .stop: return .medium
        case .addresses(_, _, let count, _): return count == nil ? .small : .medium
        case .sign:
            guard let signable else { return .large }
            let ofRecipient = recipient == nil ? 0 : 1 + signable.intent.transfers.count
            return Effort(curveOperations: signable.keyCount + ofRecipient + (try pipeline.cost(of: signable.intent)))
        }
    }

    /// The outcome, if the wallet is open.
    ///
    /// - Throws: what fails before an operation is judged.
    func outcomeIfOpen() throws -> CallOutcome<WalletResult>? {
        let paid = try recipient?.keptWallet()
        guard recipient == nil || paid != nil, let wallet = try opener.keptWallet() else { return nil }
        return try outcome(with: wallet, paying: paid)
    }

    /// The same for any wallet; only on a worker.
    func outcome(scratch: inout SecretBuffer) throws -> CallOutcome<WalletResult> {
        switch call.task {
        case .create(let label): try done(create(label: label, &scratch))
        case .export(let recipient): try export(to: recipient, &scratch)
        case .addresses, .account, .sign, .stop:
            try outcome(with: opener.wallet(&scratch), paying: recipient?.wallet(&scratch))
        }
    }

    private func outcome(with wallet: Wallet, paying paid: Wallet?) throws -> CallOutcome<WalletResult> {
        switch call.task {
        case .addresses(let network, let path, let count, let curve):
            try done(addresses(of: wallet, on: network, from: path, count: count, curve: curve))
        case .account(let network, let path): try done(account(of: wallet, on: network, at: path))
        case .sign(let request): try sign(request, with: wallet, paying: paid)
        case .stop(let order): try record(order, with: wallet)
        case .create, .export: throw EnclaveError(.internalFailure)
        }
    }

    /// For a call that needs no permission.
    private func done(_ answer: consuming JSONObject) -> CallOutcome<WalletResult> {
        let record = CallRecord(decision: pipeline.bareDecision)
        return CallOutcome(end: .done(result(answer, record)), record: record)
    }

    private func result(
        _ answer: consuming JSONObject, _ record: CallRecord, payer: Address? = nil, on chainID: ChainID? = nil
    ) -> WalletResult {
        var result = WalletResult(answer: answer.finished(), usesKey: !call.source.isPlain, record.summary)
        result.paymentID = call.paymentID
        result.list = call.list
        result.payer = payer?.description
        result.chainID = payer == nil ? nil : chainID?.description
        return result
    }

    // MARK: What rules decide on

    /// Only the open wallet can tell its own inputs from those of others, so a PSBT that may have both is read again.
    private func read(_ request: SigningRequest, with wallet: Wallet) throws -> any Signable {
        guard try pipeline.permitsForeignInputs(on: request.network) else { return try signable ?? request.read() }
        var request = request
        request.foreignInputs = .allBut(fingerprint: wallet.names.fingerprint)
        return try request.read()
    }

    /// The use with the wallet of `to_wallet`, which its transaction must pay.
    private func confirming(_ paid: Wallet?, in use: WalletUse) throws -> WalletUse {
        guard let paid, let source = call.recipient, let intent = use.intent else { return use }
        let (network, field) = (intent.network, WalletCalls.request.toWallet.name)
        guard intent.kind == .transaction, network.family.paysOwnWallets else {
            throw RequestError(.notSupported, field, "is only supported for transactions on ethereum, solana and tron")
        }
        guard source.networkOfKey ?? network == network else {
            throw RequestError(.badWallet, field, "is an imported key for a chain other than \(network.name)")
        }
        let address = try network.address(of: Keychain(paid, for: network).key(at: network.defaultPath))
        guard
            let own = OwnRecipient(
                origin: source.origin, walletID: paid.names.identifier, address: address, paidBy: intent)
        else {
            throw RequestError(
                .badWallet, field, "refers to the address \(address), which the transaction doesn't pay",
                hint: "pay the wallet's first address, or leave out to_wallet")
        }
        var confirmed = use.with(own.named(in: intent))
        confirmed.ownRecipient = own
        return confirmed
    }

    private func sign(
        _ request: SigningRequest, with wallet: Wallet, paying paid: Wallet?
    ) throws -> CallOutcome<WalletResult> {
        let signable = try read(request, with: wallet)
        let keychain = Keychain(wallet, for: request.network)
        let key = try signable.key(in: keychain)
        let address = try signable.address(of: key)
        let walletID = wallet.names.identifier
        var operation = WalletOperation(signable, from: request.content, origin: call.source.origin, walletID: walletID)
        operation.use = try confirming(paid, in: operation.use.with(signable.intent(signedBy: address)))
        operation.use.keyAddress = address
        if let account = operation.use.controlledAccount, try !pipeline.hasRules() {
            throw RequestError.foreignOwner(account, own: address)
        }
        if call.approvals.areRequired, try !pipeline.hasRules() { throw RequestError.noApprovers }
        operation.use.isImported = call.source.networkOfKey != nil
        operation.use.hasPassphrase = call.source.origin != nil && call.source.hasPassphrase
        operation.use.note = call.note
        operation.use.paymentID = call.paymentID
        operation.use.list = call.list
        if let terms = call.flexible { try operation.leaveOrderOpen(terms, of: signable, names: pipeline.names()) }

        let publicKey = try key.publicKey()
        let payer = call.paymentID == nil ? nil : operation.use.intent?.payer
        guard !call.isDryRun else {
            let outcome = pipeline.rehearse(operation, approvals: call.approvals, opensRequest: call.opensRequest)
            return outcome.map { run, record in
                var answer = JSONObject(capacity: 1024)
                answer.write(run)
                answer.write(keys.publicKey, publicKey)
                answer.write(keys.address, address.description)
                answer.write(keys.remark, signable.hint)
                var rehearsal = result(answer, record, payer: payer, on: signable.intent.chainID)
                rehearsal.rehearsed = run.refusal?.wanted?.request.map { InboxQuery($0) }
                return rehearsal
            }
        }
        let outcome = pipeline.perform(
            operation, walletID: walletID, approvals: call.approvals, withoutRules: .asPolicySays
        ) {
            let texts = try signable.sign(with: keychain, entropy: enclave.entropy)
            return (texts, texts.identifier)
        }
        return outcome.map { texts, record in
            var answer = JSONObject(capacity: 1024)
            answer.write(keys.signature, texts.signature)
            answer.write(keys.psbt, texts.psbt)
            answer.write(keys.publicKey, publicKey)
            answer.write(keys.address, address.description)
            answer.write(keys.transaction, texts.transaction)
            answer.write(keys.transactionID, texts.identifier)
            answer.write(keys.remark, signable.hint)
            answer.write(RulesCalls.receipt, record.decision.receipt?.json.compact())
            return result(answer, record, payer: payer, on: signable.intent.chainID)
        }
    }

    private func record(_ order: StopOrder, with wallet: Wallet) throws -> CallOutcome<WalletResult> {
        let address = try order.network.address(of: Keychain(wallet, for: order.network).key(at: order.path))
        let outcome = try pipeline.record(order, from: address, of: call.source, walletID: wallet.names.identifier)
        return outcome.map { _, record in
            var answer = JSONObject()
            answer.write(keys.address, address.description)
            answer.write(RulesCalls.receipt, record.decision.receipt?.json.compact())
            return result(answer, record, payer: address, on: order.chainID)
        }
    }

    private func export(
        to recipient: QuorumPublicKey, _ scratch: inout SecretBuffer
    ) throws -> CallOutcome<WalletResult> {
        let secret = try opener.secret()
        if call.source.expectedID != nil { _ = try opener.wallet(&scratch) }
        let language: SeedLanguage? = if case .phrase(let seed) = secret { seed.language } else { nil }
        let delivery = PhraseDelivery(
            recipient: recipient, language: language, passphrase: call.source.passphrase,
            origin: call.source.origin, requestDigest: call.digest)
        let outcome = try pipeline.export(
            secret, delivery, approvals: call.approvals, withoutRules: .asPolicySays, &scratch)
        return outcome.map { sealed, record in
            var answer = JSONObject()
            answer.write(sealed, receipt: record.decision.receipt)
            return result(answer, record)
        }
    }

    // MARK: What any caller may ask

    private func proof(of text: String) throws -> [UInt8]? {
        try opener.liveKey?.sign(AnswerProof.message(requestDigest: call.digest, text: text))
    }

    private func create(label: String?, _ scratch: inout SecretBuffer) throws -> JSONObject {
        let secret = try opener.secret()
        let wallet = try opener.wallet(of: secret, &scratch)
        let (text, names) = (try seal(secret, label: label ?? ""), wallet.names)
        var answer = JSONObject()
        answer.write(keys.wallet, text)
        answer.write(keys.identifier, names.identifier)
        answer.write(keys.fingerprint, names.fingerprint)
        answer.write(WalletCalls.request.label, label)
        if case .key(let key) = secret {
            let single = try Keychain(wallet, for: key.network).key(at: key.network.defaultPath)
            answer.write(keys.chainOfKey, key.network)
            answer.write(keys.addressOfKey, try key.network.address(of: single).description)
        }
        answer.write(keys.proof, try proof(of: text))
        return answer
    }

    private func seal(_ secret: WalletSecret, label: String) throws -> String {
        guard let seal = opener.key?.seal else { throw EnclaveError(.internalFailure) }
        let (now, salt) = (UInt64(clamping: enclave.wallMilliseconds), try enclave.entropy.bytes(WalletSeal.saltBytes))
        let memory = SecretSupply.arena(enclave.arena)
        switch secret {
        case .key(let key): return try seal.seal(key, createdAt: now, label: label, salt: salt, memory: memory)
        case .phrase(let seed):
            guard case .known(let entropy) = seed.source else { throw EnclaveError(.internalFailure) }
            let facts = WalletSeal.Facts(language: seed.language, createdAt: now, label: label)
            return try entropy.withBytes { try seal.seal($0, facts, salt: salt, memory: memory) }
        }
    }

    private func addresses(
        of wallet: Wallet, on network: Network, from path: DerivationPath, count: Int?, curve named: String?
    ) throws -> JSONObject {
        let curve = network.family.curve
        let first = try wallet.key(at: path, on: curve)
        let paths = try path.following(count ?? 1, on: curve)
        let all = try paths.map { try network.address(of: wallet.key(at: $0, on: curve)).description }
        var answer = JSONObject()
        answer.write(keys.address, all[0])
        answer.write(keys.pathOfAddress, call.source.networkOfKey == nil ? "\(path)" : nil)
        answer.write(keys.curve, named ?? curve.rawValue)
        answer.write(keys.chain, network)
        answer.write(keys.publicKey, try first.publicKey())
        answer.write(keys.addresses, count == nil ? nil : all)
        answer.write(keys.hint, network.warning(forAddressesAt: paths))
        answer.write(keys.proof, try proof(of: all.joined(separator: "\n")))
        return answer
    }

    private func account(of wallet: Wallet, on network: Network, at path: DerivationPath) throws -> JSONObject {
        let key = try ExtendedPublicKey(of: wallet, at: path, on: network)
        let descriptors = key.descriptors(fingerprint: wallet.names.fingerprint)
        var answer = JSONObject()
        answer.write(keys.xpub, key.text)
        answer.write(keys.path, "\(path)")
        answer.write(keys.fingerprint, wallet.names.fingerprint)
        answer.write(keys.descriptor, descriptors.first)
        answer.write(keys.changeDescriptor, descriptors.last)
        answer.write(keys.hint, network.warning(forAccountAt: path))
        answer.write(keys.proof, try proof(of: key.text))
        return answer
    }
}

/// How long a call takes, which decides where it runs.
enum Effort {
    /// At once, on its connection's thread.
    case small
    /// On a worker.
    case medium
    /// On a worker that does only such work, so that it delays no other kind.
    case large

    /// - Parameter count: signatures, and keys or accounts to derive.
    init(curveOperations count: Int) {
        self =
            switch count {
            case ...4: .small
            case ...32: .medium
            default: .large
            }
    }
}
