// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Glibc
import SecretMemory
import Session

/// The standard input of this process.
struct StandardInput: CommandInput {
    let heartbeat: Heartbeat

    var isTerminal: Bool { isatty(STDIN_FILENO) == 1 }

    func read(limit: Int) throws(SecretInputError) -> [UInt8] {
        heartbeat.beginTransfer()
        defer { heartbeat.endTransfer() }
        return try FileDescriptor(number: STDIN_FILENO).read(limit: limit)
    }

    func secret(limit: Int) throws(SecretInputError) -> SecretBytes {
        heartbeat.beginTransfer()
        defer { heartbeat.endTransfer() }
        return try FileDescriptor(number: STDIN_FILENO).readSecret(limit: limit)
    }

    func hiddenText(
        limit: Int, isWhole: (borrowing Span<UInt8>) -> Bool
    ) throws(SecretInputError) -> SecretBytes {
        heartbeat.beginTransfer()
        defer { heartbeat.endTransfer() }
        let shown = try attributes()
        try apply(Self.hidden(shown))
        // This discards unread input, so that no part of a secret reaches the shell.
        defer { try? apply(shown) }
        var text = try HiddenText(limit: limit)
        var key: [UInt8] = [0]
        defer { key.erase() }
        repeat {
            guard try FileDescriptor(number: STDIN_FILENO).fill(&key) > 0 else { throw .cancelled }
        } while try !text.take(key[0], isWhole: isWhole)
        return text.finished()
    }

    func line(limit: Int) throws(SecretInputError) -> [UInt8] {
        heartbeat.beginTransfer()
        defer { heartbeat.endTransfer() }
        var line: [UInt8] = []
        var key: [UInt8] = [0]
        while true {
            guard try FileDescriptor(number: STDIN_FILENO).fill(&key) > 0 else { throw .cancelled }
            if key[0] == UInt8(ascii: "\n") { return line }
            guard line.count < limit else { throw .tooLarge }
            line.append(key[0])
        }
    }

    /// Settings without echo, signals and line editing. With signals on, Ctrl-C would leave the echo off.
    private static func hidden(_ shown: termios) -> termios {
        var hidden = shown
        hidden.c_lflag &= ~tcflag_t(ECHO | ECHONL | ICANON | ISIG | IEXTEN)
        // Otherwise a pasted Windows line end would count as two.
        hidden.c_iflag &= ~tcflag_t(ICRNL)
        // The control characters are imported as a tuple; VMIN and VTIME are indices into it.
        unsafe withUnsafeMutableBytes(of: &hidden.c_cc) { characters in
            unsafe characters[Int(VMIN)] = 1
            unsafe characters[Int(VTIME)] = 0
        }
        return hidden
    }

    private func attributes() throws(SecretInputError) -> termios {
        var attributes = termios()
        // The pointer to the structure is valid during the call.
        guard unsafe tcgetattr(STDIN_FILENO, &attributes) == 0 else { throw .unreadable(errno) }
        return attributes
    }

    private func apply(_ attributes: termios) throws(SecretInputError) {
        // As above; TCSAFLUSH discards unread input.
        guard unsafe withUnsafePointer(to: attributes, { unsafe tcsetattr(STDIN_FILENO, TCSAFLUSH, $0) }) == 0 else {
            throw .unreadable(errno)
        }
    }
}
