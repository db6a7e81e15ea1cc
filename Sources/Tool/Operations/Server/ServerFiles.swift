// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import FoundationEssentials
import GatewayAccess
import Glibc
import Session

/// Where a server has its files. The units in `packaging/systemd` name some of them too.
package enum ServerFiles {
    /// The settings that the commands of `renclave server` write, for both units.
    package static let settings = "/etc/renclave/server.conf"
    /// The identity, encrypted by systemd-creds.
    package static let identity = "/etc/renclave/identity.cred"
    /// A copy of `NAME.machine`.
    package static let machine = "/etc/renclave/machine"
    /// The enclave's `STATE_DIRECTORY`.
    package static let stateDirectory = "/var/lib/renclave-enclave"
    /// Not the log of the trial, whose freeze and inbox belong to another key.
    package static let auditLog = "/var/log/renclave/audit.jsonl"
    /// The secret that signs events.
    package static let webhookSecret = "\(gatewayDirectory)/webhook.secret"

    static let administratorSettings = "/etc/renclave/renclave.conf"
    static let users = "/etc/renclave/uids.conf"
    static let operatorToken = GatewayCredentials.installedFile
    static let peerCard = "/etc/renclave/peer"
    /// The paths of the operator's own certificate and key, one on each line.
    static let certificateSource = "/etc/renclave/certificate-source"
    static let dropIn = "/etc/systemd/system/renclave-enclave.service.d/server.conf"

    /// The gateway cannot read `/etc/renclave`.
    static let gatewayDirectory = "/var/lib/renclave"
    static let tokens = "\(gatewayDirectory)/tokens"
    static let certificate = "\(gatewayDirectory)/tls.crt"
    static let certificateKey = "\(gatewayDirectory)/tls.key"
    static let browserCertificate = "\(gatewayDirectory)/browser.pem"
    static let peerToken = "\(gatewayDirectory)/peer.token"
    static let peerCertificates = "\(gatewayDirectory)/peers.crt"

    /// What ``dropIn`` links to, so that an upgrade can change it.
    static var shippedDropIn: String {
        let tool = (try? FileManager.default.destinationOfSymbolicLink(atPath: "/proc/self/exe")) ?? ""
        return tool.split(separator: "/").dropLast(2).map { "/\($0)" }.joined() + "/lib/renclave/enclave-server.conf"
    }

    /// Waits until no other command changes the installation. The lock ends with the process.
    static func lock(in session: any ToolSession) throws(CommandFailure) {
        guard geteuid() == 0 else {
            throw .failed("Only root can change this machine's services.", hint: "Run the command with sudo.")
        }
        let hasUnits = MemberFiles.exists(users) && MemberFiles.exists(shippedDropIn)
        guard hasUnits || ServerInstallation(in: session).isContainer else {
            throw .failed(
                "The renclave services aren't installed alongside this tool.",
                hint: "Install the renclave-server package from the same release, or run: sudo make install")
        }
        _ = try FileLock(directoryOf: settings)
    }

    static func text(of path: String, in session: any ToolSession) throws(CommandFailure) -> String {
        try MemberFiles.readText(path, "file", in: session)
    }

    /// Creates a directory that the services can enter, whatever the umask is.
    static func makeDirectory(_ path: String) throws(CommandFailure) {
        // The path is copied for the call.
        if try MemberFiles.makeDirectory(path), unsafe chmod(path, 0o755) != 0 {
            throw .system("The directory \(path) cannot be created", errno)
        }
    }

    /// Makes `renclave-enclave.service` run the enclave of a server.
    static func linkDropIn() throws(CommandFailure) {
        try makeDirectory(StagedFile.directory(of: dropIn))
        // The paths are copied for the calls.
        unsafe unlink(dropIn)
        guard unsafe symlink(shippedDropIn, dropIn) == 0 else { throw .system("\(dropIn) cannot be written", errno) }
    }
}
