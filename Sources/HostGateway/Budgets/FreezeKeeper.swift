// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Glibc
import Protocol
import ServiceLifecycle
import Synchronization

/// Keeps the last freeze, and shows it to an enclave that has restarted.
final class FreezeKeeper: ServiceLifecycle.Service {
    private static let interval = Duration.milliseconds(500)
    private static let identifier = "freeze"

    private let enclave: any JoiningEnclave
    private let file: FreezeFile?
    /// The signed status of a frozen run.
    private let notice: Mutex<SignedText?>

    init(enclave: any JoiningEnclave, file: FreezeFile?) {
        self.enclave = enclave
        self.file = file
        notice = Mutex(file?.notice)
    }

    var knowsFreeze: Bool { notice.withLock { $0 != nil } }

    /// Takes note of a status of this instance's enclave.
    func keep(_ signed: SignedText) {
        guard signed.status?.isFrozen == true else { return }
        notice.withLock { notice in
            notice = signed
            file?.write(signed)
        }
    }

    /// Shows the enclave the statuses of runs. It checks them itself.
    func learn(from runs: [SignedText]) async {
        var body = JSONObject()
        body.write(BudgetCalls.runs, texts: runs)
        let json = body.finished()
        if let own = try? await enclave.perform(.freeze, json, requestIdentifier: Self.identifier) { keep(own) }
    }

    /// Shows the freeze again, if the enclave lacks it.
    func show() async {
        guard let notice = notice.withLock({ $0 }), let void = notice.status?.rulesVersion,
            let own = try? await enclave.ask(.info, NoFields(), requestIdentifier: Self.identifier),
            let lowest = own.rules?.lowestVersion
        else { return }
        let isBehind = lowest <= void || lowest - 1 == void && own.rules?.version == nil && own.run?.isFrozen != true
        if isBehind { await learn(from: [notice]) }
    }

    func run() async {
        await cancelWhenGracefulShutdown {
            while (try? await Task.sleep(for: Self.interval)) != nil { await self.show() }
        }
    }
}

/// `AUDIT_FILE.freeze`, in which a freeze outlives the gateway. It is opened before the sandbox forbids that. All
/// pointers are valid for their counts during the calls.
struct FreezeFile: Sendable {
    private static let mostBytes = 65_536

    private let descriptor: Int32
    /// When the file was opened.
    let notice: SignedText?

    /// nil if the folder takes no new file.
    init?(beside auditFile: String) {
        let descriptor = unsafe open("\(auditFile).freeze", O_RDWR | O_CREAT | O_CLOEXEC, 0o640)
        guard descriptor >= 0 else { return nil }
        let bytes = [UInt8](0..<Self.mostBytes, ofFile: descriptor)
        self.descriptor = descriptor
        notice = try? SignedText(json: Array(bytes.prefix { $0 != 0x0A }))
    }

    /// Only the first line counts, so the file never needs cutting. A failure is ignored: peers and members also keep
    /// the freeze.
    func write(_ notice: SignedText) {
        let line = notice.json + [0x0A]
        if unsafe pwrite(descriptor, line, line.count, 0) == line.count { fdatasync(descriptor) }
    }
}
