// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import CArguments
import HostGateway
import Logging
import NIOCore
import NIOPosix
import ProcessStart
import ServiceLifecycle
import Settings
import StructuredLog
import UnixSignals

import Glibc

/// The host gateway: parses its settings, creates the services and runs them until a signal to stop.
@main
enum RenclaveHost {
    static func main() async {
        // This makes the copy that the parser reads.
        _ = CommandLine.arguments
        renclave_hide_urls()
        let flags = CommandLineFlags.parse(HostFlags.self)
        let settings: GatewaySettings
        let audit: AuditFile?
        do {
            let reader = try SettingsReader(
                flags: flags?.bySettingName ?? [:],
                environment: ProcessEnvironment.variables(),
                knownNames: SettingNames.all
            )
            settings = try GatewaySettings(from: reader)
            audit = try AuditFile(settings)
        } catch {
            end("\(error)", .misuse)
        }
        guard ProcessPrivacy.apply() else {
            end(
                """
                cannot start safely: the kernel refused to disable core dumps or to filter system calls; if the \
                gateway runs in a container or sandbox, allow it to set resource limits and to use prctl and \
                seccomp
                """,
                .protectionMissing)
        }
        let logger = makeLogger(
            label: "renclave-host",
            level: Logger.Level(rawValue: settings.logLevel.rawValue) ?? .info,
            format: LineFormat(rawValue: settings.logFormat.rawValue) ?? .text
        )
        if let warning = settings.logLevelWarning { logger.warning("\(warning)") }
        if !ProcessPrivacy.canFilterSystemCalls {
            logger.warning(
                "running without a sandbox: seccomp is unavailable; use a kernel and container runtime that allow it")
        }
        if settings.isUnprotected {
            logger.warning("HOST_ADDRESS is not loopback, and the gateway has no authentication; set API_TOKENS_FILE")
        }
        await run(settings, audit, logger)
    }

    private static func run(_ settings: GatewaySettings, _ audit: AuditFile?, _ logger: Logger) async {
        // One core is left for the enclave. Fewer loops also share more system calls.
        let threads = min(max(1, System.coreCount - 1), Gateway.mostEventLoops)
        let eventLoopGroup = MultiThreadedEventLoopGroup(numberOfThreads: threads)
        do {
            let services = try Gateway.services(
                settings, audit: audit, eventLoopGroup: eventLoopGroup, logger: logger)
            var configuration = ServiceGroupConfiguration(
                // The default name describes everything that a service holds, which is slow.
                services: services.map { .init(service: $0, serviceName: "\(type(of: $0))") },
                gracefulShutdownSignals: [.sigterm, .sigint],
                logger: logger
            )
            configuration.maximumGracefulShutdownDuration = settings.drainTime + .seconds(5)
            try await ServiceGroup(configuration: configuration).run()
        } catch let problem as FileProblem {
            end("\(problem)", .misuse)
        } catch is CancellationError {
            logger.warning("stopped before all requests were completed")
        } catch let failure as IOError {
            end(failure)
        } catch {
            end(
                "the gateway failed: \(type(of: error)); restart it, and report a bug if this happens again",
                .internalFailure)
        }
        logger.info("stopped")
    }

    private static func end(_ failure: IOError) -> Never {
        let cause = SystemError(failure.errnoCode)
        switch failure.errnoCode {
        case EADDRINUSE:
            end("the port is in use by another process; set HOST_PORT to a different port", .addressUnavailable)
        case EADDRNOTAVAIL:
            end(
                "HOST_ADDRESS is not an address of this machine; set it to one that is, such as 127.0.0.1",
                .addressUnavailable)
        case EACCES, EPERM:
            end(
                """
                this user is not allowed to listen on this address and port: \(cause); set HOST_PORT to 1024 or \
                higher
                """,
                .notPermitted)
        default:
            end("could not listen for connections: \(cause); check HOST_ADDRESS and HOST_PORT", .internalFailure)
        }
    }

    private static func end(_ message: String, _ status: ExitStatus) -> Never {
        StandardError.write("renclave-host: \(message)\n")
        exit(status.rawValue)
    }
}
