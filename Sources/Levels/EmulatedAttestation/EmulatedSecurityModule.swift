// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Attestation
import Crypto
import Synchronization

/// Emulates a Nitro Security Module, in a trial and on a server. Its documents have the same form, but it is part of
/// the enclave that it attests, so they prove only that their signer has the root's key.
///
/// Its clock is the host's, and it has no source of random numbers.
package final class EmulatedSecurityModule: SecurityModule {
    /// The maximum size of user data and nonce, in bytes (AWS Nitro Enclaves, attestation document specification).
    private static let dataLimit = 512
    private static let publicKeyLimit = 1024

    private let root: AttestationRoot
    private let name = ModuleName()
    private let now: @Sendable () -> Int64
    private let state: Mutex<State>

    private struct State {
        var registers: RegisterBank
        var signer: DocumentSigner
        /// Milliseconds since 1970: the time of the latest document.
        var instant: Int64
    }

    /// Starts a module with a new signing key and certificates.
    ///
    /// - Parameters:
    ///   - root: the root of the certificates.
    ///   - registers: PCR0 to PCR3; 4 to 15 are zero. They are needed last, so they can be measured meanwhile.
    ///   - now: the host's clock, milliseconds since 1970, UTC.
    /// - Throws: `failed` if the root cannot sign.
    package init(
        root: AttestationRoot,
        registers: @autoclosure () -> EmulatedRegisters,
        now: @escaping @Sendable () -> Int64
    ) throws(SecurityModuleError) {
        self.root = root
        // The form of a document does not allow earlier times.
        self.now = { max(1, now()) }
        let instant = self.now()
        let signer = try Self.signer(under: root, of: name, at: instant)
        state = Mutex(State(registers: RegisterBank(measured: registers().values), signer: signer, instant: instant))
    }

    package var rootCertificate: [UInt8] { root.certificate }

    /// One of the 32 registers, locked or not.
    ///
    /// - Throws: ``SecurityModuleError/refused(_:)`` for another index.
    package func register(_ index: Int) throws(SecurityModuleError) -> [UInt8] {
        let registers = state.withLock { $0.registers }
        return try registers.value(of: index)
    }

    /// Resets all registers above 15 and extends the given ones.
    ///
    /// - Throws: as ``SecurityModule`` says; the registers are then unchanged.
    package func commit(_ extensions: [(register: Int, data: [UInt8])]) throws(SecurityModuleError) {
        try state.withLock { (state) throws(SecurityModuleError) in
            try state.registers.commit(extensions)
        }
    }

    /// Signs a document with a key whose certificates remain valid for a while.
    ///
    /// - Throws: ``SecurityModuleError/refused(_:)`` if an input is too long; ``SecurityModuleError/failed``.
    package func attest(
        userData: [UInt8]?, nonce: [UInt8]?, publicKey: [UInt8]?
    ) throws(SecurityModuleError) -> [UInt8] {
        guard [userData, nonce].allSatisfy({ ($0?.count ?? 0) <= Self.dataLimit }),
            (publicKey?.count ?? 1) <= Self.publicKeyLimit
        else { throw .refused(.inputTooLarge) }
        guard publicKey != [] else { throw .refused(.invalidArgument) }
        let state = try current()
        let document = EmulatedDocument(
            moduleID: name.text,
            timestamp: state.instant,
            registers: state.registers.locked,
            signer: state.signer,
            publicKey: publicKey,
            userData: userData,
            nonce: nonce
        )
        return try document.signed()
    }

    /// The host's clock, also when it goes back: otherwise one wrong jump ahead would spoil all later documents.
    package func milliseconds() throws(SecurityModuleError) -> Int64 {
        now()
    }

    /// `nil`, because there is no hardware source.
    package func randomBytes() throws(SecurityModuleError) -> [UInt8]? {
        nil
    }

    /// The current state, with certificates that remain valid for a while.
    private func current() throws(SecurityModuleError) -> State {
        try state.withLock { (state) throws(SecurityModuleError) in
            state.instant = now()
            if !state.signer.isFresh(at: state.instant) {
                state.signer = try Self.signer(under: root, of: name, at: state.instant)
            }
            return state
        }
    }

    private static func signer(
        under root: AttestationRoot, of name: ModuleName, at instant: Int64
    ) throws(SecurityModuleError) -> DocumentSigner {
        do {
            return try DocumentSigner(under: root, of: name, at: instant)
        } catch {
            throw .failed
        }
    }
}
