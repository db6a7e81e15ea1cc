// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Foundation
import Testing

@testable import CommandKit
@testable import Members
@testable import Session

@Suite("files written completely or not at all")
struct StagedFileTests {
    private let contents = Array("contents".utf8)

    private func names(in folder: TrialFolder) throws -> [String] {
        try FileManager.default.contentsOfDirectory(atPath: folder.path).sorted()
    }

    @Test("a file appears only when it is published, with its permissions", arguments: [true, false], [false, true])
    func published(unnamed: Bool, replacing: Bool) throws {
        let folder = try TrialFolder()
        let file = try StagedFile(contents.span, for: folder.path(of: "a"), mode: 0o600, unnamed: unnamed)
        #expect(try !names(in: folder).contains("a"))
        try file.publish(replacing: replacing)
        #expect(try names(in: folder) == ["a"])
        #expect(try folder.bytes("a") == contents)
        #expect(try folder.permissions("a") == 0o600)
    }

    @Test("a file that is written in pieces has all of them", arguments: [0, 1, 20_000])
    func pieces(count: Int) throws {
        let folder = try TrialFolder()
        let file = try StagedFile(for: folder.path(of: "a"), mode: 0o600)
        let lines = (0..<count).map { "line \($0)\n" }
        for line in lines { try file.write(line) }
        try file.publish(replacing: false)
        #expect(try folder.bytes("a") == Array(lines.joined().utf8))
    }

    @Test("only a regular file with the expected start is a command's own output")
    func ownOutput() throws {
        let folder = try TrialFolder()
        let paths = try [
            folder.path(of: "new"), folder.write("contents, and more", "own"), folder.write("id,to", "list"),
            folder.write("", "empty"), folder.path,
        ]
        let found = paths.map { path in ExistingFile(at: path) { $0.starts(with: contents) } }
        #expect(found == [.absent, .ownOutput, .other, .other, .other])
    }

    @Test("a file that is never published leaves nothing behind", arguments: [true, false])
    func abandoned(unnamed: Bool) throws {
        let folder = try TrialFolder()
        do {
            _ = try StagedFile(contents.span, for: folder.path(of: "a"), mode: 0o600, unnamed: unnamed)
        }
        #expect(try names(in: folder).isEmpty)
    }

    @Test("an unnamed file is not visible before it is published")
    func invisible() throws {
        let folder = try TrialFolder()
        let file = try StagedFile(contents.span, for: folder.path(of: "a"), mode: 0o600)
        #expect(try names(in: folder).isEmpty)
        try file.publish(replacing: false)
    }

    @Test("an existing file is kept unless replacing it is allowed", arguments: [true, false])
    func present(unnamed: Bool) throws {
        let folder = try TrialFolder()
        let path = try folder.write("older", "a")
        #expect(throws: CommandFailure.alreadyThere(path)) {
            try StagedFile(contents.span, for: path, mode: 0o644, unnamed: unnamed)
                .publish(replacing: false, conflict: CommandFailure.alreadyThere)
        }
        #expect(try folder.text("a") == "older")
        #expect(try names(in: folder) == ["a"])
        try StagedFile(contents.span, for: path, mode: 0o644, unnamed: unnamed).publish(replacing: true)
        #expect(try folder.bytes("a") == contents)
        #expect(try folder.permissions("a") == 0o644)
        #expect(try names(in: folder) == ["a"])
    }

    @Test("a symbolic link is never followed or replaced")
    func link() throws {
        let folder = try TrialFolder()
        let target = try folder.write("target", "target")
        let path = folder.path(of: "link")
        try FileManager.default.createSymbolicLink(atPath: path, withDestinationPath: target)
        #expect(throws: CommandFailure.alreadyThere(path)) {
            try StagedFile(contents.span, for: path, mode: 0o600)
                .publish(replacing: false, conflict: CommandFailure.alreadyThere)
        }
        #expect(
            throws: CommandFailure.failed(
                "\"\(path)\" is not a regular file. Nothing was written. Choose a different path.")
        ) {
            try StagedFile(contents.span, for: path, mode: 0o600).publish(replacing: true)
        }
        #expect(try folder.text("target") == "target")
        #expect(try folder.text("link") == "target")
    }

    @Test(
        "nothing is left if the directory is missing, or if the name belongs to a directory", arguments: [true, false])
    func impossible(unnamed: Bool) throws {
        let folder = try TrialFolder()
        let missing = folder.path(of: "missing/a")
        #expect(throws: CommandFailure.failed("\(missing) cannot be written: No such file or directory.")) {
            try StagedFile(contents.span, for: missing, mode: 0o600, unnamed: unnamed)
        }
        try folder.write("", "directory/b")
        let directory = folder.path(of: "directory")
        #expect(throws: CommandFailure.failed("\(directory) cannot be written: Is a directory.")) {
            try StagedFile(contents.span, for: directory, mode: 0o600, unnamed: unnamed).publish(replacing: true)
        }
        #expect(try names(in: folder) == ["directory"])
    }
}

@Suite("files written together")
struct FileBatchTests {
    private let silent = CommandOutput(
        isTerminal: false,
        standardOutput: { _ throws(OutputError) in },
        standardError: { _ throws(OutputError) in })

    @Test("with --force each replaced file is kept under a new name")
    func kept() throws {
        let folder = try TrialFolder()
        try folder.write("first", "a")
        for contents in [[2], [3]] as [[UInt8]] {
            try FileBatch.write(
                contents.span, to: folder.path(of: "a"), mode: 0o644, force: true, remarkingOn: silent)
        }
        #expect(try FileManager.default.contentsOfDirectory(atPath: folder.path).sorted() == ["a", "a.old", "a.old2"])
        #expect(try folder.bytes("a") == [3])
        #expect(try folder.text("a.old") == "first")
        #expect(try folder.permissions("a.old") == 0o600)
        #expect(try folder.bytes("a.old2") == [2])
    }

    @Test("if the last file cannot be published, the replaced files get their names back")
    func restored() throws {
        let folder = try TrialFolder()
        try folder.write("only copy", "a")
        try folder.write("", "c/file")
        do {
            let batch = FileBatch(force: true, remarkingOn: silent)
            for name in ["a", "b", "c"] { try batch.stage([1].span, for: folder.path(of: name), mode: 0o644) }
            #expect(throws: CommandFailure.self) { try batch.publish() }
        }
        #expect(try FileManager.default.contentsOfDirectory(atPath: folder.path).sorted() == ["a", "c"])
        #expect(try folder.text("a") == "only copy")
        #expect(try folder.permissions("a") == 0o600)
    }

    @Test("all files are published, in a directory that only its owner can enter")
    func published() throws {
        let folder = try TrialFolder()
        let batch = FileBatch(force: false, remarkingOn: silent)
        try batch.makeDirectory(folder.path(of: "d"))
        for name in ["d/a", "d/b"] { try batch.stage([1].span, for: folder.path(of: name), mode: 0o600) }
        try batch.publish()
        #expect(try folder.bytes("d/a") == [1])
        #expect(try folder.bytes("d/b") == [1])
        #expect(try folder.permissions("d") == 0o700)
    }

    @Test("if the last file cannot be published, the others and the new directory are removed")
    func takenBack() throws {
        let folder = try TrialFolder()
        let (first, last) = (folder.path(of: "d/a"), folder.path(of: "b"))
        do {
            let batch = FileBatch(force: false, remarkingOn: silent)
            try batch.makeDirectory(folder.path(of: "d"))
            for path in [first, last] { try batch.stage([1].span, for: path, mode: 0o600) }
            try folder.write("came in between", "b")
            #expect(throws: CommandFailure.alreadyThere(last)) { try batch.publish() }
        }
        #expect(try FileManager.default.contentsOfDirectory(atPath: folder.path) == ["b"])
        #expect(try folder.text("b") == "came in between")
    }

    @Test(
        "two files cannot have the same path, however it is written", arguments: ["d/a", "d/../d/a", "d//a", "link/a"])
    func twice(name: String) throws {
        let folder = try TrialFolder()
        try FileManager.default.createSymbolicLink(
            atPath: folder.path(of: "link"), withDestinationPath: folder.path(of: "d"))
        let path = "\(folder.path)/\(name)"
        do {
            let batch = FileBatch(force: true, remarkingOn: silent)
            try batch.makeDirectory(folder.path(of: "d"))
            try batch.stage([1].span, for: folder.path(of: "d/a"), mode: 0o600)
            try batch.stage([1].span, for: folder.path(of: "d/b"), mode: 0o600)
            #expect(
                throws: CommandFailure.failed(
                    "Two files would be written to \(path). Nothing was written. Choose a different name for each.")
            ) {
                try batch.stage([2].span, for: path, mode: 0o600)
            }
        }
        #expect(try FileManager.default.contentsOfDirectory(atPath: folder.path) == ["link"])
    }

    @Test("missing parent directories are created, and removed if nothing is published", arguments: [true, false])
    func nested(isPublished: Bool) throws {
        let folder = try TrialFolder()
        do {
            let batch = FileBatch(force: false, remarkingOn: silent)
            try batch.makeDirectory(folder.path(of: "p/q/r"))
            if isPublished { try batch.publish() }
        }
        #expect(try FileManager.default.contentsOfDirectory(atPath: folder.path) == (isPublished ? ["p"] : []))
        guard isPublished else { return }
        for name in ["p", "p/q", "p/q/r"] { #expect(try folder.permissions(name) == 0o700) }
    }

    @Test("an abandoned batch leaves only the directory that existed before")
    func givenUp() throws {
        let folder = try TrialFolder()
        try folder.write("", "old/kept")
        do {
            let batch = FileBatch(force: false, remarkingOn: silent)
            for name in ["old", "new"] { try batch.makeDirectory(folder.path(of: name)) }
            try batch.stage([1].span, for: folder.path(of: "new/a"), mode: 0o600)
            #expect(throws: CommandFailure.self) {
                try batch.stage([1].span, for: folder.path(of: "missing/a"), mode: 0o600)
            }
        }
        #expect(try FileManager.default.contentsOfDirectory(atPath: folder.path) == ["old"])
    }
}
