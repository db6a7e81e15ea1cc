// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Glibc

/// Where the measurements that a command expects come from, which decides how a user gets the right ones.
enum MeasurementSource: Sendable {
    /// `--policy`, or a tool that was built for the architecture of releases.
    case optionOrRelease
    /// The file in an environment variable, which installing a release doesn't replace.
    case variable(String)
    /// A tool that came with the measurements of a server on its own architecture, as in an image built on a Mac.
    case otherArchitecture(String)

    /// The source of the server's measurements that came with this tool.
    static var installed: Self {
        var system = utsname()
        // The kernel fills the structure, and the field is read within its bounds.
        _ = unsafe uname(&system)
        let bytes = unsafe withUnsafeBytes(of: system.machine) { unsafe Array($0) }
        let name = String(decoding: bytes.prefix { $0 != 0 }, as: UTF8.self)
        return name == "x86_64" ? .optionOrRelease : .otherArchitecture(name)
    }

    /// The hint for measurements of the wrong build; nil if it's enough to install that build's release.
    var remedy: String? {
        switch self {
        case .optionOrRelease: nil
        case .variable(let name):
            """
            Your measurements come from the file in \(name), which installing a release doesn't update. Replace it \
            with the file of the release that the enclave should run, once you've verified that release.
            """
        case .otherArchitecture(let name):
            """
            This tool's own measurements are for \(name), so they never match an amd64 server. Set \
            \(ReleaseTrust.serverVariable) to the \(ReleaseTrust.serverFile) of a release that you've verified. See \
            docs/start/macos-windows.md.
            """
        }
    }
}
