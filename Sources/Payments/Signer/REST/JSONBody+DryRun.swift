// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import TextFormats

extension JSONBody {
    static let dryRunFields = [WalletCalls.request.dryRun, WalletCalls.request.opensRequest]

    /// Whether this body of `POST /sign` can never be signed.
    package var asksForDryRun: Bool {
        get throws { try Self.dryRunFields.contains { try self[$0] == true } }
    }
}
