// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import GatewayAccess
import Members
import QuotedText
import Rules
package import Session

extension GatewayStatus {
    /// A warning for each `seed` token whose name is no caller's, because no change of the rules would revoke it.
    ///
    /// It's only advice, and empty if the gateway doesn't list its tokens, which only members and operators may see.
    package func unconnectedTokenWarnings(in session: any ToolSession) async -> [String] {
        guard enclave?.rulesValidUntil != nil,
            let names = try? await Uploads(at: address, in: session).names(invitedAs: .seed), !names.isEmpty,
            let callers = await ApprovedRules.held(at: address, in: session)?.rules.callers.map(\.name)
        else { return [] }
        return names.filter { !callers.contains($0) }.map { name in
            """
            Warning: The token \(name.quoted) at \(address.text) can read all payments, but the rules have no caller \
            with its name. Unless a new caller or a reconciliation needs it, revoke it, as \
            docs/operating/authentication.md describes.
            """
        }
    }
}
