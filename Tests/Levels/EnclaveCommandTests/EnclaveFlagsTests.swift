// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Settings
import Testing

@testable import EnclaveCommand

@Suite("the enclave's flags")
struct EnclaveFlagsTests {
    /// `ENCLAVE_SOCKET` for the property `enclaveSocket`, matching the flag `--enclave-socket`.
    private static func settingName(_ property: String) -> String {
        property.reduce(into: "") { name, letter in
            if letter.isUppercase { name += "_" }
            name += letter.uppercased()
        }
    }

    /// The flags that only print something.
    private static let questions = ["measurements", "attestationRoot"]

    /// The properties of the other flags by reflection, to detect a flag that is missing below.
    private static var properties: [String] {
        Mirror(reflecting: EnclaveFlags()).children.compactMap(\.label).map { String($0.drop { $0 == "_" }) }
            .filter { !questions.contains($0) }
    }

    /// Every flag, set to the name of its property.
    private static var allSet: EnclaveFlags {
        var flags = EnclaveFlags()
        flags.enclaveSocket = "enclaveSocket"
        flags.enclaveSocketGroup = "enclaveSocketGroup"
        flags.enclaveAllowedUids = "enclaveAllowedUids"
        flags.enclaveUser = "enclaveUser"
        flags.enclaveRehearseProduction = "enclaveRehearseProduction"
        flags.devAttestationRootFile = "devAttestationRootFile"
        flags.machineIdentityFile = "machineIdentityFile"
        flags.stateDirectory = "stateDirectory"
        flags.autoUnlock = "autoUnlock"
        flags.maxBodyBytes = "maxBodyBytes"
        flags.walletCache = "walletCache"
        flags.logLevel = "logLevel"
        flags.rustLog = "rustLog"
        flags.logFormat = "logFormat"
        flags.configFile = "configFile"
        return flags
    }

    @Test("each flag sets the setting with its name, and no other")
    func mapping() {
        let expected = Dictionary(uniqueKeysWithValues: Self.properties.map { (Self.settingName($0), $0) })
        #expect(expected.count == 15)
        #expect(Self.allSet.bySettingName == expected)
    }

    @Test("each flag belongs to a known setting", arguments: properties)
    func known(property: String) {
        let name = Self.settingName(property)
        #expect(SettingNames.all.contains(name) || name == SettingsReader.configFile.name)
    }

    @Test(
        "flags that only print something change no setting; if both are given, measurements are printed",
        arguments: [
            (false, false, nil), (true, false, .measurements), (false, true, .attestationRoot),
            (true, true, .measurements),
        ] as [(Bool, Bool, EnclaveFlags.Question?)])
    func question(measurements: Bool, attestationRoot: Bool, question: EnclaveFlags.Question?) {
        var flags = Self.allSet
        let settings = flags.bySettingName
        flags.measurements = measurements
        flags.attestationRoot = attestationRoot
        #expect(flags.question == question)
        #expect(flags.bySettingName == settings)
    }

    @Test("a flag that is not given sets nothing")
    func notGiven() {
        var flags = Self.allSet
        flags.enclaveUser = nil
        #expect(flags.bySettingName["ENCLAVE_USER"] == nil)
        #expect(flags.bySettingName.count == 14)
    }
}
