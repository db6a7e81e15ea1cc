// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// Where gateway and enclave meet, `ENCLAVE_SOCKET`: a Unix socket, or vsock between a virtual machine and its host.
package enum EnclaveAddress: Equatable, Sendable, CustomStringConvertible {
    case unix(path: String)
    /// The enclave's own port, for connections from its host.
    case port(UInt32)
    /// A port of the machine with this context identifier.
    case vsock(context: UInt32, port: UInt32)
    /// A port of the machine behind a Unix socket of vhost-device-vsock or Firecracker.
    case monitor(path: String, port: UInt32)

    /// The default of both processes.
    package static let standard = EnclaveAddress.unix(path: "/tmp/enclave.sock")

    package var description: String {
        switch self {
        case .unix(let path): path
        case .port(let port): "vsock:\(port)"
        case .vsock(let context, let port): "vsock:\(context):\(port)"
        case .monitor(let path, let port): "vsock:\(path):\(port)"
        }
    }

    /// Whether the enclave is in a virtual machine.
    package var isVsock: Bool {
        if case .unix = self { false } else { true }
    }

    /// Where an enclave in a virtual machine serves its log; nil for a Unix socket.
    package var log: EnclaveAddress? {
        switch self {
        case .unix: nil
        case .port(let port): .port(Self.logPort(beside: port))
        case .vsock(let context, let port): .vsock(context: context, port: Self.logPort(beside: port))
        case .monitor(let path, let port): .monitor(path: path, port: Self.logPort(beside: port))
        }
    }

    private static func logPort(beside port: UInt32) -> UInt32 { port == 9001 ? 9002 : 9001 }

    /// The setting of the enclave.
    package static let ofEnclave = setting(
        summary: "Where the enclave listens for the gateway: a Unix socket or, in a virtual machine, a vsock port",
        allowed: "an absolute path of at most 107 bytes, or vsock:PORT",
        parse: { text in
            guard text.hasPrefix(scheme) else { return path(text).map { .unix(path: $0) } }
            return port(text.dropFirst(scheme.count)).map { .port($0) }
        }
    )

    /// The setting of the gateway.
    package static let ofGateway = setting(
        summary: "Where the enclave listens: a Unix socket, a virtual machine's vsock port, or a vsock port behind the "
            + "Unix socket of vhost-device-vsock or Firecracker",
        allowed: "an absolute path of at most 107 bytes, vsock:CID:PORT, or vsock:PATH:PORT",
        parse: { text in
            guard text.hasPrefix(scheme) else { return path(text).map { .unix(path: $0) } }
            let rest = text.dropFirst(scheme.count)
            guard let colon = rest.lastIndex(of: ":"), let port = port(rest[rest.index(after: colon)...]) else {
                return nil
            }
            let machine = rest[..<colon]
            if let path = path(String(machine)) { return .monitor(path: path, port: port) }
            // 0 to 2 are the hypervisor, this machine and its host; the last one means any.
            return SettingText.unsigned(machine, in: 3...(UInt32.max - 1)).map { .vsock(context: $0, port: port) }
        }
    )

    private static let scheme = "vsock:"

    private static func setting(
        summary: String,
        allowed: String,
        parse: @escaping @Sendable (String) -> EnclaveAddress?
    ) -> Setting<EnclaveAddress> {
        Setting(
            name: "ENCLAVE_SOCKET", summary: summary, allowed: allowed, defaultText: standard.description, parse: parse)
    }

    private static func path(_ text: String) -> String? {
        let isPath = text.hasPrefix("/") && !text.hasSuffix("/") && text.utf8.count <= 107
        return isPath && !text.utf8.contains(0) ? text : nil
    }

    private static func port(_ text: Substring) -> UInt32? {
        SettingText.unsigned(text, in: 1...(UInt32.max - 1))
    }
}
