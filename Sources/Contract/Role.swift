// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// What the holder of a token may call.
package enum Role: String, CaseIterable, Sendable {
    case monitor, seed, member, peer, `operator`
}

extension Call {
    /// The table of calls and roles: who may make this call besides operators. nil if it needs no token.
    private var otherRoles: [Role]? {
        switch (method, path) {
        case (_, "/health"), (_, "/livez"), (_, "/readyz"): nil
        case (_, "/info"), (_, "/enclave/info"), (_, "/openapi.json"), (_, "/enclave/manifest"):
            [.monitor, .seed, .member, .peer]
        case (_, "/metrics"), (_, "/network/status"), (.get, "/network/test"): [.monitor]
        case (_, "/generate-seed"), (_, "/validate-seed"), (_, "/wallets"), (_, "/wallets/export"),
            (_, "/derive-address"),
            (_, "/derive-account"), (_, "/sign"):
            [.seed]
        case (_, "/enclave/generate-attestation"): [.seed, .member, .peer]
        case (.post, "/enclave/members"): [.member, .peer]
        case (.get, "/enclave/members"): [.monitor, .seed, .member, .peer]
        case (.get, "/rules"): [.monitor, .member, .peer]
        case (_, "/audit/head"): [.monitor, .member]
        case (.post, "/rules"), (_, "/enclave/genesis"), (_, "/enclave/boot-standard"), (_, "/enclave/inject-shares"),
            (_, "/enclave/change-members"), (_, "/rules/offers"):
            [.member]
        case (_, "/enclave/share-manifest"), (_, "/enclave/export-challenge"), (_, "/enclave/export-key"),
            (_, "/enclave/inject-key"):
            [.peer]
        default: []
        }
    }

    /// Who may make this call; nil if it needs no token.
    package var roles: [Role]? { otherRoles.map { $0 + [.operator] } }

    /// Whether the enclave can demand a caller's signature, which then replaces the token.
    package var takesCaller: Bool { ownReasons.contains(.badCaller) }

    /// Whether the answer always waits for an entry in the account.
    package var needsEntry: Bool {
        method == .post
            && [
                "/sign", "/wallets/export", "/rules", "/enclave/genesis-boot", "/enclave/boot-standard",
                "/enclave/inject-shares",
                "/enclave/change-members", "/enclave/share-manifest", "/enclave/export-key", "/enclave/inject-key",
            ].contains(path)
    }
}
