// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import GatewayAccess
package import Intent
import NIOCore
package import NodeAccess
package import PaymentEngine
package import PaymentLists
package import Timing
package import Wallets

/// How the signer is set up.
package struct SignerOptions: Sendable {
    /// Clients disagree about the result of `eth_signTransaction`.
    package enum ResultForm: String, CaseIterable, Sendable {
        /// The signed transaction in hexadecimal digits.
        case string
        /// `raw` and `tx`, as geth answers.
        case object
    }

    /// The default of a wallet call is the first that has keys for its chain.
    package var wallets: [WalletSource]
    package var credentials: SignerCredentials
    package let clock: any SignerClock
    /// Of the first address of each wallet.
    package var path: DerivationPath?
    /// The addresses of each wallet.
    package var count = 1
    /// JSON-RPC serves the first EVM chain.
    package var chains: [ChainNodes] = []
    package var nodeTimeLimit = Duration.seconds(20)
    package var chainID: Amount?
    package var result = ResultForm.string
    /// How long a call waits for approvals.
    package var wait = Duration.zero
    /// The highest fee of a payment. With it, approvals leave the nonce and the prices open.
    package var maxFee: FeeCap?
    /// The caller's name in the rules, with which a list is checked.
    package var caller: String?
    package var sending = SendingOptions()
    /// A metric reports each address that has less of such an asset.
    package var lowBalances: [TypedAmount] = []
    package var webhook: WebhookTarget?
    /// nil unless the signer watches deposit addresses.
    package var deposits: DepositOptions?

    package init(wallets: [WalletSource], token: String? = nil, clock: any SignerClock) {
        self.wallets = wallets
        self.clock = clock
        credentials = SignerCredentials(urlToken: token)
    }

    /// The first step of a path; nil if the URL has no token.
    package var token: String? { credentials.access.urlToken }
}

/// An IP address or `localhost`, and a port.
package struct ListenAddress: Sendable {
    package static let rule = "must be an IP address and a port, such as 127.0.0.1:8550"

    /// As in a URL.
    let host: String
    let socket: SocketAddress

    /// nil if the text breaks ``rule``.
    package init?(_ text: String) {
        guard let colon = text.lastIndex(of: ":"), let port = UInt16(text[colon...].dropFirst()) else { return nil }
        host = text[..<colon] == "localhost" ? "127.0.0.1" : String(text[..<colon])
        guard let server = GatewayAddress("http://\(host)"),
            let socket = try? SocketAddress(ipAddress: server.host, port: Int(port))
        else { return nil }
        self.socket = socket
    }

    package var isLoopback: Bool { GatewayAddress("http://\(host)")?.isLoopback ?? false }
}
