// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Synchronization
import Attestation
import EnclaveCore
import Primitives
import ProcessStart
import Protocol
import Quorum
import TextFormats

/// The measurements of this enclave and the security module that attests them.
struct VouchedEnclave {
    /// SHA-256 of the running executable, 32 bytes.
    let applicationHash: [UInt8]
    let module: any SecurityModule
    let measurements: Measurements

    /// Measures the executable and opens the security module.
    ///
    /// - Throws: ``StartFailure`` if the module fails, has a root that the policy does not trust, or reports debug mode
    ///   although the policy forbids it.
    init(
        _ policy: EnclavePolicy,
        rootFile: String?,
        executable: RunningExecutable = RunningExecutable(),
        _ vouching: EnclaveProcess.Vouching
    ) throws(StartFailure) {
        let module = try vouching(executable, policy, rootFile)
        if let root = policy.trustedRoot, RootFingerprint(ofCertificate: module.rootCertificate) != root {
            throw StartFailure(
                """
                the security module's root certificate is not trusted; run this build in an AWS Nitro enclave, or use \
                renclave-enclave-dev for development
                """, .protectionMissing)
        }
        guard let hash = executable.sha256() else { throw .executableUnreadable }
        applicationHash = hash
        self.module = module
        measurements = try Self.measurements(of: module)
        guard !policy.rules.refusesDebugEnclaves || !measurements.isOfDebugMode else {
            throw StartFailure(
                """
                this enclave is running in debug mode, so its memory can be read; start it without nitro-cli's \
                --debug-mode
                """,
                .protectionMissing)
        }
        guard !policy.rules.requiresRole || measurements.registers[3].contains(where: { $0 != 0 }) else {
            throw StartFailure(
                "this enclave has no role (PCR3 is zero), so it could never forward its key; give its parent "
                    + "instance an IAM role", .protectionMissing)
        }
    }

    private static func measurements(of module: any SecurityModule) throws(StartFailure) -> Measurements {
        do {
            return Measurements(
                pcr0: try module.register(0),
                pcr1: try module.register(1),
                pcr2: try module.register(2),
                pcr3: try module.register(3),
                rootCertificate: module.rootCertificate
            )
        } catch {
            throw StartFailure(
                """
                failed to read the security module's registers; check that this is a Nitro enclave with a working \
                /dev/nsm, then restart it
                """, .protectionMissing)
        }
    }

    /// The kernel's random bytes, mixed with the module's if it has a source.
    ///
    /// - Throws: ``StartFailure`` if the module's source fails.
    func entropySource() throws(StartFailure) -> EntropySource {
        do {
            guard try module.randomBytes() != nil else { return EntropySource() }
        } catch {
            throw StartFailure(
                """
                the security module returned no random bytes; check that this is a Nitro enclave with a working \
                /dev/nsm, then restart it
                """, .protectionMissing)
        }
        return EntropySource(second: { [module] () throws(PrimitiveError) in
            do throws(SecurityModuleError) {
                if let bytes = try module.randomBytes() { return bytes }
            } catch {
                throw .entropyFailed
            }
            throw .entropyFailed
        })
    }

    /// The clock, in milliseconds since 1970. In development and on a server it is the host's clock, which the host can
    /// set. On Nitro it takes the security module's time every ten minutes, and between those a clock that cannot be
    /// set.
    ///
    /// - Throws: ``StartFailure`` if the module returns no time.
    func clock(_ policy: EnclavePolicy) throws(StartFailure) -> @Sendable () -> Int64 {
        guard policy.mode == .production, !policy.isServer else { return { WallClock.milliseconds() } }
        do {
            let last = Mutex((time: try module.milliseconds(), uptime: WallClock.uptimeMilliseconds()))
            return { [module] in
                last.withLock { last in
                    // Over months, the drift would be more than a caller's clock may differ.
                    if WallClock.uptimeMilliseconds() - last.uptime > 600_000, let time = try? module.milliseconds() {
                        last = (time, WallClock.uptimeMilliseconds())
                    }
                    return last.time + WallClock.uptimeMilliseconds() - last.uptime
                }
            }
        } catch {
            throw StartFailure(
                """
                the security module didn't return the time; check that this is a Nitro enclave with a working \
                /dev/nsm, then restart it
                """, .protectionMissing)
        }
    }

    /// PCR0 to PCR2, as in the PCR file of a release.
    static func pcrFile(_ registers: [[UInt8]]) -> String {
        registers.prefix(3).enumerated().map { "\(Hex.encode($1)) PCR\($0)\n" }.joined()
    }

    /// The text to print, with its line feeds.
    func answer(_ question: EnclaveFlags.Question) throws(StartFailure) -> String {
        switch question {
        case .measurements:
            Self.pcrFile(measurements.registers)
        case .attestationRoot:
            RootCertificateFile.pem(of: measurements.rootCertificate)
        }
    }
}

extension Measurements {
    /// Whether a register is zero, which happens only in debug mode.
    fileprivate var isOfDebugMode: Bool {
        registers.prefix(3).contains { $0.allSatisfy { $0 == 0 } }
    }
}
