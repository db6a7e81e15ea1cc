// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Attestation
import EnclaveCore
import MemberFormats
import Primitives
import ProcessStart
import Protocol
import Quorum
import Synchronization
import Testing

@testable import EnclaveCommand

@Suite("the enclave's start with a security module")
struct VouchedEnclaveTests {
    /// A security module with the answers that a test gives it.
    private final class Module: SecurityModule {
        let rootCertificate: [UInt8]
        private let registers: [[UInt8]]
        private let random: Mutex<[Result<[UInt8]?, SecurityModuleError>]>
        private let time: Result<Int64, SecurityModuleError>

        /// - Parameters:
        ///   - registers: from PCR0 on; reading a missing one fails.
        ///   - random: returned one after the other; the last one is repeated.
        init(
            root: [UInt8] = [1, 2, 3], registers: [[UInt8]] = VouchedEnclaveTests.registers,
            random: [Result<[UInt8]?, SecurityModuleError>] = [.success(nil)],
            time: Result<Int64, SecurityModuleError> = .success(0)
        ) {
            rootCertificate = root
            self.registers = registers
            self.random = Mutex(random)
            self.time = time
        }

        func register(_ index: Int) throws(SecurityModuleError) -> [UInt8] {
            guard registers.indices.contains(index) else { throw .failed }
            return registers[index]
        }

        func randomBytes() throws(SecurityModuleError) -> [UInt8]? {
            try random.withLock { random in random.count > 1 ? random.removeFirst() : random[0] }.get()
        }

        func commit(_ extensions: [(register: Int, data: [UInt8])]) {}
        func attest(userData: [UInt8]?, nonce: [UInt8]?, publicKey: [UInt8]?) -> [UInt8] { [] }
        func milliseconds() throws(SecurityModuleError) -> Int64 { try time.get() }
    }

    private static let wayOut = "; check that this is a Nitro enclave with a working /dev/nsm, then restart it"
    private static let registers = (1...4 as ClosedRange<UInt8>).map { [UInt8](repeating: $0, count: 48) }
    private static let zero = [UInt8](repeating: 0, count: 48)
    /// Hashed once for all tests, because their executable is large.
    private static let executable = RunningExecutable()

    private func vouched(
        _ module: Module, _ policy: EnclavePolicy = .development, rootFile: String? = nil
    ) throws(StartFailure) -> VouchedEnclave {
        try VouchedEnclave(policy, rootFile: rootFile, executable: Self.executable) { _, _, _ in module }
    }

    private func expectFailure(
        _ message: String, _ module: Module, _ policy: EnclavePolicy = .development,
        sourceLocation: SourceLocation = #_sourceLocation
    ) {
        do {
            _ = try vouched(module, policy)
            Issue.record("it started", sourceLocation: sourceLocation)
        } catch {
            #expect(error.message == message, sourceLocation: sourceLocation)
            #expect(error.status == .protectionMissing, sourceLocation: sourceLocation)
        }
    }

    @Test("measurements come from the module, whose provider gets the executable, policy and root file")
    func measurements() throws {
        let told = Mutex<[String?]>([])
        let vouched = try VouchedEnclave(.development, rootFile: "/r.pem") { executable, policy, file in
            told.withLock { $0 = ["\(executable.sha256()?.count ?? 0)", "\(policy.mode)", file] }
            return Module()
        }
        #expect(told.withLock { $0 } == ["32", "development", "/r.pem"])
        #expect(vouched.measurements.registers == Self.registers)
        #expect(vouched.measurements.rootCertificate == [1, 2, 3])
        #expect(vouched.applicationHash == Self.executable.sha256())
    }

    @Test("if there is no module, the enclave does not start and reports the provider's reason")
    func refusing() throws {
        do {
            _ = try VouchedEnclave(.development, rootFile: nil, executable: Self.executable) {
                _, _, _ throws(StartFailure) in
                throw StartFailure("no module", .protectionMissing)
            }
            Issue.record("it started")
        } catch {
            #expect(error.message == "no module")
        }
    }

    @Test("in production, the enclave does not start under an untrusted root")
    func otherRoot() {
        expectFailure(
            """
            the security module's root certificate is not trusted; run this build in an AWS Nitro enclave, or use \
            renclave-enclave-dev for development
            """, Module(), .production)
    }

    @Test("if the module's registers cannot be read, the enclave does not start", arguments: 0..<4)
    func registers(count: Int) {
        expectFailure(
            "failed to read the security module's registers" + Self.wayOut,
            Module(registers: Array(Self.registers.prefix(count))))
    }

    @Test("in debug mode, the enclave starts in development but not under production's rules", arguments: 0..<3)
    func debugMode(index: Int) throws {
        var registers = Self.registers
        registers[index] = Self.zero
        expectFailure(
            """
            this enclave is running in debug mode, so its memory can be read; start it without nitro-cli's \
            --debug-mode
            """,
            Module(registers: registers),
            EnclavePolicy.development.rehearsingProduction)
        #expect(try vouched(Module(registers: registers)).measurements.registers[index] == Self.zero)
    }

    @Test("without an instance role, the enclave does not start in production")
    func noRoleInProduction() {
        let policy = EnclavePolicy(
            mode: .production, attestation: .emulated, trustedRoot: nil, rules: .production,
            refusesSteeringEnvironment: true, requiresSandbox: true)
        expectFailure(
            "this enclave has no role (PCR3 is zero), so it could never forward its key; give its parent "
                + "instance an IAM role", Module(registers: Array(Self.registers.prefix(3)) + [Self.zero]), policy)
    }

    @Test("a rehearsal of production starts without an instance role")
    func noRole() throws {
        let module = Module(registers: Array(Self.registers.prefix(3)) + [Self.zero])
        _ = try vouched(module, EnclavePolicy.development.rehearsingProduction)
    }

    // MARK: Random bytes

    @Test("if the module has random bytes, every draw needs new ones")
    func mixed() throws {
        let second = [UInt8](repeating: 7, count: 32)
        let source = try vouched(
            Module(random: [.success(second), .success(second), .failure(.failed), .success(nil), .success([1])])
        ).entropySource()
        #expect(try source.bytes(32).count == 32)
        for _ in 0..<3 { #expect(throws: PrimitiveError.entropyFailed) { try source.bytes(32) } }
    }

    @Test("if the module has no random bytes, the kernel's are enough")
    func unmixed() throws {
        let source = try vouched(Module(random: [.success(nil), .failure(.failed)])).entropySource()
        #expect(try source.bytes(32) != source.bytes(32))
    }

    @Test("if the module fails to return random bytes, the enclave does not start")
    func randomFails() throws {
        let vouched = try vouched(Module(random: [.failure(.failed)]))
        do {
            _ = try vouched.entropySource()
            Issue.record("it started")
        } catch {
            #expect(error.message == "the security module returned no random bytes" + Self.wayOut)
            #expect(error.status == .protectionMissing)
        }
    }

    // MARK: Time

    @Test(
        "in development and on a server, the enclave uses the host's clock, even if the module's fails",
        arguments: [EnclavePolicy.development, .server])
    func hostClock(policy: EnclavePolicy) throws {
        let clock = try vouched(Module(time: .failure(.failed))).clock(policy)
        let before = WallClock.milliseconds()
        let told = clock()
        #expect((before...max(before, WallClock.milliseconds())).contains(told))
    }

    @Test("in production, the time is the module's at the start plus the time since then")
    func moduleClock() throws {
        let before = WallClock.uptimeMilliseconds()
        let clock = try vouched(Module(time: .success(5_000_000))).clock(.production)
        let (first, second) = (clock(), clock())
        let passed = WallClock.uptimeMilliseconds() - before
        #expect((5_000_000...5_000_000 + passed).contains(first))
        #expect((first...5_000_000 + passed).contains(second))
    }

    @Test("in production, the enclave does not start if the module returns no time")
    func noTime() throws {
        let vouched = try vouched(Module(time: .failure(.failed)))
        do {
            _ = try vouched.clock(.production)
            Issue.record("it started")
        } catch {
            #expect(error.message == "the security module didn't return the time" + Self.wayOut)
            #expect(error.status == .protectionMissing)
        }
    }

    // MARK: Printed answers

    @Test("measurements are printed in the format of a release's file")
    func measurementsAnswer() throws {
        let text = try vouched(Module()).answer(.measurements)
        let lines = (0..<3).map { "\(String(repeating: "0\($0 + 1)", count: 48)) PCR\($0)\n" }
        #expect(text == lines.joined())
        #expect(try PCRFile(parsing: Array(text.utf8)).pcr2 == Self.registers[2])
    }

    @Test("the root certificate is printed as PEM")
    func rootAnswer() throws {
        let root = try vouched(Module()).answer(.attestationRoot)
        #expect(root == "-----BEGIN CERTIFICATE-----\nAQID\n-----END CERTIFICATE-----\n")
    }
}
