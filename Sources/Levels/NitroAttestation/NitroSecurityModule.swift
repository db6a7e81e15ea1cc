// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Attestation
import Primitives
import Synchronization

/// The Nitro Security Module of an enclave on AWS.
///
/// It belongs to the hypervisor, so its statements are as trustworthy as the root of its documents. Answers are still
/// checked: any form that AWS does not specify is an error.
package final class NitroSecurityModule: SecurityModule {
    /// The number of registers that it must have, because documents can list that many.
    static let registerCount = 32
    /// The registers that are measured at the start and locked from then on.
    private static let measuredCount = 16
    /// The minimum number of random bytes.
    private static let randomByteCount = 32
    /// The supported version of the interface.
    private static let majorVersion = 1

    package let rootCertificate: [UInt8]

    private let client: NSMClient
    /// Registers 0 to 15.
    private let measured: [[UInt8]]
    /// Milliseconds since 1970: the latest time that was returned.
    private let instant = Mutex<Int64>(0)

    /// Opens the module's device.
    ///
    /// - Throws: `absent` if it does not exist; otherwise as the other initializer.
    package convenience init(opening path: String = "/dev/nsm") throws(SecurityModuleError) {
        let device = try NSMCharacterDevice(opening: path)
        try self.init(device)
    }

    /// Checks a module: reads its description, registers 0 to 15, and a document to find its root.
    ///
    /// - Throws: `unfit` if it has another interface, another digest than SHA-384, fewer than 32 registers, or an
    ///   unlocked register below 16; `refused`; errors of the device.
    package init(_ device: any NSMDevice) throws(SecurityModuleError) {
        client = NSMClient(device: device)
        let description = try client.describe()
        guard description.majorVersion == Self.majorVersion, description.registerCount >= Self.registerCount else {
            throw .unfit
        }
        var measured: [[UInt8]] = []
        for index in 0..<Self.measuredCount {
            let register = try client.register(index)
            guard register.isLocked, description.lockedRegisters.contains(UInt16(index)) else { throw .unfit }
            measured.append(register.value)
        }
        self.measured = measured
        let document = try client.attest(userData: nil, nonce: nil, publicKey: nil).document
        // A document has at least one certificate in its bundle.
        guard let root = document.certificateBundle.first else { throw .unfit }
        rootCertificate = root
    }

    /// The value of a register.
    ///
    /// - Throws: ``SecurityModuleError``.
    package func register(_ index: Int) throws(SecurityModuleError) -> [UInt8] {
        // A locked register never changes, so it is read only once.
        if measured.indices.contains(index) { return measured[index] }
        return try client.register(index).value
    }

    /// Extends registers that are zero, and locks all 32.
    ///
    /// If a register is in use, nothing changes. If the module fails midway, the completed steps remain, and no
    /// commitment can be made until the enclave restarts.
    ///
    /// - Throws: `registerInUse`; `unfit` if a register has an unexpected value afterwards; `refused`; errors of the
    ///   device.
    package func commit(_ extensions: [(register: Int, data: [UInt8])]) throws(SecurityModuleError) {
        let zero = [UInt8](repeating: 0, count: SHA384.byteCount)
        for (index, _) in extensions {
            let register = try client.register(index)
            guard register == NSMRegister(value: zero, isLocked: false) else { throw .registerInUse(index) }
        }
        for (index, data) in extensions {
            let value = try client.extend(index, by: data)
            guard value == SHA384.digest(zero + data) else { throw .unfit }
        }
        try client.lock(below: Self.registerCount)
        for (index, data) in extensions {
            let register = try client.register(index)
            guard register == NSMRegister(value: SHA384.digest(zero + data), isLocked: true) else { throw .unfit }
        }
    }

    /// Requests a document from the module, and compares it with the request.
    ///
    /// - Throws: ``SecurityModuleError``.
    package func attest(
        userData: [UInt8]?, nonce: [UInt8]?, publicKey: [UInt8]?
    ) throws(SecurityModuleError) -> [UInt8] {
        try client.attest(userData: userData, nonce: nonce, publicKey: publicKey).bytes
    }

    /// The time in a document that is created for this purpose, because the module has no other clock.
    package func milliseconds() throws(SecurityModuleError) -> Int64 {
        let document = try client.attest(userData: nil, nonce: nil, publicKey: nil).document
        guard let timestamp = Int64(exactly: document.timestamp) else { throw .unfit }
        return instant.withLock { instant in
            instant = max(instant, timestamp)
            return instant
        }
    }

    /// Random bytes of the module.
    ///
    /// - Throws: `unfit` for fewer than 32 bytes; `failed` if all are equal.
    package func randomBytes() throws(SecurityModuleError) -> [UInt8]? {
        let bytes = try client.random()
        guard bytes.count >= Self.randomByteCount else { throw .unfit }
        guard Set(bytes).count > 1 else { throw .failed }
        return bytes
    }
}

extension NSMClient {
    /// Creates a document and decodes it.
    ///
    /// - Throws: `unsigned` if the signature, which is the end of the document, is all zeros; `unfit` if the document
    ///   is malformed or does not match the request.
    fileprivate func attest(
        userData: [UInt8]?, nonce: [UInt8]?, publicKey: [UInt8]?
    ) throws(SecurityModuleError) -> (bytes: [UInt8], document: AttestationDocument) {
        let bytes = try document(userData: userData, nonce: nonce, publicKey: publicKey)
        guard !bytes.suffix(64).allSatisfy({ $0 == 0 }) else { throw .unsigned }
        // Some modules treat a missing value and empty bytes as the same.
        guard let document = try? AttestationDocument(parsing: bytes),
            (document.userData ?? []) == (userData ?? []), (document.nonce ?? []) == (nonce ?? []),
            document.publicKey == publicKey
        else { throw .unfit }
        return (bytes, document)
    }
}
