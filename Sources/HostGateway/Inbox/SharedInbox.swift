// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import GatewayAPI
import Protocol
import ServiceLifecycle
import Synchronization
import TextFormats

/// The fleet's one inbox: this gateway's copy, its file, and the copies of its peers. Each change goes to all peers,
/// and each look asks them. A peer that has missed a change gets it in the background.
final class SharedInbox: StoreHolder, ServiceLifecycle.Service {
    /// What the fleet knows now.
    struct View: Sendable {
        var entries: [InboxEntry]
        /// The run of this instance; nil without rules.
        let ownRun: [UInt8]?
        /// Those of the peers that have answered.
        var peerRuns: [[UInt8]: PeerEndpoint] = [:]

        var runs: Set<[UInt8]> { Set(peerRuns.keys).union([ownRun].compactMap(\.self)) }

        /// The peer whose run must sign an entry; nil if this instance can.
        func peer(for entry: InboxEntry) -> PeerEndpoint? {
            guard let run = entry.text.flexible?.run, run != ownRun else { return nil }
            return peerRuns[run]
        }

        /// What concerns one request. If budgets count it, this run holds their grant, so other runs have lost it.
        func narrowed(to query: InboxQuery) -> View {
            var view = self
            let keys = query.keys
            view.entries = entries.filter { keys.contains($0.key) }
            for (place, entry) in view.entries.enumerated() where query.needsGrant(forKey: entry.key) {
                guard let run = entry.text.flexible?.run, let ownRun, run != ownRun else { continue }
                view.entries[place].hasLostGrant = true
            }
            return view
        }
    }

    private static let identifier = "inbox"

    let kind = StoreKind.inbox
    let own: Inbox
    /// They are in the file too, so that a hosted console can learn that the enclave is locked.
    let pages = PinnedOrigins()
    /// nil without a webhook.
    let notices: InboxNotices?
    let recipients: PaidRecipients
    let recent = Mutex(RecentSignatures())
    private let peers: InboxPeers?
    private let enclave: any EnclaveAccess
    private let store: Store
    private let savedOrigins = Mutex<[String]>([])
    /// Ends when the enclave is first seen with rules.
    private let firstRules = AsyncStream.makeStream(of: Void.self)
    /// By their identifiers. Those that change together share one write, and one call to each peer.
    private let unpublished = Mutex<[[UInt8]: InboxEntry]>([:])
    private let later = AsyncStream.makeStream(of: Void.self, bufferingPolicy: .bufferingNewest(1))

    /// - Parameter gateway: tells this gateway from its peers.
    init(store: Store, enclave: any EnclaveAccess, gateway: String, log: AuditFile?, notices: InboxNotices?) {
        let stored = store.files?.inbox.content ?? StoredInbox()
        let own = Inbox(stored.entries, rejections: stored.rejections, stops: stored.stops)
        self.own = own
        pages.replace(with: stored.origins)
        self.notices = notices
        recipients = PaidRecipients(log)
        self.store = store
        self.enclave = enclave
        peers = store.peers(sharing: .inbox).map { InboxPeers($0, of: own, ownGateway: gateway) }
    }

    /// Whether a peer can have an entry that this gateway lacks.
    var canMissEntries: Bool { peers != nil }

    /// Takes note of the enclave's rules. While it has none, the last ones count.
    func note(_ status: RulesStatus?) async {
        guard let version = status?.version, let approving = status?.approving else { return }
        let rules = approving.callerDigests.map { RulesInForce(version: version, callerDigests: Set($0)) } ?? .unknown
        if rules != own.rules { await adopt(rules, version: version) }
        firstRules.continuation.finish()
        guard pages.all != approving.origins else { return }
        pages.replace(with: approving.origins)
        await save()
    }

    /// If the enclave doesn't respond, or has other rules by now, the next look tries again.
    private func adopt(_ rules: RulesInForce, version: UInt64) async {
        guard let held = try? await enclave.ask(.rules, NoFields(), requestIdentifier: Self.identifier),
            rules != own.rules
        else { return }
        let document = try? JSONBody(answer: held.json, RulesCalls.held)[RulesCalls.document]
        let outline = document.flatMap { try? RulesOutline(document: Array($0.utf8)) }
        if let outline, outline.version != version { return }
        for entry in own.adopt(rules, outline: outline) { publishLater(entry) }
    }

    /// - Parameters:
    ///   - keys: of the entries that matter; nil for all.
    ///   - asksPeers: false for the question of a peer.
    func view(keys: Set<[UInt8]>? = nil, asksPeers: Bool = true, requestIdentifier: String) async -> View {
        let info = await enclave.information(requestIdentifier: requestIdentifier)
        var view = View(entries: [], ownRun: info?.rules?.approving?.run)
        await note(info?.rules)
        if asksPeers, let peers {
            view.peerRuns = await peers.fetch(keys: keys, requestIdentifier: requestIdentifier) { await self.take($0) }
        }
        if asksPeers { own.note(runs: view.runs) }
        view.entries = own.entries(withKeys: keys).markingStale(runs: view.runs, rules: own.rules)
        return view
    }

    /// The same for the requests with these IDs, and their twins.
    func view(ofRequests identifiers: [[UInt8]], requestIdentifier: String) async -> View {
        let keys = identifiers.compactMap { own.entry($0)?.key }
        // A peer may have the others.
        return await view(keys: keys.count == identifiers.count ? Set(keys) : nil, requestIdentifier: requestIdentifier)
    }

    /// The entries of a view that people see, with their warnings.
    func addingWarnings(to view: View) -> [InboxEntry] {
        let runs = view.runs
        return view.entries.filter { !$0.hasLeftInbox }.map { own.addingWarning(to: $0, runs: runs) }
    }

    /// Opens the outdated entries of a request again, because newer rules have written the same text.
    func renew(_ entries: [InboxEntry], by request: InboxRequest, runs: Set<[UInt8]>) -> [InboxEntry] {
        let rules = own.rules
        var renewed: Set<[UInt8]> = []
        func renew(_ entry: inout InboxEntry) {
            entry.renew(request.rules)
            entry.refresh(from: request)
        }
        let all = entries.map { entry in
            guard rules.outdate(entry), let changed = own.change(entry.identifier, renew) else { return entry }
            if changed.before != changed.after { renewed.insert(entry.identifier) }
            return changed.after
        }.markingStale(runs: runs, rules: rules)
        for entry in all where renewed.contains(entry.identifier) {
            publishLater(entry)
            if entry.state == .waiting { notices?.announce(.waiting, own.addingWarning(to: entry, runs: runs)) }
        }
        return all
    }

    /// The entry whose approvals a request would get, for its dry run. It changes nothing.
    func approved(for query: InboxQuery, in view: View) -> InboxEntry? {
        let view = view.narrowed(to: query)
        var entries = view.entries
        for place in entries.indices { entries[place].renew(query.rules) }
        return entries.markingStale(runs: view.runs, rules: own.rules).approved(for: query)
    }

    /// The entry that a request would only find waiting, for its dry run. nil if the request would open or renew one,
    /// or be rejected.
    func waiting(for query: InboxQuery, in view: View) -> InboxEntry? {
        let view = view.narrowed(to: query)
        let entries = view.entries.markingStale(runs: view.runs, rules: own.rules)
        guard !entries.contains(where: { $0.state == .rejected }) else { return nil }
        return entries.last { $0.key == query.key && $0.state == .waiting }
    }

    /// Records which entries have lost the grant. Their run may still answer, so they would keep the place of new ones.
    func noteLostGrants(among entries: [InboxEntry]) {
        for entry in entries where entry.hasLostGrant {
            guard let changed = own.change(entry.identifier, { $0.hasLostGrant = true }) else { continue }
            if changed.before != changed.after { publishLater(changed.after) }
        }
    }

    /// How many requests wait for people. It asks no peer, so it counts those of a run that has ended, but each only
    /// once.
    var waitingCount: Int {
        let rules = own.rules
        let current = own.entries.filter { !rules.outdate($0) }
        return Dictionary(grouping: current, by: \.key).values.count { $0.last?.state == .waiting }
    }

    /// Returns when changed entries are on the disk, and with all peers that respond.
    @discardableResult
    func publish(_ entries: [InboxEntry]) async -> InboxPeers.Reach {
        guard !entries.isEmpty else { return InboxPeers.Reach() }
        await save()
        return await peers?.publish(entries) ?? InboxPeers.Reach()
    }

    /// The same without waiting, because nothing may delay a signature.
    func publishLater(_ entry: InboxEntry) {
        unpublished.withLock { $0[entry.identifier] = entry }
        later.continuation.yield()
    }

    /// Takes a peer's copies.
    func take(_ entries: [InboxEntry]) async {
        if entries.count(where: merge) > 0 { await save() }
    }

    func save() async {
        // Without a file, the changes would pile up.
        if store.files == nil { _ = own.takeUnsaved() }
        await store.update(\.inbox) { [self] file in
            var changes = own.takeUnsaved()
            let origins = pages.all
            changes.origins = origins
            let unchanged = StoredInbox(origins: savedOrigins.withLock { exchange(&$0, with: origins) })
            try file.append(changes == unchanged ? nil : changes, liveBytes: own.storedBytes) { stored.sections }
        }
    }

    private var stored: StoredInbox {
        StoredInbox(entries: own.entries, origins: pages.all, rejections: own.rejections, stops: own.stops)
    }

    func catchUp() async { await peers?.repair { await self.take($0) } }

    /// Pushes the changes that no client waits for.
    func run() async {
        async let resumed: Void = cancelWhenGracefulShutdown {
            await self.resume()
            await self.notices?.run {
                await self.shown(self.view(requestIdentifier: Self.identifier), isPatient: true)
            }
        }
        async let informed: Void = cancelWhenGracefulShutdown { await self.informPeople() }
        await withGracefulShutdownHandler {
            for await _ in later.stream {
                await publish(Array(unpublished.withLock { exchange(&$0, with: [:]) }.values))
            }
        } onGracefulShutdown: {
            self.later.continuation.finish()
        }
        await resumed
        await informed
    }

    /// Catches up with the peers, and tells again of the requests that waited before the start: a stop drops the events
    /// that the webhook has not taken. No one can approve without rules, so it waits for them.
    private func resume() async {
        if !own.entries.isEmpty { await peers?.assumeAllAreBehind() }
        for await _ in firstRules.stream {}
        guard !Task.isCancelled, peers != nil || notices != nil else { return }
        let earlier = Set(store.files?.inbox.content.entries.map(\.identifier) ?? [])
        for entry in await addingWarnings(to: view(requestIdentifier: Self.identifier)) {
            if entry.state == .waiting, earlier.contains(entry.identifier) { notices?.announce(.waiting, entry) }
        }
    }
}
