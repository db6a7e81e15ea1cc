// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import CommandKit
import Contract
import GatewayAccess
import Operations
import Protocol
import Session

extension WalletClientOptions {
    /// Why no signer can start now, if that ends without a change of its settings. It's only the gateway's word.
    func outage(in session: CommandSession) async -> String? {
        guard let address = try? gateway.address(in: session) else { return nil }
        do {
            return try await GatewayClient.withClient(of: address, in: session) { client -> String? in
                let standing = try await EnclaveStanding.ask(client)
                guard standing.key != nil, standing.phase == .applicationReady else { return "The enclave is locked." }
                guard standing.rulesVersion != nil || standing.signsEverything else {
                    return "The enclave has no rules."
                }
                let hasExpiredRules = try await GatewayStatus.ask(client).enclave?.hasExpiredRules == true
                return hasExpiredRules ? "The enclave's rules have expired." : nil
            }
        } catch {
            return (error as? CommandFailure)?.sentence ?? "The gateway doesn't respond."
        }
    }
}
