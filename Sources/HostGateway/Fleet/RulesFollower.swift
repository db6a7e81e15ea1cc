// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import AsyncHTTPClient
import Contract
import Logging
import NIOCore
import Protocol
import ServiceLifecycle

/// Brings newer rules from peers to this enclave, which checks their approvals itself. So rules that are loaded into
/// one instance reach the whole fleet.
struct RulesFollower: ServiceLifecycle.Service {
    private static let interval = Duration.seconds(2)
    private static let identifier = "rules"

    let directory: PeerDirectory
    let enclave: any JoiningEnclave
    let patience: PeerClient.Patience
    let eventLoopGroup: any EventLoopGroup
    let logger: Logger

    func run() async {
        await cancelWhenGracefulShutdown {
            while (try? await Task.sleep(for: Self.interval)) != nil { try? await follow() }
        }
    }

    private func follow() async throws {
        let info = try await enclave.ask(.info, NoFields(), requestIdentifier: Self.identifier)
        guard info.phase == .applicationReady, let own = info.rules, let lowest = own.lowestVersion else { return }
        let wanted = max(lowest, (own.version ?? 0) + 1)
        var endpoints = directory.numbered
        for peers in directory.named { endpoints += await directory.endpoints(of: peers) }
        try await HTTPClient.withHTTPClient(
            eventLoopGroup: eventLoopGroup, configuration: PeerClient.configuration(patience)
        ) { [endpoints] http in
            await withDiscardingTaskGroup { group in
                for endpoint in endpoints {
                    let peer = PeerClient(
                        endpoint: endpoint, requestIdentifier: Self.identifier, patience: patience, http: http)
                    // The joining service and the peer's own metrics report a peer that does not answer.
                    group.addTask { try? await take(from: peer, atLeast: wanted) }
                }
            }
        }
    }

    private func take(from peer: PeerClient, atLeast wanted: UInt64) async throws {
        let information = try JSONBody(answer: await peer.get(EnclaveInformation.call), EnclaveInformation.call)
        guard let version = try information[EnclaveInformation.keys.rules]?[RulesCalls.Status.keys.version],
            version >= wanted
        else { return }
        let text = RulesText(json: Array(buffer: try await peer.get(RulesCalls.held)))
        let result = try? await enclave.ask(.loadRules, text, requestIdentifier: Self.identifier)
        let isTaken = result != nil && result?.refusal == nil
        logger.log(
            level: isTaken ? .notice : .warning,
            isTaken ? "took newer rules from a peer" : "the enclave refused the rules of a peer",
            metadata: ["peer": "\(peer.endpoint)", "version": "\(version)"])
    }
}
