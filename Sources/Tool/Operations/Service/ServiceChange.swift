// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import GatewayAccess
import Glibc
package import Members
import Primitives
import SecretMemory
package import Session
import TextFormats

/// The files that one run of `renclave service` writes. All are on the disk before the first gets its name, and the
/// old ones come back if the service doesn't start.
package struct ServiceChange {
    private let unit: SignerUnit
    private let session: any ToolSession
    private var staged: [(new: StagedFile, old: StagedFile?)] = []

    private var files: SignerFiles { unit.files }

    /// Creates the service's folders.
    package init(of unit: SignerUnit, in session: any ToolSession) throws(CommandFailure) {
        self.unit = unit
        self.session = session
        _ = try MemberFiles.makeDirectory(SignerFiles.privateFolder)
        // The path is copied for the call.
        guard unsafe chmod(SignerFiles.privateFolder, 0o700) == 0 else {
            throw .system("Couldn't set the permissions of \(SignerFiles.privateFolder)", errno)
        }
        try ServerFiles.makeDirectory(unit.files.secrets)
    }

    /// The path under which the service sees a sealed wallet. It depends on the contents, so that no wallet replaces
    /// another.
    package static func path(ofWallet bytes: [UInt8]) -> String { SignerFiles.mounted(name(ofWallet: bytes)) }

    private static func name(ofWallet bytes: [UInt8]) -> String {
        "\(Hex.encode(Array(SHA256.digest(bytes).prefix(8)))).wallet"
    }

    /// Adds a sealed wallet.
    package mutating func add(wallet bytes: [UInt8]) throws(CommandFailure) {
        try add(secret: bytes, named: Self.name(ofWallet: bytes))
    }

    /// Adds a file to the folder that only root and the service can read.
    package mutating func add(secret bytes: [UInt8], named name: String) throws(CommandFailure) {
        try write(bytes.span, to: files.secret(name), mode: 0o644)
    }

    /// Adds the caller's key and its way to the gateway.
    package mutating func add(_ key: CallerKey, _ gateway: Invitation, to settings: inout SignerSettings) throws {
        let text = try key.pem()
        let path = files.key
        let new = try text.withBytes { try Self.stage($0, for: path, mode: 0o600) }
        try add(new, mode: 0o600)
        try add(secret: Array("\(gateway.token)\n".utf8), named: SignerFiles.gatewayTokenName)
        if let certificate = gateway.certificate {
            let bytes = Array(certificate.utf8)
            try write(bytes.span, to: files.certificate, mode: 0o644)
        }
        settings.set("--url", to: [])
        settings[GatewayAddress.variable] = gateway.address.text
        settings["RENCLAVE_TOKEN"] = nil
        settings["RENCLAVE_TOKEN_FILE"] = SignerFiles.mounted(SignerFiles.gatewayTokenName)
        // A gateway behind a company's own authority needs the file that a person has set.
        if gateway.certificate != nil || settings["RENCLAVE_CA_FILE"] == files.certificate {
            settings["RENCLAVE_CA_FILE"] = gateway.certificate == nil ? nil : files.certificate
        }
    }

    /// Adds the quorum file.
    package mutating func add(_ quorum: QuorumFile, to settings: inout SignerSettings) throws(CommandFailure) {
        let text = quorum.text
        try write(text.span, to: files.quorum, mode: 0o644)
        settings["RENCLAVE_QUORUM"] = nil
        settings.set("--manifest", to: [])
        settings.set("--quorum", to: [files.quorum])
    }

    /// Adds the settings, and the secrets that they need and that don't exist yet.
    ///
    /// - Returns: the token for the signer's URL.
    package mutating func add(_ settings: SignerSettings) throws -> String {
        if settings.isHandMade, !MemberFiles.exists(files.handMadeSettings) {
            let original = try MemberFiles.read(files.settings, "file", in: session)
            try write(original.span, to: files.handMadeSettings, mode: 0o600)
        }
        let secretFile = settings.values(of: "--webhook-secret-file").last.map(files.path(of:))
        if secretFile == files.webhookSecret, !MemberFiles.exists(files.webhookSecret) {
            let secret = Base64.encode(try CommandFailure.explaining { try EntropySource().bytes(32) })
            try add(secret: Array("whsec_\(secret)\n".utf8), named: SignerFiles.webhookSecretName)
        }
        let token = try keptOrNewToken()
        let text = Array(try settings.text().utf8)
        try write(text.span, to: files.settings, mode: 0o600)
        return token
    }

    private mutating func keptOrNewToken() throws(CommandFailure) -> String {
        guard MemberFiles.exists(files.token) else {
            let token = Hex.encode(try CommandFailure.explaining { try EntropySource().bytes(16) })
            let line = Array("\(token)\n".utf8)
            try write(line.span, to: files.token, mode: 0o600)
            return token
        }
        guard let token = SavedText.word(in: try MemberFiles.read(files.token, "token file", in: session)) else {
            throw .failed("\(files.token) doesn't contain one token.", hint: "Delete it to get a new one.")
        }
        return token
    }

    /// Gives a service that has never run the journal that its caller has used so far. It's like a restored backup,
    /// so it can stay if the service doesn't start.
    package static func start(_ files: SignerFiles, withJournal source: FileDescriptor) throws(CommandFailure) {
        try ServerFiles.makeDirectory(StagedFile.directory(of: files.state))
        _ = try MemberFiles.makeDirectory(files.state)
        let file = try StagedFile(for: Directory.path(of: "payments.sqlite", in: files.state), mode: 0o600)
        var chunk = [UInt8](repeating: 0, count: 1 << 16)
        while true {
            guard let count = try? source.fill(&chunk) else { throw .failed("The journal's copy cannot be read.") }
            guard count > 0 else { break }
            try file.write(bytes: chunk.prefix(count))
        }
        try file.publish(replacing: false)
    }

    /// Whether the service has a journal of its own, or had one.
    package static func hasJournal(_ files: SignerFiles) -> Bool {
        let hidden = "/var/lib/private/renclave-signer/\(files.caller)"
        return [files.state, hidden].contains { !Directory.files(in: $0).isEmpty }
    }

    /// Gives the files their names, starts the service with them, and lets it start with the machine.
    ///
    /// - Parameter isWaiting: whether the signer there still waits for its enclave; nil without a response.
    package func apply(listeningOn port: UInt16, isWaiting: () async -> Bool?) async throws {
        let wasWanted = try unit.isWanted()
        for file in staged { try file.new.publish(replacing: true) }
        guard let log = try await unit.restart(on: port, isWaiting: isWaiting) else { return try unit.run("enable") }
        for file in staged {
            // The path is copied for the call.
            if let old = file.old { try old.publish(replacing: true) } else { unsafe unlink(file.new.path) }
        }
        if wasWanted { try unit.run("start") }
        let outcome = wasWanted ? "It was started again with its earlier settings." : "Its settings weren't saved."
        throw CommandFailure.refused(
            "The signer didn't get ready. \(outcome)",
            details: log.map { CommandFailure.Detail(label: "log", text: $0) } + [.hint(files.logsCommand)])
    }

    private mutating func write(_ bytes: borrowing Span<UInt8>, to path: String, mode: UInt32) throws(CommandFailure) {
        try add(Self.stage(bytes, for: path, mode: mode), mode: mode)
    }

    private mutating func add(_ new: StagedFile, mode: UInt32) throws(CommandFailure) {
        try MemberFiles.demandReplaceable(new.path)
        guard MemberFiles.exists(new.path) else { return staged.append((new, nil)) }
        var old = try MemberFiles.read(new.path, "file", in: session)
        defer { old.erase() }
        let copy = try Self.stage(old.span, for: new.path, mode: mode)
        staged.append((new, copy))
    }

    private static func stage(
        _ bytes: borrowing Span<UInt8>, for path: String, mode: UInt32
    ) throws(CommandFailure) -> StagedFile {
        let file = try StagedFile(bytes, for: path, mode: 0o600)
        try file.give(to: 0, mode: mode)
        return file
    }
}
