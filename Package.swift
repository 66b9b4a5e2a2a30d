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

// deploy/launch.sh sets this, so that one `swift build` makes the three programs and nothing else.
let isProgramsOnly = Context.environment["HOLDFAST_PROGRAMS_ONLY"] != nil

// The simulator and the tests compute in these for minutes. Optimising them takes minutes too, which the programs alone do not repay.
let optimized: [SwiftSetting] = isProgramsOnly ? [] : [.unsafeFlags(["-O"], .when(configuration: .debug))]

// An agent is on every host. Modules without heavy computation are optimised for size.
let small: [SwiftSetting] = [.unsafeFlags(["-Osize"], .when(configuration: .release))]
let smallProgram: [LinkerSetting] = [
    .unsafeFlags(["-Xlinker", "--no-export-dynamic", "-Xlinker", "--icf=safe"], .when(configuration: .release))
]

/// A target is named after its folder, `Sources/LAYER/NAME`.
func library(_ path: String, _ imports: [Target.Dependency], _ settings: [SwiftSetting] = [], exclude: [String] = []) -> Target {
    let name = String(path.drop { $0 != "/" }.dropFirst())
    return .target(name: name, dependencies: imports, path: "Sources/\(path)", exclude: exclude, swiftSettings: settings)
}

func program(_ name: String, _ imports: [Target.Dependency], _ settings: [SwiftSetting] = [], linking: [LinkerSetting] = []) -> Target {
    .executableTarget(name: name, dependencies: imports, path: "Sources/Programs/\(name)", swiftSettings: settings, linkerSettings: smallProgram + linking)
}

func suite(_ name: String, _ imports: [Target.Dependency], exclude: [String] = []) -> Target {
    .testTarget(name: name, dependencies: imports, exclude: exclude)
}

// Values in, values out: no clock, no socket, no Foundation.
let core: [Target] = [
    library("Core/Domain", [], optimized),
    // The commands of operators and their answers, for the CLI, the console and the HTTP API.
    library("Core/OperatorAPI", []),
    // The plan language, its lint, and executions.
    library("Core/Runbook", []),
    // What an agent decides.
    library("Core/AgentCore", [], optimized),
    // What a controller decides.
    library("Core/Decision", [], optimized),
    // The outside world as small protocols.
    library("Core/Ports", []),
    // Has room for the commit, which `deploy/package` fills in.
    library("Core/CVersion", []),
]

// The operating system and standard protocols.
let platform: [Target] = [
    .systemLibrary(name: "CLinux", path: "Sources/Platform/CLinux"),
    // The clock, service manager, files and processes of the machine.
    library("Platform/Host", [], small),
    .systemLibrary(name: "COpenSSL", path: "Sources/Platform/COpenSSL", pkgConfig: "openssl", providers: [.apt(["libssl-dev"])]),
    library("Platform/Cryptography", []),
    library("Platform/TLS", []),
    // Queries and updates name servers, and resolves host names as the system does.
    library("Platform/DNS", [], small),
    library("Platform/HTTP", [], small),
    library("Platform/AWS", [], small),
    .systemLibrary(name: "CNFTables", path: "Sources/Platform/CNFTables", pkgConfig: "libnftnl", providers: [.apt(["libnftnl-dev"])]),
    // The kernel's packet filter, over netlink.
    library("Platform/NFTables", [], small),
    // Keeps the threads of a program at its own priority.
    library("Platform/CPriority", []),
    // Logging, signals and start-up of the daemons.
    library("Platform/Program", [], small),
]

// Files that operators write, and data that Holdfast stores.
let formats: [Target] = [
    // libyaml itself, because its Swift packages bring all of Foundation into the agent.
    .systemLibrary(name: "CLibYAML", path: "Sources/Formats/CLibYAML", providers: [.apt(["libyaml-dev"])]),
    // YAML with the position of every node, for error messages.
    library("Formats/YAML", [], small),
    library("Formats/PlanFile", []),
    library("Formats/ConfigurationFile", [], small),
    // The databases, backups and services of agent.yaml, which `holdfast plan iam` reads too.
    library("Formats/AgentFile", [], small),
    // What an agent keeps on its disk.
    library("Formats/AgentState", [], small),
    library("Formats/JournalFormat", []),
]

// Line-delimited JSON over TLS.
let transport: [Target] = [
    library("Transport/AgentProtocol", []),
    library("Transport/LineTransport", []),
]

// What agents do to databases, backups and services.
let drivers: [Target] = [
    .systemLibrary(name: "CLibPQ", path: "Sources/Drivers/CLibPQ", pkgConfig: "libpq", providers: [.apt(["libpq-dev"])]),
    library("Drivers/PostgreSQL", [], small),
    library("Drivers/CloudServices", [], small),
    library("Drivers/Databases", [], small),
]

// The agent: one actor that knows only ports, and the adapters behind them.
let node: [Target] = [
    library("Node/Agent", [], small),
    library("Node/StatusEndpoint", [], small),
    library("Node/Fences", [], small),
    library("Node/Hooks", [], small),
    library("Node/Checks", [], small),
    // `holdfast-agent --check`.
    library("Node/Preflight", [], small),
]

// The controller: one actor that knows only ports, and the adapters behind them.
let control: [Target] = [
    library("Control/Controller", []),
    library("Control/StoreSQLite", []),
    library("Control/StoreEtcd", []),
    // Reads the `with:` of a DNS provider or a channel, and the key files that it names.
    library("Control/ProviderSettings", []),
    library("Control/DNSProviders", []),
    library("Control/Notifiers", []),
    library("Control/OnCallCalendars", []),
    // Serves metrics, and the links in pages.
    library("Control/Endpoints", []),
]

// The `holdfast` command.
let operatorTools: [Target] = [
    // The console's style sheet and script, which the compiler embeds.
    library("Operator/CPages", [], exclude: ["Pages"]),
    library("Operator/Commands", []),
]

// The only place where adapters meet the actors.
let programs: [Target] = [
    // FoundationEssentials comes before Foundation, which has some of the same functions and would be linked whole for one of them.
    program("holdfast-agent", [], small, linking: [.linkedLibrary("FoundationEssentials")]),
    program("holdfast-controller", []),
    program("holdfast", []),
]

let testing: [Target] = [
    library("Testing/InMemoryPorts", []),
    // The real actors on virtual time, with injected faults.
    library("Testing/Simulation", []),
    program("holdfast-simulate", []),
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

        suite("DomainTests", ["Domain"]),
        suite("HostTests", ["Domain", "Host"]),
        suite("RunbookTests", ["TestSupport", "Domain", "Runbook", "OperatorAPI"],
            exclude: ["Execution/Scenarios", "Execution/stages.txt"]
        ),
        suite("SimulationTests", ["TestSupport", "Domain", "Simulation"],
            exclude: ["Scenarios", "fingerprints.txt"]
        ),
        suite("DecisionTests", ["TestSupport", "Domain", "Runbook", "Decision", "OperatorAPI"],
            exclude: ["Cluster/Briefings", "Cluster/metrics.txt", "Cluster/six-hours.txt"]
        ),
        suite("ControllerTests", [
                "TestSupport", "Domain", "Runbook", "Decision", "Ports", "InMemoryPorts", "Controller", "OperatorAPI",
                logging,
            ]
        ),
        suite("ConfigurationFileTests", ["TestSupport", "Domain", "Ports", "Cryptography", "ConfigurationFile"]
        ),
        suite("PlanFileTests", ["TestSupport", "Domain", "Runbook", "Ports", "PlanFile"]),
        suite("AgentProtocolTests", ["TestSupport", "Domain", "AgentProtocol"],
            exclude: ["Golden"]
        ),
        suite("CryptographyTests", ["TestSupport", "COpenSSL", "Domain", "Cryptography"]),
        suite("TLSTests", ["TestSupport", "COpenSSL", "Cryptography", "Domain", "TLS", nio, nioPosix, nioEmbedded]
        ),
        suite("LineTransportTests", [
                "TestSupport",
                "DNS", "Domain", "Ports", "AgentProtocol", "Cryptography", "TLS", "LineTransport", nio, nioPosix,
                nioEmbedded,
                logging,
            ],
            exclude: ["python_agent.py"]
        ),
        suite("HTTPTests", ["Domain", "Ports", "AgentAdapters", "HTTP", "TestSupport", "Host", nio, nioPosix]
        ),
        suite("StoreTests", [
                "TestSupport", "Domain", "Ports", "Cryptography", "TLS", "HTTP", "JournalFormat", "StoreSQLite",
                "StoreEtcd", "InMemoryPorts", "Host", grdb, logging,
            ],
            exclude: ["Released"]
        ),
        suite("AWSTests", ["Domain", "Host", "Cryptography", "HTTP", "AWS", "TestSupport"]
        ),
        // Apart from other tests of agents: starting servers holds up the threads that those are timed on.
        suite("PostgreSQLTests", [
                "TestSupport", "DNS", "Domain", "Ports", "ConfigurationFile", "Host", "PostgreSQL", "AgentAdapters",
                "AgentFile", "AgentMemory", "Databases", "CLinux", logging,
            ]
        ),
        suite("NodeTests", [
                "TestSupport", "Domain", "Runbook", "Ports", "ConfigurationFile", "Host", "AgentAdapters", "AgentFile",
                "AgentMemory", "CloudServices", "Databases", "NFTables", "PostgreSQL", "CLinux", nio, nioPosix, logging,
            ],
            exclude: ["Memory/Released"]
        ),
        // The agent's program under a supervisor. It needs the programs themselves, which a build of the tests builds too.
        suite("AgentProgramTests", ["TestSupport", "Domain", "Ports", "Host", "AgentMemory", "Databases"],
            exclude: ["supervisor.py", "writer.py"]
        ),
        suite("ProvidersTests", [
                "Domain", "Decision", "Ports", "InMemoryPorts", "Cryptography", "DNS", "Providers", "TLS",
                "AWS", "HTTP", "Host", "AgentAdapters", "TestSupport", nio, nioPosix, nioHTTP1, logging,
            ],
            exclude: ["smtp.py"]
        ),
        suite("CommandsTests", [
                "TestSupport", "Domain", "Ports", "PlanFile", "Commands", "Cryptography", "Host", "OperatorAPI",
            ],
            exclude: ["Golden"]
        ),
]

let product: [Target] = [core, platform, formats, transport, drivers, node, control, operatorTools, programs].flatMap { $0 }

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
    targets: isProgramsOnly ? product : product + testing,
    swiftLanguageModes: [.v6]
)
