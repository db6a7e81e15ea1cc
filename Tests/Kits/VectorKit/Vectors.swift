// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Foundation
package import Testing

/// Test vectors: the project's own, and published ones from the folder in `RENCLAVE_VECTORS`, which are not part of
/// the project.
///
/// A suite that needs published ones declares it:
///
///     .enabled(if: Vectors.areAvailable, Vectors.need)
package enum Vectors {
    /// The variable that names the folder.
    package static let variable = "RENCLAVE_VECTORS"

    /// The reason in the report of a skipped suite.
    package static let need: Comment = "set RENCLAVE_VECTORS to the folder of published vectors"

    /// Whether the folder is set. If it lacks a file, the test that reads this file fails.
    package static var areAvailable: Bool { folder != nil }

    /// Whether the folder is set, and is not one that `scripts/test/fetch-vectors.sh` has filled.
    fileprivate static var areConvertedAvailable: Bool {
        guard let folder else { return false }
        return !FileManager.default.fileExists(atPath: folder.appending(path: "unmodified-only").path)
    }

    /// A file of the folder, such as `bip39/trezor_vectors.json`.
    ///
    /// - Throws: ``Missing`` if no folder is set.
    package static func url(_ path: String) throws -> URL {
        guard let folder else { throw Missing() }
        return folder.appending(path: path)
    }

    /// Decodes a JSON file of the folder.
    ///
    /// - Throws: what reading and decoding throw, or ``Missing``.
    package static func decode<Value: Decodable>(_ type: Value.Type, from path: String) throws -> Value {
        try JSONDecoder().decode(type, from: Data(contentsOf: try url(path)))
    }

    /// Decodes a file of the project's own vectors, in `Tests/Vectors`.
    package static func decodeOwn<Value: Decodable>(_ type: Value.Type, from path: String) throws -> Value {
        try JSONDecoder().decode(type, from: Data(contentsOf: ownFolder.appending(path: path)))
    }

    /// `Tests/Vectors`, next to the folder of the kits.
    package static var ownFolder: URL {
        URL(filePath: #filePath).deletingLastPathComponent().deletingLastPathComponent().deletingLastPathComponent()
            .appending(path: "Vectors", directoryHint: .isDirectory)
    }

    /// No folder of vectors is set.
    package struct Missing: Error {
        package init() {}
    }

    private static var folder: URL? {
        guard let path = ProcessInfo.processInfo.environment[variable], !path.isEmpty else { return nil }
        return URL(filePath: path, directoryHint: .isDirectory)
    }
}

extension Trait where Self == ConditionTrait {
    /// For vectors that were converted from the text of a specification, or copied out of another project's files.
    package static var needsConvertedVectors: Self {
        .enabled(if: Vectors.areConvertedAvailable, "set RENCLAVE_VECTORS to a folder that has the converted vectors")
    }
}
