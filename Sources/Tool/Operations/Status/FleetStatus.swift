// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
package import GatewayAccess
import Members
package import Quorum
package import Session
import TextFormats

/// The status of several gateways and their enclaves, requested at the same time.
package struct FleetStatus: Sendable {
    /// One of the gateways.
    package struct Member: Sendable {
        package let address: GatewayAddress
        /// The status, or why there is none.
        package let answer: Result<GatewayStatus, CommandFailure>
        /// Whether its enclave holds the right key; nil if it holds none or does not answer.
        package var hasSameKey: Bool?

        package var status: GatewayStatus? { try? answer.get() }

        package var failure: CommandFailure? {
            guard case .failure(let failure) = answer else { return nil }
            return failure
        }
    }

    /// In the order of the command line.
    package let members: [Member]
    package let expectation: FleetKey.Expectation

    /// Asks all gateways.
    ///
    /// - Parameter history: the user's own manifests. Each enclave with their key must fit the last one.
    package static func ask(
        _ addresses: [GatewayAddress],
        expecting expectation: FleetKey.Expectation,
        under history: [CheckedManifest] = [],
        in session: any ToolSession
    ) async throws -> FleetStatus {
        let answers = try await withThrowingTaskGroup(of: (Int, Result<GatewayStatus, CommandFailure>).self) { group in
            for (index, address) in addresses.enumerated() {
                group.addTask { (index, try await answer(of: address, history, in: session)) }
            }
            return try await group.reduce(into: [:]) { answers, answer in answers[answer.0] = answer.1 }
        }
        // Two holders of a grant needn't be each other's peers.
        func withOtherRuns(_ given: GatewayStatus) -> GatewayStatus {
            var (status, seen) = (given, Set(given.runs.map(\.status.run)))
            let alike = answers.values.compactMap { try? $0.get() }.filter { $0.enclave?.key == given.enclave?.key }
            status.otherRuns = alike.flatMap(\.runs).filter { seen.insert($0.status.run).inserted }
            return status
        }
        var members = addresses.indices.compactMap { index in
            answers[index].map { Member(address: addresses[index], answer: $0.map(withOtherRuns)) }
        }
        let areSame = expectation.isMet(by: members.map { $0.status?.enclave?.key })
        for index in members.indices { members[index].hasSameKey = areSame[index] }
        return FleetStatus(members: members, expectation: expectation)
    }

    private static func answer(
        of address: GatewayAddress,
        _ history: [CheckedManifest],
        in session: any ToolSession
    ) async throws -> Result<GatewayStatus, CommandFailure> {
        do {
            return .success(
                try await GatewayClient.withClient(of: address, in: session) { client in
                    var status = try await GatewayStatus.ask(client, under: history.last)
                    await status.comparePlace(with: history, client, in: session)
                    status.grantKeeper = await client.grantKeeper(beside: status.runs, under: history, in: session)
                    return status
                })
        } catch let failure as CommandFailure {
            return .failure(failure)
        }
    }

    /// Whether every gateway is ready, no enclave holds a different key, and all enclaves hold the expected key, if
    /// any.
    package var isSound: Bool {
        members.allSatisfy { member in
            let isKeyRight = member.hasSameKey ?? (expectation == .any)
            guard let status = member.status else { return false }
            return isKeyRight && status.isReady && status.difference == nil
        }
    }
}

// MARK: - For scripts

extension FleetStatus.Member {
    /// One JSON object; the gateway's answers in it are unchanged.
    ///
    /// - Parameter isFleet: whether the object includes `same_key` and `error`.
    package func json(isFleet: Bool) -> String {
        let json = status?.json ?? GatewayStatus.unknownJSON(of: address)
        guard isFleet || status?.difference != nil else { return json }
        let same = hasSameKey.map { "\($0)" } ?? "null"
        let error = ((failure ?? status?.difference).map { .string($0.sentence) } ?? JSONValue.null).line
        return #"\#(json.dropLast()),"same_key":\#(same),"error":\#(error)}"#
    }
}
