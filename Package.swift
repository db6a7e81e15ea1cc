// swift-tools-version: 6.2
// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import PackageDescription

/// The same for every target; each feature with its proposal.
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

/// The shipped enclaves load no library at run time: nothing but their own file decides what they are, and they take a
/// third less memory.
let standalone: [LinkerSetting] = [
    .unsafeFlags(["-static-executable"], .when(platforms: [.linux], configuration: .release))
]

/// The modules from a request to a signature, for their tests and fuzz targets.
let signing: [Target.Dependency] = [
    "ABI", "AuditLog", "Chains", "Contract", "Intent", "Networks", "Primitives",
    "Protocol", "Quorum", "RuleAnalysis", "Rules", "SecretMemory", "TextFormats", "Wallets",
]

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
        .package(url: "https://github.com/swift-server/swift-service-lifecycle", from: "2.13.0"),
    ],
    targets: [
        // MARK: System libraries and C

        .systemLibrary(name: "CQRCode"),
        .systemLibrary(name: "CSodium"),
        .systemLibrary(name: "CSQLite"),
        .systemLibrary(name: "CUTF8Proc"),
        .target(name: "CLinux"),
        .target(name: "CMachine"),
        .target(name: "CFileAccess"),
        .target(name: "CConstantTime"),
        .target(name: "CPrimitives", linkerSettings: [.linkedLibrary("crypto"), .linkedLibrary("secp256k1")]),
        .target(name: "CClock"),
        .target(name: "CNetwork"),
        .systemLibrary(name: "CMalloc"),
        .target(name: "CTokenHash"),
        .target(name: "CRecovery", linkerSettings: [.linkedLibrary("secp256k1")]),
        .target(name: "CKeystore", dependencies: ["CPrimitives"]),
        .target(name: "CPKCS11"),
        .target(name: "CConsolePage", exclude: ["Page"]),

        // MARK: What both processes share

        .target(name: "TextFormats"),
        .target(name: "Networks"),
        .target(name: "Protocol", dependencies: ["TextFormats"]),
        .target(name: "Settings", dependencies: ["TextFormats"]),
        .target(
            name: "ProcessStart",
            dependencies: [.product(name: "ArgumentParser", package: "swift-argument-parser")]
        ),
        .target(name: "StructuredLog", dependencies: ["TextFormats", .product(name: "Logging", package: "swift-log")]),

        // MARK: Keys, for the enclave and the members

        .target(name: "SecretMemory", dependencies: ["CConstantTime", "CLinux", "CSodium"]),
        .target(
            name: "Primitives", dependencies: ["CPrimitives", "CSodium", "CUTF8Proc", "SecretMemory"]
        ),
        .target(name: "Quorum", dependencies: ["CConstantTime", "Primitives", "SecretMemory", "TextFormats"]),

        .target(name: "SeedWords", dependencies: ["Primitives", "Protocol", "SecretMemory"]),

        // From a request to a signature. Chains state facts, and rules judge facts, so neither imports the other.
        .target(
            name: "Wallets",
            dependencies: ["Contract", "Networks", "Primitives", "Protocol", "Quorum", "SecretMemory", "TextFormats"]),
        .target(name: "Intent", dependencies: ["Contract", "Networks", "TextFormats"]),
        .target(name: "ABI", dependencies: ["Intent", "Primitives"]),
        .target(
            name: "Chains",
            dependencies: [
                "ABI", "Contract", "Intent", "Networks", "Primitives", "Protocol", "Quorum", "TextFormats", "Wallets",
            ]),
        .target(
            name: "Rules",
            dependencies: ["ABI", "Contract", "Intent", "Networks", "Primitives", "Protocol", "Quorum", "TextFormats"]),
        .target(name: "AuditLog", dependencies: ["Primitives", "Protocol", "Quorum", "TextFormats"]),
        .target(
            name: "RuleAnalysis",
            dependencies: [
                "ABI", "Chains", "Contract", "Intent", "Networks", "Primitives", "Protocol", "Rules", "TextFormats",
            ]),

        // MARK: Attestation, for enclaves, members and other people's clients

        .target(
            name: "Attestation",
            dependencies: [
                "TextFormats", .product(name: "Crypto", package: "swift-crypto"),
                .product(name: "SwiftASN1", package: "swift-asn1"),
                .product(name: "X509", package: "swift-certificates"),
            ]
        ),
        .target(name: "NitroAttestation", dependencies: ["Attestation", "CLinux", "Primitives"]),
        .target(
            name: "EmulatedAttestation",
            dependencies: [
                "Attestation", "CSodium", "Primitives", "SecretMemory",
                .product(name: "Crypto", package: "swift-crypto"),
                .product(name: "SwiftASN1", package: "swift-asn1"),
                .product(name: "X509", package: "swift-certificates"),
            ]
        ),
        .target(
            name: "DevelopmentAttestation",
            dependencies: [
                "CFileAccess", "EmulatedAttestation", "TextFormats", .product(name: "Crypto", package: "swift-crypto"),
                .product(name: "SwiftASN1", package: "swift-asn1"),
            ]
        ),
        .target(
            name: "MachineIdentity",
            dependencies: [
                "Attestation", "CFileAccess", "CSodium", "EmulatedAttestation", "Primitives", "ProcessStart",
                "SecretMemory",
            ]
        ),
        .target(
            name: "MachineCreation",
            dependencies: [
                "Attestation", "CSodium", "EmulatedAttestation", "MachineIdentity", "Primitives", "SecretMemory",
            ]
        ),

        // MARK: The enclave

        .target(
            name: "EnclaveCore",
            dependencies: [
                "Attestation", "CLinux", "Primitives", "Protocol", "Quorum", "SecretMemory", "SeedWords", "TextFormats",
                "AuditLog", "Chains", "Contract", "Intent", "Networks", "Rules", "Wallets",
                .product(name: "Logging", package: "swift-log"),
            ]
        ),
        .target(
            name: "StoredState",
            dependencies: [
                "Attestation", "AuditLog", "Contract", "EnclaveCore", "Intent", "Primitives", "ProcessStart",
                "Protocol", "Quorum", "Rules", "SecretMemory", "TextFormats", "Wallets",
                .product(name: "Logging", package: "swift-log"),
            ]
        ),
        .target(
            name: "EnclaveCommand",
            dependencies: [
                "Attestation", "EnclaveCore", "CLinux", "CMachine", "Primitives", "ProcessStart", "Protocol", "Quorum",
                "SecretMemory", "SeedWords", "Settings", "StructuredLog", "TextFormats", "Wallets",
                .product(name: "ArgumentParser", package: "swift-argument-parser"),
                .product(name: "Logging", package: "swift-log"),
            ]
        ),
        .executableTarget(
            name: "renclave-enclave",
            dependencies: ["Attestation", "EnclaveCommand", "EnclaveCore", "NitroAttestation", "ProcessStart"],
            linkerSettings: standalone
        ),
        .executableTarget(
            name: "renclave-enclave-dev",
            dependencies: [
                "Attestation", "DevelopmentAttestation", "EmulatedAttestation", "EnclaveCommand", "EnclaveCore",
                "ProcessStart", "Protocol",
            ],
            linkerSettings: standalone
        ),
        .executableTarget(
            name: "renclave-enclave-server",
            dependencies: [
                "Attestation", "EmulatedAttestation", "EnclaveCommand", "EnclaveCore", "MachineIdentity",
                "ProcessStart", "Protocol", "Quorum", "SecretMemory", "StoredState",
                .product(name: "Logging", package: "swift-log"),
            ],
            linkerSettings: standalone
        ),

        // MARK: The REST contract and HTTP, for the gateway and its clients

        .target(name: "Contract", dependencies: ["Networks", "Protocol", "TextFormats"]),
        .target(name: "GatewayAPI", dependencies: ["Contract", "Protocol", "TextFormats"]),

        .target(
            name: "HTTPClient",
            dependencies: [
                .product(name: "NIOCore", package: "swift-nio"),
                .product(name: "NIOHTTP1", package: "swift-nio"),
                .product(name: "NIOPosix", package: "swift-nio"),
                .product(name: "NIOSSL", package: "swift-nio-ssl"),
            ]
        ),

        .target(
            name: "Prometheus", dependencies: ["TextFormats", .product(name: "CoreMetrics", package: "swift-metrics")]),

        // MARK: The TAP network, for the gateway and the operator's tool

        .target(name: "TAPNetwork", dependencies: ["CNetwork"]),

        // MARK: The host gateway

        .target(
            name: "HostGateway",
            dependencies: [
                "CLinux", "CTokenHash", "Contract", "GatewayAPI", "Networks", "ProcessStart", "Protocol", "Settings",
                "StructuredLog", "HTTPClient", "Prometheus", "TAPNetwork", "TextFormats",
                .product(name: "NIOSSL", package: "swift-nio-ssl"),
                .product(name: "CoreMetrics", package: "swift-metrics"),
                .product(name: "HTTPTypes", package: "swift-http-types"),
                .product(name: "Logging", package: "swift-log"),
                .product(name: "Metrics", package: "swift-metrics"),
                .product(name: "NIOCore", package: "swift-nio"),
                .product(name: "NIOHTTP1", package: "swift-nio"),
                .product(name: "NIOPosix", package: "swift-nio"),
                .product(name: "ServiceLifecycle", package: "swift-service-lifecycle"),
            ]
        ),
        .executableTarget(
            name: "renclave-host",
            dependencies: [
                "HostGateway", "ProcessStart", "Protocol", "Settings", "StructuredLog",
                .product(name: "ArgumentParser", package: "swift-argument-parser"),
                .product(name: "Logging", package: "swift-log"),
                .product(name: "NIOCore", package: "swift-nio"),
                .product(name: "NIOPosix", package: "swift-nio"),
                .product(name: "ServiceLifecycle", package: "swift-service-lifecycle"),
                .product(name: "UnixSignals", package: "swift-service-lifecycle"),
            ]
        ),

        // MARK: The operator's tool

        .target(name: "AuditReader", dependencies: ["AuditLog", "Contract", "GatewayAPI", "Protocol", "Quorum"]),
        .target(
            name: "MemberFormats", dependencies: ["CSodium", "Primitives", "Quorum", "SecretMemory", "TextFormats"]),
        .target(
            name: "KeyImport",
            dependencies: [
                "CKeystore", "CSodium", "Chains", "Intent", "Networks", "Primitives", "SecretMemory", "TextFormats",
                "Wallets",
            ]),
        .target(
            name: "Client",
            dependencies: [
                "ABI", "Attestation", "AuditLog", "AuditReader", "CClock", "CLinux", "Chains", "Contract", "GatewayAPI",
                "HTTPClient", "Intent", "MachineCreation", "MachineIdentity", "MemberFormats", "Networks", "Primitives",
                "Protocol", "Quorum", "RuleAnalysis", "Rules", "SecretMemory", "SeedWords", "TAPNetwork", "TextFormats",
                "Wallets", "CFileAccess", "CPKCS11",
                .product(name: "NIOCore", package: "swift-nio"),
                .product(name: "NIOHTTP1", package: "swift-nio"),
                .product(name: "NIOPosix", package: "swift-nio"),
                .product(name: "NIOSSL", package: "swift-nio-ssl"),
                .product(name: "SwiftASN1", package: "swift-asn1"),
                .product(name: "X509", package: "swift-certificates"),
            ]
        ),
        .target(
            name: "LocalServer",
            dependencies: [
                "Contract", .product(name: "NIOCore", package: "swift-nio"),
                .product(name: "NIOHTTP1", package: "swift-nio"),
                .product(name: "NIOPosix", package: "swift-nio"),
                .product(name: "ServiceLifecycle", package: "swift-service-lifecycle"),
            ]
        ),
        .target(
            name: "Console",
            dependencies: [
                "CConsolePage", "CQRCode", "Client", "Contract", "GatewayAPI", "LocalServer", "Primitives",
                "SecretMemory", "TextFormats",
                .product(name: "Logging", package: "swift-log"),
                .product(name: "NIOCore", package: "swift-nio"),
                .product(name: "NIOHTTP1", package: "swift-nio"),
                .product(name: "ServiceLifecycle", package: "swift-service-lifecycle"),
                .product(name: "UnixSignals", package: "swift-service-lifecycle"),
            ]
        ),
        .target(
            name: "Signer",
            dependencies: [
                "CRecovery", "CSQLite", "Chains", "Client", "Contract", "GatewayAPI", "HTTPClient", "Intent",
                "Networks", "Primitives", "LocalServer", "Prometheus", "Protocol", "Quorum", "Rules", "SecretMemory",
                "TextFormats", "Wallets", "CMalloc",
                .product(name: "CoreMetrics", package: "swift-metrics"),
                .product(name: "Logging", package: "swift-log"),
                .product(name: "NIOCore", package: "swift-nio"),
                .product(name: "NIOHTTP1", package: "swift-nio"),
                .product(name: "NIOPosix", package: "swift-nio"),
                .product(name: "ServiceLifecycle", package: "swift-service-lifecycle"),
                .product(name: "UnixSignals", package: "swift-service-lifecycle"),
            ]
        ),
        .target(
            name: "MemberCommands",
            dependencies: [
                "Attestation", "AuditLog", "AuditReader", "CLinux", "Chains", "Client", "Console", "Contract",
                "GatewayAPI", "Intent", "MemberFormats", "Networks", "Primitives", "Protocol", "Quorum", "RuleAnalysis",
                "Rules", "SecretMemory", "SeedWords", "Settings", "Signer", "StructuredLog", "TAPNetwork",
                "TextFormats", "Wallets", "KeyImport",
                .product(name: "ArgumentParser", package: "swift-argument-parser"),
                .product(name: "Logging", package: "swift-log"),
                .product(name: "SwiftASN1", package: "swift-asn1"),
                .product(name: "X509", package: "swift-certificates"),
            ]
        ),
        .executableTarget(name: "renclave", dependencies: ["Client", "MemberCommands"]),
        .executableTarget(name: "genesis_key_generator", dependencies: ["Client", "MemberCommands"]),

        // MARK: Benchmarks

        .executableTarget(name: "curve-floor", dependencies: ["Primitives"], path: "Benchmarks/curve-floor"),

        // MARK: Tests

        .target(name: "CReference", dependencies: ["CPrimitives"], path: "Tests/Kits/CReference"),
        .target(name: "VectorKit", path: "Tests/Kits/VectorKit"),
        .target(name: "ProcessKit", dependencies: ["CLinux", "Protocol"], path: "Tests/Kits/ProcessKit"),
        .executableTarget(
            name: "abi-probe", dependencies: ["ABI", "Chains", "Intent", "Networks", "TextFormats"],
            path: "Tests/Executables/abi-probe"),
        .executableTarget(name: "sandbox-probe", dependencies: ["CLinux"], path: "Tests/Executables/sandbox-probe"),
        .executableTarget(
            name: "renclave-enclave-rehearsal",
            dependencies: [
                "Attestation", "DevelopmentAttestation", "EmulatedAttestation", "EnclaveCommand", "EnclaveCore",
                "NitroAttestation", "Primitives",
                "ProcessStart", "Protocol", "TextFormats",
            ],
            path: "Tests/Executables/renclave-enclave-rehearsal",
            linkerSettings: standalone
        ),
        .testTarget(name: "TextFormatsTests", dependencies: ["TextFormats", "VectorKit"]),
        .testTarget(
            name: "ContractTests", dependencies: ["Contract", "GatewayAPI", "Networks", "Protocol", "TextFormats"]),
        .testTarget(name: "ProtocolTests", dependencies: ["ProcessKit", "Protocol", "TextFormats", "VectorKit"]),
        .testTarget(
            name: "HTTPClientTests",
            dependencies: [
                "HTTPClient", .product(name: "NIOCore", package: "swift-nio"),
                .product(name: "NIOHTTP1", package: "swift-nio"),
                .product(name: "NIOPosix", package: "swift-nio"),
            ]
        ),
        .testTarget(name: "SignerTests", dependencies: ["Client", "Signer"]),
        .testTarget(name: "SettingsTests", dependencies: ["Settings", "TextFormats"]),
        .testTarget(
            name: "StructuredLogTests",
            dependencies: ["StructuredLog", .product(name: "Logging", package: "swift-log")]
        ),
        .testTarget(name: "TAPNetworkTests", dependencies: ["TAPNetwork", "VectorKit"]),
        .testTarget(name: "SecretMemoryTests", dependencies: ["SecretMemory"]),
        .testTarget(
            name: "PrimitivesTests",
            dependencies: ["CReference", "MemberFormats", "Primitives", "SecretMemory", "TextFormats", "VectorKit"]),
        .testTarget(
            name: "QuorumTests",
            dependencies: ["MemberFormats", "Primitives", "Quorum", "SecretMemory", "TextFormats", "VectorKit"]),
        .testTarget(name: "IntentTests", dependencies: ["Intent", "Networks", "VectorKit"]),
        .testTarget(name: "ChainsTests", dependencies: signing + ["VectorKit"]),
        .testTarget(name: "RulesTests", dependencies: signing + ["VectorKit"]),
        .testTarget(
            name: "AttestationTests",
            dependencies: [
                "Attestation", "TextFormats", "VectorKit",
                .product(name: "Crypto", package: "swift-crypto"),
                .product(name: "SwiftASN1", package: "swift-asn1"),
                .product(name: "X509", package: "swift-certificates"),
            ]
        ),
        .testTarget(
            name: "NitroAttestationTests",
            dependencies: ["Attestation", "NitroAttestation", "Primitives", "TextFormats"]),
        .testTarget(
            name: "EmulatedAttestationTests",
            dependencies: [
                "Attestation", "DevelopmentAttestation", "EmulatedAttestation", "Primitives", "TextFormats",
                "VectorKit",
                .product(name: "Crypto", package: "swift-crypto"),
                .product(name: "SwiftASN1", package: "swift-asn1"),
                .product(name: "X509", package: "swift-certificates"),
            ]
        ),
        .testTarget(
            name: "EnclaveCoreTests",
            dependencies: [
                "Attestation", "DevelopmentAttestation", "EmulatedAttestation", "EnclaveCore", "Primitives", "Protocol",
                "Quorum",
                "SecretMemory", "SeedWords", "TextFormats", "VectorKit", "AuditLog", "Chains", "Contract", "Intent",
                "Rules", "StoredState",
                .product(name: "Logging", package: "swift-log"),
            ]
        ),
        .testTarget(
            name: "EnclaveCommandTests",
            dependencies: [
                "Attestation", "EnclaveCommand", "EnclaveCore", "MemberFormats", "Primitives", "ProcessStart",
                "Protocol", "Quorum", "SecretMemory", "Settings",
            ]
        ),
        .testTarget(
            name: "HostGatewayTests",
            dependencies: [
                "Contract", "GatewayAPI", "HTTPClient", "HostGateway", "Prometheus", "Protocol", "Settings",
                "TAPNetwork",
                .product(name: "CoreMetrics", package: "swift-metrics"),
                .product(name: "HTTPTypes", package: "swift-http-types"),
                .product(name: "Logging", package: "swift-log"),
                .product(name: "Metrics", package: "swift-metrics"),
                .product(name: "NIOCore", package: "swift-nio"),
                .product(name: "NIOEmbedded", package: "swift-nio"),
                .product(name: "NIOHTTP1", package: "swift-nio"),
                .product(name: "NIOPosix", package: "swift-nio"),
            ]
        ),
        .testTarget(
            name: "MemberCommandsTests",
            dependencies: [
                "Attestation", "AuditLog", "AuditReader", "Contract", "DevelopmentAttestation", "EmulatedAttestation",
                "GatewayAPI",
                "MemberCommands", "MemberFormats", "Primitives", "Protocol", "Quorum", "Rules", "Chains", "Client",
                "Intent",
                "SecretMemory", "TAPNetwork", "TextFormats", "VectorKit",
                .product(name: "ArgumentParser", package: "swift-argument-parser"),
                .product(name: "NIOCore", package: "swift-nio"),
                .product(name: "NIOPosix", package: "swift-nio"),
            ]
        ),
        .testTarget(
            name: "EndToEndTests",
            dependencies: [
                "Attestation", "DevelopmentAttestation", "EmulatedAttestation", "Primitives", "ProcessKit", "Protocol",
                "Quorum", "SecretMemory",
                "TextFormats", "VectorKit",
            ]
        ),
    ],
    swiftLanguageModes: [.v6]
)

// MARK: Fuzz targets

/// One for each decoder that reads what others wrote. They take their `main` from the fuzzer, so they cannot be linked
/// without it, and are here only where `scripts/fuzz.sh` asks for them.
var fuzzTargets: [Target] = [
    .executableTarget(name: "FuzzMessage", dependencies: ["FuzzKit", "ProcessKit", "Protocol"]),
    .executableTarget(
        name: "FuzzJSONBody",
        dependencies: [
            "Contract", "FuzzKit", "GatewayAPI", "Protocol", "TextFormats",
            .product(name: "NIOCore", package: "swift-nio"),
        ]
    ),
    .executableTarget(
        name: "FuzzFrameReader",
        dependencies: [
            "EnclaveCore", "FuzzKit", "HostGateway", "Protocol", "SecretMemory",
            .product(name: "NIOCore", package: "swift-nio"),
        ]
    ),
    .executableTarget(
        name: "FuzzPhrase",
        dependencies: ["EnclaveCore", "FuzzKit", "Primitives", "Protocol", "SecretMemory", "SeedWords"]
    ),
    .executableTarget(name: "FuzzSealedSeed", dependencies: ["EnclaveCore", "FuzzKit", "Protocol", "SecretMemory"]),
    .executableTarget(name: "FuzzSettings", dependencies: ["FuzzKit", "Settings"]),
    .executableTarget(name: "FuzzCanonicalJSON", dependencies: ["FuzzKit", "Quorum", "TextFormats"]),
    .executableTarget(name: "FuzzManifest", dependencies: ["FuzzKit", "MemberFormats", "Quorum", "TextFormats"]),
    .executableTarget(name: "FuzzGenesisOutput", dependencies: ["FuzzKit", "Primitives", "Quorum", "TextFormats"]),
    .executableTarget(name: "FuzzAttestation", dependencies: ["Attestation", "FuzzKit"]),
    .executableTarget(name: "FuzzIdentity", dependencies: ["FuzzKit", "MachineIdentity"]),
    .executableTarget(name: "FuzzNSM", dependencies: ["Attestation", "FuzzKit", "NitroAttestation"]),
    .executableTarget(name: "FuzzNetwork", dependencies: ["FuzzKit", "TAPNetwork"]),
    .executableTarget(
        name: "FuzzEnvelope",
        dependencies: ["FuzzKit", "MemberFormats", "Primitives", "Quorum", "SecretMemory", "TextFormats"]),
    .executableTarget(name: "FuzzProfile", dependencies: ["Client", "FuzzKit"]),
    .executableTarget(name: "FuzzRPC", dependencies: ["Chains", "Contract", "FuzzKit", "Signer"]),
    .executableTarget(name: "FuzzPaymentList", dependencies: ["FuzzKit", "Signer"]),
    .executableTarget(
        name: "FuzzKeyImport",
        dependencies: ["FuzzKit", "Intent", "KeyImport", "Networks", "Quorum", "SecretMemory", "Wallets"]),
    .executableTarget(name: "FuzzShares", dependencies: ["FuzzKit", "Quorum", "SecretMemory"]),
    .executableTarget(
        name: "FuzzQuorumRequests",
        dependencies: [
            "Contract", "FuzzKit", "GatewayAPI", "HostGateway", "Protocol", "TextFormats",
            .product(name: "NIOCore", package: "swift-nio"),
        ]
    ),
    .executableTarget(
        name: "FuzzMemberAnswers",
        dependencies: [
            "Attestation", "Client", "Contract", "FuzzKit", "GatewayAPI", "MemberCommands", "Protocol", "Quorum",
            "TextFormats",
            .product(name: "NIOCore", package: "swift-nio"),
        ]
    ),
]

for name in ["Tron", "XRP", "Stellar", "Cosmos", "Aptos", "Sui"] {
    fuzzTargets.append(.executableTarget(name: "Fuzz\(name)", dependencies: ["FuzzAccountKit", "FuzzKit"]))
}

for name in ["ABI", "Ethereum", "TypedData", "PSBT", "Solana", "SealedWallet", "Path", "Rules", "Approvals"] {
    fuzzTargets.append(
        .executableTarget(
            name: "Fuzz\(name)",
            dependencies: signing + ["FuzzKit", "GatewayAPI"]))
}

if Context.environment["RENCLAVE_FUZZ"] != nil {
    package.targets +=
        fuzzTargets + [
            .target(name: "FuzzKit"),
            .target(name: "FuzzAccountKit", dependencies: ["Chains", "Contract", "Intent", "Networks", "TextFormats"]),
        ]
    for target in package.targets where target.name.hasPrefix("Fuzz") {
        target.path = "Fuzz/\(target.name)"
    }
}

// MARK: Some targets alone

/// `RENCLAVE_TESTS=QuorumTests,ProtocolTests make test-swift` builds only these test targets and what they import.
/// `scripts/build.sh` does the same for executables.
if let names = Context.environment["RENCLAVE_PRODUCTS"] ?? Context.environment["RENCLAVE_TESTS"] {
    var needed: Set<String> = []
    var next = names.split(separator: ",").map(String.init)
    while let name = next.popLast() {
        guard needed.insert(name).inserted, let target = package.targets.first(where: { $0.name == name }) else {
            continue
        }
        for case .byNameItem(let dependency, _) in target.dependencies { next.append(dependency) }
    }
    package.targets.removeAll { !needed.contains($0.name) }
    package.products = []
}

for target in package.targets where target.type != .system {
    target.swiftSettings = settings
}

// The tool waits for people and gateways, and its cryptography is in other modules. Optimising these would keep a
// first build on one core for another minute.
for target in package.targets where ["Client", "MemberCommands", "RuleAnalysis"].contains(target.name) {
    target.swiftSettings = settings + [.unsafeFlags(["-Onone"], .when(configuration: .release))]
}

// Nearly every test reads JSON byte by byte, and starts processes that index the word lists and name their metrics.
// Other modules take longer to optimise than the tests would save.
for target in package.targets where ["TextFormats", "SeedWords", "Prometheus"].contains(target.name) {
    target.swiftSettings = settings + [.unsafeFlags(["-O"], .when(configuration: .debug))]
}

// In a debug build, ArgumentParser checks the declarations of a command again for each nested group of options. That
// takes up to 0.6 s of each start, and the tests start the tool at every step. MemberCommandsTests keep the check. If
// the library renames its function, the tool is only slow again.
for target in package.targets where target.name == "renclave" {
    let check = "$s14ArgumentParser17ParsableArgumentsPAAE9_validate6parentyAA8InputKeyVSg_tKFZ"
    target.linkerSettings = [
        .unsafeFlags(["-Xlinker", "--defsym=\(check)=renclave_skip_check"], .when(configuration: .debug))
    ]
}

// `scripts/build.sh --debug` saves the time for indexing all other code.
if let index = Context.environment["RENCLAVE_TEST_INDEX"] {
    for target in package.targets where target.isTest {
        target.swiftSettings = settings + [.unsafeFlags(["-index-store-path", index, "-index-ignore-system-modules"])]
    }
}

for target in fuzzTargets {
    target.swiftSettings = settings + [.unsafeFlags(["-parse-as-library"])]
}
