// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Protocol
import Quorum
import Settings

/// The settings of an enclave: socket, log and limits. None of them can loosen the trust rules.
struct EnclaveSettings: Sendable {
    let socket: EnclaveAddress
    let socketGroup: String?
    let allowedUsers: Set<UInt32>
    let user: String?
    let rehearsesProduction: Bool
    let attestationRootFile: String?
    let identityFile: String?
    let stateDirectory: String?
    let level: ServerLevel
    let bodyBytes: Int
    let openWallets: Int
    let logLevel: LogLevel
    let logLevelWarning: String?
    let logFormat: LogFormat

    static let socketGroup = Setting<String>(
        name: "ENCLAVE_SOCKET_GROUP",
        summary: "The group whose members may open the socket (mode 0660); if unset, only this user may (0600)",
        allowed: "a group's name or number",
        parse: { name($0) }
    )

    static let allowedUsers = Setting<[UInt32]>(
        name: "ENCLAVE_ALLOWED_UIDS",
        summary: "Other users whose gateways may connect to the enclave",
        allowed: "comma-separated uids, except 65534",
        parse: { SettingText.userIDs($0).flatMap { $0.contains(65534) ? nil : $0 } }
    )

    static let user = Setting<String>(
        name: "ENCLAVE_USER",
        summary: "The user that the enclave switches to before it holds any secrets; requires starting as root",
        allowed: "a user's name or uid",
        parse: { name($0) }
    )

    static let rehearseProduction = Setting<Bool>(
        name: "ENCLAVE_REHEARSE_PRODUCTION",
        summary: "Whether a development enclave applies the production trust rules; this changes its PCR1",
        allowed: "true or false",
        parse: { SettingText.bool($0) }
    )

    static let attestationRootFile = Setting<String>(
        name: "DEV_ATTESTATION_ROOT_FILE",
        summary: "A private root for development attestation, so that only holders of this file can attest; created if "
            + "the file does not exist",
        allowed: "an absolute path",
        parse: { absolutePath($0) }
    )

    static let identityFile = Setting<String>(
        name: "MACHINE_IDENTITY_FILE",
        summary: "A server's secret identity, from renclave server init",
        allowed: "an absolute path",
        parse: { absolutePath($0) }
    )

    static let stateDirectory = Setting<String>(
        name: "STATE_DIRECTORY",
        summary: "The directory where a server stores its rules, freeze status, members, grant and budget counts",
        allowed: "an absolute path",
        parse: { absolutePath($0) }
    )

    static let autoUnlock = Setting<Bool>(
        name: "AUTO_UNLOCK",
        summary: "Whether a server also stores the quorum key; this changes its PCR3, which members must approve",
        allowed: "true or false",
        parse: { SettingText.bool($0) }
    )

    static let walletCache = Setting<Int>(
        name: "WALLET_CACHE",
        summary: "How many wallets the enclave keeps open; each uses 192 bytes of locked memory",
        allowed: "a number from 1 to 100000",
        defaultText: "\(Limits.defaultOpenWallets)",
        parse: { SettingText.unsigned($0, in: 1...100_000) }
    )

    /// Reads all settings.
    ///
    /// - Throws: ``SettingsError`` for the first invalid setting.
    init(from reader: SettingsReader) throws(SettingsError) {
        socket = try reader.value(EnclaveAddress.ofEnclave, default: .standard)
        socketGroup = try reader.optionalValue(Self.socketGroup)
        allowedUsers = Set(try reader.value(Self.allowedUsers, default: []))
        user = try reader.optionalValue(Self.user)
        rehearsesProduction = try reader.value(Self.rehearseProduction, default: false)
        attestationRootFile = try reader.optionalValue(Self.attestationRootFile)
        identityFile = try reader.optionalValue(Self.identityFile)
        stateDirectory = try reader.optionalValue(Self.stateDirectory)
        level = try reader.value(Self.autoUnlock, default: false) ? .unlocksItself : .membersUnlock
        bodyBytes = try reader.value(SharedSettings.maximumBodyBytes, default: Limits.defaultBodyBytes)
        openWallets = try reader.value(Self.walletCache, default: Limits.defaultOpenWallets)
        (logLevel, logLevelWarning) = try LogLevelSetting.read(from: reader)
        logFormat = try reader.value(LogFormat.setting, default: .text)
    }

    private static func absolutePath(_ text: String) -> String? {
        text.hasPrefix("/") && !text.utf8.contains(0) ? text : nil
    }

    private static func name(_ text: String) -> String? {
        SettingText.names(text).flatMap { $0.count == 1 ? $0.first : nil }
    }
}
