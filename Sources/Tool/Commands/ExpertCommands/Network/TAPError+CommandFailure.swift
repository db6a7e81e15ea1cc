// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Glibc
import Session
import TAPNetwork

/// The step that failed.
enum TAPStep {
    case up, down, status
}

extension CommandFailure {
    /// Describes a failure with one interface, or with all of them if `name` is nil, and what to do about it.
    init(_ error: TAPError, on name: TAPName?, during step: TAPStep) {
        let name = name?.text ?? "The TAP network"
        self = .failed(error.sentence(name), hint: error.hint(name, during: step))
    }
}

extension TAPError {
    /// What is wrong, in one sentence.
    func sentence(_ name: String) -> String {
        switch self {
        case .deviceFileMissing: "/dev/net/tun doesn't exist. TAP interfaces require it."
        case .deviceFileClosed: "This process doesn't have permission to open /dev/net/tun."
        case .notPermitted: "Permission denied: this command requires root or the CAP_NET_ADMIN capability."
        case .busy: "Another renclave network command is still running."
        case .notTAP(let kind):
            "\(name) exists, but is not a TAP interface" + (kind.isEmpty ? "." : " (kind: \(kind)).")
        case .madeByOthers: "\(name) was created by another program, so renclave won't change it."
        case .otherAddresses(let addresses): "\(name) has a different address: \(Self.list(addresses))."
        case .otherOwner(let owner):
            "\(name) belongs to \(owner.map { "user \($0)" } ?? "no user"), which doesn't match --owner."
        case .networkInUse(let interface, let address):
            "\(interface.isEmpty ? "Another interface" : interface) already uses the same network, with \(address)."
        case .ruleProgramMissing: "NAT requires nft, which isn't installed."
        case .ruleProgramFailed(let line): "nft failed: \(line)."
        case .tableOfOthers(let table):
            "The packet filter already has a table named \(table), which another program created."
        case .forwardingReadOnly: "NAT requires net.ipv4.ip_forward, but it's disabled and /proc/sys is read-only here."
        // strerror returns a constant string or a shared buffer, so the text is copied immediately.
        case .failed(let call, let errno):
            "\(name): \(call.rawValue): \(unsafe String(cString: strerror(errno)))."
        }
    }

    private static func list(_ addresses: [InterfaceAddress]) -> String {
        addresses.map(\.description).joined(separator: ", ")
    }

    /// What to do about it; nil if unknown.
    fileprivate func hint(_ name: String, during step: TAPStep) -> String? {
        switch self {
        case .deviceFileMissing: "Run: modprobe tun. For a container, add --device /dev/net/tun."
        case .deviceFileClosed: "Run this command as root. For a container, add --device /dev/net/tun."
        case .notPermitted: "Run this command with sudo. For a container, add --cap-add NET_ADMIN."
        case .busy: "Try again."
        case .notTAP, .networkInUse: "Choose another interface with --interface, or another network with --address."
        case .madeByOthers where step == .down: "To remove it: ip link delete \(name)"
        case .madeByOthers: "Choose another name with --interface, or remove it: ip link delete \(name)"
        case .otherAddresses, .otherOwner: "Remove it first: renclave network down --interface \(name)"
        case .ruleProgramMissing:
            step == .up ? "Install nftables, or run the command without --nat." : "Install nftables."
        case .tableOfOthers(let table): "To see it: nft list table inet \(table)"
        case .forwardingReadOnly:
            "Enable it from outside this environment. For a container, add --sysctl net.ipv4.ip_forward=1."
        case .ruleProgramFailed, .failed: nil
        }
    }
}
