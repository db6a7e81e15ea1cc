// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainTransfers
import Contract
import Glibc
import NodeAccess
import Session
import Synchronization
import TextFormats

/// What a node has said about finalized blocks, so that a run after a failure doesn't ask again.
///
/// It holds responses and no conclusions, so a resumed run judges every block against the current logs. The file has a
/// JSON array of a key and a response on each line. A line that can't be read only costs a call.
final class SavedSlices: Sendable {
    private struct State {
        var responses: [String: JSONNode] = [:]
        var file: CInt?
        var isWriting = true
    }

    /// How many calls run at a time. A response can have whole blocks, and all share a budget of memory.
    static let width = 8
    /// The same for calls about one address, whose responses are small, and of which a run makes thousands.
    static let widthForAddresses = 32

    private static let mostBytes = 1 << 30
    private static let lineFeed = UInt8(ascii: "\n")

    private let path: String?
    private let report: SliceStore.Progress
    private let say: @Sendable (String) -> Void
    private let state = Mutex(State())

    /// - Parameter path: nil to keep them in memory.
    init(
        path: String? = nil, say: @escaping @Sendable (String) -> Void = { _ in },
        progress: @escaping SliceStore.Progress = { _, _, _ in }
    ) {
        self.path = path
        report = progress
        self.say = say
        // The path is copied for the call.
        guard let path, case let file = unsafe open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW), file >= 0 else { return }
        defer { close(file) }
        guard let bytes = try? FileDescriptor(number: file).read(limit: Self.mostBytes), bytes.count < Self.mostBytes
        else {
            // The path is copied for the call.
            unsafe unlink(path)
            return
        }
        for line in bytes.split(separator: Self.lineFeed) {
            guard let pair = try? JSONNode(parsing: Array(line)).list(), pair.count == 2,
                let key = try? pair[0].string()
            else { continue }
            state.withLock { $0.responses[key] = pair[1] }
        }
        say("Resuming an interrupted check. To start over, delete \(path).")
    }

    deinit {
        if let file = state.withLock({ $0.file }) { close(file) }
    }

    /// What an earlier attempt has saved.
    subscript(key: String) -> JSONNode? { state.withLock { $0.responses[key] } }

    /// Asks unless the response is saved. A node that has nothing is asked again the next time.
    func response(_ key: String, _ ask: () async throws -> JSONNode?) async throws -> JSONNode? {
        if let saved = self[key] { return saved }
        let response = try await ask()
        if let response { save(response, as: key) }
        return response
    }

    /// A full or read-only disk must not stop the check, so it gives only a warning.
    func save(_ response: JSONNode, as key: String) {
        guard let path else { return state.withLock { $0.responses[key] = response } }
        var json = response.written
        // The call reads no more than the array has.
        if unsafe memchr(json, CInt(Self.lineFeed), json.count) != nil { json.removeAll { $0 == Self.lineFeed } }
        // The line feed comes first, to end a line that a killed run has left unfinished.
        let line = "\n[\"\(key)\",\(String(decoding: json, as: UTF8.self))]"
        state.withLock { state in
            guard state.isWriting else { return }
            if state.file == nil { state.file = Self.openToAppend(path) }
            // The line is copied for the call.
            if let file = state.file, unsafe write(file, line, line.utf8.count) == line.utf8.count { return }
            state.isWriting = false
            say("Warning: Can't save progress in \(path). Check the directory's permissions and free space.")
        }
    }

    private static func openToAppend(_ path: String) -> CInt? {
        try? Directory.make(StagedFile.directory(of: path))
        // The path is copied for the call.
        let file = unsafe open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC | O_NOFOLLOW, 0o600)
        return file >= 0 ? file : nil
    }

    /// Forgets everything, because the check is complete or the responses contradict each other.
    func discard() {
        state.withLock { state in
            state.responses = [:]
            state.isWriting = false
            // The path is copied for the call.
            if let path { unsafe unlink(path) }
        }
    }

    /// Tells how far a step is.
    func progress(_ step: String, _ done: Int, of total: Int) { report(step, done, total) }

    /// Tells that no step is under way.
    func endProgress() { report("", 0, 0) }

    /// Like `concurrentMap`, with progress.
    func map<Element: Sendable, Value: Sendable>(
        _ step: String, _ elements: [Element], width: Int = SavedSlices.width,
        _ transform: @escaping @Sendable (Element) async throws -> Value
    ) async throws -> [Value] {
        progress(step, 0, of: elements.count)
        defer { endProgress() }
        return try await elements.concurrentMap(
            width: width, progress: { progress(step, $0, of: elements.count) }, transform)
    }
}

/// The saved slices of all chains.
package final class SliceStore: Sendable {
    /// Gets what is being read, and how much of it is done. A total of zero ends the step.
    package typealias Progress = @Sendable (_ step: String, _ done: Int, _ total: Int) -> Void

    private let prefix: String?
    private let say: @Sendable (String) -> Void
    private let progress: Progress
    private let opened = Mutex<[String: SavedSlices]>([:])

    /// - Parameter prefix: how the paths of the files begin; nil to keep the slices in memory.
    package init(
        prefix: String? = nil, say: @escaping @Sendable (String) -> Void = { _ in },
        progress: @escaping Progress = { _, _, _ in }
    ) {
        self.prefix = prefix
        self.say = say
        self.progress = progress
    }

    func slices(ofChain word: String) -> SavedSlices {
        opened.withLock { opened in
            if let slices = opened[word] { return slices }
            let slices = SavedSlices(
                path: prefix.map { "\($0).\(word).progress" }, say: { [say] in say("\(word): \($0)") },
                progress: { [progress] step, done, total in progress("\(step) on \(word)", done, total) })
            opened[word] = slices
            return slices
        }
    }
}
