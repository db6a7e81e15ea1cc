// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import HostGateway
import Protocol
import Settings

/// The command line of the gateway, with one flag for each setting.
struct HostFlags: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "renclave-host",
        abstract: "Serve the REST API and forward requests to the enclave.",
        discussion: """
            Flags override environment variables, which override the file specified by CONFIG_FILE.
            Exit codes: 2 invalid setting, 69 port or address not available, 70 internal failure, 71 protection \
            missing, 77 not permitted.
            """,
        version: Version.product
    )

    @Option(help: ArgumentHelp(GatewaySettings.port.help, valueName: "ports"))
    var hostPort: String?

    @Option(help: ArgumentHelp(GatewaySettings.address.help, valueName: "address"))
    var hostAddress: String?

    @Option(help: ArgumentHelp(GatewaySettings.allowedNames.help, valueName: "names"))
    var hostAllowedNames: String?

    @Option(help: ArgumentHelp(EnclaveAddress.ofGateway.help, valueName: "address"))
    var enclaveSocket: String?

    @Option(help: ArgumentHelp(GatewaySettings.enclaveUser.help, valueName: "uid"))
    var enclaveUid: String?

    @Option(help: ArgumentHelp(GatewaySettings.readyState.help, valueName: "states"))
    var readyState: String?

    @Option(help: ArgumentHelp(GatewaySettings.expectedKey.help, valueName: "fingerprint"))
    var expectedQuorumKey: String?

    @Option(help: ArgumentHelp(GatewaySettings.peers.help, valueName: "urls"))
    var peers: String?

    @Option(help: ArgumentHelp(SharedSettings.maximumBodyBytes.help, valueName: "bytes"))
    var maxBodyBytes: String?

    @Option(help: ArgumentHelp(GatewaySettings.requestTimeout.help, valueName: "ms"))
    var requestTimeoutMs: String?

    @Option(help: ArgumentHelp(GatewaySettings.enclaveTimeout.help, valueName: "ms"))
    var enclaveTimeoutMs: String?

    @Option(help: ArgumentHelp(GatewaySettings.connectionLimit.help, valueName: "count"))
    var maxConnections: String?

    @Option(help: ArgumentHelp(GatewaySettings.inFlightLimit.help, valueName: "count"))
    var maxInFlight: String?

    @Option(help: ArgumentHelp(GatewaySettings.queueLimit.help, valueName: "count"))
    var queueLength: String?

    @Option(help: ArgumentHelp(GatewaySettings.drainTime.help, valueName: "milliseconds"))
    var drainMs: String?

    @Option(help: ArgumentHelp(LockSettings.tokens.help, valueName: "file"))
    var apiTokensFile: String?

    @Option(help: ArgumentHelp(LockSettings.copyQuota.help, valueName: "number"))
    var auditCopyQuotaMb: String?

    @Option(help: ArgumentHelp(LockSettings.audit.help, valueName: "file"))
    var auditFile: String?

    @Option(help: ArgumentHelp(LockSettings.peerAuthority.help, valueName: "file"))
    var peerCaFile: String?

    @Option(help: ArgumentHelp(LockSettings.peerCertificate.help, valueName: "file"))
    var peerCertFile: String?

    @Option(help: ArgumentHelp(LockSettings.peerKey.help, valueName: "file"))
    var peerKeyFile: String?

    @Option(help: ArgumentHelp(LockSettings.peerToken.help, valueName: "file"))
    var peerTokenFile: String?

    @Option(help: ArgumentHelp(LockSettings.rateLimit.help, valueName: "number"))
    var rateLimitPerMinute: String?

    @Option(help: ArgumentHelp(LockSettings.certificate.help, valueName: "file"))
    var tlsCertFile: String?

    @Option(help: ArgumentHelp(LockSettings.clientAuthority.help, valueName: "file"))
    var tlsClientCaFile: String?

    @Option(help: ArgumentHelp(LockSettings.key.help, valueName: "file"))
    var tlsKeyFile: String?

    @Option(help: ArgumentHelp(LockSettings.browserPort.help, valueName: "port"))
    var browserPort: String?

    @Option(help: ArgumentHelp(LockSettings.browserFile.help, valueName: "file"))
    var browserTlsFile: String?

    @Option(help: ArgumentHelp(WebhookSettings.url.help, valueName: "url"))
    var webhookUrl: String?

    @Option(help: ArgumentHelp(WebhookSettings.secret.help, valueName: "file"))
    var webhookSecretFile: String?

    @Option(help: ArgumentHelp(WebhookSettings.format.help, valueName: "format"))
    var webhookFormat: String?

    @Option(help: ArgumentHelp(ConsoleSettings.url.help, valueName: "url"))
    var consoleUrl: String?

    @Option(help: ArgumentHelp(NetworkSettings.interface.help, valueName: "name"))
    var networkTapInterface: String?

    @Option(help: ArgumentHelp(NetworkSettings.guest.help, valueName: "cidr"))
    var networkGuestCidr: String?

    @Option(help: ArgumentHelp(NetworkSettings.gateway.help, valueName: "address"))
    var networkGateway: String?

    @Option(help: ArgumentHelp(NetworkSettings.nameServers.help, valueName: "servers"))
    var networkDnsServers: String?

    @Option(help: ArgumentHelp(NetworkSettings.testAddress.help, valueName: "address"))
    var networkTestAddress: String?

    @Option(help: ArgumentHelp(NetworkSettings.testHostName.help, valueName: "name"))
    var networkTestHostname: String?

    @Option(help: ArgumentHelp(NetworkSettings.testPage.help, valueName: "url"))
    var networkTestUrl: String?

    @Option(help: ArgumentHelp(LogLevelSetting.logLevel.help, valueName: "level"))
    var logLevel: String?

    @Option(help: ArgumentHelp(LogLevelSetting.rustLog.help, valueName: "directives"))
    var rustLog: String?

    @Option(help: ArgumentHelp(LogFormat.setting.help, valueName: "format"))
    var logFormat: String?

    @Option(help: ArgumentHelp(SettingsReader.configFile.help, valueName: "path"))
    var configFile: String?

    /// The values from the command line, by the names of the settings.
    var bySettingName: [String: String] {
        let all = [
            GatewaySettings.port.name: hostPort,
            GatewaySettings.address.name: hostAddress,
            GatewaySettings.allowedNames.name: hostAllowedNames,
            EnclaveAddress.ofGateway.name: enclaveSocket,
            GatewaySettings.enclaveUser.name: enclaveUid,
            GatewaySettings.readyState.name: readyState,
            GatewaySettings.expectedKey.name: expectedQuorumKey,
            GatewaySettings.peers.name: peers,
            SharedSettings.maximumBodyBytes.name: maxBodyBytes,
            GatewaySettings.requestTimeout.name: requestTimeoutMs,
            GatewaySettings.enclaveTimeout.name: enclaveTimeoutMs,
            GatewaySettings.connectionLimit.name: maxConnections,
            GatewaySettings.inFlightLimit.name: maxInFlight,
            GatewaySettings.queueLimit.name: queueLength,
            GatewaySettings.drainTime.name: drainMs,
            LockSettings.tokens.name: apiTokensFile,
            LockSettings.audit.name: auditFile,
            LockSettings.peerAuthority.name: peerCaFile,
            LockSettings.peerCertificate.name: peerCertFile,
            LockSettings.peerKey.name: peerKeyFile,
            LockSettings.peerToken.name: peerTokenFile,
            LockSettings.copyQuota.name: auditCopyQuotaMb,
            LockSettings.rateLimit.name: rateLimitPerMinute,
            LockSettings.certificate.name: tlsCertFile,
            LockSettings.clientAuthority.name: tlsClientCaFile,
            LockSettings.key.name: tlsKeyFile,
            LockSettings.browserPort.name: browserPort,
            LockSettings.browserFile.name: browserTlsFile,
            WebhookSettings.url.name: webhookUrl,
            WebhookSettings.secret.name: webhookSecretFile,
            WebhookSettings.format.name: webhookFormat,
            ConsoleSettings.url.name: consoleUrl,
            NetworkSettings.interface.name: networkTapInterface,
            NetworkSettings.guest.name: networkGuestCidr,
            NetworkSettings.gateway.name: networkGateway,
            NetworkSettings.nameServers.name: networkDnsServers,
            NetworkSettings.testAddress.name: networkTestAddress,
            NetworkSettings.testHostName.name: networkTestHostname,
            NetworkSettings.testPage.name: networkTestUrl,
            LogLevelSetting.logLevel.name: logLevel,
            LogLevelSetting.rustLog.name: rustLog,
            LogFormat.setting.name: logFormat,
            SettingsReader.configFile.name: configFile,
        ]
        return all.compactMapValues { $0 }
    }
}
