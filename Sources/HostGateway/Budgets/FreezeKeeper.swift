// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Protocol
import ServiceLifecycle
import Synchronization

/// Keeps the highest freeze, and shows it to an enclave that has restarted.
final class FreezeKeeper: ServiceLifecycle.Service {
    private static let interval = Duration.milliseconds(500)
    private static let identifier = "freeze"
    /// The enclave will never take a text that it refuses so.
    private static let finalReasons = [Reason.badSignature, .badApproval, .unknownMember, .outOfRange].map(\.rawValue)

    private let enclave: any EnclaveAccess
    private let file: FreezeFile?
    /// What the gateway knows, and what the disk has of it.
    private let state: Mutex<(known: KeptFreeze, written: KeptFreeze)>

    init(enclave: any EnclaveAccess, file: FreezeFile?) {
        self.enclave = enclave
        self.file = file
        let kept = file?.content ?? KeptFreeze()
        state = Mutex((kept, kept))
    }

    private var kept: KeptFreeze { state.withLock { $0.known } }

    var knowsFreeze: Bool { !statuses.isEmpty }

    /// For the members' tools, which verify them.
    var statuses: [SignedText] {
        let kept = kept
        return [kept.notice, kept.lifting].compactMap(\.self) + kept.offers
    }

    /// Takes note of a status of this instance's enclave.
    func keep(_ signed: SignedText) async {
        guard let status = signed.status else { return }
        // The kept freeze may be of another quorum key, which only the enclave can tell.
        if status.isFrozen, let notice = kept.notice, status.rulesVersion <= kept.voidVersion {
            if let own = await send([notice]) { change { $0.note(own) } }
        }
        change { $0.note(signed) }
    }

    /// Takes a freeze from a member or a peer, for an enclave that is still locked.
    func offer(_ signed: SignedText) {
        guard signed.voidVersion != nil else { return }
        change { $0.offers = OfferLimit.signedTexts(bytes: FreezeFile.mostBytes / 2).adding([signed], to: $0.offers) }
    }

    /// Shows the enclave the statuses of runs. It checks them itself.
    func learn(from runs: [SignedText]) async {
        if let own = await send(runs) { await keep(own) }
    }

    /// Shows the freeze again if the enclave lacks it, and takes note if higher rules have lifted it.
    func show() async {
        guard knowsFreeze, let own = await enclave.information(requestIdentifier: Self.identifier)
        else { return }
        guard own.phase == .applicationReady, let lowest = own.rules?.lowestVersion else {
            if let stored = own.machineStatus?.stored { _ = await store(beyond: stored) }
            return
        }
        for offer in kept.offers {
            guard let status = await send([offer]) else { continue }
            change { kept in
                kept.offers.removeAll { $0 == offer }
                kept.note(offer)
                kept.note(status)
            }
        }
        let kept = kept
        guard let notice = kept.notice else { return }
        let (void, version) = (kept.voidVersion, own.rules?.version)
        let isBehind = lowest <= void || lowest - 1 == void && version == nil && own.run?.isFrozen != true
        let isNewlyLifted = kept.lifting == nil && version ?? 0 > void
        if isBehind || isNewlyLifted { await learn(from: [notice]) }
    }

    /// Lets a server store the freezes that it lacks, with or without its key.
    ///
    /// - Returns: whether it has all that are valid.
    func store(beyond stored: MachineStatus.Stored) async -> Bool {
        for signed in statuses {
            guard let void = signed.voidVersion, stored.lacksFreeze(of: void) else { continue }
            do {
                try await enclave.askMachine(.freeze, Self.body(with: [signed]), requestIdentifier: Self.identifier)
            } catch {
                guard Self.finalReasons.contains(Refusal(error).reason) else { return false }
                change { $0.forget(signed) }
            }
        }
        return true
    }

    func run() async {
        await cancelWhenGracefulShutdown {
            while (try? await Task.sleep(for: Self.interval)) != nil {
                // The disk may have room again.
                self.change { _ in }
                await self.show()
            }
        }
    }

    /// - Returns: the enclave's status afterwards; nil if it has not taken them.
    private func send(_ texts: [SignedText]) async -> SignedText? {
        do {
            return try await enclave.perform(.freeze, Self.body(with: texts), requestIdentifier: Self.identifier)
        } catch {
            if texts.count == 1, Self.finalReasons.contains(Refusal(error).reason) { change { $0.forget(texts[0]) } }
            return nil
        }
    }

    private static func body(with texts: [SignedText]) -> [UInt8] {
        var body = JSONObject()
        if let order = texts.first(where: { $0.freezeOrder != nil }) {
            body.write(BudgetCalls.order) { order.write(to: &$0) }
        }
        body.write(BudgetCalls.runs, texts: texts.filter { $0.freezeOrder == nil })
        return body.finished()
    }

    private func change(_ work: (inout KeptFreeze) -> Void) {
        state.withLock { state in
            work(&state.known)
            if state.known != state.written, file?.write(state.known) == true { state.written = state.known }
        }
    }
}
