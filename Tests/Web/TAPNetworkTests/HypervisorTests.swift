// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Foundation
import TAPNetwork
import Testing

@Suite("QEMU detection")
struct HypervisorTests {
    /// Checks a tree with these files; a nil text stands for a directory.
    private static func isQEMU(_ files: [String: String?]) throws -> Bool {
        let root = FileManager.default.temporaryDirectory.appending(path: "renclave-\(UUID().uuidString)")
        defer { try? FileManager.default.removeItem(at: root) }
        try FileManager.default.createDirectory(at: root, withIntermediateDirectories: true)
        for (path, text) in files {
            let file = root.appending(path: path)
            let folder = text == nil ? file : file.deletingLastPathComponent()
            try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true)
            try text?.write(to: file, atomically: false, encoding: .utf8)
        }
        return Hypervisor.isQEMU(root: root.path)
    }

    @Test(
        "QEMU is recognised by its vendor name, machine names and firmware interface",
        arguments: [
            ["sys/class/dmi/id/sys_vendor": "QEMU\n"],
            ["sys/class/dmi/id/sys_vendor": "Some Cloud\n", "sys/class/dmi/id/chassis_vendor": "QEMU\n"],
            ["sys/class/dmi/id/product_name": "Standard PC (Q35 + ICH9, 2009)\n"],
            ["sys/class/dmi/id/product_name": "QEMU Virtual Machine\n"],
            ["sys/firmware/qemu_fw_cfg": nil],
            ["sys/firmware/devicetree/base/model": "riscv-virtio,qemu\0"],
            ["sys/firmware/devicetree/base/compatible": "riscv-virtio,qemu\0"],
            [
                "sys/firmware/devicetree/base/compatible": "linux,dummy-virt\0",
                "sys/firmware/devicetree/base/fw-cfg@9020000": nil,
            ],
        ] as [[String: String?]])
    func known(files: [String: String?]) throws {
        #expect(try Self.isQEMU(files))
    }

    @Test(
        "other machines are not QEMU",
        arguments: [
            [:], ["sys/class/dmi/id/sys_vendor": "Amazon EC2\n", "sys/class/dmi/id/product_name": "m5.xlarge\n"],
            ["sys/class/dmi/id/sys_vendor": ""], ["sys/class/dmi/id/sys_vendor": nil],
            ["sys/firmware/devicetree/base/compatible": "linux,dummy-virt\0"],
            ["sys/class/dmi/id/product_name": "My Standard PC\n"],
        ] as [[String: String?]])
    func unknown(files: [String: String?]) throws {
        #expect(try !Self.isQEMU(files))
    }
}
