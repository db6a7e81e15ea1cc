// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// Attests an enclave: a Nitro Security Module or its emulation.
package protocol SecurityModule: AnyObject, Sendable {
    /// The certificate of the root under which its documents are signed, DER.
    var rootCertificate: [UInt8] { get }

    /// The value of a register (PCR), 48 bytes.
    func register(_ index: Int) throws(SecurityModuleError) -> [UInt8]

    /// Extends the given registers, which must be zero, in this order, and locks all registers.
    ///
    /// If the module resets its registers at each boot instruction, they need not be zero.
    ///
    /// - Parameter extensions: indices above 15, and the 48 bytes that extend each register.
    func commit(_ extensions: [(register: Int, data: [UInt8])]) throws(SecurityModuleError)

    /// Creates a document.
    ///
    /// - Parameters:
    ///   - userData: at most 512 bytes.
    ///   - nonce: at most 512 bytes.
    ///   - publicKey: 1 to 1024 bytes.
    /// - Returns: COSE_Sign1 in CBOR, as produced by a Nitro Security Module.
    func attest(
        userData: [UInt8]?, nonce: [UInt8]?, publicKey: [UInt8]?
    ) throws(SecurityModuleError) -> [UInt8]

    /// Milliseconds since 1970, UTC. On hardware it never goes back.
    func milliseconds() throws(SecurityModuleError) -> Int64

    /// At least 32 random bytes from the module, to mix with the kernel's; `nil` if it has no source.
    func randomBytes() throws(SecurityModuleError) -> [UInt8]?
}

/// Why a security module failed.
package enum SecurityModuleError: Error, Equatable, Sendable {
    /// The module does not exist or cannot be opened.
    case absent
    /// The module has an unexpected digest, number of registers or form of answers.
    case unfit
    /// The module's documents have no signature. QEMU's module never signs.
    case unsigned
    /// The module refused, with its own error code.
    case refused(Refusal)
    /// A register for a commitment is not zero or is locked.
    case registerInUse(Int)
    /// A signature or random value could not be created.
    case failed

    /// The errors of the Nitro Security Module's interface.
    package enum Refusal: String, Sendable {
        case invalidArgument = "InvalidArgument"
        case invalidIndex = "InvalidIndex"
        case invalidResponse = "InvalidResponse"
        case readOnlyIndex = "ReadOnlyIndex"
        case invalidOperation = "InvalidOperation"
        case bufferTooSmall = "BufferTooSmall"
        case inputTooLarge = "InputTooLarge"
        case internalError = "InternalError"
    }
}
