// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import NIOSSL
import ServerCredentials
import Session
import SignerAPI
import TextFormats
import WebhookSigning

/// The signer's own tokens, certificate and webhook secret. Each one that comes from a file is reloaded.
package struct SignerCredentials: Sendable {
    struct Certificate {
        let context: NIOSSLContext
        let expiry: Moment?
    }

    private var urlToken: Reloadable<String>?
    private var tokens: Reloadable<TokensFile<SignerRole>>?
    private(set) var certificate: Reloadable<Certificate>?
    private(set) var webhookSecret: Reloadable<WebhookSecret>?

    init(urlToken: String?) { self.urlToken = urlToken.map { Reloadable($0) } }

    var access: SignerAccess { SignerAccess(urlToken: urlToken?.current, tokens: tokens?.current) }

    /// Reads `--token-file`.
    package mutating func loadURLToken(from file: String, with reloader: inout Reloader) throws {
        urlToken = try reloader.load("URL token") { session -> String in
            let word = SavedText.word(in: try MemberFiles.read(file, "token", in: session))
            guard let word, (16...256).contains(word.count),
                word.allSatisfy({ $0.isASCII && ($0.isLetter || $0.isNumber || "-_".contains($0)) })
            else {
                throw CommandFailure.misuse(
                    "The file in --token-file must contain 16 to 256 letters, digits, hyphens or underscores.",
                    hint: "Delete the file, and the signer will create a new one.")
            }
            return word
        }
    }

    /// Reads `--tokens`.
    package mutating func loadTokens(from file: String, with reloader: inout Reloader) throws {
        tokens = try reloader.load("token file") { session -> TokensFile<SignerRole> in
            let read = TokensFile<SignerRole>(try Self.read(file, of: "--tokens", in: session))
            guard let flaw = read.flaw else { return read }
            throw CommandFailure.misuse(
                "In the --tokens file, \(flaw).",
                hint: "Delete that line. To add a token, run: renclave token create NAME --role pay --file FILE")
        }
    }

    /// Reads `--tls-cert` and `--tls-key`.
    package mutating func loadCertificate(from file: String, key: String, with reloader: inout Reloader) throws {
        certificate = try reloader.load("TLS certificate", watching: [file, key]) { session -> Certificate in
            let identity = try TLSIdentity(
                certificate: PEMFile(Self.read(file, of: "--tls-cert", in: session), named: "--tls-cert"),
                key: PEMFile(Self.read(key, of: "--tls-key", in: session), named: "--tls-key"))
            do throws(PEMFile.Flaw) {
                let expiry = identity.expiry.map { Moment(milliseconds: $0) }
                return Certificate(context: try identity.server(), expiry: expiry)
            } catch {
                throw CommandFailure.misuse("The file in \(error.words).")
            }
        }
    }

    /// Reads `--webhook-secret-file`, once for events and screening.
    package mutating func loadWebhookSecret(from file: String, with reloader: inout Reloader) throws {
        guard webhookSecret == nil else { return }
        webhookSecret = try reloader.load("webhook secret") { session -> WebhookSecret in
            guard let secret = WebhookSecret(file: try MemberFiles.read(file, "webhook secret", in: session)) else {
                throw CommandFailure.misuse("The file in --webhook-secret-file \(WebhookSecret.rule).")
            }
            guard secret.isStandardBase64 else {
                throw CommandFailure.misuse("The secret in --webhook-secret-file \(WebhookSecret.wrongAlphabet).")
            }
            return secret
        }
    }

    /// Errors don't repeat the path, where a secret may have been pasted.
    private static func read(_ file: String, of option: String, in session: any ToolSession) throws -> [UInt8] {
        Array(try MemberFiles.readText(file, "file in \(option)", isNamed: false, in: session).utf8)
    }
}
