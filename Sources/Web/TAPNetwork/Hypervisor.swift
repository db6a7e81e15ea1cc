// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Glibc

/// Detects the hypervisor of this machine.
package enum Hypervisor {
    /// The maximum number of bytes to read from firmware tables and device trees; the relevant texts are at the
    /// beginning.
    private static let limit = 4096

    /// Whether this is a QEMU guest: its name or one of its machine types is in the firmware's tables, or its firmware
    /// channel is in the tables or the device tree. A guest can be deceived, so use this only for display.
    ///
    /// - Parameter root: the directory that contains `sys`.
    package static func isQEMU(root: String = "/") -> Bool {
        let base = root.hasSuffix("/") ? root : root + "/"
        let identity = base + "sys/class/dmi/id/"
        let tree = base + "sys/firmware/devicetree/base"
        let makers = ["sys_vendor", "product_name", "chassis_vendor"].map { text(identity + $0) }
        if makers.contains(where: namesQEMU) { return true }
        // QEMU's machine types have names such as "Standard PC (Q35 + ICH9, 2009)" in the tables.
        if makers[1].hasPrefix("Standard PC (") { return true }
        if entries(base + "sys/firmware/qemu_fw_cfg") != nil { return true }
        if namesQEMU(text(tree + "/model")) || namesQEMU(text(tree + "/compatible")) { return true }
        return entries(tree)?.contains { $0.hasPrefix("fw-cfg@") } ?? false
    }

    private static func namesQEMU(_ text: String) -> Bool {
        text.lowercased().contains("qemu")
    }

    /// The beginning of a file; empty if it does not exist.
    private static func text(_ path: String) -> String {
        // Unsafe: C calls here and below; the path and the buffer outlive them, and they get the buffer's length.
        let descriptor = unsafe open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK)
        guard descriptor >= 0 else { return "" }
        defer { _ = close(descriptor) }
        var bytes = [UInt8](repeating: 0, count: limit)
        let count = unsafe bytes.withUnsafeMutableBytes { unsafe read(descriptor, $0.baseAddress, $0.count) }
        return String(decoding: bytes.prefix(max(count, 0)), as: UTF8.self)
    }

    /// The names in a directory; nil if it does not exist.
    private static func entries(_ path: String) -> [String]? {
        // Unsafe: the stream is closed at the end and not shared; an entry's name ends with a zero.
        guard let directory = unsafe opendir(path) else { return nil }
        defer { unsafe _ = closedir(directory) }
        var names: [String] = []
        while let entry = unsafe readdir(directory) {
            let name = unsafe withUnsafeBytes(of: &entry.pointee.d_name) { bytes in
                unsafe String(decoding: bytes.prefix { $0 != 0 }, as: UTF8.self)
            }
            names.append(name)
        }
        return names
    }
}
