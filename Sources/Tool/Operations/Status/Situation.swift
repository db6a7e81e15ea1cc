// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Attestation
import Contract
import GatewayAPI
import GatewayAccess
package import Members
import Protocol
import Quorum
import Rules
package import Session
import TextFormats

/// What decides who must act next. Most of it is reported by the gateway, so it is only advice: each command verifies
/// what it needs.
package struct Situation: Sendable {
    /// The person at this terminal.
    struct User: Sendable {
        /// As a member, or else as invited.
        let name: String
        let role: Role?
        /// The name of their profile.
        let profile: String?
    }

    /// What only the user's own records tell.
    package struct Reminders: Sendable {
        package var freezeDeliveries: [Synchronization.FreezeDelivery] = []
        package var needsBackup = false

        package init() {}
    }

    let user: User
    let uploads: Uploads
    /// Without proposals.
    let quorum: QuorumFile?
    /// The same file with each of the open proposals.
    let changes: [QuorumFile]
    /// Completed changes that conflict with the user's own file.
    let forks: [QuorumFork]
    /// Whether the user has verified that file. Otherwise it is the gateway's.
    let isQuorumOwn: Bool
    let enclave: EnclaveReport
    let rules: ApprovedRules?
    /// The last that the user has seen active, if the enclave has none.
    private(set) var rememberedRules: ApprovedRules?
    /// Why those can't be read.
    private(set) var rulesDamage: CommandFailure?
    let proposals: [RulesProposal]
    let payments: [InboxEntry]
    /// Those that were created in the console. Only a member's token may read them.
    private(set) var passkeys: [NamedPasskey] = []
    /// Those whose last key isn't the one in the rules, and wasn't in earlier rules either.
    private(set) var rejoinedCallers: [JoinedCaller] = []
    let obstacle: PaymentObstacle?
    /// Whether a restore has found the user's rules outdated.
    private(set) var awaitsNewRules = false
    /// Whether the current directory has a `rules.json`.
    let hasDraft: Bool
    let installation: ServerInstallation
    let now: Moment
    package var reminders = Reminders()
    package var unfinishedPayments = UnfinishedPayments.ids([])
    /// One sentence for each chain on which the user's signer reaches no node.
    package var nodeOutages: [String] = []

    /// nil unless the user has an invitation to this gateway, and its enclave responds.
    ///
    /// - Parameter own: the user's quorum file.
    package init?(of status: GatewayStatus, own: QuorumCopy?, in session: any ToolSession) async {
        let (address, profiles) = (status.address, Profiles(in: session))
        guard let invitation = try? profiles.invitation(for: address), let enclave = status.enclave else { return nil }
        var known = try? own?.uploads.get()
        if own == nil { known = try? await Uploads(at: address, in: session) }
        guard let uploads = known else { return nil }
        now = session.clock()
        installation = ServerInstallation(in: session)
        self.uploads = uploads
        self.enclave = enclave
        isQuorumOwn = own != nil
        forks = own?.following?.openForks ?? []
        let reported = own == nil ? uploads.unconfirmedFiles : []
        quorum =
            own?.file.settled ?? reported.first { enclave.manifestHash.flatMap($0.manifest(withHash:)) != nil }
            ?? reported.first
        changes = own?.proposals ?? quorum?.proposals(in: uploads.quorumOffer, at: now) ?? []
        let people = quorum?.manifests.flatMap(\.checked.shareSet.people) ?? []
        let alias = (try? MemberKeyring(in: session))?.entries(of: people, in: session).last?.alias
        user = User(
            name: alias ?? invitation.name, role: uploads.user?.role ?? Role(rawValue: invitation.role),
            profile: (try? profiles.current())?.name)
        rules = await ApprovedRules.held(at: address, in: session)
        // A caller's token may not read the inbox.
        let inbox = try? await GatewayClient.withClient(of: address, in: session) {
            (try await $0.proposals(), try await $0.inbox())
        }
        (proposals, payments) = inbox ?? ([], [])
        obstacle = status.obstacle
        hasDraft = MemberFiles.exists("rules.json")
        if let key = own?.file.head.checked.quorumKey {
            let memory = RulesMemory(quorumKey: key.fingerprint, in: session)
            let offers = try? await GatewayClient.withClient(of: address, in: session) { try await $0.passkeys() }
            do {
                if rules == nil { rememberedRules = try memory.approved(version: memory.highestInForce) }
                if rules == nil { awaitsNewRules = try memory.awaitsNewRules }
                rejoinedCallers = try memory.unlisted(uploads.callers(differingFrom: rules?.rules.callers ?? []))
                if let offers, !offers.isEmpty { passkeys = try memory.unlisted(offers) }
            } catch {
                rulesDamage = error
            }
        }
    }
}
