// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Attestation
import Contract
package import GatewayAccess
package import Members
import Quorum
import QuotedText
package import Session
import TextFormats

/// Finds out whether an installation is fit for money. It calls one gateway, and writes nothing.
package struct Examination {
    static let day: Int64 = 86_400_000

    let client: GatewayClient
    let quorum: QuorumFile?
    let session: any ToolSession
    private let status: Result<GatewayStatus, CommandFailure>

    /// nil if the gateway or its enclave does not respond.
    var enclave: EnclaveReport? { (try? status.get())?.enclave }
    var manifest: CheckedManifest? { quorum?.present.manifest.checked }

    /// Asks the gateway for its status.
    package init(of client: GatewayClient, under quorum: QuorumFile?, in session: any ToolSession) async throws {
        self.client = client
        self.quorum = quorum
        self.session = session
        do {
            status = .success(try await GatewayStatus.ask(client, under: quorum?.presentManifest(in: session).checked))
        } catch let failure as CommandFailure {
            status = .failure(failure)
        }
    }

    /// One finding for each point, always in the same order.
    ///
    /// - Parameters:
    ///   - isLocal: whether the user says that the enclave runs on this machine.
    ///   - namedCopy: up to when the signer that the user has named has the audit log, in milliseconds since 1970.
    package func findings(
        accepting accepted: some AttestationChoices, isLocal: Bool, namedCopy: Result<Int64, CommandFailure>?
    ) async -> [(point: String, finding: Finding)] {
        let responds = (try? status.get()) != nil
        let setup = responds ? await GatewaySetup.ask(client, in: session) : nil
        let unknown = responds ? GatewaySetup.unknown : .noResponse
        let server = LocalMachine(running: enclave, at: client.address, isLocal: isLocal, in: session)
        let level = await level(accepting: accepted).mentioning(hostingRisks)
        let tokens = responds ? await tokens(setup) : .noResponse
        let (rules, limits) = await rulesAndLimits()
        let grant = await grant()
        let copies = adding(namedCopy, to: await self.copies(setup, otherwise: unknown, isOnServer: server != nil))
        return [
            ("ready", readiness(server)), ("level", level),
            ("tpm", onServer(server?.tpm(unlocksItself: enclave?.machine?.autoUnlock == true))),
            ("swap", onServer(server?.swap)), ("clock", setup.map { clock($0, isHere: server != nil) } ?? unknown),
            ("tls", tls(setup) ?? unknown), ("tokens", tokens), ("audit", setup?.audit.reported() ?? unknown),
            ("disk", setup?.disk.reported() ?? unknown), ("state", onServer(state)),
            ("webhook", setup?.webhook.reported() ?? unknown), ("rules", rules), ("limits", limits), ("grant", grant),
            ("drill", drill), ("copies", copies), ("members", formerMembers),
        ]
    }

    // MARK: The enclave

    private func readiness(_ server: LocalMachine?) -> Finding {
        if enclave == nil, let problem = server?.identityProblem { return problem }
        let report: GatewayStatus
        do {
            report = try status.get()
        } catch {
            return .failure(of: error, cure: "Check the gateway's address and your token.")
        }
        guard let enclave = report.enclave else {
            return .failure(
                "The gateway can't reach its enclave.",
                cure: "Check the enclave's log. If you installed the packages, run: journalctl -u renclave-enclave"
            ).reported()
        }
        guard enclave.key != nil else {
            return .failure(
                "The enclave is locked: it has no quorum key.",
                cure: """
                    Have the members run renclave unlock. If there is no key yet, create one with renclave ceremony \
                    start.
                    """
            ).reported()
        }
        if let difference = report.memberDifference {
            return .failure(of: difference, cure: "Compare your quorum file with the other members' copies.")
        }
        guard !enclave.hasExpiredRules else {
            return .failure("Nothing can be signed, because the rules have expired.", cure: Self.renewal).reported()
        }
        guard report.isReady else {
            let causes = report.readiness.shortcomings.joined(separator: "; ")
            return .failure("The gateway is not ready: \(causes).", cure: "For the next step, run: renclave status")
                .reported()
        }
        return .ok("\(client.address.text) is ready, and its enclave has a key.").reported()
    }

    private func level(accepting accepted: some AttestationChoices) async -> Finding {
        let trial = Finding.failure(
            "This is a trial, so the key is not protected.",
            cure: "Create a new key on a server (sudo renclave server init NAME), or on AWS Nitro.")
        if manifest?.level == .trial { return trial }
        guard let enclave else { return .noResponse }
        guard enclave.mode == "production", enclave.attestation != "emulated" else { return trial.reported() }
        guard let quorum, let manifest else {
            return .unchecked("The level \(enclave.attestation.quoted) hasn't been verified.", cure: Finding.quorumCure)
                .reported()
        }
        guard let key = enclave.key else { return .noResponse }
        guard key.fingerprint == Hex.encode(manifest.quorumKey.fingerprint) else {
            return .failure(
                "The enclave's quorum key doesn't match your quorum file.", cure: "Check --url and --quorum.")
        }
        let trust: EnclaveTrust
        do {
            let vouching = try ReleaseTrust(of: manifest, accepted, in: session).vouching
            trust = EnclaveTrust(vouching, manifest: manifest, confirmed: quorum.confirmed.map(\.checked))
        } catch {
            return .unchecked(after: error)
        }
        do {
            _ = try await trust.liveKey(from: client)
        } catch {
            guard error.cause != .gatewayRefusal(.wrongRole) else { return .unchecked(after: error) }
            let cure = "Get the latest quorum file, and run the build that it specifies."
            return .failure(error.sentence, cure: error.hint ?? cure)
        }
        return .ok("Verified: \(manifest.level.words).")
    }

    /// Everyday commands stop showing these once a member has accepted them.
    private var hostingRisks: [String] {
        let warnings = (manifest?.level ?? enclave?.place.level)?.warnings ?? []
        guard let former = quorum?.formerMachines, !former.isEmpty else { return warnings }
        return warnings + ["The key was previously on \(former.names), where root could have copied it."]
    }

    /// For a point that only the server level has.
    private func onServer(_ finding: Finding?) -> Finding {
        let isServer = manifest?.level.isServer ?? enclave.map { $0.attestation == "server" }
        if isServer == false {
            return .notApplicable("This check only applies to the server level.").reported(manifest == nil)
        }
        return finding
            ?? .unchecked(
                "This can only be checked on the enclave's machine.",
                cure: "Run sudo renclave doctor on that machine. For a container, run it on the host with --local.")
    }

    private var state: Finding {
        guard let machine = enclave?.machine else { return .noResponse }
        return Self.state(of: machine).reported()
    }

    private static func state(of machine: MachineStatus) -> Finding {
        guard machine.isWritable else {
            return .failure(
                machine.problem ?? "The enclave can't write its state, so nothing can be signed.",
                cure: "Free up space on the disk that holds STATE_DIRECTORY, or repair it.")
        }
        if let problem = machine.problem { return .failure(problem, cure: "Follow docs/operating/server-recovery.md.") }
        guard machine.stored != nil else {
            return .warning("The enclave hasn't stored any state yet.", cure: "Have the members run: renclave unlock")
        }
        guard !machine.awaitsFloor else {
            return .failure(
                "The enclave won't sign until it has checked for freezes that were issued while it was offline.",
                cure: "Start a peer, or have a member run: renclave unlock")
        }
        return .ok(
            """
            The state is stored. After a restart, \
            \(machine.autoUnlock ? "the enclave unlocks itself" : "members must unlock the enclave").
            """)
    }

    // MARK: The members

    private static let drillDays = 90

    private var formerMembers: Finding {
        guard let quorum else { return .unchecked("The quorum file lists them.", cure: Finding.quorumCure) }
        guard let former = quorum.formerMembers(under: quorum.head.checked) else {
            return .ok("Former members can't rebuild the key by themselves.")
        }
        return .failure(former.sentence, cure: FormerMembers.wayOut)
    }

    private var drill: Finding {
        guard let quorum, let members = manifest?.shareSet else {
            return .unchecked("Drills are recorded in the quorum file.", cure: Finding.quorumCure)
        }
        let now = session.clock().milliseconds
        // An answer from a clock that is far ahead would count for too long.
        let recent = (now - Int64(Self.drillDays) * Self.day)...(now + Self.day)
        let silent = zip(members.set.members, quorum.lastDrills).filter { _, answer in
            !(answer.map { recent.contains($0.moment.milliseconds) } ?? false)
        }.map(\.0.alias.quoted)
        let count = members.keys.count - silent.count
        let text =
            "According to your quorum file, \(count) of \(members.keys.count) members have opened their share "
            + "in the last \(Self.drillDays) days (\(members.threshold) required)."
        guard !silent.isEmpty else { return .ok(text) }
        let cure = "Ask \(silent.joined(separator: ", ")) to run: renclave drill"
        return count < members.threshold ? .failure(text, cure: cure) : .warning(text, cure: cure)
    }
}
