// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Glibc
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
        var progress = ReadingProgress()
    }

    private static let mostBytes = 1 << 30
    private static let lineFeed = UInt8(ascii: "\n")

    private let path: String?
    private let say: @Sendable (String) -> Void
    private let state = Mutex(State())

    /// - Parameter path: nil to keep them in memory.
    init(path: String? = nil, say: @escaping @Sendable (String) -> Void = { _ in }) {
        self.path = path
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

    /// Now and then, tells the user how far a step is.
    func progress(_ step: String, _ done: Int, of total: Int) {
        let now = Moment.now.milliseconds
        if let line = state.withLock({ $0.progress.line(step, done, of: total, at: now) }) { say(line) }
    }

    /// Like `concurrentMap`, with progress.
    func map<Element: Sendable, Value: Sendable>(
        _ step: String, _ elements: [Element], _ transform: @escaping @Sendable (Element) async throws -> Value
    ) async throws -> [Value] {
        var values: [Value] = []
        while values.count < elements.count {
            progress(step, values.count, of: elements.count)
            values += try await elements[values.count...].prefix(64).concurrentMap(transform)
        }
        return values
    }
}

/// The saved slices of all chains.
package final class SliceStore: Sendable {
    private let prefix: String?
    private let say: @Sendable (String) -> Void
    private let opened = Mutex<[String: SavedSlices]>([:])

    /// - Parameter prefix: how the paths of the files begin; nil to keep the slices in memory.
    package init(prefix: String? = nil, say: @escaping @Sendable (String) -> Void = { _ in }) {
        self.prefix = prefix
        self.say = say
    }

    func slices(ofChain word: String) -> SavedSlices {
        opened.withLock { opened in
            if let slices = opened[word] { return slices }
            let slices = SavedSlices(path: prefix.map { "\($0).\(word).progress" }) { [say] in say("\(word): \($0)") }
            opened[word] = slices
            return slices
        }
    }
}
