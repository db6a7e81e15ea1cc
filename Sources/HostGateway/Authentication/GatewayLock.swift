// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import GatewayAPI
import Logging
import NIOCore
import NIOSSL
import Protocol
import ServerCredentials
import ServiceLifecycle
import Settings
import Synchronization
import TextFormats

/// Decides who may call the gateway: tokens and their roles, rate limits, and TLS. It reads its files again when they
/// change.
final class GatewayLock: ServiceLifecycle.Service {
    /// How a request got in.
    enum Pass: Equatable {
        case open
        case token(Invitee)
        /// The enclave must verify a caller's signature.
        case caller

        var client: Invitee? { if case .token(let holder) = self { holder } else { nil } }
    }

    private enum Client: Hashable {
        case token(String)
        case address(String?)
    }

    /// Further addresses share one limit.
    private static let mostClients = 65_536

    let sessions = PasskeySessions()
    /// ``RulesHistory`` keeps it current.
    let callers = Mutex(CallerAccess())

    private let settings: LockSettings
    private let logger: Logger
    private let tokens = Mutex<(bytes: [UInt8], read: TokensFile<Role>)?>(nil)
    private let tls = Mutex<(files: TLSFiles, context: NIOSSLContext)?>(nil)
    private let browserTLS = Mutex<(files: TLSFiles, context: NIOSSLContext)?>(nil)
    private let limits = Mutex<[Client: RateLimit]>([:])

    init(_ settings: LockSettings, logger: Logger) throws(FileProblem) {
        self.settings = settings
        self.logger = logger
        try readTokens()
        try readTLS()
        try readBrowserTLS()
        _ = try PeerCredentials(settings)
    }

    /// For a new connection; nil without TLS.
    func tlsContext(on port: UInt16) -> NIOSSLContext? {
        port == settings.browser?.port ? browserTLS.withLock { $0?.context } : tls.withLock { $0?.context }
    }

    /// In milliseconds since 1970; nil without TLS.
    var certificateEnd: Int64? { tls.withLock { $0?.files }?.certificateEnd }

    /// The same for the port for browsers.
    var browserCertificateEnd: Int64? { browserTLS.withLock { $0?.files }?.certificateEnd }

    /// nil without a file of tokens.
    var tokenCount: Int? { tokens.withLock { $0?.read.holders.count } }

    /// Empty without a file of tokens.
    var holders: [TokensFile<Role>.Holder] { tokens.withLock { $0?.read.holders } ?? [] }

    /// Those whose tokens work.
    var invitees: [Invitee] {
        let access = callers.withLock { $0 }
        return holders.filter { access.canAdmit($0) }.map { Invitee(name: $0.name, role: $0.role) }
    }

    /// Lets a request in, before its body is read.
    ///
    /// - Parameter route: nil for a wrong method, which any token may learn about.
    func admit(_ head: ClientHead, to route: Route?, from address: String?) throws(RequestError) -> Pass {
        if route?.path == SignIn.call.path { try limit(.address(address)) }
        guard settings.tokensFile != nil || settings.callsPerMinute != nil,
            let roles = route.map(\.roles) ?? Role.allCases
        else { return .open }
        let holder = head.credentials("bearer").flatMap { self.holder(of: $0, proof: head.fields.tokenProof) }
        // A thief's ended token must not use up the limit of its name.
        if let holder, !holder.hasEnded { try limit(.token(holder.name)) } else { try limit(.address(address)) }
        guard settings.tokensFile != nil else { return .open }
        guard let holder else {
            guard route?.takesCaller != true || head.credentials("renclave") == nil else { return .caller }
            guard head.credentials("bearer") != nil else { throw .tokenRequired }
            throw RequestError(
                .badToken, message: "The gateway doesn't recognize this access token.",
                hint: "ask the gateway's operator for a new token")
        }
        guard !holder.hasEnded else { throw .removedCaller }
        guard roles.contains(holder.role) else { throw RequestError(refusing: holder.role, on: route, for: roles) }
        return .token(Invitee(name: holder.name, role: holder.role))
    }

    private func holder(of token: Substring, proof: String?) -> (name: String, role: Role, hasEnded: Bool)? {
        if let holder = tokens.withLock({ $0?.read })?.holder(of: token) {
            let access = callers.withLock { $0 }
            return (holder.name, holder.role, !access.admits(holder, proof: proof))
        }
        return sessions.name(ofToken: token, at: Moment.now.milliseconds).map { ("\($0) (passkey)", .approver, false) }
    }

    private static var now: Int64 { Int64(clamping: NIODeadline.now().uptimeNanoseconds) }

    private func limit(_ client: Client) throws(RequestError) {
        guard let limit = settings.callsPerMinute else { return }
        let isWithin = limits.withLock { limits in
            var client = client
            if case .address = client, limits.count >= Self.mostClients, limits[client] == nil {
                client = .address(nil)
            }
            return limits[client, default: RateLimit()].admits(perMinute: limit, at: Self.now)
        }
        guard isWithin else {
            throw RequestError(
                .rateLimited, message: "Rate limit exceeded: the gateway allows \(limit) calls per minute.")
        }
    }

    // MARK: Files

    private func readTokens() throws(FileProblem) {
        guard let bytes = try settings.tokensFile.map(LockSettings.tokens.read) else { return }
        if tokens.withLock({ $0?.bytes }) != bytes {
            let read = TokensFile<Role>(bytes)
            tokens.withLock { $0 = (bytes, read) }
            logger.info("loaded the token file")
        }
        if let flaw = tokens.withLock({ $0?.read.flaw }) { throw FileProblem(LockSettings.tokens, flaw) }
    }

    private func readTLS() throws(FileProblem) {
        guard let files = try TLSFiles(settings), tls.withLock({ $0?.files }) != files else { return }
        let context = try files.server()
        tls.withLock { $0 = (files, context) }
        logger.info("loaded the TLS certificate")
    }

    private func readBrowserTLS() throws(FileProblem) {
        guard let files = try TLSFiles(forBrowsers: settings), browserTLS.withLock({ $0?.files }) != files else {
            return
        }
        let context = try files.server()
        browserTLS.withLock { $0 = (files, context) }
        logger.info("loaded the TLS certificate for browsers")
    }

    /// Looks at the files twice a second. What cannot be read stays as it was.
    func run() async {
        await cancelWhenGracefulShutdown { [self] in
            var reported: [String] = []
            while (try? await Task.sleep(for: .milliseconds(500))) != nil {
                var problems: [String] = []
                do { try readTokens() } catch { problems.append("\(error)") }
                do { try readTLS() } catch { problems.append("\(error)") }
                do { try readBrowserTLS() } catch { problems.append("\(error)") }
                for problem in problems where !reported.contains(problem) { logger.error("\(problem)") }
                reported = problems
                let now = Self.now
                limits.withLock { $0 = $0.filter { !$0.value.isIdle(at: now) } }
            }
        }
    }
}

extension RequestError {
    static let removedCaller = RequestError(
        .badToken,
        message: "This access token no longer works, because the members removed its caller or replaced its key.",
        hint: "use it with the caller's present key, or ask the gateway's operator for a new token with the name of "
            + "your caller. On a server, they run sudo renclave server invite NAME --renew, and you pass that "
            + "invitation to renclave join, which keeps your key"
    )

    static let tokenRequired = RequestError(
        .tokenRequired, message: "This call requires an access token.",
        hint: "send the header Authorization: Bearer TOKEN; renclave reads the token from RENCLAVE_TOKEN_FILE or "
            + "RENCLAVE_TOKEN. A new installation stores its first token in /etc/renclave/token on the gateway's "
            + "machine or container")
}
