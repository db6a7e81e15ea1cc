// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Session

/// How this machine runs its server, and the administrator's commands that depend on it.
package enum ServerInstallation: Equatable, Sendable {
    case systemd
    /// The tool runs in a container that `docker/server/renclave` has started. The text is the shell's command for
    /// compose in that project.
    case compose(String)

    package init(in session: any ToolSession) {
        self = session.environment("RENCLAVE_SERVER_COMPOSE").map { .compose($0) } ?? .systemd
    }

    package var isContainer: Bool { self != .systemd }

    /// A copy of `NAME.machine` that the gateway cannot change.
    var machineFile: String { isContainer ? "/run/renclave/machine" : ServerFiles.machine }

    /// Restarts the enclave. Its gateway stops first, and so hands the grant to a peer.
    var restartCommand: String {
        switch self {
        case .systemd: "sudo systemctl restart renclave-enclave"
        case .compose(let compose): "sudo \(compose) stop && sudo \(compose) start"
        }
    }

    /// Runs the release whose packages are in the current directory, or whose image is on this machine.
    var upgradeCommand: String {
        switch self {
        case .systemd: "sudo apt install --yes ./renclave-server_*.deb ./renclave_*.deb && \(restartCommand)"
        case .compose(let compose): "sudo \(compose) stop && sudo \(compose) up -d"
        }
    }

    var logsCommand: String {
        switch self {
        case .systemd: "sudo journalctl -e -u renclave-enclave -u renclave-host -u renclave-identity"
        case .compose(let compose): "sudo \(compose) logs --tail 20"
        }
    }
}
