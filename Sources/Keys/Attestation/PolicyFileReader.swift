// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import TextFormats

/// What is wrong with a policy file.
package struct PolicyFileFault: Error, Equatable, Sendable {
    /// The end of an error message; it names the member or the place in the file.
    package let words: String
}

/// Reads a policy from the JSON of its file.
enum PolicyFileReader {
    static func policy(_ json: JSONValue) throws(PolicyFileFault) -> AttestationPolicy {
        var policy = AttestationPolicy()
        let known = ["measurements", "max_age_seconds", "roots"]
        let members = try members(of: json, "the file", known: known, printed: ["Measurements", "application_hash"])
        // A script writes null if it finds no measurements in the output of `nitro-cli`. Without measurements, every
        // program would pass.
        guard json.member("Measurements") != .null else { throw PolicyFileFault(words: "Measurements is null") }
        for member in members {
            let (name, value) = (member.name, member.value)
            switch name {
            case "measurements": policy.measurements = try list(value, name, measurements)
            case "max_age_seconds": policy.maximumAge = try milliseconds(value, name)
            case "roots": policy.roots = try list(value, name, root)
            case "application_hash": policy.applicationHash = try bytes(value, name, count: 32)
            default:
                guard !members.contains(where: { $0.name == "measurements" }) else {
                    throw PolicyFileFault(words: "it contains both measurements and Measurements; remove one")
                }
                policy.measurements = [try measurements(value, name)]
            }
        }
        return policy
    }

    /// One set of measurements. In the form of `nitro-cli`, it may have members that do not describe the image.
    private static func measurements(
        _ json: JSONValue, _ path: String
    ) throws(PolicyFileFault) -> AttestationPolicy.Measurements {
        let registers = ["pcr0", "pcr1", "pcr2", "pcr3"]
        // PCR8 identifies the signer of an image; the other registers already cover its content.
        let printed = registers.map { $0.uppercased() } + (path == "Measurements" ? ["HashAlgorithm", "PCR8"] : [])
        var values: [String: [UInt8]] = [:]
        for member in try members(of: json, path, known: registers, printed: printed) {
            let (name, path) = (member.name.lowercased(), "\(path).\(member.name)")
            guard registers.contains(name) else { continue }
            guard values[name] == nil else { throw PolicyFileFault(words: "\(path) occurs twice") }
            values[name] = try bytes(member.value, path, count: 48)
        }
        guard let pcr0 = values["pcr0"], let pcr1 = values["pcr1"], let pcr2 = values["pcr2"] else {
            let missing = registers.first { values[$0] == nil } ?? ""
            throw PolicyFileFault(words: "\(path) is missing \(missing)")
        }
        return AttestationPolicy.Measurements(pcr0: pcr0, pcr1: pcr1, pcr2: pcr2, pcr3: values["pcr3"])
    }

    private static func root(_ json: JSONValue, _ path: String) throws(PolicyFileFault) -> RootFingerprint {
        let bytes = try bytes(json, path, count: RootFingerprint.byteCount)
        guard let root = RootFingerprint(bytes: bytes) else {
            throw PolicyFileFault(words: "\(path) is not a root fingerprint")
        }
        return root
    }

    /// A number of seconds.
    private static func milliseconds(_ json: JSONValue, _ path: String) throws(PolicyFileFault) -> UInt64 {
        guard case .integer(let integer) = json, let seconds = integer.uint64, seconds <= UInt64.max / 1000 else {
            throw PolicyFileFault(words: "\(path) must be a whole number from 0 to \(UInt64.max / 1000)")
        }
        return seconds * 1000
    }
}

// MARK: JSON

extension PolicyFileReader {
    /// The members of an object; a member that is `null` counts as missing.
    ///
    /// - Parameters:
    ///   - known: the allowed members.
    ///   - printed: further members that are allowed because `nitro-cli` or `make image` writes them.
    private static func members(
        of json: JSONValue, _ path: String, known: [String], printed: [String]
    ) throws(PolicyFileFault) -> [JSONMember] {
        guard case .object(let members) = json else { throw PolicyFileFault(words: "\(path) must be an object { }") }
        if let other = members.first(where: { member in !(known + printed).contains(where: member.isNamed) }) {
            let name = other.shownName.map { "\"\($0)\"" } ?? "a field"
            throw PolicyFileFault(
                words: "\(name) in \(path) is unknown; the allowed fields are \(known.joined(separator: ", "))")
        }
        return members.filter { $0.value != .null }
    }

    /// The elements of an array that must not be empty: an empty list could mean either to accept everything or
    /// nothing.
    private static func list<Element>(
        _ json: JSONValue, _ path: String, _ element: (JSONValue, String) throws(PolicyFileFault) -> Element
    ) throws(PolicyFileFault) -> [Element] {
        guard case .array(let values) = json, !values.isEmpty else {
            throw PolicyFileFault(words: "\(path) must be a list [ ] with at least one element")
        }
        var elements: [Element] = []
        for (index, value) in values.enumerated() { elements.append(try element(value, "\(path)[\(index)]")) }
        return elements
    }

    private static func bytes(_ json: JSONValue, _ path: String, count: Int) throws(PolicyFileFault) -> [UInt8] {
        guard case .string(let text) = json, let bytes = Hex.decode(text), bytes.count == count else {
            throw PolicyFileFault(words: "\(path) must be a string of \(2 * count) hexadecimal digits")
        }
        return bytes
    }
}
