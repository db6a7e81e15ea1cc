// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// Where the service of one caller has its files. `packaging/systemd/renclave-signer@.service` names them too.
package struct SignerFiles: Sendable {
    /// The service's working directory.
    package static let folder = "/etc/renclave-signer"
    /// Only root can enter it.
    static let privateFolder = "\(folder)/private"

    package let caller: String

    package init(caller: String) {
        self.caller = caller
    }

    /// The unit's name.
    package var unit: String { "renclave-signer@\(caller)" }
    /// Shows the unit's log.
    package var logsCommand: String { "sudo journalctl -e -u \(unit)" }
    /// The unit's `EnvironmentFile`.
    package var settings: String { own("conf") }
    /// The token in the signer's URL.
    package var token: String { own("token") }

    static let webhookSecretName = "webhook.secret"
    static let gatewayTokenName = "gateway.token"

    var webhookSecret: String { secret(Self.webhookSecretName) }
    var key: String { own("pem") }
    var quorum: String { own("quorum") }
    var certificate: String { own("crt") }
    var handMadeSettings: String { own("conf.by-hand") }
    var secrets: String { "\(Self.privateFolder)/\(caller)" }
    var state: String { "/var/lib/renclave-signer/\(caller)" }

    func secret(_ name: String) -> String { "\(secrets)/\(name)" }

    /// A secret as the service sees it.
    static func mounted(_ name: String) -> String { "/run/renclave-secrets/\(name)" }

    /// The unit's own copy of a secret, whose mode excludes other users.
    func copied(_ name: String) -> String { "/run/renclave-signer/\(caller)/\(name)" }

    /// A path in the settings, as root sees it.
    package func path(of written: String) -> String {
        let mount = Self.mounted("")
        if written.hasPrefix(mount) { return secret(String(written.dropFirst(mount.count))) }
        return written.hasPrefix("/") ? written : "\(Self.folder)/\(written)"
    }

    private func own(_ ending: String) -> String { "\(Self.folder)/\(caller).\(ending)" }
}
