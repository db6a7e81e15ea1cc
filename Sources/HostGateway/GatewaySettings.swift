// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Glibc
import Protocol
package import Settings
import TAPNetwork

/// The settings of a gateway.
package struct GatewaySettings: Sendable {
    let ports: [UInt16]
    let address: String
    let allowedNames: [String]
    let socket: EnclaveAddress
    let enclaveUser: UInt32
    let readyStates: Set<Phase>
    /// Whether `/readyz` also demands rules and a working audit log.
    let isReadyOnlyToSign: Bool
    let expectedKey: [UInt8]?
    let peers: [PeerAddress]
    let bodyBytes: Int
    let requestTimeout: Int64
    let enclaveTimeout: Int64
    let connectionLimit: Int
    let inFlightLimit: Int
    let queueLimit: Int
    /// How long to keep serving after a signal to stop.
    package let drainTime: Duration
    let network: NetworkTargets
    let lock: LockSettings
    let webhook: WebhookSettings?
    let console: ConsoleSettings
    package let logLevel: LogLevel
    package let logLevelWarning: String?
    package let logFormat: LogFormat

    /// Reads all settings.
    ///
    /// - Throws: ``SettingsError`` for the first invalid one.
    package init(from reader: SettingsReader) throws(SettingsError) {
        let listed = try reader.value(Self.port, default: [3000])
        lock = try LockSettings(from: reader)
        let forBrowsers = lock.browser.map { [$0.port] } ?? []
        ports = listed + forBrowsers.filter { !listed.contains($0) }
        address = try reader.value(Self.address, default: "127.0.0.1")
        allowedNames = try reader.value(Self.allowedNames, default: [])
        socket = try reader.value(EnclaveAddress.ofGateway, default: .standard)
        enclaveUser = try reader.value(Self.enclaveUser, default: geteuid())
        let ready = try reader.value(Self.readyState, default: Self.usualReadyStates.map(\.rawValue))
        isReadyOnlyToSign = ready == [Self.readyToSign]
        readyStates = isReadyOnlyToSign ? [.applicationReady] : Set(ready.compactMap(Phase.init))
        expectedKey = try reader.optionalValue(Self.expectedKey)
        peers = try reader.value(Self.peers, default: [])
        bodyBytes = try reader.value(SharedSettings.maximumBodyBytes, default: Limits.defaultBodyBytes)
        requestTimeout = try reader.value(Self.requestTimeout, default: 30_000)
        enclaveTimeout = try reader.value(Self.enclaveTimeout, default: 10_000)
        connectionLimit = try reader.value(Self.connectionLimit, default: 4096)
        inFlightLimit = try reader.value(Self.inFlightLimit, default: 512)
        queueLimit = try reader.value(Self.queueLimit, default: 512)
        drainTime = .milliseconds(try reader.value(Self.drainTime, default: 0))
        webhook = try WebhookSettings(from: reader)
        console = try ConsoleSettings(from: reader)
        network = try NetworkSettings.targets(from: reader)
        (logLevel, logLevelWarning) = try LogLevelSetting.read(from: reader)
        logFormat = try reader.value(LogFormat.setting, default: .text)
    }

    private static let readyToSign = "ReadyToSign"
    private static let usualReadyStates = Phase.allCases.filter { $0 != .unrecoverableError }
}

// MARK: The settings

extension GatewaySettings {
    /// `HOST_PORT`.
    package static let port = Setting<[UInt16]>(
        name: "HOST_PORT",
        summary: "The port that the gateway listens on",
        allowed: "one port from 1 to 65535, or several separated by commas",
        defaultText: "3000",
        parse: { SettingText.ports($0) }
    )

    /// `HOST_ADDRESS`.
    package static let address = Setting<String>(
        name: "HOST_ADDRESS",
        summary: "The address that the gateway listens on; if others can reach it, set API_TOKENS_FILE",
        allowed: "an IPv4 or IPv6 address, or localhost",
        defaultText: "127.0.0.1",
        parse: { NetworkAddress(text: $0)?.text }
    )

    /// `HOST_ALLOWED_NAMES`.
    package static let allowedNames = Setting<[String]>(
        name: "HOST_ALLOWED_NAMES",
        summary: "Host names that requests may use in addition to loopback names; a gateway that does not listen on "
            + "loopback also accepts IP addresses and, if this is unset and the request is not from a web page, any "
            + "name",
        allowed: "comma-separated host names, without ports",
        parse: { SettingText.names($0) }
    )

    /// `ENCLAVE_UID`.
    package static let enclaveUser = Setting<UInt32>(
        name: "ENCLAVE_UID",
        summary: "The uid that the enclave must run as; defaults to the gateway's uid",
        allowed: "a uid",
        parse: { SettingText.unsigned($0, in: 0...(UInt32.max - 1)) }
    )

    /// `READY_STATE`.
    package static let readyState = Setting<[String]>(
        name: "READY_STATE",
        summary: "The enclave states in which /readyz returns 200; defaults to every state except UnrecoverableError",
        allowed: "comma-separated states: \(Phase.allCases.map(\.rawValue).joined(separator: ", ")); or \(readyToSign) "
            + "alone, which also requires rules and a working audit log",
        parse: { text in
            SettingText.names(text, among: Set(Phase.allCases.map(\.rawValue)))
                ?? SettingText.names(text, among: [readyToSign]).map { _ in [readyToSign] }
        }
    )

    /// `EXPECTED_QUORUM_KEY`.
    package static let expectedKey = Setting<[UInt8]>(
        name: "EXPECTED_QUORUM_KEY",
        summary: "The fingerprint of the quorum key that the enclave must hold for /readyz to return 200; no other key "
            + "is accepted from PEERS, and this setting is required with PEERS in production",
        allowed: "the fingerprint that renclave status shows as \"Quorum key\", 64 hexadecimal digits",
        parse: { SettingText.hex($0, byteCount: 32) }
    )

    /// `PEERS`.
    package static let peers = Setting<[PeerAddress]>(
        name: "PEERS",
        summary: "The gateways in the fleet; a locked enclave gets the manifest and the quorum key from a peer that "
            + "is ready",
        allowed:
            "comma-separated http://HOST:PORT or https://HOST:PORT; a name that resolves to several addresses "
            + "includes all of them",
        parse: { PeerAddress.list($0) }
    )

    /// `REQUEST_TIMEOUT_MS`.
    package static let requestTimeout = Setting<Int64>(
        name: "REQUEST_TIMEOUT_MS",
        summary: "The timeout for a request, from receiving its headers to finishing the response",
        allowed: "a number of milliseconds from 100 to 600000",
        defaultText: "30000",
        parse: { SettingText.unsigned($0, in: 100...600_000) }
    )

    /// `ENCLAVE_TIMEOUT_MS`.
    package static let enclaveTimeout = Setting<Int64>(
        name: "ENCLAVE_TIMEOUT_MS",
        summary: "The timeout for each call to the enclave",
        allowed: "a number of milliseconds from 100 to 600000",
        defaultText: "10000",
        parse: { SettingText.unsigned($0, in: 100...600_000) }
    )

    /// `MAX_CONNECTIONS`.
    package static let connectionLimit = Setting<Int>(
        name: "MAX_CONNECTIONS",
        summary: "The maximum number of connected clients; additional clients get a 503 and are disconnected",
        allowed: "a number from 1 to 65536",
        defaultText: "4096",
        parse: { SettingText.unsigned($0, in: 1...65_536) }
    )

    /// `MAX_IN_FLIGHT`.
    package static let inFlightLimit = Setting<Int>(
        name: "MAX_IN_FLIGHT",
        summary: "The maximum number of concurrent requests sent to the enclave",
        allowed: "a number from 1 to 65536",
        defaultText: "512",
        parse: { SettingText.unsigned($0, in: 1...65_536) }
    )

    /// `QUEUE_LENGTH`.
    package static let queueLimit = Setting<Int>(
        name: "QUEUE_LENGTH",
        summary: "The maximum number of requests queued for the enclave; additional requests get a 503",
        allowed: "a number from 0 to 65536",
        defaultText: "512",
        parse: { SettingText.unsigned($0, in: 0...65_536) }
    )

    /// `DRAIN_MS`.
    package static let drainTime = Setting<Int64>(
        name: "DRAIN_MS",
        summary: "How long to keep serving after a shutdown signal; /readyz returns 503 during this time so that load "
            + "balancers route to other instances",
        allowed: "a number of milliseconds from 0 to 60000",
        defaultText: "0",
        parse: { SettingText.unsigned($0, in: 0...60_000) }
    )
}

extension GatewaySettings {
    /// The address as in a URL.
    var shownAddress: String {
        address.contains(":") ? "[\(address)]" : address
    }

    /// Whether only this machine can reach the gateway.
    package var isLoopbackOnly: Bool {
        NetworkAddress(text: address)?.isLoopback ?? false
    }

    /// Whether others on the network can make any call.
    package var isUnprotected: Bool { !isLoopbackOnly && lock.tokensFile == nil && lock.clientAuthorityFile == nil }
}
