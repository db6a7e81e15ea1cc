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
        help: ArgumentHelp(
            "Serve this PEM certificate chain to browsers, and pick up its renewals.", valueName: "file"),
        completion: .file())
    var certificate: String?

    @Option(
        help: ArgumentHelp("The certificate's PEM private key, without a passphrase.", valueName: "file"),
        completion: .file())
    var certificateKey: String?

    @Option(
        help: ArgumentHelp(
            "The port to serve the certificate on. (default: \(CertificateSource.usualPort))", valueName: "port"))
    var browserPort: UInt16?

    func validate() throws {
        guard (certificate == nil) == (certificateKey == nil), certificate != nil || browserPort == nil else {
            throw ValidationError("Specify both --certificate and --certificate-key.")
        }
        for path in [certificate, certificateKey].compactMap(\.self) where path.isEmpty || path.contains("\n") {
            throw ValidationError("--certificate and --certificate-key must each be a file path.")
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
            The gateway serves the certificate on a separate port, so invitations and peers keep working. The enclave \
            keeps running. Without options, the command reloads the same files. If you installed the packages, a timer \
            does this every hour.
            """,
        examples: ["sudo renclave server certificate --certificate a.crt --certificate-key a.key"])

    @OptionGroup var files: CertificateOptions

    @Flag(name: .customLong("none"), help: "Close the port for browsers.")
    var isOff = false

    func validate() throws {
        if isOff, files.source != nil { throw ValidationError("--none can't be used with --certificate.") }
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
