// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Attestation
import GatewayAccess
import Session

/// This machine, if the examined enclave runs on it.
struct LocalMachine {
    private static let swapLimitFile = "/sys/fs/cgroup/system.slice/renclave-enclave.service/memory.swap.max"

    /// Whether `server init` has set up that enclave, so that the files and units here are its own.
    private let isInstalled: Bool
    private let session: any ToolSession

    /// nil if the enclave runs elsewhere. Its root decides, because a tunnel also has an address on loopback.
    ///
    /// - Parameter isLocal: whether the user says that it runs here.
    init?(running enclave: EnclaveReport?, at address: GatewayAddress, isLocal: Bool, in session: any ToolSession) {
        if let root = enclave?.root {
            isInstalled = (try? Machine.read(ServerFiles.machine, in: session))?.root.bytes == root
        } else {
            isInstalled = (try? Invitation.read(Invitation.installedFile, in: session))?.isFor(address) ?? false
        }
        self.session = session
        guard isInstalled || isLocal else { return nil }
    }

    /// Why systemd cannot decrypt the identity; nil if it can.
    var identityProblem: Finding? {
        guard isInstalled, let lines = lines(of: "/run/renclave-identity/problem"), lines.count >= 2 else { return nil }
        return .failure(lines[0], cure: lines[1])
    }

    func tpm(unlocksItself: Bool) -> Finding {
        let keyOnDisk = Finding.failure(
            "Without a TPM, anyone with a copy of the disk can recover the quorum key.",
            cure: "Turn auto-unlock off, as docs/operating/change-level.md describes. Or move to a machine with a TPM.")
        guard isInstalled else {
            // Only systemd's units put an identity under a TPM.
            if unlocksItself { return keyOnDisk }
            return .unchecked(
                "The machine's identity isn't managed by systemd, so renclave can't check how it is protected.",
                cure: "Keep MACHINE_IDENTITY_FILE on an encrypted disk, and out of backups.")
        }
        if let identityProblem { return identityProblem }
        let path = ServerFiles.identity
        guard let protection = try? IdentityProtection(in: session) else {
            return .unchecked("\(path) cannot be read.", cure: "Run: sudo renclave doctor")
        }
        let cure = "Add a TPM 2.0 to the machine, then run: sudo renclave server init NAME --replace-identity"
        switch protection {
        case .tpm:
            return .ok("The identity is encrypted with the TPM.")
        case .disk where unlocksItself:
            return keyOnDisk
        case .disk:
            return .warning(
                """
                Without a TPM, anyone with a copy of the disk has this machine's identity, which can be used to obtain \
                the quorum key.
                """, cure: cure)
        case .unrecognized:
            return .unchecked(
                "\(path) is encrypted with a key type that this version of renclave doesn't recognize.",
                cure: "Update renclave.")
        }
    }

    var swap: Finding {
        guard let table = lines(of: "/proc/swaps"), !table.isEmpty else {
            return .unchecked("/proc/swaps cannot be read.", cure: "Check that swapon --show prints nothing.")
        }
        guard table.count > 1 else { return .ok("This machine has no swap.") }
        let cure = "Run sudo swapoff -a, and remove the swap entry from /etc/fstab."
        guard isInstalled, let limit = lines(of: Self.swapLimitFile) else {
            return .warning(
                "This machine has swap, and renclave can't confirm that the enclave's memory is excluded from it.",
                cure: cure)
        }
        guard limit == ["0"] else { return .failure("The enclave's memory can be swapped to disk.", cure: cure) }
        if let device = lines(of: "/sys/power/resume"), device != ["0:0"] {
            return .warning("This machine can hibernate, which would write the key to swap.", cure: cure)
        }
        return .ok("Swap is disabled for the enclave's systemd unit.")
    }

    /// nil if the file cannot be read.
    private func lines(of path: String) -> [String]? {
        guard let bytes = try? MemberFiles.read(path, "file", in: session) else { return nil }
        return bytes.split(separator: UInt8(ascii: "\n")).map { String(decoding: $0, as: UTF8.self) }
    }
}
