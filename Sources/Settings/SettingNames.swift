// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// The names of all settings of both processes. A settings file may contain all of them, so that the processes can
/// share it.
package enum SettingNames {
    /// A test of each process compares its settings with these.
    package static let all: Set<String> = [
        "API_TOKENS_FILE",
        "AUDIT_FILE",
        "DEV_ATTESTATION_ROOT_FILE",
        "DRAIN_MS",
        "ENCLAVE_ALLOWED_UIDS",
        "ENCLAVE_REHEARSE_PRODUCTION",
        "ENCLAVE_SOCKET",
        "ENCLAVE_SOCKET_GROUP",
        "ENCLAVE_TIMEOUT_MS",
        "ENCLAVE_UID",
        "ENCLAVE_USER",
        "EXPECTED_QUORUM_KEY",
        "HOST_ADDRESS",
        "HOST_ALLOWED_NAMES",
        "HOST_PORT",
        "LOG_FORMAT",
        "LOG_LEVEL",
        "MAX_BODY_BYTES",
        "MAX_CONNECTIONS",
        "MAX_IN_FLIGHT",
        "NETWORK_DNS_SERVERS",
        "NETWORK_GATEWAY",
        "NETWORK_GUEST_CIDR",
        "NETWORK_TAP_INTERFACE",
        "NETWORK_TEST_ADDRESS",
        "NETWORK_TEST_HOSTNAME",
        "NETWORK_TEST_URL",
        "PEERS",
        "PEER_CA_FILE",
        "PEER_CERT_FILE",
        "PEER_KEY_FILE",
        "PEER_TOKEN_FILE",
        "QUEUE_LENGTH",
        "RATE_LIMIT_PER_MINUTE",
        "READY_STATE",
        "REQUEST_TIMEOUT_MS",
        "RUST_LOG",
        "TLS_CERT_FILE",
        "TLS_CLIENT_CA_FILE",
        "TLS_KEY_FILE",
        "WALLET_CACHE",
        "WEBHOOK_SECRET_FILE",
        "WEBHOOK_URL",
    ]
}
