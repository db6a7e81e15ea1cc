// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import GatewayAPI
import Synchronization
import TextFormats

/// The calls by which members propose, approve and drop rules. Their tools load them.
struct ProposalRoutes: RouteGroup {
    let proposals: SharedProposals
    let webhook: Webhook?

    var routes: [Route] {
        func route(_ call: Call, _ work: @escaping @Sendable (Received, JSONBody) async throws -> Answer) -> Route {
            Route(checking: call) { received in
                await proposals.look(for: received)
                return try await work(received, JSONBody(received.body, call.request))
            }
        }
        return [
            Route(checking: ProposalCalls.list) { received in
                await proposals.look(for: received)
                return .json { $0.write(ProposalCalls.proposals, proposals.all) { $1.write(to: &$0) } }
            },
            route(ProposalCalls.propose, propose), route(ProposalCalls.approve, approve),
            route(ProposalCalls.drop, drop),
            Route(checking: ProposalCalls.copy) { received in
                let copy = try RulesProposal(JSONBody(received.body, RulesProposal.fields))
                await proposals.take([copy], requestIdentifier: received.requestIdentifier)
                return .json { _ in }
            },
        ]
    }

    /// The same document again changes nothing.
    private func propose(_ received: Received, _ body: JSONBody) async throws -> Answer {
        let document = try body[RulesProposal.Keys.keys.document]
        let identifier = RulesProposal.identifier(of: document)
        if let known = proposals[identifier] {
            try known.requireWaiting()
            return Answer(body: known.json)
        }
        let finding = try await proposals.tryToLoad(document, with: nil, requestIdentifier: received.requestIdentifier)
        guard finding == .lacksOnlyApprovals else {
            throw RequestError(.proposalClosed, message: "These rules are already active.")
        }
        // A load that was noticed only later would seem to have overtaken this proposal.
        await proposals.lookAtEnclave(requestIdentifier: received.requestIdentifier)
        let version = try JSONNode(parsing: Array(document.utf8)).object().required("version").number(in: 1...(1 << 53))
        var proposal = try RulesProposal(
            body, identifier: identifier, version: Int64(version), at: Moment.now.milliseconds)
        proposal.baseVersion = proposals.activeVersion
        guard proposals.all.count(where: { $0.state == .waiting }) < ProposalList.mostWaiting, proposals.add(proposal)
        else { throw RequestError.tooManyProposals }
        webhook?.send(.waiting(proposal))
        return try await published(identifier)
    }

    /// A proposal that is loaded still takes approvals of its grant, which can need more members than the rules.
    private func approve(_ received: Received, _ body: JSONBody) async throws -> Answer {
        let (proposal, given) = (try proposal(in: body), try RulesApproval(body))
        let grants = try [body[ProposalCalls.grant].map(SignedText.init)].compactMap(\.self)
        let (identifier, request) = (proposal.identifier, received.requestIdentifier)
        if proposal.state != .loaded {
            try proposal.requireWaiting()
            switch try await proposals.tryToLoad(proposal.document, with: given, requestIdentifier: request) {
            case .lacksOnlyApprovals: try keep(given, in: proposal)
            case .inForce: await proposals.lookAtEnclave(requestIdentifier: request)
            }
        }
        proposals.own.withLock { $0.add(grants: grants, to: identifier) }
        return try await published(identifier)
    }

    private func keep(_ given: RulesApproval, in proposal: RulesProposal) throws(RequestError) {
        let earlier = proposal.approvals.first { $0.given.memberAlias == given.memberAlias }
        let approval = RulesProposal.Approval(given, at: Moment.now.milliseconds)
        let hasRoom = proposals.own.withLock { $0.change(proposal.identifier) { $0.add(verified: approval) } }
        guard hasRoom else { throw .tooManyProposals }
        guard earlier == nil, let after = proposals[proposal.identifier], after.approvals.contains(approval) else {
            return
        }
        // In a chat, the notices of the proposal and of its loading already say this.
        let isExpected = given.memberAlias == after.proposer || after.approvals.count >= after.needed
        guard webhook?.isForChat == false || !isExpected else { return }
        webhook?.send(.approved(after, by: given.memberAlias))
    }

    private func drop(_ received: Received, _ body: JSONBody) async throws -> Answer {
        var proposal = try proposal(in: body)
        if proposal.state != .outdated { try proposal.requireWaiting() }
        let drop = try RulesProposal.Drop(body, at: Moment.now.milliseconds)
        guard proposals.own.withLock({ $0.change(proposal.identifier) { $0.drop = drop } }) else {
            throw RequestError.tooManyProposals
        }
        proposal.drop = drop
        webhook?.send(.dropped(proposal, drop))
        return try await published(proposal.identifier)
    }

    private func proposal(in body: JSONBody) throws(RequestError) -> RulesProposal {
        guard let proposal = proposals[try body[RulesProposal.Keys.keys.identifier]] else { throw .unknownProposal }
        return proposal
    }

    /// It is read again afterwards. So of two members who approve at two gateways at once, one sees both approvals.
    private func published(_ identifier: [UInt8]) async throws -> Answer {
        await proposals.publish(identifier)
        guard let proposal = proposals[identifier] else { throw RequestError.unknownProposal }
        return Answer(body: proposal.json)
    }
}

extension RulesProposal {
    fileprivate func requireWaiting() throws(RequestError) {
        guard state != .waiting else { return }
        throw RequestError(
            .proposalClosed, message: "This proposal is no longer open (state: \(state.rawValue)).",
            hint: "to propose the same rules with a higher version, run renclave rules propose FILE")
    }
}

extension RequestError {
    fileprivate static let unknownProposal = RequestError(
        .unknownProposal, "proposal", "doesn't match any proposal in the inbox", hint: "run renclave inbox --all")
    fileprivate static let tooManyProposals = RequestError(
        .inboxFull, message: "Too many proposals are pending, or they are too large.",
        hint: "drop one with renclave inbox reject ID, or approve using files instead: renclave rules approve FILE")
}
