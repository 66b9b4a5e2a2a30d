// swift-tools-version: 6.2
import PackageDescription

let deque = Target.Dependency.product(name: "DequeModule", package: "swift-collections")
let heap = Target.Dependency.product(name: "HeapModule", package: "swift-collections")
let logging = Target.Dependency.product(name: "Logging", package: "swift-log")
let nio = Target.Dependency.product(name: "NIOCore", package: "swift-nio")
let nioPosix = Target.Dependency.product(name: "NIOPosix", package: "swift-nio")
let nioHTTP1 = Target.Dependency.product(name: "NIOHTTP1", package: "swift-nio")
let nioEmbedded = Target.Dependency.product(name: "NIOEmbedded", package: "swift-nio")
let protobuf = Target.Dependency.product(name: "SwiftProtobuf", package: "swift-protobuf")
let grdb = Target.Dependency.product(name: "GRDB", package: "GRDB.swift")
let signals = Target.Dependency.product(name: "UnixSignals", package: "swift-service-lifecycle")
let arguments = Target.Dependency.product(name: "ArgumentParser", package: "swift-argument-parser")

// The simulator and the tests compute in these for minutes: they are optimised in debug builds too.
let optimized: [SwiftSetting] = [.unsafeFlags(["-O"], .when(configuration: .debug))]

// An agent is on every host. Modules without heavy computation are optimised for size.
let small: [SwiftSetting] = [.unsafeFlags(["-Osize"], .when(configuration: .release))]
let smallProgram: [LinkerSetting] = [
    .unsafeFlags(["-Xlinker", "--no-export-dynamic", "-Xlinker", "--icf=safe"], .when(configuration: .release))
]

let package = Package(
    name: "holdfast",
    products: [],
    traits: [
        .trait(
            name: "PlantedBugs",
            description: "Lets holdfast-simulate leave out one clause of the safety contract, to prove that it notices."
        )
    ],
    dependencies: [
        .package(url: "https://github.com/apple/swift-argument-parser", exact: "1.8.2"),
        .package(url: "https://github.com/apple/swift-collections", exact: "1.6.0"),
        .package(url: "https://github.com/apple/swift-log", exact: "1.16.2"),
        .package(url: "https://github.com/apple/swift-nio", exact: "2.101.2"),
        .package(url: "https://github.com/apple/swift-protobuf", exact: "1.39.0"),
        .package(url: "https://github.com/groue/GRDB.swift", exact: "7.10.0"),
        .package(url: "https://github.com/swift-server/swift-service-lifecycle", exact: "2.13.0"),
    ],
    targets: [
        // Pure: values in, values out. No clock, no socket, no Foundation.
        .target(name: "Domain", swiftSettings: optimized),
        // What operators ask and get, on every way in.
        .target(name: "OperatorAPI", dependencies: ["Domain"]),
        .target(name: "Runbook", dependencies: ["Domain", "OperatorAPI"]),
        .target(name: "Decision", dependencies: ["Domain", "Runbook", "OperatorAPI"], swiftSettings: optimized),

        // Ports: the outside as small protocols.
        .target(name: "Ports", dependencies: ["CVersion", "Domain"]),

        // Which Holdfast a program is. The C target has room for the commit, which `deploy/package` fills in.
        .target(name: "CVersion"),

        // YAML with the place of every part, and why a text is none. libyaml itself, because its Swift packages bring all of Foundation into
        // the agent's program.
        .systemLibrary(name: "CLibYAML", providers: [.apt(["libyaml-dev"])]),
        .target(name: "YAML", dependencies: ["CLibYAML", "Domain", "Ports"], swiftSettings: small),

        // The YAML files that configure programs.
        .target(
            name: "ConfigurationFile",
            dependencies: ["Domain", "Ports", "Cryptography", "TLS", "YAML"],
            swiftSettings: small
        ),

        // Keeps the threads of a program at its own priority.
        .target(name: "CPriority"),

        // Programs: the only place where adapters meet shells.
        .target(
            name: "Program",
            dependencies: ["CPriority", "Domain", "Ports", "Host", "TLS", arguments, logging, signals],
            swiftSettings: small
        ),
        .executableTarget(
            name: "holdfast-agent",
            dependencies: [
                "Domain", "Ports", "Agent", "AgentAdapters", "ConfigurationFile", "Program", "LineTransport",
                "PostgreSQL", "TLS", "Host", "CLinux", "AgentFile", "AgentMemory", "CloudServices", "Databases",
                arguments, logging,
            ],
            swiftSettings: small,
            linkerSettings: smallProgram + [
                // Before Foundation itself, which has some of the same functions and would be linked whole for one of them.
                .linkedLibrary("FoundationEssentials")
            ]
        ),
        .executableTarget(
            name: "holdfast-controller",
            dependencies: [
                "Domain", "Decision", "Ports", "Controller", "ConfigurationFile", "Program", "PlanFile",
                "LineTransport", "TLS", "StoreSQLite", "StoreEtcd", "Providers", "HTTP", "Host", "JournalFormat",
                "Cryptography",
                arguments, logging,
            ],
            linkerSettings: smallProgram
        ),
        .executableTarget(
            name: "holdfast",
            dependencies: [
                "Domain", "Ports", "Commands", "LineTransport", "TLS", "Host", "StoreSQLite", "StoreEtcd",
                "JournalFormat", "ConfigurationFile", "HTTP", "CPriority", nio, signals,
            ],
            linkerSettings: smallProgram
        ),

        // The outside in memory, for tests and the simulator.
        .target(name: "InMemoryPorts", dependencies: ["Domain", "Ports"]),

        // Shells: one actor each. They know ports, never adapters.
        .target(name: "Controller", dependencies: ["Domain", "Runbook", "Decision", "Ports", "OperatorAPI", logging]),
        .target(name: "Agent", dependencies: ["Domain", "Decision", "Ports", logging], swiftSettings: small),

        // Proof: the shells on virtual time, in a world that breaks.
        .target(
            name: "Simulation",
            dependencies: [
                "Domain", "Runbook", "Decision", "Ports", "InMemoryPorts", "Controller", "Agent", "OperatorAPI", deque,
                heap, logging,
            ]
        ),
        .executableTarget(name: "holdfast-simulate", dependencies: ["Domain", "Simulation", "Ports", arguments]),

        // The operator's command line.
        .target(
            name: "Commands",
            dependencies: [
                "Domain", "Runbook", "PlanFile", "Ports", "Cryptography", "YAML", "OperatorAPI", "AgentFile",
                "ConfigurationFile", "CPages", arguments,
            ]
        ),
        // The console's style sheet and script, which the compiler puts into the program.
        .target(name: "CPages", exclude: ["Pages"]),

        // File and wire.
        .target(name: "PlanFile", dependencies: ["Domain", "Runbook", "Ports", "YAML"]),
        .target(name: "AgentProtocol", dependencies: ["Domain", protobuf]),

        // Adapters.
        .systemLibrary(name: "COpenSSL", pkgConfig: "openssl", providers: [.apt(["libssl-dev"])]),
        .target(name: "Cryptography", dependencies: ["COpenSSL", "Domain"]),
        .target(name: "TLS", dependencies: ["COpenSSL", "Cryptography", "Domain", nio]),
        .target(
            name: "LineTransport",
            dependencies: ["Domain", "Ports", "AgentProtocol", "Cryptography", "DNS", "TLS", nio, nioPosix, logging]
        ),
        // Asks and updates name servers, and looks up host names as the system does.
        .target(name: "DNS", dependencies: ["Domain", "Ports", "Cryptography", nio, nioPosix], swiftSettings: small),
        // Asks web servers of every kind.
        .target(
            name: "HTTP",
            dependencies: ["Domain", "Ports", "Host", "Cryptography", "DNS", "TLS", nio, nioPosix, nioHTTP1],
            swiftSettings: small
        ),
        // Asks services of AWS.
        .target(
            name: "AWS",
            dependencies: ["Domain", "Ports", "Host", "Cryptography", "HTTP"],
            swiftSettings: small
        ),
        .target(name: "JournalFormat", dependencies: ["Domain", "Ports", "Cryptography"]),
        .target(name: "StoreSQLite", dependencies: ["Domain", "Ports", "JournalFormat", grdb]),
        .target(
            name: "StoreEtcd",
            dependencies: [
                "Domain", "Ports", "Cryptography", "ConfigurationFile", "JournalFormat", "TLS", "HTTP", nio, logging,
            ]
        ),
        .systemLibrary(name: "CLibPQ", pkgConfig: "libpq", providers: [.apt(["libpq-dev"])]),
        .target(name: "PostgreSQL", dependencies: ["CLibPQ", "DNS", "Domain"], swiftSettings: small),
        .systemLibrary(name: "CNFTables", pkgConfig: "libnftnl", providers: [.apt(["libnftnl-dev"])]),
        // The kernel's packet filter, over netlink.
        .target(name: "NFTables", dependencies: ["CNFTables", "Domain"], swiftSettings: small),
        .systemLibrary(name: "CLinux"),
        // The machine that a program runs on: its clock, service manager, files and processes.
        .target(name: "Host", dependencies: ["CLinux", "Domain", "Ports", nio, nioPosix], swiftSettings: small),
        // What agent.yaml says of databases, backups and services: the agent reads it, and so does `holdfast plan iam`.
        .target(name: "AgentFile", dependencies: ["Domain", "ConfigurationFile", "Ports"], swiftSettings: small),
        // What an agent keeps on its disk.
        .target(name: "AgentMemory", dependencies: ["Domain", "Cryptography", "Host", "Ports"], swiftSettings: small),
        .target(
            name: "CloudServices",
            dependencies: ["Domain", "AWS", "AgentFile", "Cryptography", "HTTP", "Host", "Ports", logging],
            swiftSettings: small
        ),
        .target(
            name: "Databases",
            dependencies: [
                "Domain", "AWS", "AgentFile", "AgentMemory", "CLinux", "CloudServices", "ConfigurationFile",
                "Cryptography", "HTTP", "Host", "Ports", "PostgreSQL",
            ],
            swiftSettings: small
        ),
        // Fences, hooks, checks and the status page.
        .target(
            name: "AgentAdapters",
            dependencies: [
                "Domain", "Ports", "ConfigurationFile", "Host", "AWS", "DNS", "HTTP", "PostgreSQL", "CLinux",
                "AgentFile", "AgentMemory", "CloudServices", "Databases", "NFTables", nio, nioPosix, logging,
            ],
            swiftSettings: small
        ),
        .target(
            name: "Providers",
            dependencies: ["Domain", "Ports", "Cryptography", "AWS", "DNS", "HTTP", "TLS", nio, nioPosix, logging]
        ),

        // What tests of several targets need.
        .target(
            name: "TestSupport",
            dependencies: ["DNS", "Domain", "Ports", nio],
            path: "Tests/TestSupport",
            exclude: [
                "aws.py", "aws_edge.py", "aws_front.py", "aws_models.py", "aws_rds.py", "aws_rights.py", "aws_s3.py",
                "aws_steering.py", "aws_strict.py",
            ]
        ),

        .testTarget(name: "DomainTests", dependencies: ["Domain"]),
        .testTarget(name: "HostTests", dependencies: ["Domain", "Host"]),
        .testTarget(
            name: "RunbookTests",
            dependencies: ["TestSupport", "Domain", "Runbook", "OperatorAPI"],
            exclude: ["Execution/Scenarios", "Execution/stages.txt"]
        ),
        .testTarget(
            name: "SimulationTests",
            dependencies: ["TestSupport", "Domain", "Simulation"],
            exclude: ["Scenarios", "fingerprints.txt"]
        ),
        .testTarget(
            name: "DecisionTests",
            dependencies: ["TestSupport", "Domain", "Runbook", "Decision", "OperatorAPI"],
            exclude: ["Cluster/Briefings", "Cluster/metrics.txt", "Cluster/six-hours.txt"]
        ),
        .testTarget(
            name: "ControllerTests",
            dependencies: [
                "TestSupport", "Domain", "Runbook", "Decision", "Ports", "InMemoryPorts", "Controller", "OperatorAPI",
                logging,
            ]
        ),
        .testTarget(
            name: "ConfigurationFileTests",
            dependencies: ["TestSupport", "Domain", "Ports", "Cryptography", "ConfigurationFile"]
        ),
        .testTarget(name: "PlanFileTests", dependencies: ["TestSupport", "Domain", "Runbook", "Ports", "PlanFile"]),
        .testTarget(
            name: "AgentProtocolTests",
            dependencies: ["TestSupport", "Domain", "AgentProtocol"],
            exclude: ["Golden"]
        ),
        .testTarget(name: "CryptographyTests", dependencies: ["TestSupport", "COpenSSL", "Domain", "Cryptography"]),
        .testTarget(
            name: "TLSTests",
            dependencies: ["TestSupport", "COpenSSL", "Cryptography", "Domain", "TLS", nio, nioPosix, nioEmbedded]
        ),
        .testTarget(
            name: "LineTransportTests",
            dependencies: [
                "TestSupport",
                "DNS", "Domain", "Ports", "AgentProtocol", "Cryptography", "TLS", "LineTransport", nio, nioPosix,
                nioEmbedded,
                logging,
            ],
            exclude: ["python_agent.py"]
        ),
        .testTarget(
            name: "HTTPTests",
            dependencies: ["Domain", "Ports", "AgentAdapters", "HTTP", "TestSupport", "Host", nio, nioPosix]
        ),
        .testTarget(
            name: "StoreTests",
            dependencies: [
                "TestSupport", "Domain", "Ports", "Cryptography", "TLS", "HTTP", "JournalFormat", "StoreSQLite",
                "StoreEtcd", "InMemoryPorts", "Host", grdb, logging,
            ],
            exclude: ["Released"]
        ),
        .testTarget(
            name: "AWSTests",
            dependencies: ["Domain", "Host", "Cryptography", "HTTP", "AWS", "TestSupport"]
        ),
        // Apart from other tests of agents: starting servers holds up the threads that those are timed on.
        .testTarget(
            name: "PostgreSQLTests",
            dependencies: [
                "TestSupport", "DNS", "Domain", "Ports", "ConfigurationFile", "Host", "PostgreSQL", "AgentAdapters",
                "AgentFile", "AgentMemory", "Databases", "CLinux", logging,
            ]
        ),
        .testTarget(
            name: "AgentAdaptersTests",
            dependencies: [
                "TestSupport", "Domain", "Runbook", "Ports", "ConfigurationFile", "Host", "AgentAdapters", "AgentFile",
                "AgentMemory", "CloudServices", "Databases", "NFTables", "PostgreSQL", "CLinux", nio, nioPosix, logging,
            ],
            exclude: ["Memory/Released"]
        ),
        // The agent's program under a supervisor. It needs the programs themselves, which a build of the tests builds too.
        .testTarget(
            name: "AgentProgramTests",
            dependencies: ["TestSupport", "Domain", "Ports", "Host", "AgentMemory", "Databases"],
            exclude: ["supervisor.py", "writer.py"]
        ),
        .testTarget(
            name: "ProvidersTests",
            dependencies: [
                "Domain", "Decision", "Ports", "InMemoryPorts", "Cryptography", "DNS", "Providers", "TLS",
                "AWS", "HTTP", "Host", "AgentAdapters", "TestSupport", nio, nioPosix, nioHTTP1, logging,
            ],
            exclude: ["smtp.py"]
        ),
        .testTarget(
            name: "CommandsTests",
            dependencies: [
                "TestSupport", "Domain", "Ports", "PlanFile", "Commands", "Cryptography", "Host", "OperatorAPI",
            ],
            exclude: ["Golden"]
        ),
    ],
    swiftLanguageModes: [.v6]
)
