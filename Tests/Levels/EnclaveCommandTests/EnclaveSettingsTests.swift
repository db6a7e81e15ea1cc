// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Settings
import Testing

@testable import EnclaveCommand

@Suite("the enclave's settings")
struct EnclaveSettingsTests {
    private func settings(_ environment: [String: String] = [:]) throws -> EnclaveSettings {
        try EnclaveSettings(
            from: SettingsReader(flags: [:], environment: environment, knownNames: SettingNames.all))
    }

    private func expectBad(_ name: String, _ value: String, allowed: String) {
        #expect(
            throws: SettingsError.badValue(name: name, source: .environment, value: value, allowed: allowed),
            "\(name)=\(value)"
        ) {
            try settings([name: value])
        }
    }

    @Test("settings that are not given have their defaults")
    func defaults() throws {
        let settings = try settings()
        #expect(settings.socket == .unix(path: "/tmp/enclave.sock"))
        #expect(settings.socketGroup == nil)
        #expect(settings.allowedUsers == [])
        #expect(settings.user == nil)
        #expect(!settings.rehearsesProduction)
        #expect(settings.attestationRootFile == nil)
        #expect(settings.bodyBytes == 1_048_576)
        #expect(settings.logLevel == .info)
        #expect(settings.logLevelWarning == nil)
        #expect(settings.logFormat == .text)
    }

    @Test("the defaults in the help are the real ones")
    func defaultTexts() throws {
        let settings = try settings()
        #expect(EnclaveAddress.ofEnclave.defaultText == settings.socket.description)
        #expect(SharedSettings.maximumBodyBytes.defaultText == "\(settings.bodyBytes)")
        #expect(LogLevelSetting.logLevel.defaultText == settings.logLevel.rawValue)
        #expect(LogFormat.setting.defaultText == settings.logFormat.rawValue)
        #expect(EnclaveSettings.socketGroup.defaultText == nil)
        #expect(EnclaveSettings.allowedUsers.defaultText == nil)
        #expect(EnclaveSettings.user.defaultText == nil)
        #expect(EnclaveSettings.rehearseProduction.defaultText == nil)
        #expect(EnclaveSettings.attestationRootFile.defaultText == nil)
    }

    @Test("settings from the environment are used")
    func set() throws {
        let settings = try settings([
            "ENCLAVE_SOCKET": "/run/e.sock", "ENCLAVE_SOCKET_GROUP": "gateways", "ENCLAVE_ALLOWED_UIDS": "1000, 1001",
            "ENCLAVE_USER": "enclave", "ENCLAVE_REHEARSE_PRODUCTION": "true",
            "DEV_ATTESTATION_ROOT_FILE": "/run/a root.pem", "MAX_BODY_BYTES": "2048", "LOG_LEVEL": "ERROR",
            "LOG_FORMAT": "json",
        ])
        #expect(settings.socket == .unix(path: "/run/e.sock"))
        #expect(settings.socketGroup == "gateways")
        #expect(settings.allowedUsers == [1000, 1001])
        #expect(settings.user == "enclave")
        #expect(settings.rehearsesProduction)
        #expect(settings.attestationRootFile == "/run/a root.pem")
        #expect(settings.bodyBytes == 2048)
        #expect(settings.logLevel == .error)
        #expect(settings.logFormat == .json)
    }

    @Test("RUST_LOG is used if LOG_LEVEL is not set, with a warning if a part of it has no effect")
    func rustLog() throws {
        let both = try settings(["RUST_LOG": "debug", "LOG_LEVEL": "error"])
        #expect(both.logLevel == .error)
        let directives = try settings(["RUST_LOG": "renclave=trace,warn"])
        #expect(directives.logLevel == .warning)
        #expect(directives.logLevelWarning != nil)
    }

    @Test("a server listens only on a Unix socket")
    func serverSocket() throws {
        let settings = try settings(["ENCLAVE_SOCKET": "vsock:5000"])
        let failure = #expect(throws: StartFailure.self) { try settings.requireSeparateUsers() }
        #expect(failure?.message.hasPrefix("ENCLAVE_SOCKET must be a path") == true)
    }

    @Test("each setting has the expected name, which is allowed in a configuration file")
    func names() {
        let names = [
            EnclaveAddress.ofEnclave.name, EnclaveSettings.socketGroup.name, EnclaveSettings.allowedUsers.name,
            EnclaveSettings.user.name, EnclaveSettings.rehearseProduction.name,
            EnclaveSettings.attestationRootFile.name, SharedSettings.maximumBodyBytes.name,
            LogLevelSetting.logLevel.name, LogLevelSetting.rustLog.name, LogFormat.setting.name,
        ]
        #expect(
            names == [
                "ENCLAVE_SOCKET", "ENCLAVE_SOCKET_GROUP", "ENCLAVE_ALLOWED_UIDS", "ENCLAVE_USER",
                "ENCLAVE_REHEARSE_PRODUCTION", "DEV_ATTESTATION_ROOT_FILE", "MAX_BODY_BYTES", "LOG_LEVEL", "RUST_LOG",
                "LOG_FORMAT",
            ])
        #expect(SettingNames.all.isSuperset(of: names))
    }

    @Test(
        "ENCLAVE_ALLOWED_UIDS refuses invalid user ids, and 65534, which stands for unmapped users",
        arguments: [
            "65534", "1000,65534", "65534,1000", "", "root", "-1", "4294967295", "4294967296", "1,,2", "1,1", "01",
        ])
    func badUsers(value: String) {
        expectBad("ENCLAVE_ALLOWED_UIDS", value, allowed: EnclaveSettings.allowedUsers.allowed)
    }

    @Test(
        "ENCLAVE_ALLOWED_UIDS accepts the lowest and highest ids, and those next to 65534",
        arguments: ["65533", "65535", "0", "4294967294"])
    func goodUsers(value: String) throws {
        #expect(try settings(["ENCLAVE_ALLOWED_UIDS": value]).allowedUsers == [try #require(UInt32(value))])
    }

    @Test("a user or group must be a single valid name", arguments: ["", "a,b", "a b", "ä", "a\nb", "a\0"])
    func badNames(value: String) {
        expectBad("ENCLAVE_USER", value, allowed: EnclaveSettings.user.allowed)
        expectBad("ENCLAVE_SOCKET_GROUP", value, allowed: EnclaveSettings.socketGroup.allowed)
    }

    @Test("ENCLAVE_REHEARSE_PRODUCTION must be true or false", arguments: ["", "maybe", "2", "truee", " true"])
    func badRehearsal(value: String) {
        expectBad("ENCLAVE_REHEARSE_PRODUCTION", value, allowed: EnclaveSettings.rehearseProduction.allowed)
    }

    @Test(
        "ENCLAVE_REHEARSE_PRODUCTION switches the rehearsal on or off", arguments: [("true", true), ("false", false)])
    func rehearsal(value: String, expected: Bool) throws {
        #expect(try settings(["ENCLAVE_REHEARSE_PRODUCTION": value]).rehearsesProduction == expected)
    }

    @Test(
        "the root file must be an absolute path",
        arguments: ["", "root.pem", "./root.pem", "~/root.pem", "file:///root.pem", " /root.pem", "/a\0b"])
    func badRootFiles(value: String) {
        expectBad("DEV_ATTESTATION_ROOT_FILE", value, allowed: EnclaveSettings.attestationRootFile.allowed)
    }

    @Test(
        "the socket must be an absolute path of at most 107 bytes",
        arguments: ["", "enclave.sock", "./e", "/", "/tmp/", "/" + String(repeating: "x", count: 107), "/a\0b"])
    func badSockets(value: String) {
        expectBad("ENCLAVE_SOCKET", value, allowed: EnclaveAddress.ofEnclave.allowed)
    }

    @Test(
        "the limit for bodies must be from 1 KiB to 16 MiB", arguments: ["1023", "16777217", "0", "1e6", "1 MiB", ""])
    func badBodies(value: String) {
        expectBad("MAX_BODY_BYTES", value, allowed: SharedSettings.maximumBodyBytes.allowed)
    }
}
