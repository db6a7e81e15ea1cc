// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Attestation
package import GatewayAccess
package import Quorum
package import Session
import TextFormats

/// The levels and machines that this member has accepted for a quorum key. Unlike a quorum file, no one else writes it.
///
/// `levels-FINGERPRINT.json` has an entry for the manifest of the member's last share, and one for each later approval.
package struct LevelMemory: Sendable {
    fileprivate struct Entry {
        let nonce: UInt32
        let place: KeyPlace
    }

    private static let mark = "renclave_levels"
    private static let version = 1

    private let folder: RecordFolder
    private let name: String
    /// The lowest nonce first.
    private var entries: [Entry] = []

    /// - Throws: ``CommandFailure`` for a damaged file, which is never treated as empty.
    init(of quorumKey: QuorumPublicKey, directory: String, in session: any ToolSession) throws(CommandFailure) {
        folder = RecordFolder(
            directory, of: "record of levels",
            remedy: "Restore it. If you move it aside instead, you'll need to confirm the key's machines again.")
        name = "levels-\(Hex.encode(quorumKey.fingerprint)).json"
        entries = try read(in: session)
    }

    private func read(in session: any ToolSession) throws(CommandFailure) -> [Entry] {
        try folder.read(name, in: session) { bytes in
            let json = try JSONValue(parsing: bytes)
            guard json.member(Self.mark) == .number(Self.version) else { throw QuorumError.malformedJSON }
            return try json.required("manifests").elements().map { try Entry($0) }
        } ?? []
    }

    /// What a manifest follows. One that is older than all entries is compared with the first.
    private func entry(before manifest: CheckedManifest) -> Entry? {
        entries.last { $0.nonce <= manifest.nonce } ?? entries.first
    }

    private func place(before manifest: CheckedManifest) -> KeyPlace? { entry(before: manifest)?.place }

    /// Refuses a level that the key cannot get.
    ///
    /// - Parameter proposal: the nonce of a manifest that this member has approved, and has not seen finished.
    func check(_ manifest: CheckedManifest, proposal: UInt32?) throws(CommandFailure) {
        guard let last = entry(before: manifest), !last.place.mayMove(to: manifest.place) else { return }
        let fitsEarlier = entries.last { $0.nonce < last.nonce }?.place.mayMove(to: manifest.place) == true
        if last.nonce == proposal, fitsEarlier {
            throw .failed(
                "You already approved manifest \(last.nonce), which moves the key to "
                    + "\(last.place.level.words). This manifest conflicts with that move.",
                hint: "If the members completed that move, don't approve this manifest or send a share for it. If "
                    + "they abandoned the move, run: renclave ceremony forget")
        }
        try last.place.requireMove(to: manifest.place)
    }

    /// The machines of a manifest that this member has not accepted.
    package func newMachines(in manifest: CheckedManifest) -> [Machine] {
        let known = place(before: manifest)?.roots ?? []
        return manifest.machines.filter { !known.contains($0.root) }
    }

    /// The level that this member has accepted, if a manifest has another.
    package func otherLevel(than manifest: CheckedManifest) -> KeyLevel? {
        place(before: manifest).flatMap { $0.level == manifest.level ? nil : $0.level }
    }

    /// Whether a manifest has neither a machine nor a level that is new to this member.
    package func accepts(_ manifest: CheckedManifest) -> Bool {
        newMachines(in: manifest).isEmpty && otherLevel(than: manifest) == nil
    }

    /// Whether the user has approved this manifest or sent a share under it, and so has seen who can take the key.
    /// It's false if the record is missing or damaged.
    ///
    /// - Parameter directory: the value of `--state`.
    package static func hasSeen(
        _ manifest: CheckedManifest, directory: String? = nil, in session: any ToolSession
    ) -> Bool {
        guard let directory = directory ?? session.stateDirectory,
            let memory = try? LevelMemory(of: manifest.quorumKey, directory: directory, in: session)
        else { return false }
        return memory.entries.contains { $0.nonce == manifest.nonce && $0.place == manifest.place }
    }

    /// Records an approval.
    package func rememberApproval(of manifest: CheckedManifest, in session: any ToolSession) throws(CommandFailure) {
        try change(in: session) { $0.filter { $0.nonce != manifest.nonce } + [Entry(of: manifest)] }
    }

    /// Records a share. The key is then on this level, and no earlier manifest leads back.
    package func rememberShare(under manifest: CheckedManifest, in session: any ToolSession) throws(CommandFailure) {
        try change(in: session) { $0.filter { $0.nonce > manifest.nonce } + [Entry(of: manifest)] }
    }

    /// Forgets the approvals of proposals that were dropped.
    func forget(after present: CheckedManifest, in session: any ToolSession) throws(CommandFailure) {
        try change(in: session) { $0.filter { $0.nonce <= present.nonce } }
    }

    private func change(in session: any ToolSession, _ next: ([Entry]) -> [Entry]) throws(CommandFailure) {
        let lock = try folder.lock(file: NonceMemory.lockName)
        defer { lock.release() }
        let entries = next(try read(in: session)).sorted { $0.nonce < $1.nonce }
        let json = JSONValue.fields([Self.mark: .number(Self.version), "manifests": .array(entries.map(\.json))])
        try folder.write(json.compact() + [UInt8(ascii: "\n")], to: name)
    }
}

extension LevelMemory.Entry {
    fileprivate init(of manifest: CheckedManifest) {
        self.init(nonce: manifest.nonce, place: manifest.place)
    }

    fileprivate init(_ json: JSONValue) throws {
        guard let level = KeyLevel(name: try json.required("level").text()) else { throw QuorumError.malformedJSON }
        let roots = try json.required("roots").elements().compactMap {
            RootFingerprint(bytes: try $0.hexBytes(count: 32))
        }
        self.init(
            nonce: UInt32(clamping: try json.required("nonce").unsigned(max: UInt64(UInt32.max))),
            place: KeyPlace(level: level, roots: roots))
    }

    fileprivate var json: JSONValue {
        .fields([
            "nonce": .number(nonce), "level": .string(place.level.name),
            "roots": .array(place.roots.map { .hex($0.bytes) }),
        ])
    }
}
