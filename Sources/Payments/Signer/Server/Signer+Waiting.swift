// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import LocalServer
package import Logging
import NIOHTTP1
package import NodeAccess
import PaymentJournal
import ServiceLifecycle
import SignerAPI
package import SignerClient
import Timing
import UnixSignals

extension SignerOptions {
    /// Whether a signer with these options may have payments to cancel.
    package var mayHavePayments: Bool {
        guard !chains.isEmpty else { return false }
        return switch sending.state {
        case .folder(let path): JournalFolder(path: path).mayHaveFile
        case .postgres: true
        case nil: false
        }
    }
}

extension Signer {
    /// Lets a command show and cancel payments while its signer can't start.
    package static func withoutEnclave<Value>(
        _ options: SignerOptions, logger: Logger, patience: NodePatience, _ body: (SignerClient) async throws -> Value
    ) async throws -> Value {
        let waiting = await WaitingSigner(options, logger: logger)
        let service = OwnSigner(calls: waiting, monitor: Monitor(logger: logger, clock: options.clock))
        do {
            let value = try await body(SignerClient(service, patience: patience))
            await waiting.finish()
            return value
        } catch {
            await waiting.finish()
            throw error
        }
    }

    /// Shows and cancels payments until the enclave is back, and then starts the signer. It handles signals throughout.
    ///
    /// - Parameters:
    ///   - outage: why no signer can start now. That is only the gateway's word, so `start` verifies everything.
    ///   - announce: gets the URL without its path.
    ///   - start: gets the address of that URL.
    package static func awaitEnclave(
        _ options: SignerOptions, on address: ListenAddress, reloader: Reloader, logger: Logger,
        outage: @escaping @Sendable () async -> String?, announce: @escaping @Sendable (String) throws -> Void,
        then start: @escaping @Sendable (ListenAddress) async throws -> Void
    ) async throws {
        let wait = EnclaveWait(options: options, reloader: reloader, logger: logger, outage: outage)
        let service = ClosureService {
            let port = try await wait.serve(on: address, announce: announce)
            guard !Task.isShuttingDownGracefully else { return }
            try await start(ListenAddress("\(address.host):\(port)") ?? address)
        }
        let configuration = ServiceGroupConfiguration(
            services: [.init(service: service, successTerminationBehavior: .gracefullyShutdownGroup)],
            gracefulShutdownSignals: [.sigterm, .sigint], logger: logger)
        try await ServiceGroup(configuration: configuration).run()
    }
}

/// The time in which a ``WaitingSigner`` has the signer's port and its journal.
private struct EnclaveWait: Sendable {
    private static let pause = Duration.seconds(1)

    let options: SignerOptions
    let reloader: Reloader
    let logger: Logger
    let outage: @Sendable () async -> String?

    /// Returns once every call has its response, so the signer that follows finds each cancellation in the journal.
    ///
    /// - Returns: the port that it has listened on.
    func serve(on address: ListenAddress, announce: @escaping @Sendable (String) throws -> Void) async throws -> Int {
        let signer = await WaitingSigner(options, logger: logger)
        let responder = WaitingResponder(signer: signer, credentials: options.credentials)
        let (listener, url) = try await address.listen(for: responder, with: options.credentials)
        let port = listener.port
        let watch = ClosureService {
            await cancelWhenGracefulShutdown {
                await withDiscardingTaskGroup { group in
                    group.addTask { await reloader.run(logger: logger) }
                    group.addTask { await lookAfter(signer.journal) }
                    await awaitEnd()
                    group.cancelAll()
                }
            }
        }
        let serving = ClosureService {
            do { try announce(url) } catch {
                await listener.close()
                throw error
            }
            try await listener.run()
        }
        let configuration = ServiceGroupConfiguration(
            services: [
                .init(service: serving), .init(service: watch, successTerminationBehavior: .gracefullyShutdownGroup),
            ], logger: logger)
        try await ServiceGroup(configuration: configuration).run()
        await signer.finish()
        return port
    }

    private func awaitEnd() async {
        var known: String?
        while (try? await options.clock.pause(for: Self.pause)) != nil, let cause = await outage() {
            guard exchange(&known, with: cause) != cause, !Task.isCancelled else { continue }
            logger.warning("waiting for the enclave", metadata: ["cause": "\(cause)"])
        }
    }

    /// A signer's clock runs its timers only once, and the signer that follows needs that.
    private func lookAfter(_ journal: Journal) async {
        let timers = reloader.timers(logger: logger)
        repeat {
            await journal.recheck()
            await journal.checkpointIfDue()
            for timer in timers { _ = await timer.round() }
        } while (try? await options.clock.pause(for: Self.pause)) != nil
    }
}

private struct WaitingResponder: Responder {
    static let bodyLimit = SignerResponder.bodyLimit

    let signer: WaitingSigner
    let credentials: SignerCredentials

    func route(for head: HTTPRequestHead) throws(RequestError) -> SignerHead {
        try SignerHead(head, access: credentials.access)
    }

    func answer(_ request: SignerRequest) async -> Response {
        let (route, body) = (request.route.route, request.body)
        do {
            try request.route.requireHonored(with: body)
            switch route.call {
            case .list: return Response(try await signer.list(route.payments).written)
            case .show: return Response(try await signer.show(route.parameter).written)
            case .cancel: return Response(try await signer.cancel(route.parameter).written)
            case .cancelList: return Response(try await signer.cancel(ListToCancel(request: body)).written)
            case .upcheck: return Response(text: "OK")
            case .ready: return Response(.object([("status", .text(RemoteSigner.waitingStatus))]), status: 503)
            default: throw WaitingSigner.refusal
            }
        } catch {
            return response(to: SignerError(error), on: request.route)
        }
    }

    func refusal(_ cause: RequestError, on head: SignerHead?) -> Response {
        response(to: SignerError(cause, as: .badRequest), on: head)
    }

    private func response(to error: SignerError, on head: SignerHead?) -> Response {
        guard head?.route.call == .rpc else { return Response(error) }
        return Response(RPCCall.answer(.null, .failure(error)), status: error.status)
    }
}
