// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import Protocol
import Settings

/// The command line of all enclaves: one flag for each setting.
struct EnclaveFlags: ParsableCommand {
    static var configuration: CommandConfiguration {
        CommandConfiguration(
            commandName: CommandLine.arguments.first.map { String($0.split(separator: "/").last ?? "") },
            abstract: "Run the enclave, which holds the keys and serves a host gateway over a Unix socket.",
            discussion: """
                Flags override environment variables, which override the file specified by CONFIG_FILE.
                Exit codes: 2 invalid setting, 70 self-test failed, 71 protection missing, 73 socket path blocked, 75 \
                another enclave is using this socket, 77 not permitted.
                """,
            version: Version.product
        )
    }

    @Option(help: ArgumentHelp(EnclaveAddress.ofEnclave.help, valueName: "address"))
    var enclaveSocket: String?

    @Option(help: ArgumentHelp(EnclaveSettings.socketGroup.help, valueName: "group"))
    var enclaveSocketGroup: String?

    @Option(help: ArgumentHelp(EnclaveSettings.allowedUsers.help, valueName: "uids"))
    var enclaveAllowedUids: String?

    @Option(help: ArgumentHelp(EnclaveSettings.user.help, valueName: "user"))
    var enclaveUser: String?

    @Option(help: ArgumentHelp(EnclaveSettings.rehearseProduction.help, valueName: "bool"))
    var enclaveRehearseProduction: String?

    @Option(help: ArgumentHelp(EnclaveSettings.attestationRootFile.help, valueName: "path"))
    var devAttestationRootFile: String?

    @Option(help: ArgumentHelp(EnclaveSettings.identityFile.help, valueName: "path"))
    var machineIdentityFile: String?

    @Option(help: ArgumentHelp(EnclaveSettings.stateDirectory.help, valueName: "path"))
    var stateDirectory: String?

    @Option(help: ArgumentHelp(EnclaveSettings.autoUnlock.help, valueName: "bool"))
    var autoUnlock: String?

    @Option(help: ArgumentHelp(SharedSettings.maximumBodyBytes.help, valueName: "bytes"))
    var maxBodyBytes: String?

    @Option(help: ArgumentHelp(EnclaveSettings.walletCache.help, valueName: "count"))
    var walletCache: String?

    @Option(help: ArgumentHelp(LogLevelSetting.logLevel.help, valueName: "level"))
    var logLevel: String?

    @Option(help: ArgumentHelp(LogLevelSetting.rustLog.help, valueName: "directives"))
    var rustLog: String?

    @Option(help: ArgumentHelp(LogFormat.setting.help, valueName: "format"))
    var logFormat: String?

    @Option(help: ArgumentHelp(SettingsReader.configFile.help, valueName: "path"))
    var configFile: String?

    @Flag(help: "Print PCR0, PCR1 and PCR2 in the format of a release's PCR file, and exit.")
    var measurements = false

    @Flag(help: "Print the root certificate of this enclave's attestation (PEM), and exit.")
    var attestationRoot = false

    /// A request to print something instead of serving.
    enum Question {
        case measurements
        case attestationRoot
    }

    var question: Question? {
        measurements ? .measurements : attestationRoot ? .attestationRoot : nil
    }

    /// The values from the command line, by the names of the settings.
    var bySettingName: [String: String] {
        let all = [
            EnclaveAddress.ofEnclave.name: enclaveSocket,
            EnclaveSettings.socketGroup.name: enclaveSocketGroup,
            EnclaveSettings.allowedUsers.name: enclaveAllowedUids,
            EnclaveSettings.user.name: enclaveUser,
            EnclaveSettings.rehearseProduction.name: enclaveRehearseProduction,
            EnclaveSettings.attestationRootFile.name: devAttestationRootFile,
            EnclaveSettings.identityFile.name: machineIdentityFile,
            EnclaveSettings.stateDirectory.name: stateDirectory,
            EnclaveSettings.autoUnlock.name: autoUnlock,
            SharedSettings.maximumBodyBytes.name: maxBodyBytes,
            EnclaveSettings.walletCache.name: walletCache,
            LogLevelSetting.logLevel.name: logLevel,
            LogLevelSetting.rustLog.name: rustLog,
            LogFormat.setting.name: logFormat,
            SettingsReader.configFile.name: configFile,
        ]
        return all.compactMapValues { $0 }
    }
}
