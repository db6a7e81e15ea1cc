// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract
import Protocol

/// The calls that monitor the service.
package enum Service {
    private static let uptime = Field("uptime_seconds", Whole<Int64>(), "How long the gateway has been running.")
    private static let version = Field("version", Text(), "The version of the gateway.")

    /// `GET /health`.
    package struct Health: FieldSet {
        /// The fields.
        package static let keys = Health()
        /// The declaration.
        package static let call = Call(
            .get, "/health",
            "Returns 200 if the enclave is responding and is not in `UnrecoverableError`, otherwise 503.",
            answer: .report(Fields(keys)), access: .gateway,
            roles: nil, needsEntry: false)

        package let status = Field("status", Word("healthy", "unhealthy"), "Whether the enclave can serve requests.")
        package let enclave = Field("enclave", Word("connected", "unreachable"), "Whether the enclave is responding.")
        package let version = Service.version
        package let uptime = Service.uptime
        package let isUnprotected = Field(
            "unprotected", Truth().optional,
            "`true` if the gateway listens on a non-loopback address without tokens or client certificates.")
        package let isAuditUnavailable = Field(
            "audit_unavailable", Truth().optional,
            "`true` if the audit log cannot be written, or `AUDIT_FILE` is not set in production.")
    }

    /// `GET /livez`.
    package struct Liveness: FieldSet {
        /// The fields.
        package static let keys = Liveness()
        /// The declaration.
        package static let call = Call(
            .get, "/livez", "Returns 200 as long as the gateway is running, regardless of the enclave's state.",
            answer: .object(Fields(keys)), access: .gateway,
            roles: nil, needsEntry: false)

        package let status = Field("status", Word("alive"), "Always `alive`.")
        package let version = Service.version
        package let uptime = Service.uptime
    }

    /// `GET /readyz`.
    package struct Readiness: FieldSet {
        /// The fields.
        package static let keys = Readiness()
        /// The declaration.
        package static let call = Call(
            .get, "/readyz", "Returns 200 if the instance can serve requests, otherwise 503.",
            option: ("verbose", "Lists each check."), answer: .report(Fields(keys)), access: .gateway,
            roles: nil, needsEntry: false)

        package let isReady = Field("ready", Truth(), "Whether all checks passed.")
        package let reason = Field(
            "reason", Text().optional, "If not ready: the name and result of the first check that failed.")
        package let checks = Field("checks", List(Object(Check.keys)).optional, "With `?verbose`: each check.")
        package let join = Field(
            "join", Object(Join.keys).optional,
            "With `?verbose`, if `PEERS` is set: the progress of joining the fleet. It does not affect `ready`."
        )

        /// One check.
        package struct Check: FieldSet {
            /// The fields.
            package static let keys = Check()

            package let name = Field(
                "name", Word("gateway", "enclave", "state", "quorum_key", "rules", "audit", "machine"),
                "What is checked. Checks that do not apply are left out.")
            package let isPassed = Field("ok", Truth(), "Whether it passed.")
            package let finding = Field("reason", Text(), "A human-readable result.")
        }

        /// The progress of joining a fleet.
        package struct Join: FieldSet {
            /// The fields.
            package static let keys = Join()

            package let state = Field(
                "state", Word("idle", "joining", "waiting", "refused"), "The progress of joining the fleet.")
            package let reason = Field("reason", Text(), "A human-readable explanation.")
        }
    }

    /// `GET /info`.
    package struct Information: FieldSet {
        /// The fields.
        package static let keys = Information()
        /// What the gateway can do without an enclave.
        package static let ownCapabilities = ["network_connectivity"]
        /// The declaration.
        package static let call = Call(
            .get, "/info", "Shows the service's capabilities, even when the enclave is not responding.",
            option: ("verbose", "Adds `installation`."), answer: .object(Fields(keys)), access: .gateway,
            roles: [.monitor, .mnemonic, .seed, .member, .peer], needsEntry: false)

        package let version = Service.version
        package let service = Field("service", Text(), "A constant that older clients use to recognize the service.")
        package let enclave = Field(
            "enclave_id", Text(),
            "As in `/enclave/info`; `unavailable` while the enclave is not responding.")
        package let capabilities = Field(
            "capabilities", List(Text()),
            "What this build can do: "
                + (Version.capabilities + ownCapabilities).map { "`\($0)`" }.joined(separator: ", ") + "."
        )
        package let network = Field(
            "network_status", Word("connected", "limited", "disconnected"),
            "`connected` if `gateway_ping` and `external_ping` of the last network test succeeded, `limited` if one "
                + "of them did, otherwise `disconnected`."
        )
        package let isHealthy = Field("healthy", Truth(), "As in `/health`.")
        package let installation = Field(
            "installation", Object(InstallationReport.keys).optional, "With `?verbose`: how the gateway is set up.")
    }

    /// `GET /metrics`.
    package static let metrics = Call(
        .get, "/metrics", "Returns the metrics in the Prometheus text format, version 0.0.4.",
        answer: .document("text/plain"), access: .gateway,
        roles: [.monitor], needsEntry: false)

    /// `GET /openapi.json`.
    package static let openAPI = Call(
        .get, "/openapi.json", "Returns this API as an OpenAPI 3.1 document.",
        answer: .document("application/json"), access: .gateway,
        roles: [.monitor, .mnemonic, .seed, .member, .peer], needsEntry: false)
}
