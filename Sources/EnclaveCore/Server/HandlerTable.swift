// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Logging
import Protocol
import SecretMemory

/// The handler of each operation.
struct HandlerTable: Sendable {
    typealias Handle =
        @Sendable (RequestHandler, Payload, borrowing Span<UInt8>, RequestHandler.Caller) throws(FrameError) -> Void

    /// One operation's handler.
    struct Entry: Sendable {
        let name: String
        let handle: Handle
    }

    /// The log message for a result, with its metadata; `nil` to log only at debug level.
    typealias Notice<Result> = @Sendable (Result, inout Logger.Metadata) -> Logger.Message

    /// Indexed by the operation's tag.
    private var entries = [Entry?](repeating: nil, count: 256)

    subscript(tag: UInt8) -> Entry? { entries[Int(tag)] }

    // MARK: The operations

    /// Every operation of ``Operations/all``.
    static let all: HandlerTable = {
        var table = HandlerTable()
        table.add(.info, Enclave.info)
        table.add(.manifest, Enclave.heldManifest)
        table.addSeeds()
        table.addWallets()
        table.addCeremony()
        table.addForwarding()
        return table
    }()

    private mutating func addSeeds() {
        addSeed(.generateSeed) { enclave, request throws(EnclaveError) in try enclave.order(request) }
        addSeed(.deriveSeed) { enclave, request throws(EnclaveError) in try enclave.order(request) }
        add(
            .sealSeed,
            answering: { handler, payload, secrets, caller throws(FrameError) in
                handler.sealSeed(try payload.request(of: .sealSeed), secrets, for: caller)
            })
        add(.validateSeed) { enclave, request, secrets throws(EnclaveError) in
            try enclave.validateSeed(request, phrase: secrets.extracting(request.phrase.range))
        } work: { _, verdict in
            verdict
        }
    }

    private mutating func addWallets() {
        add(
            .wallet,
            answering: { handler, payload, secrets, caller throws(FrameError) in
                handler.useWallet(try payload.request(of: .wallet), secrets, for: caller)
            })
        add(
            .batch,
            answering: { handler, payload, secrets, caller throws(FrameError) in
                handler.signBatch(try payload.request(of: .batch), secrets, for: caller)
            })
        add(.rules, Enclave.heldRules)
        add(
            .entries,
            answering: { handler, payload, _, caller throws(FrameError) in
                handler.giveEntries(try payload.request(of: .entries), to: caller)
            })
        add(.loadRules, reading: { _, request, _ in request }) { enclave, request throws(EnclaveError) in
            try WalletResult { try enclave.loadRules(request) }
        }
        add(.run, reading: { _, request, _ in request }) { enclave, request throws(EnclaveError) in
            try WalletResult { try enclave.perform(request) }
        }
        add(.machine, reading: { _, request, _ in request }) { enclave, request throws(EnclaveError) in
            try WalletResult { try enclave.perform(request) }
        }
        add(.head, reading: { _, request, _ in request }) { enclave, request throws(EnclaveError) in
            try WalletResult { try enclave.head(request) }
        }
    }

    private mutating func addCeremony() {
        add(.genesisBoot, Enclave.genesisBoot) { _, _ in "the quorum key was created, split and erased" }
        add(.genesisAnswer, Enclave.genesisAnswer)
        add(.bootStandard, Enclave.bootStandard) { result, facts in
            facts["approvals"] = "\(result.approvalsCounted)"
            return "a manifest was loaded"
        }
        add(.injectShares, notice: Self.judged) { enclave, request, secrets throws(EnclaveError) in
            try enclave.readShares(request, secrets)
        } work: { enclave, shares throws(EnclaveError) in
            try enclave.injectShares(namespace: shares.namespace, shares.brought)
        }
    }

    private mutating func addForwarding() {
        add(.shareManifest, Enclave.shareManifest) { _, _ in "a manifest was loaded; waiting for the key" }
        add(.generateAttestation) { _, request, _ throws(EnclaveError) in
            try Enclave.checkForm(request)
            return request
        } work: { enclave, request throws(EnclaveError) in
            try enclave.attest(request)
        }
        add(.changeMembers, Enclave.changeMembers) { _, _ in "the quorum key was split among a new set of members" }
        add(.members, Enclave.presentMembers)
        add(.learnMembers, Enclave.learnMembers)
        add(.exportChallenge, Enclave.exportChallenge)
        add(.exportKey, Enclave.exportKey) { _, _ in "the quorum key was encrypted to an attested enclave" }
        add(.injectKey, Enclave.injectKey) { result, facts in
            facts["state"] = "\(result.phase.rawValue)"
            return "the quorum key was loaded from another enclave"
        }
    }

    // MARK: What is logged

    private static func judged(_ result: InjectSharesResult, _ facts: inout Logger.Metadata) -> Logger.Message {
        // Aliases of accepted shares come from the manifest; others could be any text from a caller, so they are not
        // logged.
        facts["accepted"] = "\(result.judgements.filter { $0.flaw == nil }.map(\.memberAlias))"
        let flaws = Dictionary(grouping: result.judgements.compactMap(\.flaw?.rawValue)) { $0 }
        facts["refused"] = "\(flaws.sorted { $0.key < $1.key }.map { "\($0.key)=\($0.value.count)" })"
        facts["shares"] = "\(result.sharesReceived) of \(result.threshold)"
        facts["state"] = "\(result.phase.rawValue)"
        return result.isOtherKey ? "the shares reconstruct a different key" : "shares were checked"
    }

    // MARK: Adding

    /// Adds an operation that needs only its request.
    private mutating func add<Request, Result>(
        _ operation: EnclaveOperation<Request, Result>,
        _ work: @escaping @Sendable (Enclave) -> (Request) throws(EnclaveError) -> Result,
        notice: Notice<Result>? = nil
    ) {
        add(operation, notice: notice, reading: { _, request, _ in request }) {
            enclave, request throws(EnclaveError) in try work(enclave)(request)
        }
    }

    /// Adds an operation without parameters.
    private mutating func add<Result>(
        _ operation: EnclaveOperation<NoFields, Result>,
        _ work: @escaping @Sendable (Enclave) -> () throws(EnclaveError) -> Result
    ) {
        add(operation, reading: { _, _, _ in }) { enclave, _ throws(EnclaveError) in try work(enclave)() }
    }

    /// Adds an operation.
    ///
    /// - Parameters:
    ///   - read: checks what can be checked at once, and takes the secrets out of the receive buffer. It runs on the
    ///     connection's thread.
    ///   - work: runs in the operation's lane.
    private mutating func add<Request, Input: Sendable, Result>(
        _ operation: EnclaveOperation<Request, Result>,
        notice: Notice<Result>? = nil,
        reading read: @escaping @Sendable (Enclave, Request, borrowing Span<UInt8>) throws(EnclaveError) -> Input,
        work: @escaping @Sendable (Enclave, Input) throws(EnclaveError) -> Result
    ) {
        let answer: @Sendable (RequestHandler, Result, Bool, RequestHandler.Caller) -> Void = {
            handler, result, isNew, caller in
            caller.send(Payload(operation, result: result))
            guard let notice, isNew else { return handler.log(.debug, "answered", caller) }
            var facts: Logger.Metadata = [:]
            let message = notice(result, &facts)
            handler.log(.notice, message, caller, facts)
        }
        entries[Int(operation.tag)] = Entry(name: operation.name) {
            handler, payload, secrets, caller throws(FrameError) in
            let request = try payload.request(of: operation)
            do throws(EnclaveError) {
                let enclave = handler.enclave
                let isNew = try enclave.admit(operation)
                let input = try read(enclave, request, secrets)
                guard let lane = operation.lane else { return answer(handler, try work(enclave, input), isNew, caller) }
                try handler.submit(to: lane, for: caller) { _ throws(EnclaveError) in
                    // Check again, because the same request may have been served while this one waited.
                    let isNew = try enclave.admit(operation)
                    answer(handler, try work(enclave, input), isNew, caller)
                }
            } catch {
                handler.refuse(error, caller)
            }
        }
    }

    /// Adds an operation that returns a phrase: at once, or from a worker if there is a passphrase to stretch.
    private mutating func addSeed<Request>(
        _ operation: EnclaveOperation<Request, SeedResult>,
        _ order: @escaping @Sendable (Enclave, Request) throws(EnclaveError) -> SeedOrder
    ) {
        entries[Int(operation.tag)] = Entry(name: operation.name) {
            handler, payload, secrets, caller throws(FrameError) in
            let request = try payload.request(of: operation)
            do throws(EnclaveError) {
                try handler.enclave.admit(operation)
                let order = try order(handler.enclave, request)
                if let passphrase = order.passphrase {
                    try handler.stretch(order, passphrase, secrets, for: caller)
                } else {
                    handler.answer(try handler.enclave.seed(order), caller)
                }
            } catch {
                handler.refuse(error, caller)
            }
        }
    }

    /// Adds an operation whose handler also reads and answers it.
    private mutating func add<Request, Result>(
        _ operation: EnclaveOperation<Request, Result>,
        answering handle: @escaping Handle
    ) {
        entries[Int(operation.tag)] = Entry(name: operation.name, handle: handle)
    }
}
