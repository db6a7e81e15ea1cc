// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Glibc
import Quorum
import QuotedText
import SecretMemory
package import Session
import TextFormats

/// An existing file that is renamed to make room for a new one.
struct KeptFile {
    private let path: String
    /// The new name, with a number if ``name(for:_:)`` is taken.
    let name: String

    /// The path, the first eight digits of the key's fingerprint if it is known, and `.old`.
    static func name(for path: String, _ key: KeyOfFile?) -> String {
        switch key {
        case .key(let fingerprint), .quorum(let fingerprint, _): "\(path).\(Hex.encode(fingerprint).prefix(8)).old"
        case nil: "\(path).old"
        }
    }

    /// Renames the file.
    ///
    /// - Returns: nil if there is no file.
    /// - Throws: ``CommandFailure``, also if it is not a regular file.
    init?(_ path: String) throws(CommandFailure) {
        guard MemberFiles.exists(path) else { return nil }
        guard !MemberFiles.isDirectory(path) else {
            throw .failed("\(path.quoted) is a directory. Nothing was written. Specify a file name instead.")
        }
        try MemberFiles.demandReplaceable(path)
        self.path = path
        let first = Self.name(for: path, KeyOfFile(path))
        for number in 1...999 {
            let name = number == 1 ? first : "\(first)\(number)"
            // The paths are copied for the call. Some file systems, as on USB sticks, have no hard links.
            if unsafe link(path, name) == 0 || errno != EEXIST && StagedFile.move(path, toFree: name) {
                self.name = name
                return
            }
            guard errno == EEXIST else { break }
        }
        throw .system("\(path) cannot be renamed, so nothing was written", errno)
    }

    /// Gives the file its original name back.
    func restore() {
        // rename(2) does nothing if both names are links to one file, so the second name is removed separately.
        if unsafe rename(name, path) == 0 { unsafe unlink(name) }
    }
}

/// The key that an existing file belongs to.
enum KeyOfFile {
    /// A key file, with the key's fingerprint.
    case key([UInt8])
    /// A manifest, and with `hasShares` a genesis or a quorum file. The fingerprint is that of the quorum key.
    case quorum([UInt8], hasShares: Bool)

    /// nil if the file names no key, as a single share does. An encrypted key is known by the public key beside it.
    init?(_ path: String) {
        guard MemberFiles.isRegular(path), let file = try? ReadableFile(path) else { return nil }
        defer { file.close() }
        // Secrets are short, and must stay in locked memory. Manifests are longer.
        if let text = try? file.descriptor.readSecret(limit: 512) {
            if let key = text.withBytes(Self.key) {
                self = .key(key.fingerprint)
            } else if path.hasSuffix(".secret") {
                self.init(path.dropLast("secret".count) + "pub")
            } else {
                return nil
            }
        } else {
            guard lseek(file.descriptor.number, 0, SEEK_SET) == 0,
                let bytes = try? file.descriptor.read(limit: MemberFiles.limit),
                let key = try? QuorumPublicKey(OfferedManifest(bytes).manifest.namespace.quorumKey)
            else { return nil }
            self = .quorum(key.fingerprint, hasShares: (try? QuorumFile(bytes)) != nil)
        }
    }

    private static func key(in text: borrowing Span<UInt8>) -> QuorumPublicKey? {
        PublicKeyFile.isOne(text) ? try? PublicKeyFile.key(in: text, "key") : try? SeedFile.read(text).publicKey
    }
}

extension CommandFailure {
    /// The file exists, and may not be replaced.
    package static func alreadyThere(_ path: String) -> Self {
        let key = KeyOfFile(path)
        var hint = "Choose a different name"
        if case .quorum(_, hasShares: true) = key {
            hint = "To load its key, run renclave unlock \(path.shellWord). Otherwise, choose a different name"
        }
        return .failed(
            "\(path) already exists. Nothing was written.",
            hint: "\(hint), or add --force, which renames the existing file to \(KeptFile.name(for: path, key)).")
    }
}
