// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import CommandKit
import Operations
import Session
import TextFormats

/// The operator's own certificate, which the gateway shows to browsers.
struct CertificateOptions: ParsableArguments {
    @Option(
        help: ArgumentHelp("Show browsers this certificate chain in PEM, and follow its renewals.", valueName: "file"),
        completion: .file())
    var certificate: String?

    @Option(
        help: ArgumentHelp("That certificate's key in PEM, without a passphrase.", valueName: "file"),
        completion: .file())
    var certificateKey: String?

    @Option(
        help: ArgumentHelp(
            "The port that has that certificate. (default: \(CertificateSource.usualPort))", valueName: "port"))
    var browserPort: UInt16?

    func validate() throws {
        guard (certificate == nil) == (certificateKey == nil), certificate != nil || browserPort == nil else {
            throw ValidationError("Name both --certificate and --certificate-key.")
        }
        for path in [certificate, certificateKey].compactMap(\.self) where path.isEmpty || path.contains("\n") {
            throw ValidationError("--certificate and --certificate-key must each name a file.")
        }
        if let browserPort, browserPort < 1024 { throw ValidationError("--browser-port must be 1024 or higher.") }
    }

    /// nil without the options.
    var source: CertificateSource? {
        guard let certificate, let certificateKey else { return nil }
        return CertificateSource(
            certificate: certificate, key: certificateKey, port: browserPort ?? CertificateSource.usualPort)
    }
}

/// `renclave server certificate`
struct ServerCertificateCommand: ToolCommand {
    static let configuration = CommandConfiguration(
        commandName: "certificate", abstract: "Give the gateway your own certificate, for browsers and phones.",
        discussion: """
            The gateway shows it on a port of its own, so invitations and peers keep working. The enclave keeps \
            running. Without options, the command reads the same files again; with the packages, a timer does that \
            every hour.
            """,
        examples: ["sudo renclave server certificate --certificate a.crt --certificate-key a.key"])

    @OptionGroup var files: CertificateOptions

    @Flag(name: .customLong("none"), help: "Close the port for browsers.")
    var isOff = false

    func validate() throws {
        if isOff, files.source != nil { throw ValidationError("--none excludes --certificate.") }
    }

    func run(in session: CommandSession) async throws -> CommandStatus {
        let server = try InstalledServer(in: session)
        var rows = LabelledLines()
        if isOff {
            try await server.removeBrowserCertificate()
            rows.add("For browsers", "none")
        } else {
            let (url, end) = try await server.setBrowserCertificate(from: files.source)
            rows.add("For browsers", url)
            rows.add("Expires", end.text)
        }
        try session.output.lines(rows.lines)
        return .done
    }
}
