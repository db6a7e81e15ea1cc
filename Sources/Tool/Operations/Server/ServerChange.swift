// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Glibc
import Session

/// The files that one command writes. All are on the disk before the first gets its name, so bad input and a full
/// disk change nothing.
struct ServerChange {
    /// Who can read a file, besides root.
    enum Reader {
        case everyone
        case noOne
        case gateway
    }

    private let isContainer: Bool
    private let gatewayUser: UInt32
    /// The user who called sudo.
    private let administrator: UInt32
    private var staged: [StagedFile] = []

    init(in session: any ToolSession) throws(CommandFailure) {
        let containers = ServerContainers(in: session)
        isContainer = containers != nil
        gatewayUser = if let containers { try containers.gatewayUser() } else { try Self.userOfUnit(in: session) }
        administrator = session.environment("SUDO_UID").flatMap { UInt32($0) } ?? geteuid()
    }

    private static func userOfUnit(in session: any ToolSession) throws(CommandFailure) -> UInt32 {
        let users = try UnitSettings(ServerFiles.users, in: session)
        guard let user = users["ENCLAVE_ALLOWED_UIDS"].flatMap({ UInt32($0) }) else {
            throw .failed(
                "\(ServerFiles.users) doesn't specify the gateway's user.", hint: "Reinstall renclave-server.")
        }
        return user
    }

    /// In a container, no systemd reads the settings on the gateway's behalf.
    mutating func write(_ settings: UnitSettings) throws(CommandFailure) {
        try write(settings.text, to: ServerFiles.settings, for: isContainer ? .gateway : .noOne)
    }

    /// In a container, `renclave token create` appends to the file as the gateway's user.
    mutating func write(_ tokens: TokenList) throws(CommandFailure) {
        try write(tokens.text, to: ServerFiles.tokens, for: isContainer ? .gateway : .everyone)
    }

    mutating func write(_ text: String, to path: String, for reader: Reader) throws(CommandFailure) {
        try write(Array(text.utf8), to: path, for: reader)
    }

    mutating func write(_ bytes: [UInt8], to path: String, for reader: Reader) throws(CommandFailure) {
        try stage(bytes, for: path, isSecret: reader != .everyone, owner: reader == .gateway ? gatewayUser : 0)
    }

    /// Writes a file into the current directory, for the administrator to pass on.
    mutating func handOut(
        _ bytes: [UInt8], as name: String, isSecret: Bool, replacing: Bool
    ) throws(CommandFailure) {
        guard replacing || !MemberFiles.exists(name) else {
            throw .failed(
                "\(name) already exists. Nothing was changed.", hint: "Run the command in another directory.")
        }
        try stage(bytes, for: name, isSecret: isSecret, owner: administrator)
    }

    /// Gives the files their names, in the order in which they were written.
    func publish() throws(CommandFailure) {
        for file in staged { try file.publish(replacing: true) }
    }

    private mutating func stage(
        _ bytes: [UInt8], for path: String, isSecret: Bool, owner: UInt32
    ) throws(CommandFailure) {
        try MemberFiles.demandReplaceable(path)
        guard !MemberFiles.isDirectory(path) else { throw .failed("\(path) is a directory. Nothing was changed.") }
        let file = try StagedFile(bytes.span, for: path, mode: 0o600)
        try file.give(to: owner, mode: isSecret ? 0o600 : 0o644)
        staged.append(file)
    }
}
