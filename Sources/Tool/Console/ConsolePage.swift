// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import CConsolePage
package import GatewayAccess
import Primitives
import TextFormats

/// The console as one file (`docs/guides/console.md`).
package struct ConsolePage: Sendable {
    private static let sandboxNotice =
        #"<p id="sandbox" class="notice wait">Sandbox: simulated chain, no real money.</p>"#

    /// HTML in UTF-8.
    package let bytes: [UInt8]

    /// The page that calls the server it came from.
    static func local(isSandbox: Bool) -> ConsolePage { ConsolePage(url: "", source: "'self'", isSandbox: isSandbox) }

    /// The page for hosting, which calls a gateway. nil if a Content-Security-Policy cannot name that host: it has no
    /// form for an IPv6 address or an underscore.
    package init?(calling gateway: GatewayAddress) {
        guard !gateway.host.contains(":"), !gateway.host.contains("_") else { return nil }
        // The path stays out of the policy, because it may contain a semicolon.
        self.init(url: gateway.text, source: String(gateway.text.dropLast(gateway.path.count)))
    }

    /// - Parameter source: all that the page may connect to.
    private init(url: String, source: String, isSandbox: Bool = false) {
        // Each of these is a constant that ends with a zero byte.
        let html = unsafe String(cString: renclave_console_html())
        let style = unsafe String(cString: renclave_console_style())
        let code = unsafe String(cString: renclave_console_script())
        let script = code.replacing("{{words}}", with: SpokenWords.vocabulary)
        let policy = [
            "default-src 'none'", "script-src \(Self.hash(script))", "style-src \(Self.hash(style))",
            "connect-src \(source)", "img-src data:", "base-uri 'none'", "form-action 'none'",
            "require-trusted-types-for 'script'", "trusted-types 'none'",
        ]
        let page = html.replacing("{{policy}}", with: policy.joined(separator: "; "))
            .replacing("{{gateway}}", with: url.replacing("&", with: "&amp;"))
            .replacing("{{nitro-root}}", with: KnownRoot.nitro.rawValue)
            .replacing("{{sandbox}}", with: isSandbox ? Self.sandboxNotice : "")
            .replacing("{{style}}", with: style)
            .replacing("{{script}}", with: script)
        bytes = Array(page.utf8)
    }

    private static func hash(_ text: String) -> String { "'sha256-\(Base64.encode(SHA256.digest(Array(text.utf8))))'" }
}
