// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract
package import Protocol

/// `GET /enclave/info`.
package struct EnclaveInformation: FieldSet {
    /// The fields.
    package static let keys = EnclaveInformation()
    /// The declaration.
    package static let call = Call(
        .get, "/enclave/info", "Returns the enclave's self-reported status.", answer: .object(Fields(keys)),
        access: .enclave,
        roles: [.monitor, .mnemonic, .seed, .member, .peer], needsEntry: false)

    package let isHealthy = Field("healthy", Truth(), "As in `/health`.")
    package let version = Field("version", Text(), "The version of the enclave.")
    package let identifier = Field("enclave_id", Digits(16), "A random ID that changes each time the enclave starts.")
    package let capabilities = Field("capabilities", List(Text()), "What this build of the enclave can do.")
    package let state = Field("state", Choice<Phase>(), "The current state, " + Choice<Phase>().rule + ".")
    package let history = Field(
        "state_history", List(Object(Entry.keys)), "The states that the enclave has been in.")
    package let mode = Field("mode", Choice<EnclaveInfo.Mode>(), "The mode that the enclave is running in.")
    package let attestation = Field(
        "attestation", Choice<EnclaveInfo.AttestationKind>(), "Who signs the attestation documents.")
    package let root = Field(
        "attestation_root", Digits(32), "The SHA-256 of the attestation documents' root certificate.")
    package let application = Field(
        "application_hash", Bytes("a hash", 32), "The SHA-256 of the running executable.")
    package let namespace = Field(
        "namespace", Object(Namespace.keys).optional,
        "The manifest's namespace. This field and the next six are present once the enclave has a manifest.")
    package let manifestHash = Field(
        "manifest_hash", Bytes("a hash", 32).optional, "The hash of the manifest.")
    package let quorumKey = Field(
        "quorum_public_key", Bytes("a public key", Limits.publicKeyBytes).optional,
        "The quorum key: encryption point, then signing point.")
    package let fingerprint = Field(
        "quorum_key_fingerprint", Digits(32).optional, "The SHA-256 of `quorum_public_key`.")
    package let keyCheck = Field(
        "key_check", Digits(8).optional,
        """
        Present while the enclave holds the key. Two enclaves show the same value if and only if they hold the \
        same key.
        """)
    package let threshold = Field(
        "threshold", Whole<UInt32>().optional, "How many shares are needed to rebuild the key.")
    package let received = Field(
        "shares_received", Whole<UInt32>().optional, "How many distinct shares the enclave has received.")
    package let sandbox = Field(
        "sandbox", Object(Sandbox.keys), "Which kernel protections are active.")
    package let rules = Field(
        "rules", Object(RulesCalls.Status.keys).optional,
        "What the enclave is allowed to sign. Present once it has the quorum key.")
    package let memberChanges = Field(
        "member_changes", Whole<UInt32>().optional,
        "How many times the members have changed, if the enclave knows of any changes.")
    package let machine = Field(
        "machine", Object(MachineStatus.Keys.keys).optional, "On a server: what the enclave has stored.")

    /// A state, and when it began.
    package struct Entry: FieldSet {
        /// The fields.
        package static let keys = Entry()

        package let state = Field("state", Choice<Phase>(), "The state.")
        package let time = Field("entered_at", Time(), "When the enclave entered this state.")
    }

    /// The manifest's namespace.
    package struct Namespace: FieldSet {
        /// The fields.
        package static let keys = Namespace()

        package let name = Field("name", Text(), "The namespace name.")
        package let nonce = Field("nonce", Whole<UInt32>(), "The nonce of the manifest.")
    }

    /// Kernel protections.
    package struct Sandbox: FieldSet {
        /// The fields.
        package static let keys = Sandbox()

        package let seccomp = Field("seccomp", Truth(), "Whether a system call filter is active.")
        package let landlock = Field(
            "landlock_abi", Whole<UInt32>().orNull,
            "The kernel's Landlock version if a rule set is active, otherwise `null`.")
    }
}
