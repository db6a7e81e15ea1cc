// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Settings
import Testing

@Suite("settings reader")
struct SettingsReaderTests {
    @Test("flags take precedence over the environment, and the environment over the file")
    func order() throws {
        let file = try TemporaryFile("HOST_PORT=3\nHOST_ADDRESS=file\n".utf8)
        let onlyFile = ["CONFIG_FILE": file.path]
        let environment = onlyFile.merging(["HOST_PORT": "2"]) { $1 }

        let all = try Samples.reader(flags: ["HOST_PORT": "1"], environment: environment)
        #expect(try all.optionalValue(Samples.ports) == [1])
        #expect(try all.optionalValue(Samples.address) == "file")
        #expect(try Samples.reader(environment: environment).optionalValue(Samples.ports) == [2])
        #expect(try Samples.reader(environment: onlyFile).optionalValue(Samples.ports) == [3])
    }

    @Test("the default is used only if nothing is set")
    func fallback() throws {
        #expect(try Samples.reader().value(Samples.ports, default: [3000]) == [3000])
        #expect(try Samples.reader().optionalValue(Samples.ports) == nil)
        let set = try Samples.reader(environment: ["HOST_PORT": "8080"])
        #expect(try set.value(Samples.ports, default: [3000]) == [8080])
    }

    @Test("CONFIG_FILE as a flag takes precedence over the environment")
    func fileByFlag() throws {
        let named = try TemporaryFile("HOST_PORT=1".utf8)
        let other = try TemporaryFile("HOST_PORT=2".utf8)
        let reader = try Samples.reader(
            flags: ["CONFIG_FILE": named.path], environment: ["CONFIG_FILE": other.path])
        #expect(try reader.optionalValue(Samples.ports) == [1])
    }

    @Test(
        "an invalid value is an error, and is not replaced by the default",
        arguments: ["abc", "", " 3000", "0", "65536"])
    func badValue(text: String) throws {
        let reader = try Samples.reader(environment: ["HOST_PORT": text])
        #expect(
            throws: SettingsError.badValue(
                name: "HOST_PORT", source: .environment, value: text, allowed: Samples.ports.allowed)
        ) {
            try reader.value(Samples.ports, default: [3000])
        }
    }

    @Test("an invalid value is an error, even if a source with lower precedence has a valid one")
    func badValueOverGood() throws {
        let reader = try Samples.reader(flags: ["HOST_PORT": "x"], environment: ["HOST_PORT": "1"])
        #expect(
            throws: SettingsError.badValue(
                name: "HOST_PORT", source: .flag, value: "x", allowed: Samples.ports.allowed)
        ) {
            try reader.optionalValue(Samples.ports)
        }
    }

    @Test("an invalid value in the file is reported with the file and the line")
    func badValueInFile() throws {
        let file = try TemporaryFile("# ours\nHOST_PORT=x".utf8)
        let reader = try Samples.reader(flags: ["CONFIG_FILE": file.path])
        #expect(
            throws: SettingsError.badValue(
                name: "HOST_PORT", source: .file(path: file.path, line: 2), value: "x", allowed: Samples.ports.allowed)
        ) {
            try reader.optionalValue(Samples.ports)
        }
    }

    @Test(
        "a byte order mark before a value and line endings after it are removed",
        arguments: ["3000\n", "3000\r\n", "3000\r", "\u{FEFF}3000", "\u{FEFF}3000\n"]
    )
    func savedValue(text: String) throws {
        #expect(try Samples.reader(environment: ["HOST_PORT": text]).optionalValue(Samples.ports) == [3000])
        #expect(try Samples.reader(flags: ["HOST_PORT": text]).optionalValue(Samples.ports) == [3000])
        let file = try TemporaryFile("HOST_PORT=3000".utf8)
        let path = file.path + text.drop { $0 != "\n" && $0 != "\r" && $0 != "\r\n" }
        #expect(try Samples.reader(environment: ["CONFIG_FILE": path]).optionalValue(Samples.ports) == [3000])
    }

    @Test("an empty value is accepted if the setting allows it")
    func emptyValue() throws {
        let reader = try Samples.reader(environment: ["HOST_ADDRESS": ""])
        #expect(try reader.optionalValue(Samples.address) == "")
    }

    @Test("an empty CONFIG_FILE is an error")
    func emptyConfigFile() {
        #expect(
            throws: SettingsError.badValue(
                name: "CONFIG_FILE", source: .environment, value: "", allowed: SettingsReader.configFile.allowed)
        ) {
            try Samples.reader(environment: ["CONFIG_FILE": ""])
        }
    }
}
