// swift-tools-version: 6.2
// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import PackageDescription

/// The settings of every target, each feature with its proposal.
let settings: [SwiftSetting] = [
    // https://github.com/swiftlang/swift-evolution/blob/main/proposals/0335-existential-any.md
    .enableUpcomingFeature("ExistentialAny"),
    // https://github.com/swiftlang/swift-evolution/blob/main/proposals/0409-access-level-on-imports.md
    .enableUpcomingFeature("InternalImportsByDefault"),
    // https://github.com/swiftlang/swift-evolution/blob/main/proposals/0444-member-import-visibility.md
    .enableUpcomingFeature("MemberImportVisibility"),
    // https://github.com/swiftlang/swift-evolution/blob/main/proposals/0461-async-function-isolation.md
    .enableUpcomingFeature("NonisolatedNonsendingByDefault"),
    // https://github.com/swiftlang/swift-evolution/blob/main/proposals/0470-isolated-conformances.md
    .enableUpcomingFeature("InferIsolatedConformances"),
    // https://github.com/swiftlang/swift-evolution/blob/main/proposals/0458-strict-memory-safety.md
    .strictMemorySafety(),
    .treatAllWarnings(as: .error),
]

// Each target is named after the last part of its path, and lists the modules that it imports. docs/architecture.md
// describes the folders, and scripts/check/boundary.py checks what each executable links.

// MARK: - Above the line: what an enclave may link

/// What the processes agree on.
let agreements: [Target] = [
    .module("Protocol", ["TextFormats"]),
    .module("Contract", ["Networks", "Protocol", "TextFormats"]),
]

/// Text, settings and system calls. None of it handles a key.
let base: [Target] = [
    .module("Base/TextFormats", optimized: .always),
    .module("Base/Networks"),
    .module("Base/Settings", ["TextFormats"]),
    .module("Base/StructuredLog", ["TextFormats", .logging]),
    .module("Base/ProcessStart", [.argumentParser]),
    .module("Base/CLinux"),
    .module("Base/CFileAccess"),
]

/// Secrets and cryptography, for the enclave and the members.
let keys: [Target] = [
    .module("Keys/SecretMemory", ["CConstantTime", "CLinux", "CSodium"]),
    .module("Keys/CConstantTime"),
    .system("Keys/CSodium"),
    .module("Keys/Primitives", ["CPrimitives", "CSodium", "CUTF8Proc", "SecretMemory"]),
    .module("Keys/CPrimitives", libraries: ["crypto", "secp256k1"]),
    .system("Keys/CUTF8Proc"),
    .module("Keys/Quorum", ["CConstantTime", "Primitives", "SecretMemory", "TextFormats"]),
    .module("Keys/SeedWords", ["CWordlists", "Primitives", "Protocol", "SecretMemory"], optimized: .always),
    .module("Keys/CWordlists", exclude: ["Wordlists"]),
    .module("Keys/Attestation", ["TextFormats", .crypto, .asn1, .x509]),
]

/// From a request to a signature. Chains state facts and rules judge facts, so neither imports the other.
let signing: [Target] = [
    .module("Signing/Intent", ["Contract", "Networks", "TextFormats"]),
    .module("Signing/ABI", ["Intent", "Primitives"]),
    .module(
        "Signing/Wallets", ["Contract", "Networks", "Primitives", "Protocol", "Quorum", "SecretMemory", "TextFormats"]),
    .module(
        "Signing/Chains",
        ["ABI", "Contract", "Intent", "Networks", "Primitives", "Protocol", "Quorum", "TextFormats", "Wallets"]),
    .module(
        "Signing/Rules", ["ABI", "Contract", "Intent", "Networks", "Primitives", "Protocol", "Quorum", "TextFormats"]),
    .module("Signing/AuditLog", ["Primitives", "Protocol", "Quorum", "TextFormats"]),
]

/// The enclave, and its executable for each level: Nitro, a server and a trial.
let enclaves: [Target] = [
    .module(
        "EnclaveCore",
        [
            "Attestation", "AuditLog", "CLinux", "Chains", "Contract", "Intent", "Networks", "Primitives", "Protocol",
            "Quorum", "Rules", "SecretMemory", "SeedWords", "TextFormats", "Wallets", .logging,
        ]),
    .module(
        "Levels/EnclaveCommand",
        [
            "Attestation", "CLinux", "EnclaveCore", "Primitives", "ProcessStart", "Protocol", "Quorum", "SecretMemory",
            "SeedWords", "Settings", "StructuredLog", "TextFormats", "Wallets", .argumentParser, .logging,
            // Nothing imports it, but an enclave cannot start in a virtual machine unless it is linked.
            "CMachine",
        ]),
    .module("Levels/CMachine"),
    .module("Levels/NitroAttestation", ["Attestation", "CLinux", "Primitives"]),
    .module(
        "Levels/EmulatedAttestation", ["Attestation", "CSodium", "Primitives", "SecretMemory", .crypto, .asn1, .x509]),
    .module("Levels/DevelopmentAttestation", ["CFileAccess", "EmulatedAttestation", "TextFormats", .crypto, .asn1]),
    .module(
        "Levels/MachineIdentity",
        ["Attestation", "CFileAccess", "CSodium", "EmulatedAttestation", "Primitives", "ProcessStart", "SecretMemory"]),
    .module(
        "Levels/StoredState",
        [
            "Attestation", "AuditLog", "Contract", "EnclaveCore", "Intent", "Primitives", "ProcessStart", "Protocol",
            "Quorum", "Rules", "SecretMemory", "TextFormats", "Wallets", .logging,
        ]),
    .program(
        "Levels/renclave-enclave",
        ["Attestation", "EnclaveCommand", "EnclaveCore", "NitroAttestation", "ProcessStart"], isStandalone: true),
    .program(
        "Levels/renclave-enclave-server",
        [
            "Attestation", "EmulatedAttestation", "EnclaveCommand", "EnclaveCore", "MachineIdentity", "ProcessStart",
            "Protocol", "Quorum", "SecretMemory", "StoredState", .logging,
        ], isStandalone: true),
    .program(
        "Levels/renclave-enclave-dev",
        [
            "Attestation", "DevelopmentAttestation", "EmulatedAttestation", "EnclaveCommand", "EnclaveCore",
            "ProcessStart", "Protocol",
        ], isStandalone: true),
]

// MARK: - Below the line: what no enclave links

/// HTTP, metrics, networks and the audit log's reader, for the gateway and the tool.
let web: [Target] = [
    .module("Web/GatewayAPI", ["Contract", "Protocol", "TextFormats"]),
    .module("Web/HTTPClient", [.nioCore, .nioHTTP1, .nioPosix, .nioSSL]),
    .module("Web/URLText"),
    .module("Web/CArguments"),
    .module("Web/Decimals"),
    .module("Web/LocalServer", ["Contract", .nioCore, .nioHTTP1, .nioPosix, .nioSSL, .serviceLifecycle]),
    .module("Web/Prometheus", ["TextFormats", .coreMetrics], optimized: .always),
    .module("Web/TAPNetwork", ["CNetwork", "URLText"]),
    .module("Web/CNetwork"),
    .module("Web/SignedOperations", ["Networks", "TextFormats", .crypto]),
    .module("Web/InboxLists", ["Contract", "Decimals", "GatewayAPI", "TextFormats", .crypto]),
    .module("Web/ServerCredentials", ["TextFormats", .crypto, .nioSSL]),
    .module("Web/WebhookSigning", ["TextFormats", .crypto]),
]

/// The gateway. It links nothing from Keys or Signing.
let gateway: [Target] = [
    .module(
        "HostGateway",
        [
            "CLinux", "Contract", "GatewayAPI", "HTTPClient", "InboxLists", "Networks", "ProcessStart",
            "Prometheus", "Protocol", "ServerCredentials", "Settings", "SignedOperations", "StructuredLog",
            "TAPNetwork", "TextFormats", "URLText", "WebhookSigning", .crypto, .httpTypes, .logging,
            .metrics, .nioCore, .nioHTTP1, .nioPosix, .nioSSL, .serviceLifecycle,
        ], optimized: .keepingActorHops),
    .program(
        "Programs/renclave-host",
        [
            "CArguments", "HostGateway", "ProcessStart", "Protocol", "Settings", "StructuredLog", .argumentParser,
            .logging, .nioCore, .nioPosix, .serviceLifecycle, .unixSignals,
        ]),
]

/// What the tool's parts share.
let client: [Target] = [
    .module("Client/QuotedText", ["TextFormats"]),
    .module("Client/ChainNaming", ["Chains", "Contract", "Intent", "Networks", "Primitives", "TextFormats"]),
    .module("Client/PassphraseHash", ["CSodium", "Primitives", "Quorum"]),
    .module(
        "Client/Session",
        [
            "CFileAccess", "Contract", "Primitives", "Protocol", "Quorum", "QuotedText", "SecretMemory", "TextFormats",
        ], optimized: .never),
    .module(
        "Client/RuleAnalysis",
        ["ABI", "Chains", "Contract", "Intent", "Networks", "Primitives", "Protocol", "Rules", "TextFormats"],
        optimized: .never),
    .module(
        "Client/GatewayAccess",
        [
            "Attestation", "ChainNaming", "Chains", "Contract", "GatewayAPI", "HTTPClient", "Intent", "Networks",
            "PassphraseHash", "Primitives", "Protocol", "Quorum", "QuotedText", "RuleAnalysis", "Rules", "SecretMemory",
            "SeedWords", "Session", "TextFormats", "URLText", "Wallets", .nioCore, .nioHTTP1, .nioPosix, .nioSSL, .asn1,
            .x509,
        ], optimized: .never),
    .module(
        "Client/Tables", ["ChainNaming", "Intent", "Networks", "QuotedText", "RuleAnalysis", "Session", "TextFormats"],
        optimized: .always),
    .module(
        "Client/AuditReader",
        [
            "AuditLog", "Contract", "GatewayAPI", "Intent", "Networks", "Protocol", "Quorum", "SignedOperations",
            "TextFormats",
        ]),
    .module("Client/LogGaps", ["Primitives", "TextFormats"], optimized: .never),
    .module(
        "Client/VerifiedLog",
        [
            "Attestation", "AuditLog", "AuditReader", "Contract", "GatewayAPI", "GatewayAccess", "LogGaps", "Networks",
            "Primitives", "Protocol", "Quorum", "QuotedText", "Rules", "Session", "SignedOperations", "TextFormats",
        ], optimized: .never),
    .module("Client/CRecovery", libraries: ["secp256k1"]),
]

/// Members' keys, ceremonies and rules. It imports nothing of payments.
let members: [Target] = [
    .module("Members/MemberFormats", ["PassphraseHash", "Primitives", "Quorum", "SecretMemory", "TextFormats"]),
    .module(
        "Members/MachineCreation",
        ["Attestation", "CSodium", "EmulatedAttestation", "MachineIdentity", "Primitives", "SecretMemory"]),
    .module(
        "Members/KeyImport",
        [
            "CKeystore", "CSodium", "Chains", "Intent", "Networks", "Primitives", "SecretMemory", "TextFormats",
            "Wallets",
        ]),
    .module("Members/CKeystore", ["CPrimitives"]),
    .module(
        "Members/Members",
        [
            "Attestation", "AuditLog", "AuditReader", "CPKCS11", "CRecovery", "Chains", "Contract", "GatewayAPI",
            "GatewayAccess", "Intent", "MemberFormats", "Networks", "Primitives", "Protocol", "Quorum", "QuotedText",
            "RuleAnalysis", "Rules", "SecretMemory", "Session", "TextFormats", "VerifiedLog", "Wallets",
        ], optimized: .never),
    .module(
        "Members/RuleEditing",
        [
            "Chains", "Contract", "GatewayAccess", "Intent", "Members", "Networks", "Quorum", "QuotedText",
            "RuleAnalysis", "Rules", "Session", "TextFormats",
        ], optimized: .never),
    .module("Members/CPKCS11"),
]

/// The signer. It imports nothing of the members.
let payments: [Target] = [
    .module(
        "Payments/SignerAPI",
        [
            "ChainNaming", "Chains", "Contract", "Intent", "Networks", "Primitives", "Protocol", "QuotedText",
            "TextFormats",
        ], optimized: .keepingActorHops),
    .module(
        "Payments/PaymentLists",
        [
            "ChainNaming", "Decimals", "Intent", "Networks", "Primitives", "Protocol", "QuotedText", "RuleAnalysis",
            "Session", "SignerAPI", "Tables", "TextFormats",
        ]),
    .module("Payments/DepositBook", ["ChainNaming", "Contract", "Intent", "TextFormats"]),
    .module("Payments/Timing", ["TextFormats"], optimized: .keepingActorHops),
    .module("Payments/NodeCache", ["SignerAPI", "TextFormats"], optimized: .keepingActorHops),
    .module(
        "Payments/NodeAccess",
        [
            "CMalloc", "ChainNaming", "Chains", "Contract", "GatewayAccess", "HTTPClient", "Intent", "Networks",
            "NodeCache", "Protocol", "Session", "SignerAPI", "TextFormats", "Timing", "URLText", .nioHTTP1,
        ], optimized: .keepingActorHops),
    .system("Payments/CMalloc"),
    .module(
        "Payments/ChainTransfers",
        [
            "ChainNaming", "Chains", "Contract", "Intent", "Networks", "NodeAccess", "SignerAPI", "TextFormats",
            "Timing",
        ],
        optimized: .keepingActorHops),
    .module(
        "Payments/SignerClient",
        [
            "ChainNaming", "Contract", "GatewayAccess", "HTTPClient", "NodeAccess", "NodeCache", "PaymentLists",
            "ServerCredentials", "Session", "SignerAPI", "TextFormats", "Timing", .nioHTTP1, .nioSSL,
        ], optimized: .keepingActorHops),
    .module(
        "Payments/PaymentEngine",
        [
            "Chains", "Contract", "Intent", "LogGaps", "Networks", "NodeCache", "Primitives", "Protocol", "QuotedText",
            "Rules", "SignerAPI", "TextFormats",
        ], optimized: .keepingActorHops),
    .module(
        "Payments/PaymentJournal",
        [
            "CPostgres", "CSQLite", "ChainNaming", "Chains", "Contract", "DepositBook", "Intent", "Networks",
            "PaymentEngine", "QuotedText", "Session", "SignerAPI", "TextFormats", "Timing", .logging, .nioPosix,
        ], optimized: .keepingActorHops),
    .module("Payments/CPostgres"),
    .system("Payments/CSQLite"),
    .module(
        "Payments/Signer",
        [
            "AuditLog", "AuditReader", "CRecovery", "ChainNaming", "ChainTransfers", "Chains", "Contract",
            "DepositBook", "GatewayAPI",
            "GatewayAccess", "HTTPClient", "Intent", "LocalServer", "LogGaps", "Networks", "NodeAccess", "NodeCache",
            "PaymentEngine", "PaymentJournal", "PaymentLists", "Primitives", "Prometheus", "Protocol", "Quorum",
            "QuotedText", "RuleAnalysis", "Rules", "SecretMemory", "ServerCredentials", "Session", "SignedOperations",
            "SignerAPI", "SignerClient", "Tables", "TextFormats", "Timing", "URLText", "VerifiedLog", "Wallets",
            "WebhookSigning", .coreMetrics, .logging, .nioCore, .nioHTTP1, .nioSSL, .serviceLifecycle, .unixSignals,
        ], optimized: .keepingActorHops),
]

/// Reports and reconciliation. Of the payments' modules, it imports only those that read nodes.
let books: [Target] = [
    .module("Books/AuditReports", ["AuditLog", "AuditReader", "Intent", "SignedOperations", "TextFormats"]),
    .module(
        "Books/Books",
        [
            "AuditLog", "AuditReader", "AuditReports", "ChainNaming", "ChainTransfers", "Chains", "Contract",
            "GatewayAccess", "Intent", "Networks", "NodeAccess", "Primitives", "Protocol", "Quorum", "QuotedText",
            "RuleAnalysis", "Rules", "Session", "SignedOperations", "TextFormats",
        ], optimized: .never),
]

/// The commands, the console and the sandbox.
let tool: [Target] = [
    .module(
        "Tool/Operations",
        [
            "Attestation", "AuditLog", "AuditReader", "CClock", "ChainNaming", "Contract", "GatewayAPI",
            "GatewayAccess", "InboxLists", "Intent", "MachineCreation", "MachineIdentity", "Members", "Networks",
            "Primitives", "Protocol", "Quorum", "QuotedText", "RuleAnalysis", "Rules", "SecretMemory",
            "ServerCredentials", "Session", "TAPNetwork", "TextFormats", "VerifiedLog", .crypto, .nioSSL, .asn1, .x509,
        ], optimized: .never),
    .module("Tool/CClock"),
    .module(
        "Tool/SandboxChain",
        [
            "CRecovery", "Chains", "Contract", "GatewayAccess", "Intent", "LocalServer", "Primitives", "TextFormats",
            .nioCore, .nioHTTP1,
        ]),
    .module(
        "Tool/Console",
        [
            "CConsolePage", "CQRCode", "Contract", "GatewayAPI", "GatewayAccess", "LocalServer", "Primitives",
            "SecretMemory", "Session", "TextFormats", .logging, .nioCore, .nioHTTP1, .serviceLifecycle, .unixSignals,
        ]),
    .module("Tool/CConsolePage", exclude: ["Page"]),
    .system("Tool/CQRCode"),
    .module(
        "Tool/Commands/CommandKit",
        [
            "Attestation", "CLinux", "ChainNaming", "Chains", "Console", "Contract", "GatewayAPI", "GatewayAccess",
            "InboxLists",
            "Intent", "KeyImport", "Members", "Networks", "Primitives", "Protocol", "Quorum", "QuotedText",
            "RuleAnalysis", "Rules", "SecretMemory", "SeedWords", "Session", "TAPNetwork", "Tables", "TextFormats",
            "VerifiedLog",
            "Wallets", .argumentParser,
        ], optimized: .never),
    .module(
        "Tool/Commands/PaymentCommands",
        [
            "AuditLog", "ChainNaming", "ChainTransfers", "Chains", "CommandKit", "Contract", "Decimals", "GatewayAPI",
            "GatewayAccess", "HTTPClient", "InboxLists", "Intent", "KeyImport", "LocalServer", "Members", "Networks",
            "NodeAccess", "Operations", "PaymentEngine", "PaymentJournal", "PaymentLists", "Primitives", "Protocol",
            "Quorum", "QuotedText", "RuleAnalysis", "Rules", "SecretMemory", "SeedWords", "Session", "Settings",
            "Signer", "SignerAPI", "SignerClient", "StructuredLog", "Tables", "TextFormats", "Timing", "VerifiedLog",
            "Wallets", .argumentParser, .logging, .nioCore, .nioHTTP1,
        ], optimized: .never),
    .module(
        "Tool/Commands/ApproverCommands",
        [
            "Chains", "CommandKit", "Console", "Contract", "Decimals", "GatewayAPI", "GatewayAccess", "InboxLists",
            "Intent", "MemberCommands", "Members", "Operations", "Primitives", "Quorum", "QuotedText", "RuleAnalysis",
            "Rules", "Session", "TextFormats", .argumentParser,
        ], optimized: .never),
    .module(
        "Tool/Commands/MemberCommands",
        [
            "Attestation", "Chains", "CommandKit", "Contract", "GatewayAPI", "GatewayAccess", "Intent", "KeyImport",
            "Members", "Networks", "Primitives", "Protocol", "Quorum", "QuotedText", "RuleAnalysis", "RuleEditing",
            "Rules", "SecretMemory", "SeedWords", "Session", "Tables", "TextFormats", "VerifiedLog", "Wallets",
            .argumentParser,
        ], optimized: .never),
    .module(
        "Tool/Commands/OperatorCommands",
        [
            "Attestation", "AuditLog", "AuditReader", "AuditReports", "Books", "ChainNaming",
            "CommandKit", "Console", "Contract", "GatewayAPI", "GatewayAccess", "Intent", "Members", "Networks",
            "NodeAccess", "Operations", "PaymentCommands", "PaymentLists", "Primitives", "Protocol", "Quorum",
            "QuotedText", "Rules", "SecretMemory", "ServerCredentials", "Session", "SignedOperations", "Signer",
            "SignerAPI", "SignerClient", "TextFormats", "VerifiedLog", .argumentParser,
        ], optimized: .never),
    .module(
        "Tool/Commands/ExpertCommands",
        [
            "Attestation", "CommandKit", "Contract", "GatewayAPI", "GatewayAccess", "MemberFormats", "Members",
            "Primitives", "Protocol", "Quorum", "QuotedText", "Rules", "SecretMemory", "Session", "TAPNetwork",
            "TextFormats", .argumentParser, .asn1, .x509,
        ], optimized: .never),
    .module(
        "Tool/Commands/SandboxCommands",
        [
            "Attestation", "CChildProcess", "CommandKit", "Contract", "GatewayAPI", "GatewayAccess", "HTTPClient",
            "Members", "NodeAccess", "Protocol", "Quorum", "QuotedText", "SandboxChain", "SecretMemory", "Session",
            "Signer", "SignerAPI", "SignerClient", "TextFormats", .argumentParser, .subprocess, .systemPackage,
        ], optimized: .never),
    .module("Tool/CChildProcess"),
    .module(
        "Tool/Commands/RootCommand",
        [
            "ApproverCommands", "CommandKit", "ExpertCommands", "GatewayAccess", "MemberCommands", "OperatorCommands",
            "PaymentCommands", "Protocol", "SandboxCommands", .argumentParser,
        ], optimized: .never),
    .program("Programs/renclave", ["CArguments", "CommandKit", "RootCommand", "Session"]),
    .program("Programs/genesis_key_generator", ["CArguments", "CommandKit", "ExpertCommands", "Session"]),
]

/// `swift build --product` takes one executable, and a core would idle at the end of each. So `scripts/build.sh` first
/// compiles one of these sets with `--target`.
let sets: [Target] = [
    .module("Programs/TrialPair", ["renclave-enclave-dev", "renclave-host"]),
    .module(
        "Programs/AllPrograms",
        ["TrialPair", "genesis_key_generator", "renclave", "renclave-enclave", "renclave-enclave-server"]),
]

// MARK: - Tests and benchmarks

let tests: [Target] = [
    .testKit("Kits/CReference", ["CPrimitives"]),
    .testKit("Kits/VectorKit"),
    .testKit("Kits/ProcessKit", ["CLinux", "Protocol"]),
    .testKit("Kits/ModelKit", ["ProcessKit"]),
    .testProgram("Executables/abi-probe", ["ABI", "Chains", "Intent", "Networks", "TextFormats"]),
    .testProgram("Executables/sandbox-probe", ["CLinux"]),
    .testProgram(
        "Executables/renclave-enclave-rehearsal",
        [
            "Attestation", "DevelopmentAttestation", "EmulatedAttestation", "EnclaveCommand", "EnclaveCore",
            "NitroAttestation", "Primitives", "ProcessStart", "Protocol", "TextFormats",
        ], isStandalone: true),
    .tests("ContractTests", ["Contract", "GatewayAPI", "Protocol", "TextFormats", "VectorKit"]),
    .tests(
        "EnclaveCoreTests",
        [
            "Attestation", "AuditLog", "Chains", "Contract", "DevelopmentAttestation", "EmulatedAttestation",
            "EnclaveCore", "Intent", "Members", "ModelKit", "Primitives", "Protocol", "Quorum", "Rules", "SecretMemory",
            "SeedWords", "StoredState", "TextFormats", "VectorKit", .logging,
        ]),
    .tests(
        "EndToEndTests",
        [
            "Attestation", "CLinux", "DevelopmentAttestation", "EmulatedAttestation", "Primitives", "ProcessKit",
            "Protocol", "Quorum", "SecretMemory", "TextFormats", "VectorKit",
        ]),
    .tests(
        "HostGatewayTests",
        [
            "Contract", "GatewayAPI", "HTTPClient", "HostGateway", "Prometheus", "Protocol", "ServerCredentials",
            "Settings", "TAPNetwork", "VectorKit", .httpTypes, .logging, .metrics, .nioCore, .nioEmbedded, .nioHTTP1,
            .nioPosix,
        ]),
    .tests(
        "ModelTests",
        [
            "Contract", "EnclaveCore", "GatewayAccess", "MachineCreation", "Members", "ModelKit", "Quorum", "Rules",
            "Session", "TextFormats", "VectorKit",
        ]),
    .tests("ProtocolTests", ["ProcessKit", "Protocol", "TextFormats", "VectorKit"]),
    .tests("Base/SettingsTests", ["Settings", "TextFormats"]),
    .tests("Base/StructuredLogTests", ["StructuredLog", "TextFormats", .logging]),
    .tests("Base/TextFormatsTests", ["TextFormats", "VectorKit"]),
    .tests("Keys/AttestationTests", ["Attestation", "TextFormats", "VectorKit", .crypto, .asn1, .x509]),
    .tests(
        "Keys/PrimitivesTests",
        ["CReference", "MemberFormats", "PassphraseHash", "Primitives", "SecretMemory", "TextFormats", "VectorKit"]),
    .tests(
        "Keys/QuorumTests",
        ["MemberFormats", "PassphraseHash", "Primitives", "Quorum", "SecretMemory", "TextFormats", "VectorKit"]),
    .tests("Keys/SecretMemoryTests", ["SecretMemory"]),
    .tests(
        "Signing/ChainsTests",
        [
            "Chains", "Contract", "Intent", "Networks", "Primitives", "Protocol", "Quorum", "RuleAnalysis", "Rules",
            "SecretMemory", "TextFormats", "VectorKit", "Wallets",
        ]),
    .tests("Signing/IntentTests", ["Intent", "Networks", "VectorKit"]),
    .tests(
        "Signing/RulesTests",
        [
            "Chains", "Contract", "Intent", "Networks", "Primitives", "Protocol", "Quorum", "RuleAnalysis", "Rules",
            "TextFormats", "VectorKit",
        ]),
    .tests(
        "Levels/EmulatedAttestationTests",
        [
            "Attestation", "DevelopmentAttestation", "EmulatedAttestation", "Primitives", "TextFormats", "VectorKit",
            .crypto, .asn1, .x509,
        ]),
    .tests(
        "Levels/EnclaveCommandTests",
        [
            "Attestation", "EnclaveCommand", "EnclaveCore", "MemberFormats", "Primitives", "ProcessStart", "Protocol",
            "Quorum", "SecretMemory", "Settings",
        ]),
    .tests("Levels/NitroAttestationTests", ["Attestation", "NitroAttestation", "Primitives", "TextFormats"]),
    .tests("Web/HTTPClientTests", ["HTTPClient", .nioCore, .nioHTTP1, .nioPosix]),
    .tests("Web/TAPNetworkTests", ["TAPNetwork", "VectorKit"]),
    .tests(
        "Tool/ToolTests",
        [
            "Attestation", "AuditLog", "AuditReader", "ChainNaming", "CommandKit", "Contract", "DevelopmentAttestation",
            "EmulatedAttestation", "ExpertCommands", "GatewayAPI", "GatewayAccess", "MachineCreation", "MemberFormats",
            "Members", "ModelKit", "Operations", "OperatorCommands", "Primitives", "Protocol", "Quorum", "QuotedText",
            "RootCommand", "Rules", "SecretMemory", "Session", "TAPNetwork", "TextFormats", "VectorKit",
            .argumentParser, .nioCore, .nioPosix,
        ]),
    .tests(
        "Tool/RuleEditingTests",
        [
            "Intent", "Members", "Networks", "ProcessKit", "Quorum", "QuotedText", "RuleAnalysis", "RuleEditing",
            "Rules", "SecretMemory", "Session", "TextFormats", "VectorKit",
        ]),
    .tests(
        "Tool/PhraseTests",
        [
            "CommandKit", "Contract", "GatewayAPI", "InboxLists", "Intent", "Members", "Networks", "Protocol",
            "RuleAnalysis", "Rules", "SignedOperations", "VectorKit",
        ]
    ),
    .tests(
        "Tool/BooksTests",
        [
            "AuditLog", "AuditReader", "AuditReports", "Books", "ChainNaming", "ChainTransfers", "Contract", "Intent",
            "Networks", "NodeAccess", "Operations", "ProcessKit", "Protocol", "RuleAnalysis", "Rules", "Session",
            "SignedOperations", "Signer", "SignerAPI", "TextFormats", "Timing", "VectorKit", "VerifiedLog",
        ]),
    .tests("Tool/DepositTests", ["ChainNaming", "DepositBook", "Intent", "VectorKit"]),
    .tests(
        "Tool/SandboxChainTests",
        ["Chains", "Contract", "Intent", "Primitives", "SandboxChain", "TextFormats", .nioHTTP1]),
    .tests(
        "Tool/SignerTests",
        [
            "ChainNaming", "ChainTransfers", "Chains", "Contract", "DepositBook", "GatewayAccess", "Intent", "LogGaps",
            "ModelKit", "Networks", "NodeAccess", "NodeCache", "PaymentEngine", "PaymentJournal", "PaymentLists",
            "Primitives", "ServerCredentials", "Session", "Signer", "SignerAPI", "Tables", "TextFormats", "Timing",
            "VectorKit", .nioHTTP1,
        ]),
    .executableTarget(
        name: "curve-floor", dependencies: ["Primitives"], path: "Benchmarks/curve-floor", swiftSettings: settings),
]

/// One for each decoder of untrusted bytes. They get their `main` from the fuzzer and can't be linked without it, so
/// they are part of the package only if `RENCLAVE_FUZZ` is set. With the value `check`, they are libraries, which the
/// second tier of tests compiles against the debug build.
let fuzzers: [Target] = [
    .fuzzKit("Kits/FuzzKit"),
    .fuzzKit("Kits/FuzzAccountKit", ["Chains", "Contract", "Intent", "Networks", "TextFormats"]),
    .fuzz("Protocol/FuzzJSONBody", ["Contract", "FuzzKit", "GatewayAPI", "Protocol", "TextFormats"]),
    .fuzz("Protocol/FuzzMessage", ["FuzzKit", "ProcessKit", "Protocol"]),
    .fuzz("Base/FuzzSettings", ["FuzzKit", "Settings"]),
    .fuzz("Keys/FuzzAttestation", ["Attestation", "FuzzKit"]),
    .fuzz("Keys/FuzzCanonicalJSON", ["FuzzKit", "Quorum", "TextFormats"]),
    .fuzz(
        "Keys/FuzzEnvelope",
        ["FuzzKit", "MemberFormats", "PassphraseHash", "Primitives", "Quorum", "SecretMemory", "TextFormats"]),
    .fuzz("Keys/FuzzGenesisOutput", ["FuzzKit", "Primitives", "Quorum", "TextFormats"]),
    .fuzz("Keys/FuzzManifest", ["FuzzKit", "MemberFormats", "Quorum", "TextFormats"]),
    .fuzz("Keys/FuzzPhrase", ["EnclaveCore", "FuzzKit", "Primitives", "Protocol", "SecretMemory", "SeedWords"]),
    .fuzz("Keys/FuzzShares", ["FuzzKit", "Quorum", "SecretMemory"]),
    .fuzz("Signing/FuzzABI", ["ABI", "Chains", "FuzzKit", "Intent", "RuleAnalysis"]),
    .fuzz(
        "Signing/FuzzApprovals", ["Contract", "Decimals", "FuzzKit", "GatewayAPI", "InboxLists", "Protocol", "Rules"]),
    .fuzz("Signing/FuzzAptos", ["FuzzAccountKit", "FuzzKit"]),
    .fuzz("Signing/FuzzCosmos", ["FuzzAccountKit", "FuzzKit"]),
    .fuzz("Signing/FuzzEthereum", ["Chains", "Contract", "FuzzKit"]),
    .fuzz(
        "Signing/FuzzPSBT",
        ["Chains", "Contract", "FuzzKit", "Intent", "Networks", "Primitives", "SecretMemory", "TextFormats", "Wallets"]
    ),
    .fuzz("Signing/FuzzPath", ["FuzzKit", "Networks", "Wallets"]),
    .fuzz(
        "Signing/FuzzRules",
        [
            "AuditLog", "Chains", "Contract", "FuzzKit", "GatewayAPI", "Intent", "RuleAnalysis", "Rules",
            "SignedOperations",
        ]),
    .fuzz("Signing/FuzzSealedWallet", ["FuzzKit", "Quorum", "SecretMemory", "Wallets"]),
    .fuzz("Signing/FuzzSolana", ["Chains", "FuzzKit", "Intent"]),
    .fuzz("Signing/FuzzStellar", ["FuzzAccountKit", "FuzzKit"]),
    .fuzz("Signing/FuzzSui", ["FuzzAccountKit", "FuzzKit"]),
    .fuzz("Signing/FuzzTron", ["FuzzAccountKit", "FuzzKit"]),
    .fuzz("Signing/FuzzTypedData", ["Chains", "Contract", "FuzzKit", "Intent"]),
    .fuzz("Signing/FuzzXRP", ["FuzzAccountKit", "FuzzKit"]),
    .fuzz(
        "EnclaveCore/FuzzFrameReader", ["EnclaveCore", "FuzzKit", "HostGateway", "Protocol", "SecretMemory", .nioCore]),
    .fuzz("EnclaveCore/FuzzSealedSeed", ["Contract", "EnclaveCore", "FuzzKit", "Intent", "Protocol", "SecretMemory"]),
    .fuzz("Levels/FuzzIdentity", ["FuzzKit", "MachineIdentity"]),
    .fuzz("Levels/FuzzNSM", ["Attestation", "FuzzKit", "NitroAttestation"]),
    .fuzz("Web/FuzzNetwork", ["FuzzKit", "TAPNetwork"]),
    .fuzz(
        "HostGateway/FuzzQuorumRequests",
        ["Contract", "FuzzKit", "GatewayAPI", "HostGateway", "Protocol", "TextFormats"]),
    .fuzz("Tool/FuzzKeyImport", ["FuzzKit", "Intent", "KeyImport", "Networks", "Quorum", "SecretMemory", "Wallets"]),
    .fuzz(
        "Tool/FuzzMemberAnswers",
        [
            "Attestation", "CommandKit", "Contract", "ExpertCommands", "FuzzKit", "GatewayAPI", "GatewayAccess",
            "Members", "Operations", "OperatorCommands", "Protocol", "Quorum", "QuotedText", "Session", "TextFormats",
        ]),
    .fuzz("Tool/FuzzPaymentList", ["FuzzKit", "PaymentLists", "SignerAPI", "Tables"]),
    .fuzz(
        "Tool/FuzzProfile",
        ["FuzzKit", "GatewayAPI", "GatewayAccess", "Members", "Operations", "Session", "TextFormats"]),
    .fuzz(
        "Tool/FuzzRPC",
        [
            "Books", "ChainNaming", "ChainTransfers", "Chains", "Contract", "DepositBook", "FuzzKit", "GatewayAccess",
            "Intent", "NodeAccess", "PaymentEngine", "Signer", "SignerAPI", "TextFormats",
        ]),
    .fuzz("Tool/FuzzSandboxNode", ["Chains", "FuzzKit", "SandboxChain", "TextFormats"]),
]

// MARK: - The package

let sources = [agreements, base, keys, signing, enclaves, web, gateway, client, members, payments, books, tool, sets]
    .flatMap { $0 }

/// SwiftPM builds every test target for any filter, so `scripts/test.sh` lists the ones that it will run.
let selectedTests = tests.filter { target in
    guard target.isTest, let names = Context.environment["RENCLAVE_TEST_TARGETS"] else { return true }
    return names.split(separator: " ").contains { $0 == target.name }
}

let package = Package(
    name: "renclave",
    products: [
        .library(name: "Attestation", targets: ["Attestation"]),
        .executable(name: "genesis_key_generator", targets: ["genesis_key_generator"]),
        .executable(name: "renclave", targets: ["renclave"]),
        .executable(name: "renclave-host", targets: ["renclave-host"]),
        .executable(name: "renclave-enclave", targets: ["renclave-enclave"]),
        .executable(name: "renclave-enclave-dev", targets: ["renclave-enclave-dev"]),
        .executable(name: "renclave-enclave-server", targets: ["renclave-enclave-server"]),
    ],
    dependencies: [
        .package(url: "https://github.com/apple/swift-argument-parser", from: "1.8.2"),
        .package(url: "https://github.com/apple/swift-asn1", from: "1.7.4"),
        .package(url: "https://github.com/apple/swift-certificates", from: "1.21.1"),
        .package(url: "https://github.com/apple/swift-crypto", from: "4.5.2"),
        .package(url: "https://github.com/apple/swift-http-types", from: "1.8.0"),
        .package(url: "https://github.com/apple/swift-log", from: "1.16.2"),
        .package(url: "https://github.com/apple/swift-metrics", from: "2.13.0"),
        .package(url: "https://github.com/apple/swift-nio", from: "2.101.2"),
        .package(url: "https://github.com/apple/swift-nio-ssl", from: "2.37.6"),
        .package(url: "https://github.com/apple/swift-system.git", from: "1.8.1"),
        .package(url: "https://github.com/swift-server/swift-service-lifecycle", from: "2.13.0"),
        .package(url: "https://github.com/swiftlang/swift-subprocess", from: "1.0.2", traits: []),
    ],
    targets: sources + selectedTests + (Context.environment["RENCLAVE_FUZZ"] == nil ? [] : fuzzers),
    swiftLanguageModes: [.v6]
)

// MARK: - Vocabulary

extension Target.Dependency {
    static var argumentParser: Self { .product(name: "ArgumentParser", package: "swift-argument-parser") }
    static var asn1: Self { .product(name: "SwiftASN1", package: "swift-asn1") }
    static var coreMetrics: Self { .product(name: "CoreMetrics", package: "swift-metrics") }
    static var crypto: Self { .product(name: "Crypto", package: "swift-crypto") }
    static var httpTypes: Self { .product(name: "HTTPTypes", package: "swift-http-types") }
    static var logging: Self { .product(name: "Logging", package: "swift-log") }
    static var metrics: Self { .product(name: "Metrics", package: "swift-metrics") }
    static var nioCore: Self { .product(name: "NIOCore", package: "swift-nio") }
    static var nioEmbedded: Self { .product(name: "NIOEmbedded", package: "swift-nio") }
    static var nioHTTP1: Self { .product(name: "NIOHTTP1", package: "swift-nio") }
    static var nioPosix: Self { .product(name: "NIOPosix", package: "swift-nio") }
    static var nioSSL: Self { .product(name: "NIOSSL", package: "swift-nio-ssl") }
    static var serviceLifecycle: Self { .product(name: "ServiceLifecycle", package: "swift-service-lifecycle") }
    static var subprocess: Self { .product(name: "Subprocess", package: "swift-subprocess") }
    static var systemPackage: Self { .product(name: "SystemPackage", package: "swift-system") }
    static var unixSignals: Self { .product(name: "UnixSignals", package: "swift-service-lifecycle") }
    static var x509: Self { .product(name: "X509", package: "swift-certificates") }
}

/// The builds in which a module is optimized. Optimizing across modules gains nothing measurable, and exclusivity
/// checks stay on because they protect memory at little cost.
enum Optimization {
    case inRelease
    /// The tests spend much of their time there. Other modules take longer to optimize than the tests would save.
    case always
    /// It waits for people and gateways, and its cryptography is in other modules.
    case never
    /// Like `inRelease`. Swift 6.3's optimizer can drop the return to an actor after a generic async call, which makes
    /// the actor crash or race.
    case keepingActorHops

    var flags: [SwiftSetting] {
        switch self {
        case .inRelease: []
        case .keepingActorHops:
            [.unsafeFlags(["-Xllvm", "-sil-disable-pass=optimize-hop-to-executor"], .when(configuration: .release))]
        case .always: [.unsafeFlags(["-O"], .when(configuration: .debug))]
        case .never: [.unsafeFlags(["-Onone"], .when(configuration: .release))]
        }
    }
}

@MainActor extension Target {
    /// A module in Swift or C.
    static func module(
        _ path: String, _ imports: [Dependency] = [], optimized: Optimization = .inRelease, libraries: [String] = [],
        exclude: [String] = []
    ) -> Target {
        .target(
            name: name(path), dependencies: imports, path: "Sources/\(path)", exclude: exclude,
            swiftSettings: settings + optimized.flags, linkerSettings: libraries.map { .linkedLibrary($0) })
    }

    /// The headers of a system library.
    static func system(_ path: String) -> Target {
        .systemLibrary(name: name(path), path: "Sources/\(path)")
    }

    /// - Parameter isStandalone: whether a release loads no library at run time. Then only its own file decides what
    ///   it does, and it takes a third less memory.
    static func program(
        _ path: String, _ imports: [Dependency], isStandalone: Bool = false, in folder: String = "Sources"
    ) -> Target {
        let standalone = LinkerSetting.unsafeFlags(
            ["-static-executable"], .when(platforms: [.linux], configuration: .release))
        return .executableTarget(
            name: name(path), dependencies: imports, path: "\(folder)/\(path)", swiftSettings: settings,
            linkerSettings: isStandalone ? [standalone] : [])
    }

    /// SwiftPM finds tests through the index. `scripts/build.sh` saves the time for indexing all other code.
    static func tests(_ path: String, _ imports: [Dependency]) -> Target {
        let index = Context.environment["RENCLAVE_TEST_INDEX"].map {
            [SwiftSetting.unsafeFlags(["-index-store-path", $0, "-index-ignore-system-modules"])]
        }
        return .testTarget(
            name: name(path), dependencies: imports, path: "Tests/\(path)", swiftSettings: settings + (index ?? []))
    }

    static func testKit(_ path: String, _ imports: [Dependency] = []) -> Target {
        .target(name: name(path), dependencies: imports, path: "Tests/\(path)", swiftSettings: settings)
    }

    static func testProgram(_ path: String, _ imports: [Dependency], isStandalone: Bool = false) -> Target {
        program(path, imports, isStandalone: isStandalone, in: "Tests")
    }

    static func fuzz(_ path: String, _ imports: [Dependency]) -> Target {
        if Context.environment["RENCLAVE_FUZZ"] == "check" { return fuzzKit(path, imports) }
        return .executableTarget(
            name: name(path), dependencies: imports, path: "Fuzz/\(path)",
            swiftSettings: settings + [.unsafeFlags(["-parse-as-library"])])
    }

    /// Optimized in every build, as for the fuzzer. Swift 6.3.1 crashes on `FuzzEnvelope` otherwise.
    static func fuzzKit(_ path: String, _ imports: [Dependency] = []) -> Target {
        .target(
            name: name(path), dependencies: imports, path: "Fuzz/\(path)",
            swiftSettings: settings + Optimization.always.flags)
    }

    private static func name(_ path: String) -> String {
        String(path.reversed().prefix { $0 != "/" }.reversed())
    }
}
