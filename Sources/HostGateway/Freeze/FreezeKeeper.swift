// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Protocol
import Synchronization

/// Carries freezes and resumptions between the file, the peers and this instance's enclave, which verifies them.
final class FreezeKeeper: EnclaveObserver, StoreHolder {
    static let identifier = "freeze"

    private static let interval = Duration.milliseconds(500)
    /// The enclave will never accept a text that it refuses for one of these reasons.
    private static let finalReasons = [Reason.badSignature, .badApproval, .unknownMember, .outOfRange, .unknownField]
        .map(\.rawValue)

    let kind = StoreKind.freezes
    private let enclave: any EnclaveAccess
    private let store: Store
    private let state: Mutex<KeptFreezes>

    init(enclave: any EnclaveAccess, store: Store) {
        self.enclave = enclave
        self.store = store
        var kept = store.files?.freezes.content ?? KeptFreezes()
        for text in store.files?.releasedFreezes ?? [] { kept.offer(text) }
        state = Mutex(kept)
    }

    var kept: KeptFreezes { state.withLock { $0 } }

    func save() { change { _ in } }

    /// Fetches what the peers' gateways keep, whichever of their enclaves are locked or down.
    func catchUp() async {
        await store.askPeers(about: kind) { await self.follow($0) }
    }

    /// - Returns: whether the peer has responded.
    func follow(_ peer: PeerClient) async -> Bool {
        guard let theirs = try? await GrantOfferRoutes.freezes(of: peer) else { return false }
        await receive(theirs)
        return true
    }

    /// Records a status that this instance's enclave has just signed.
    func confirm(_ status: SignedText) { change { $0.confirm(status) } }

    /// Keeps texts for an enclave that is locked or down, or for other members.
    func offer(_ texts: [SignedText]) {
        change { kept in
            for text in texts { kept.offer(text) }
        }
    }

    /// Keeps what is in the body of a freeze, unless the enclave has refused it for good.
    func keep(_ body: JSONBody, after refusal: Refusal?) async throws {
        if let refusal, Self.finalReasons.contains(refusal.reason) { return }
        offer(try [body[FreezeCalls.order].map(SignedText.init)].compactMap(\.self) + body.texts(BudgetCalls.runs))
        await synchronize()
    }

    /// Shows the enclave what peers keep. Only what it can't take now is kept, so a forgery costs no write.
    func receive(_ texts: [SignedText]) async {
        guard !texts.isEmpty else { return }
        let info = await enclave.information(requestIdentifier: Self.identifier)
        guard let info, info.phase == .applicationReady, let log = info.freezes else {
            offer(texts)
            await synchronize(with: info)
            return
        }
        offer(await send(texts, beyond: log, to: info))
    }

    /// Shows the enclave what it lacks, and records what it knows.
    ///
    /// - Returns: whether it has all that is valid.
    @discardableResult
    func synchronize() async -> Bool {
        await synchronize(with: enclave.information(requestIdentifier: Self.identifier))
    }

    func observe(_ info: EnclaveInfo?) async -> Duration {
        // The disk may have room again.
        save()
        await synchronize(with: info)
        return Self.interval
    }

    @discardableResult
    private func synchronize(with info: EnclaveInfo?) async -> Bool {
        guard let info, let log = info.freezes else { return kept.evidence.isEmpty }
        let hasAll = await send(kept.evidence, beyond: log, to: info).isEmpty
        guard let run = info.run, kept.lacks(run),
            let status = try? await enclave.perform(.status, requestIdentifier: Self.identifier)
        else { return hasAll }
        confirm(status)
        return hasAll
    }

    /// Sends the texts that would add something to the enclave's log.
    ///
    /// - Returns: those that should be sent again.
    private func send(_ texts: [SignedText], beyond log: FreezeLog, to info: EnclaveInfo) async -> [SignedText] {
        var (log, left) = (log, [SignedText]())
        // Ends go first: once an old text has opened a freeze, an end by earlier members no longer counts.
        let ordered = texts.map { (text: $0, ends: $0.status?.freezes.ended.count ?? 0) }.sorted { $0.ends > $1.ends }
        for (text, _) in ordered where log.adding(unverified: text) != log {
            if await !send(text, to: info) { left.append(text) }
            // The next text may end a freeze in the released form that this one has brought.
            log.merge(FreezeLog(voidedVersion: log.adding(unverified: text).voidedVersion))
        }
        return left
    }

    /// - Returns: false if the text should be sent again.
    private func send(_ text: SignedText, to info: EnclaveInfo) async -> Bool {
        var object = JSONObject()
        if text.member != nil { object.write(FreezeCalls.order) { text.write(to: &$0) } }
        object.write(BudgetCalls.runs, texts: text.member == nil ? [text] : [])
        let body = object.finished()
        do {
            if info.phase == .applicationReady {
                confirm(try await enclave.perform(.freeze, body, requestIdentifier: Self.identifier))
            } else {
                try await enclave.askMachine(.freeze, body, requestIdentifier: Self.identifier)
            }
        } catch {
            guard Self.finalReasons.contains(Refusal(error).reason) else { return false }
            change { $0.forget(text) }
        }
        return true
    }

    /// Writes under the lock, so that no one sees a freeze before the disk has it.
    private func change(_ work: (inout KeptFreezes) -> Void) {
        state.withLock { kept in
            work(&kept)
            store.write(to: store.files?.freezes) { [kept] in try $0.write(kept) }
        }
    }
}

extension EnclaveInfo {
    /// What the enclave knows about freezes; nil if it can't learn of any now, because it has neither key nor state.
    var freezes: FreezeLog? {
        guard phase == .applicationReady else { return machineStatus?.stored?.freezes }
        return run?.freezes ?? FreezeLog()
    }
}
