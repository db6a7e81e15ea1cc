// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import ChainNaming
import CommandKit
import GatewayAccess
import Intent
import Members
import Networks
import Operations
import Quorum
import QuotedText
import RuleAnalysis
import Rules
import Session
import Signer
import TextFormats

/// The caller whose profile becomes a service. Use it only with the permissions of the profile's owner.
struct ServiceCaller {
    let key: CallerKey
    let profile: Profile
    let link: ServiceLink
    /// With the owner's folders, and without root's other variables.
    let session: CommandSession

    init(of user: SystemUser, profile chosen: String?, in root: CommandSession) throws {
        var variables = ["HOME": user.home]
        for name in ["XDG_DATA_HOME", "XDG_STATE_HOME"] { variables[name] = root.environment(name) }
        variables[Profiles.variable] = chosen ?? root.environment(Profiles.variable)
        let session = root.with { [variables] in variables[$0] }
        let profiles = Profiles(in: session)
        guard variables[Profiles.variable] != nil || profiles.names.count <= 1 else {
            throw CommandFailure.misuse(
                "\(user.name) has several profiles: \(profiles.names.joined(separator: ", ")).",
                hint: "Choose one with --profile NAME.")
        }
        guard let profile = try profiles.current(), let path = profiles.callerKey else {
            throw CommandFailure.failed(
                "The user \(user.name.quoted) hasn't joined as a caller.",
                hint: "Run renclave join with the caller's invitation, without sudo. If another user has, add --user.")
        }
        key = try CommandFailure.explaining { try CallerKey(file: path, in: session) }
        self.profile = profile
        link = try ServiceLink(ofProfile: profile.name, in: session)
        self.session = session
    }

    /// The profile's quorum file, or the service's own if that is further.
    func quorumFile(orKept kept: QuorumFile?) throws(CommandFailure) -> QuorumFile {
        guard let bytes = try profile.quorumFile(in: session) else {
            throw .failed(
                "The caller has no quorum file yet.", hint: "Run: renclave join \(profile.name.shellWord)")
        }
        let own = try QuorumFile(bytes, in: session)
        guard let kept else { return own }
        guard kept.genesis.manifest.quorumKey.fingerprint == own.genesis.manifest.quorumKey.fingerprint else {
            throw .failed(
                "This machine has a service for \(key.name) of another quorum. Nothing was changed.",
                hint: "Stop it, and move its files and its journal away. See docs/operating/signer.md.")
        }
        return kept.hasConfirmed(own.head.checked.hash) ? kept : own
    }

    /// The service stays with its gateway while the profile has that.
    func gateway(of settings: SignerSettings?) -> Invitation {
        let address = settings?[GatewayAddress.variable].flatMap { GatewayAddress($0) }
        return address.flatMap(profile.invitation(for:)) ?? profile.gateways[0]
    }

    // MARK: The enclave

    /// The way to an enclave that the service would take.
    struct Access {
        fileprivate let options: WalletClientOptions
        fileprivate let session: CommandSession
    }

    func access(to gateway: Invitation, with settings: SignerSettings?, of files: SignerFiles) throws -> Access {
        var variables = [GatewayAddress.variable: gateway.address.text]
        for name in ["RENCLAVE_POLICY", "RENCLAVE_SERVER_POLICY"] {
            variables[name] = settings?[name].map(files.path(of:))
        }
        let words = ["--root", "--policy"].flatMap { option in
            (settings?.values(of: option) ?? []).flatMap { [option, files.path(of: $0)] }
        }
        return Access(
            options: try WalletClientOptions.parse(words),
            session: session.with { [variables, own = session.environment] in variables[$0] ?? own($0) })
    }

    /// The active rules, if a signer can start under them. Otherwise a restart would end one that is running.
    func rules(through access: Access) async throws -> SigningRules {
        let address = try access.options.gateway.address(in: access.session)
        let standing = try await GatewayClient.withClient(of: address, in: access.session) {
            try await EnclaveStanding.ask($0)
        }
        let hint = "To see who must act, run: renclave status"
        guard standing.key != nil, standing.rulesVersion != nil else {
            let cause = standing.key == nil ? "is locked" : "has no rules"
            throw CommandFailure.failed(
                "The enclave \(cause), so a signer can't start. Nothing was changed.", hint: hint)
        }
        let (rules, point) = (try await access.options.rulesInForce(in: access.session), try key.point())
        guard rules.callers.contains(where: { $0.name == key.name && $0.point == point }) else {
            throw CommandFailure.failed(
                "The rules don't have this key for the caller \(key.name). Nothing was changed.", hint: hint)
        }
        return rules
    }

    /// The named wallets that a rule lets this caller use.
    func wallets(in rules: SigningRules) -> [String] {
        let own = rules.rules.filter { $0.callers.names.contains(key.name) }
        return rules.names.wallets.filter { wallet in own.contains { $0.covers(wallet) } }.map(\.name)
    }

    /// The signer checks the rest when it starts, but this mistake isn't worth a restart.
    ///
    /// - Parameter chains: nil stands for a node that doesn't name its chain, which only the signer can judge.
    func requireDepositRule(on chains: [ChainName?], in rules: SigningRules) throws(CommandFailure) {
        let mayWatch = chains.contains { chain in
            guard let chain else { return true }
            return rules.hasDepositRule(for: key.name, on: chain)
        }
        guard !mayWatch else { return }
        throw .failed(
            "No deposit rule lets \(key.name) sweep a token on the service's chains. Nothing was changed.",
            hint: "Members can add one with renclave rules add deposits. See docs/guides/deposits.md.")
    }

    /// The proven addresses of each named wallet. The proofs also bring the profile's quorum file up to date.
    func addresses(
        of names: [String], on networks: [Network], in rules: SigningRules, through access: Access
    ) async throws -> [String: [String]] {
        try await access.options.withClient(in: access.session) { client in
            var addresses: [String: [String]] = [:]
            for name in names {
                guard let wallet = rules.wallet(named: name) else {
                    let known = wallets(in: rules).joined(separator: ", ")
                    throw CommandFailure.failed(
                        "One of the wallets is no file, and isn't in the rules. Nothing was changed.",
                        hint: "Pass --wallet for each wallet to serve. The rules let this caller use: \(known)")
                }
                for network in rules.networks(of: wallet) where networks.contains(network) {
                    let address = try await client.firstAddress(of: wallet, on: network)
                    addresses[name, default: []].append(address)
                }
            }
            return addresses
        }
    }
}

extension CommandSession {
    /// The same session with other variables.
    func with(_ environment: @escaping @Sendable (String) -> String?) -> CommandSession {
        CommandSession(
            environment: environment, input: input, output: output, timeLimit: timeLimit, clock: clock, tap: tap,
            pins: pins)
    }
}
