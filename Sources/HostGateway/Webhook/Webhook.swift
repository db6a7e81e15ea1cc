// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import GatewayAPI
import Glibc
import HTTPClient
import Logging
import NIOCore
import NIOHTTP1
import Prometheus
import Protocol
import ServiceLifecycle
import Synchronization
import TextFormats
import WebhookSigning

/// Posts events to `WEBHOOK_URL`, signed as Standard Webhooks describes. Nothing waits for it, and its queue is
/// bounded.
final class Webhook: ServiceLifecycle.Service {
    private static let timeLimit = Duration.seconds(20)

    /// How far a budget is spent, as people were last told.
    enum Level: Comparable {
        case plenty, low, spent
    }

    /// This machine's name, for events about its instance.
    let host = Webhook.hostName()
    private let settings: WebhookSettings
    private let target: WebhookSettings.Target
    private let console: ConsoleAddress?
    private let http: HTTPClient
    private let logger: Logger
    private let waiting = Mutex(WebhookQueue())
    /// The receiver has asked for no event before this.
    private let pauseEnd = Mutex(ContinuousClock.now)
    /// By the budget's name.
    private let told = Mutex<[String: (level: Level, at: ContinuousClock.Instant)]>([:])
    private let delivery = Mutex(InstallationReport.Delivery.untried)
    private let wake = AsyncStream.makeStream(of: Void.self, bufferingPolicy: .bufferingNewest(1))

    init(
        _ settings: WebhookSettings, on group: any EventLoopGroup, registry: PrometheusRegistry, logger: Logger
    )
        throws(FileProblem)
    {
        // Refusing to start would stop the payments of a server whose receiver can read this secret.
        if try settings.secret()?.isStandardBase64 == false {
            logger.error("the secret in WEBHOOK_SECRET_FILE \(WebhookSecret.wrongAlphabet)")
        }
        target = try settings.target()
        console = try settings.console.address()
        self.settings = settings
        self.logger = logger
        http = HTTPClient(on: group, connectTimeout: .seconds(5), bodyLimit: 65_536)
        registry.gauge("renclave_webhook_waiting", help: "Events not yet delivered to WEBHOOK_URL.") { [self] in
            Double(waiting.withLock { $0.count })
        }
        registry.gauge(
            "renclave_webhook_lost", help: "Events dropped without being delivered since the gateway started."
        ) {
            [self] in
            Double(waiting.withLock { $0.lostCount })
        }
    }

    /// Whether people read the events, rather than a program.
    var isForChat: Bool { settings.format != .standard }

    var lastDelivery: InstallationReport.Delivery { delivery.withLock { $0 } }

    func isWaiting(_ identifier: String) -> Bool {
        waiting.withLock { $0.contains(identifier) }
    }

    func send(_ event: WebhookEvent) {
        waiting.withLock { $0.add(event, at: .now) }
        wake.continuation.yield()
    }

    private static func hostName() -> String {
        var name = [CChar](repeating: 0, count: 256)
        // The buffer has room for the count.
        _ = unsafe gethostname(&name, name.count - 1)
        return String(decoding: name.prefix { $0 != 0 }.map { UInt8(truncatingIfNeeded: $0) }, as: UTF8.self)
    }

    // MARK: Budgets

    /// Tells of a budget that has become shorter. One that hovers around a level is told once in ten minutes.
    func note(budget name: String, left: String, _ level: Level) {
        let isNews = told.withLock { told in
            let (last, now) = (told[name], ContinuousClock.now)
            let isNews = level > last?.level ?? .plenty
            if isNews { told[name] = (level, now) }
            if let last, level < last.level, now - last.at > .seconds(600) {
                told[name] = level == .plenty ? nil : (level, now)
            }
            return isNews
        }
        if isNews { send(.budget(name, left: left, isSpent: level == .spent)) }
    }

    /// A budget that refuses a payment within its limit is spent, for its users.
    func note(_ short: ShortBudget) {
        if short.wait != nil { note(budget: short.name, left: short.left, .spent) }
    }

    // MARK: Sending

    func run() async {
        await cancelWhenGracefulShutdown { [self] in
            await withDiscardingTaskGroup { group in
                group.addTask { [wake] in
                    while (try? await Task.sleep(for: .seconds(1))) != nil { wake.continuation.yield() }
                }
                for await _ in wake.stream {
                    while !Task.isCancelled, let next = nextDue() { await attempt(next) }
                }
            }
        }
        http.closeIdleConnections()
        let dropped = waiting.withLock { $0.count }
        if dropped > 0 {
            logger.warning("stopped before all events were delivered to WEBHOOK_URL", metadata: ["count": "\(dropped)"])
        }
    }

    private func nextDue() -> WebhookEvent? {
        guard pauseEnd.withLock({ $0 <= .now }) else { return nil }
        return waiting.withLock { $0.next(at: .now) }
    }

    private func attempt(_ event: WebhookEvent) async {
        let problem = await post(event)
        delivery.withLock { $0 = problem == nil ? .succeeded : .failed }
        if let pause = problem?.pause {
            pauseEnd.withLock { $0 = .now + .seconds(min(pause, WebhookQueue.longestPause)) }
        }
        if let problem, !Task.isCancelled {
            logger.warning(
                "could not deliver an event to WEBHOOK_URL",
                metadata: ["type": "\(event.type)", "cause": "\(problem.cause)"])
        }
        waiting.withLock { $0.recordAttempt(of: event.identifier, isDelivered: problem == nil, at: .now) }
    }

    /// - Returns: nil if the event was taken.
    private func post(_ event: WebhookEvent) async -> DeliveryFailure? {
        do {
            let time = "\(Moment.now.milliseconds / 1000)"
            let body = event.body(as: settings.format, topic: target.topic, console: console)
            var request = JSONRequest(target.path, posting: body)
            request.needsOnlyHead = true
            request.headers.add(name: "User-Agent", value: "renclave-host/\(Version.product)")
            request.headers.add(name: "webhook-id", value: event.identifier)
            request.headers.add(name: "webhook-timestamp", value: time)
            if let secret = try settings.secret() {
                let signature = secret.signature(of: body, id: event.identifier, timestamp: time)
                request.headers.add(name: "webhook-signature", value: signature)
            }
            let reply = try await http.send(request, to: target.origin, within: Self.timeLimit)
            return (200...299).contains(reply.status) ? nil : DeliveryFailure(reply)
        } catch {
            return DeliveryFailure(error)
        }
    }
}
