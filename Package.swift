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
let signals = Target.Dependency.product(name: "UnixSignals", package: "swift-service-lifecycle")
let arguments = Target.Dependency.product(name: "ArgumentParser", package: "swift-argument-parser")

// deploy/dev/launch.sh sets this, so that one `swift build` makes the three programs and nothing else.
let isProgramsOnly = Context.environment["HOLDFAST_PROGRAMS_ONLY"] != nil
// `deploy/test --quick` names its targets here, and the package then has only those and their dependencies.
let onlyTargets: [String]? = Context.environment["HOLDFAST_TARGETS"]?.split(separator: " ").map(String.init)
// It also leaves out the files that a single test does not need.
let excludedFiles: [Substring] = Context.environment["HOLDFAST_EXCLUDED"]?.split(separator: "\n") ?? []

// The simulator and the tests compute in these for minutes. Optimising them takes minutes too, which only a full test run repays.
let optimized: [SwiftSetting] =
    isProgramsOnly || onlyTargets != nil ? [] : [.unsafeFlags(["-O"], .when(configuration: .debug))]

// Modules without heavy computation are optimised for size.
let small: [SwiftSetting] = [.unsafeFlags(["-Osize"], .when(configuration: .release))]
// These only wait for operators, programs or the network, and an optimised build takes six times as long.
let unoptimized: [SwiftSetting] = [
    .unsafeFlags(["-Onone", "-assert-config", "Release"], .when(configuration: .release))
]
// By default, a generic type is looked up by name on its first use, which scans every conformance in the program. That
// took 40 % of the CPU time of a short command.
let quickStart: SwiftSetting = .unsafeFlags(
    ["-Xfrontend", "-disable-concrete-type-metadata-mangled-name-accessors"],
    .when(configuration: .release)
)
let smallProgram: [LinkerSetting] = [
    .unsafeFlags(["-Xlinker", "--no-export-dynamic", "-Xlinker", "--icf=safe"], .when(configuration: .release)),
    // It comes before Foundation, which has some of the same functions and would be linked whole for one of them.
    .linkedLibrary("FoundationEssentials"),
]

func targetName(_ path: String) -> String { String(path.drop { $0 != "/" }.dropFirst()) }

/// A target is named after its folder, `Sources/LAYER/NAME`.
func library(
    _ path: String,
    _ imports: [Target.Dependency],
    _ settings: [SwiftSetting] = [],
    exclude: [String] = []
) -> Target {
    .target(
        name: targetName(path),
        dependencies: imports,
        path: "Sources/\(path)",
        exclude: exclude,
        swiftSettings: settings + [quickStart]
    )
}

func program(_ name: String, _ imports: [Target.Dependency], _ settings: [SwiftSetting] = []) -> Target {
    .executableTarget(
        name: name,
        dependencies: imports,
        path: "Sources/Programs/\(name)",
        swiftSettings: settings + [quickStart],
        linkerSettings: smallProgram
    )
}

/// A test target is named after its folder, `Tests/LAYER/NAME`. It may also import what its dependencies import.
func suite(_ path: String, _ imports: [Target.Dependency], exclude: [String] = []) -> Target {
    let folder: String = "Tests/\(path)/"
    let unneeded: [String] = excludedFiles.filter { $0.hasPrefix(folder) }.map { String($0.dropFirst(folder.count)) }
    return .testTarget(name: targetName(path), dependencies: imports, path: folder, exclude: exclude + unneeded)
}

// Values in, values out: no clock, no socket, no Foundation.
let core: [Target] = [
    library("Core/Domain", [], optimized),
    // The commands of operators and their answers, for the CLI, the console and the HTTP API.
    library("Core/OperatorAPI", ["Domain"], small),
    // The plan language, its lint, and executions.
    library("Core/Runbook", ["Domain", "OperatorAPI"], small),
    // What an agent decides.
    library("Core/AgentCore", ["Domain"], optimized),
    // What a controller decides.
    library("Core/Decision", ["Domain", "OperatorAPI", "Runbook"], optimized),
    // The outside world as small protocols.
    library("Core/Ports", ["CVersion", "Domain"], small),
    // Has room for the commit, which `deploy/package` fills in.
    library("Core/CVersion", []),
]

// The operating system and standard protocols.
let platform: [Target] = [
    .systemLibrary(name: "CLinux", path: "Sources/Platform/CLinux"),
    // The clock, service manager, files and processes of the machine.
    library("Platform/Host", ["CLinux", "Domain", "Ports", nio, nioPosix], small),
    // Reads the end of log files and of the journal, and redacts what pages quote.
    library("Platform/Logs", ["Domain", "Host"], small),
    .systemLibrary(
        name: "COpenSSL",
        path: "Sources/Platform/COpenSSL",
        pkgConfig: "openssl",
        providers: [.apt(["libssl-dev"])]
    ),
    library("Platform/Cryptography", ["COpenSSL", "Domain"], small),
    library("Platform/TLS", ["COpenSSL", "Cryptography", "Domain", nio]),
    // Queries and updates name servers, and resolves host names as the system does.
    library("Platform/DNS", ["Cryptography", "Domain", "Ports", nio, nioPosix], small),
    library(
        "Platform/HTTP",
        ["Cryptography", "DNS", "Domain", "Host", "Ports", "TLS", nio, nioHTTP1, nioPosix],
        small
    ),
    .systemLibrary(name: "CExpat", path: "Sources/Platform/CExpat", providers: [.apt(["libexpat1-dev"])]),
    library("Platform/AWS", ["CExpat", "Cryptography", "Domain", "HTTP", "Host", "Ports"], small),
    // Without pkg-config: libnftnl.pc names libmnl, which only static linking needs, and SwiftPM warns if that is missing.
    .systemLibrary(name: "CNFTables", path: "Sources/Platform/CNFTables", providers: [.apt(["libnftnl-dev"])]),
    // The kernel's packet filter, over netlink.
    library("Platform/NFTables", ["CNFTables", "Domain"], small),
    .systemLibrary(name: "CSQLite", path: "Sources/Platform/CSQLite", providers: [.apt(["libsqlite3-dev"])]),
    library("Platform/SQLite", ["CSQLite"], small),
    // The IANA time zone database, which the compiler embeds.
    library("Platform/CTimeZones", [], exclude: ["legacy.zi"]),
    library("Platform/TimeZones", ["CTimeZones", "Domain"], small),
    // Keeps the threads of a program at its own priority. Nothing imports it: it works by being linked.
    library("Platform/CPriority", []),
    // Replaces the symbols that are too new for glibc 2.34, also by being linked.
    library("Platform/CPortability", []),
    // Diverts what C libraries print to `stderr`.
    library("Platform/CErrorStream", []),
    // What commands accept, and the command lines inside messages.
    library("Platform/CommandSyntax", [arguments]),
    // Logging, signals and start-up of the daemons.
    library(
        "Platform/Program",
        [
            "CErrorStream", "CPortability", "CPriority", "CommandSyntax", "Domain", "Host", "Ports", "TLS", arguments,
            deque,
            logging, signals,
        ],
        small
    ),
]

// Files that operators write, and data that Holdfast stores.
let formats: [Target] = [
    // libyaml itself, because its Swift packages bring all of Foundation into the agent.
    .systemLibrary(name: "CLibYAML", path: "Sources/Formats/CLibYAML", providers: [.apt(["libyaml-dev"])]),
    // YAML with the position of every node, for error messages.
    library("Formats/YAML", ["CLibYAML", "Domain", "Ports"], small),
    library("Formats/PlanFile", ["Domain", "Ports", "Runbook", "TimeZones", "YAML"], small),
    library("Formats/ConfigurationFile", ["Cryptography", "Domain", "Host", "Ports", "TLS", "YAML"], small),
    // The databases, backups and services of agent.yaml, which `holdfast plan iam` reads too.
    library("Formats/AgentFile", ["ConfigurationFile", "Domain", "Ports"], unoptimized),
    // What an agent keeps on its disk.
    library("Formats/AgentState", ["Cryptography", "Domain", "Host", "Ports"], small),
    library("Formats/JournalFormat", ["Cryptography", "Domain", "Ports"], small),
]

// Line-delimited JSON over TLS.
let transport: [Target] = [
    library("Transport/AgentProtocol", ["Domain", protobuf]),
    library(
        "Transport/LineTransport",
        ["AgentProtocol", "Cryptography", "DNS", "Domain", "HTTP", "Ports", "TLS", logging, nio, nioPosix]
    ),
    // Reloads and renews the certificates of agents, controllers and etcd.
    library(
        "Transport/CertificateRenewal",
        ["Cryptography", "Domain", "LineTransport", "Ports", "TLS", logging],
        small
    ),
]

let dumpEngine: [Target.Dependency] = [
    "AgentFile", "BackupStorage", "ConfigurationFile", "Domain", "Driver", "DumpDriver", "FileDriver", "Host", "Ports",
]

// What agents do to databases, backups and services.
let drivers: [Target] = [
    .systemLibrary(
        name: "CLibPQ",
        path: "Sources/Drivers/CLibPQ",
        pkgConfig: "libpq",
        providers: [.apt(["libpq-dev"])]
    ),
    library("Drivers/PostgreSQL", ["CLibPQ", "DNS", "Domain", "Ports"], small),
    library(
        "Drivers/Kubernetes",
        ["Cryptography", "Domain", "HTTP", "Host", "Logs", "Ports", "TLS", "YAML"],
        small
    ),
    // The scripts of drivers and hooks, which the compiler embeds.
    library("Drivers/CDriverScripts", [], exclude: ["Files"]),
    // The protocols for databases and backups, and what their implementations share.
    library(
        "Drivers/Driver",
        [
            "AWS", "AgentFile", "AgentState", "ConfigurationFile", "Cryptography", "Domain", "HTTP", "Host",
            "Kubernetes", "Ports",
        ],
        small
    ),
    // Lists the files of a directory, a bucket or a restic repository, and removes their compression and encryption.
    library(
        "Drivers/BackupStorage",
        ["AWS", "AgentFile", "CDriverScripts", "Domain", "Driver", "HTTP", "Host", "Ports"],
        small
    ),
    // Self-hosted PostgreSQL: checks, steps, base backups and archived WAL.
    library(
        "Drivers/PostgresDriver",
        [
            "AWS", "AgentFile", "AgentState", "BackupStorage", "CDriverScripts", "CLinux", "ConfigurationFile",
            "Cryptography", "Domain", "Driver", "DumpDriver", "FileDriver", "HTTP", "Host", "Logs", "Ports",
            "PostgreSQL", "PostgresEngine", "TLS", "YAML",
        ],
        small
    ),
    library(
        "Drivers/RDSDriver",
        [
            "AWS", "AgentFile", "AgentState", "ConfigurationFile", "Domain", "Driver", "HTTP", "Host", "Ports",
            "PostgreSQL", "PostgresDriver",
        ],
        unoptimized
    ),
    library(
        "Drivers/CloudNativePGDriver",
        [
            "AgentFile", "ConfigurationFile", "Domain", "Driver", "Host", "Kubernetes", "Ports", "PostgreSQL",
            "PostgresDriver",
        ],
        unoptimized
    ),
    // Directories of files, from tar and restic, and their replication with rsync.
    library(
        "Drivers/FileDriver",
        [
            "AgentFile", "AgentState", "BackupStorage", "CDriverScripts", "CLinux", "Domain", "Driver", "HTTP", "Host",
            "Ports", "SQLite", "TLS", nio, nioPosix,
        ],
        small
    ),
    // What the kinds of databases that are backed up with dumps share, on a host and in a container.
    library(
        "Drivers/DumpDriver",
        [
            "AgentFile", "BackupStorage", "CDriverScripts", "ConfigurationFile", "Domain", "Driver", "FileDriver",
            "HTTP", "Host", "Ports",
        ],
        unoptimized
    ),
    library("Drivers/PostgresEngine", dumpEngine, unoptimized),
    library("Drivers/MySQLDriver", dumpEngine + ["Cryptography"], unoptimized),
    library("Drivers/MongoDBDriver", dumpEngine, unoptimized),
    // Registers them.
    library("Drivers/DatabaseKinds", ["DumpDriver", "MongoDBDriver", "MySQLDriver", "PostgresEngine"], unoptimized),
    // Whole applications of Docker Compose.
    library(
        "Drivers/ComposeDriver",
        [
            "AgentFile", "AgentState", "BackupStorage", "CDriverScripts", "DatabaseKinds", "Domain", "Driver",
            "DumpDriver", "FileDriver", "Host", "Ports",
        ],
        unoptimized
    ),
    // Backups of any other store, behind an operator's program.
    library("Drivers/CommandDriver", ["AgentFile", "Domain", "Driver", "Host", "Ports"], unoptimized),
    // Chooses the driver for a database or a set of backups.
    library(
        "Drivers/DriverFactory",
        [
            "AgentFile", "AgentState", "CloudNativePGDriver", "CommandDriver", "ComposeDriver", "DatabaseKinds",
            "Domain", "Driver",
            "DumpDriver", "FileDriver", "HTTP", "Ports", "PostgresDriver", "RDSDriver",
        ],
        unoptimized
    ),
    // Stops the writes of an application: in the packet filter, inside its database, or with commands.
    library(
        "Drivers/Fences",
        [
            "AgentFile", "AgentState", "CLinux", "ConfigurationFile", "Domain", "Driver", "Host", "NFTables", "Ports",
            "PostgreSQL", "PostgresDriver", logging,
        ],
        small
    ),
    // systemd units, Lambda, CloudFront, S3 content, CloudFormation and Kubernetes workloads.
    library(
        "Drivers/ServiceDriver",
        ["AWS", "AgentFile", "AgentState", "Cryptography", "Domain", "Driver", "HTTP", "Host", "Kubernetes", "Ports"],
        unoptimized
    ),
    // Parameters in files and in the AWS Parameter Store.
    library(
        "Drivers/ParameterDriver",
        ["AWS", "AgentFile", "Domain", "Driver", "HTTP", "Host", "Ports", logging],
        unoptimized
    ),
]

// The agent: one actor that knows only ports, and the adapters behind them.
let node: [Target] = [
    library("Node/Agent", ["AgentCore", "Domain", "Ports", logging], small),
    library("Node/StatusEndpoint", ["Domain", "HTTP", "Host", "Ports"], small),
    library(
        "Node/Hooks",
        [
            "AgentFile", "CDriverScripts", "ConfigurationFile", "Cryptography", "Domain", "Driver", "DriverFactory",
            "FileDriver", "HTTP", "Host", "ParameterDriver", "Ports", "ServiceDriver", logging,
        ],
        small
    ),
    library(
        "Node/Checks",
        [
            "AWS", "AgentFile", "AgentState", "ConfigurationFile", "DNS", "Domain", "Driver", "DriverFactory", "HTTP",
            "FileDriver", "Hooks", "Host", "Kubernetes", "ParameterDriver", "Ports",
            "ServiceDriver",
            "StatusEndpoint", nio, nioPosix,
        ],
        small
    ),
    // The symptoms of databases, and what the host shows about a failing check.
    library("Node/Evidence", ["Domain", "Host", "Logs", "Ports"], small),
    // agent.yaml as a whole, and the commands behind the built-in steps.
    library(
        "Node/AgentCommands",
        [
            "AgentFile", "AgentProtocol", "AgentState", "Checks", "CommandSyntax", "ComposeDriver", "ConfigurationFile",
            "Domain",
            "Driver",
            "DriverFactory", "Evidence", "Fences", "FileDriver", "Hooks", "Host", "LineTransport", "ParameterDriver",
            "Ports",
            "Program", "ServiceDriver", "TLS", "TimeZones", arguments, logging,
        ],
        unoptimized
    ),
]

// The controller: one actor that knows only ports, and the adapters behind them.
let control: [Target] = [
    library("Control/Controller", ["Decision", "Domain", "OperatorAPI", "Ports", "Runbook", logging], small),
    library("Control/StoreSQLite", ["Domain", "JournalFormat", "Ports", "SQLite"], small),
    library(
        "Control/StoreEtcd",
        ["ConfigurationFile", "Cryptography", "Domain", "HTTP", "JournalFormat", "Ports", "TLS", logging, nio],
        small
    ),
    // Reads the `with:` of a DNS provider or a channel, and the key files that it names.
    library("Control/ProviderSettings", ["Cryptography", "Domain", "Ports"], small),
    library(
        "Control/DNSProviders",
        ["AWS", "Cryptography", "DNS", "Domain", "HTTP", "Ports", "ProviderSettings", nio, nioPosix],
        unoptimized
    ),
    library(
        "Control/Notifiers",
        ["Cryptography", "DNS", "Domain", "HTTP", "Host", "Ports", "ProviderSettings", logging],
        unoptimized
    ),
    library("Control/OnCallCalendars", ["Domain", "HTTP", "Ports", "ProviderSettings", "TimeZones"], small),
    // Serves metrics, and the links in pages.
    library("Control/Endpoints", ["Cryptography", "Domain", "HTTP", "Ports", "ProviderSettings", "TLS", nio], small),
]

// The `holdfast` command.
let operatorTools: [Target] = [
    // The console's style sheet and script, which the compiler embeds.
    library("Operator/CPages", [], exclude: ["Pages"]),
    // The connection to the controllers, the environment, styled text, failures and output.
    library(
        "Operator/Client",
        [
            "AgentFile", "CommandSyntax", "Cryptography", "Domain", "OperatorAPI", "Ports", "Runbook", "TimeZones",
            "YAML", arguments,
        ],
        small
    ),
    // Documents, IAM policies, and the renderings that the console and the CLI share.
    library(
        "Operator/Reports",
        ["AgentFile", "Client", "ConfigurationFile", "Domain", "OperatorAPI", "Ports", "Runbook", "YAML"],
        unoptimized
    ),
    // The CloudFormation template and its scripts, which the compiler embeds.
    library("Operator/CStack", [], exclude: ["Files"]),
    // The shell scripts that set up and maintain hosts, also embedded.
    library("Operator/CHostScripts", [], exclude: ["Files"]),
    // `holdfast init` and the certificate authority.
    library(
        "Operator/Setup",
        [
            "AgentFile", "CHostScripts", "CStack", "Client", "Cryptography", "Domain", "OperatorAPI", "PlanFile",
            "Ports", "Reports", "Runbook", "YAML", arguments,
        ],
        unoptimized
    ),
    .systemLibrary(
        name: "CMarkGFM",
        path: "Sources/Operator/CMarkGFM",
        providers: [.apt(["libcmark-gfm-dev", "libcmark-gfm-extensions-dev"])]
    ),
    // Turns a Markdown document into the draft of a plan.
    library("Operator/PlanImport", ["CMarkGFM", "Domain", "PlanFile", "Runbook"], small),
    library(
        "Operator/HTTPAPI",
        ["Client", "Cryptography", "Domain", "OperatorAPI", "Ports", "Reports", arguments],
        unoptimized
    ),
    library(
        "Operator/Console",
        [
            "CPages", "Client", "Cryptography", "Domain", "HTTPAPI", "OperatorAPI", "PlanFile", "Ports", "Reports",
            "Runbook", arguments,
        ],
        unoptimized
    ),
    // The root command, and all commands that are in none of the targets above.
    library(
        "Operator/CLI",
        [
            "AgentFile", "Client", "CommandSyntax", "Console", "Cryptography", "Domain", "HTTPAPI", "OperatorAPI",
            "PlanFile", "PlanImport", "Ports", "Reports", "Runbook", "Setup", "TimeZones", arguments,
        ],
        unoptimized
    ),
]

// The only place where adapters meet the actors.
let programs: [Target] = [
    program(
        "holdfast-agent",
        [
            "CertificateRenewal",
            "Agent", "AgentCommands", "AgentFile", "AgentState", "CLinux", "ConfigurationFile", "Domain", "Driver",
            "DriverFactory", "Evidence", "Fences", "Hooks", "Host", "LineTransport", "Ports", "PostgreSQL",
            "PostgresDriver",
            "Program", "ServiceDriver", "StatusEndpoint", "TLS", arguments, logging,
        ],
        small
    ),
    program(
        "holdfast-controller",
        [
            "CertificateRenewal",
            "ConfigurationFile", "Controller", "Cryptography", "DNSProviders", "Decision", "Domain", "Endpoints",
            "HTTP", "Host", "JournalFormat", "LineTransport", "Notifiers", "OnCallCalendars", "PlanFile", "Ports",
            "Program", "StoreEtcd", "StoreSQLite", "TLS", arguments, logging,
        ],
        unoptimized
    ),
    program(
        "holdfast",
        [
            "Agent", "AgentCommands", "AgentFile", "AgentState", "CLI", "CPriority", "Client", "ComposeDriver",
            "ConfigurationFile",
            "Controller", "DNSProviders", "Decision", "Domain", "Driver", "DriverFactory", "HTTP", "Hooks", "Host",
            "JournalFormat",
            "LineTransport", "Notifiers", "OperatorAPI", "PlanFile", "Ports", "PostgreSQL", "Program", "Runbook",
            "StoreEtcd", "StoreSQLite", "TLS", arguments, logging, nio, signals,
        ],
        unoptimized
    ),
]

let testing: [Target] = [
    library("Testing/InMemoryPorts", ["Domain", "Ports"]),
    // The real actors on virtual time, with injected faults.
    library(
        "Testing/Simulation",
        [
            "Agent", "Controller", "Decision", "Domain", "InMemoryPorts", "OperatorAPI", "Ports", "Runbook", deque,
            heap, logging,
        ]
    ),
    program("holdfast-simulate", ["Domain", "Ports", "Simulation", arguments]),
]

// What several suites share.
let testSupport: [Target] = [
    suite("Support/DriverFixtures", ["DriverFactory", "Fences", "MockAWS", "PostgresFixtures"]),
    suite("Support/HostFixtures", ["Host", "TestSupport", logging]),
    suite("Support/LeaseFixtures", ["AgentCore"]),
    suite("Support/MockAWS", ["TestSupport"], exclude: ["Server"]),
    suite("Support/NameServerFixtures", ["DNSProviders", "TestSupport"]),
    suite("Support/NetworkFixtures", ["DNS", "Host", "TestSupport", nioHTTP1]),
    suite("Support/OperatorFixtures", ["CLI", "TestSupport"]),
    suite("Support/PlanFixtures", ["PlanFile", "TestSupport"]),
    suite("Support/PostgresFixtures", ["PostgresDriver", "TestSupport"]),
    suite("Support/StoreFixtures", ["InMemoryPorts", "StoreSQLite", "TestSupport"]),
    suite("Support/TestSupport", ["Ports"]),
    suite("Support/TransportFixtures", ["LineTransport", "TestSupport"]),
]

// One for each module, in the same layer.
let unitSuites: [Target] = [
    suite("Core/AgentCoreTests", ["AgentCore", "LeaseFixtures", "TestSupport"]),
    suite(
        "Core/DecisionTests",
        ["Decision", "LeaseFixtures", "PlanFile", "TestSupport"],
        exclude: ["AdminRequests/Briefings", "AdminRequests/metrics.txt", "Alerting/six-hours.txt"]
    ),
    suite("Core/DomainTests", ["Domain"]),
    suite("Core/PortsTests", ["Ports"]),
    suite("Core/RunbookTests", ["Runbook", "PlanFixtures"], exclude: ["Execution/Scenarios", "Execution/stages.txt"]),
    suite("Platform/AWSTests", ["AWS"]),
    suite("Platform/CryptographyTests", ["Cryptography", "TestSupport"]),
    suite("Platform/DNSTests", ["DNS", "NetworkFixtures"]),
    suite("Platform/HTTPTests", ["HTTP", "NetworkFixtures"]),
    suite("Platform/HostTests", ["Host", "HostFixtures"]),
    suite("Platform/LogsTests", ["Logs", "TestSupport"]),
    suite("Platform/ProgramTests", ["Program", "TestSupport", logging]),
    suite("Platform/SQLiteTests", ["SQLite"]),
    suite("Platform/TLSTests", ["TLS", "TestSupport", nioEmbedded, nioPosix]),
    suite("Platform/TimeZonesTests", ["TimeZones", "TestSupport"]),
    suite("Formats/AgentStateTests", ["AgentState", "TestSupport"], exclude: ["Released"]),
    suite("Formats/ConfigurationFileTests", ["ConfigurationFile", "TestSupport"]),
    suite("Formats/JournalFormatTests", ["JournalFormat", "StoreFixtures"]),
    suite("Formats/PlanFileTests", ["PlanFile", "PlanFixtures"], exclude: ["validate.py"]),
    suite("Transport/AgentProtocolTests", ["AgentProtocol", "TestSupport"], exclude: ["Golden"]),
    suite("Transport/CertificateRenewalTests", ["CertificateRenewal", "TransportFixtures"]),
    suite(
        "Transport/LineTransportTests",
        ["LineTransport", "NetworkFixtures", "TransportFixtures", nioEmbedded],
        exclude: ["python_agent.py"]
    ),
    suite("Drivers/ComposeDriverTests", ["ComposeDriver", "TestSupport"]),
    suite("Drivers/DriverTests", ["Driver", "TestSupport"]),
    suite("Drivers/FencesTests", ["Fences", "HostFixtures"]),
    suite("Drivers/ParameterDriverTests", ["ParameterDriver", "HostFixtures", "NetworkFixtures"]),
    suite("Drivers/PostgreSQLTests", ["PostgreSQL"]),
    suite("Drivers/PostgresDriverTests", ["PostgresDriver", "TestSupport"]),
    suite("Node/AgentTests", ["Agent", "LeaseFixtures", "TestSupport"]),
    suite("Node/ChecksTests", ["Checks", "HostFixtures", "NetworkFixtures", "Runbook"]),
    suite("Node/EvidenceTests", ["Evidence", "TestSupport"]),
    suite("Node/HooksTests", ["Hooks", "HostFixtures"]),
    suite("Node/StatusEndpointTests", ["StatusEndpoint", "HostFixtures"]),
    suite("Control/ControllerTests", ["Controller", "InMemoryPorts", "TestSupport"]),
    suite("Control/DNSProvidersTests", ["DNSProviders", "NetworkFixtures"]),
    suite("Control/EndpointsTests", ["Endpoints", "Notifiers", "TestSupport"]),
    suite("Control/NotifiersTests", ["Notifiers", "NetworkFixtures"]),
    suite("Control/OnCallCalendarsTests", ["OnCallCalendars", "TestSupport"]),
    suite("Control/StoreSQLiteTests", ["StoreSQLite", "StoreFixtures"], exclude: ["Released"]),
    suite("Operator/CLITests", ["CLI", "OperatorFixtures"], exclude: ["Golden"]),
    suite("Operator/ClientTests", ["Client", "OperatorFixtures"]),
    suite("Operator/ConsoleTests", ["Console", "OperatorFixtures"]),
    suite("Operator/HTTPAPITests", ["HTTPAPI", "OperatorFixtures"], exclude: ["Golden"]),
    suite("Operator/PlanImportTests", ["PlanImport", "TestSupport"]),
    suite("Operator/ReportsTests", ["Reports", "OperatorFixtures"], exclude: ["Golden"]),
    suite("Operator/SetupTests", ["Setup", "OperatorFixtures"], exclude: ["Bundles"]),
    suite("Testing/InMemoryPortsTests", ["InMemoryPorts", "StoreFixtures"]),
    suite("Testing/SimulationTests", ["Simulation", "TestSupport"], exclude: ["Scenarios", "fingerprints.txt"]),
]

// These start servers or Holdfast's programs, or change the kernel's packet filter.
let integrationSuites: [Target] = [
    suite("Integration/AWSIntegrationTests", ["AWS", "MockAWS"]),
    suite(
        "Integration/AgentProgramTests",
        ["DriverFixtures", "MockAWS", "RDSDriver"],
        exclude: ["ServiceSteps", "supervisor.py", "writer.py"]
    ),
    suite(
        "Integration/ChecksIntegrationTests",
        ["Checks", "MockAWS", "NameServerFixtures", "NetworkFixtures", "PostgresFixtures"]
    ),
    suite(
        "Integration/CloudNativePGDriverIntegrationTests",
        ["CloudNativePGDriver", "DriverFixtures", "NetworkFixtures", "PostgresFixtures", "ServiceDriver"]
    ),
    suite(
        "Integration/DNSProvidersIntegrationTests",
        ["DNSProviders", "Decision", "InMemoryPorts", "MockAWS", "NameServerFixtures", "NetworkFixtures"]
    ),
    suite("Integration/DriverIntegrationTests", ["Driver", "DriverFixtures", "ParameterDriver"]),
    suite("Integration/FencesIntegrationTests", ["Fences", "PostgresFixtures"]),
    suite("Integration/FileDriverIntegrationTests", ["FileDriver", "AgentCommands", "DriverFixtures", "TestSupport"]),
    suite("Integration/HooksIntegrationTests", ["Hooks", "MockAWS", "PostgresFixtures"]),
    suite("Integration/NFTablesIntegrationTests", ["NFTables", "Fences", "HostFixtures"]),
    suite("Integration/NotifiersIntegrationTests", ["Notifiers", "TestSupport"], exclude: ["smtp.py"]),
    suite("Integration/PostgreSQLIntegrationTests", ["PostgreSQL", "PostgresFixtures"]),
    suite(
        "Integration/PostgresDriverIntegrationTests",
        ["PostgresDriver", "Checks", "DriverFixtures", "MockAWS", "PostgresFixtures"]
    ),
    suite("Integration/RDSDriverIntegrationTests", ["RDSDriver", "Checks", "DriverFixtures"]),
    suite("Integration/RestoreTests", ["Hooks", "DriverFixtures", "TestSupport"]),
    suite("Integration/ServiceDriverIntegrationTests", ["ServiceDriver", "Checks", "DriverFixtures", "MockAWS"]),
    suite("Integration/StoreTests", ["StoreEtcd", "StoreFixtures"]),
]

let product: [Target] = [core, platform, formats, transport, drivers, node, control, operatorTools, programs].flatMap {
    $0
}

let all: [Target] = [product, testing, testSupport, unitSuites, integrationSuites].flatMap { $0 }

@MainActor func withDependencies(_ names: [String]) -> [Target] {
    var (pending, reached) = (names, Set<String>())
    while let name = pending.popLast() {
        guard reached.insert(name).inserted, let target = all.first(where: { $0.name == name }) else { continue }
        for case .byNameItem(let dependency, _) in target.dependencies { pending.append(dependency) }
    }
    return all.filter { reached.contains($0.name) }
}

// SwiftPM rebuilds a target only when a direct dependency changes, but tests import indirect ones too. Their stale objects would crash.
for target in testSupport + unitSuites + integrationSuites {
    var known: Set<String> = [target.name]
    for case .byNameItem(let name, _) in target.dependencies { known.insert(name) }
    target.dependencies += withDependencies([target.name]).filter { !known.contains($0.name) }.map {
        .byName(name: $0.name)
    }
}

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
        // Its default traits are not needed. SwiftPM passes them in random order, and would rebuild all that imports it.
        .package(url: "https://github.com/apple/swift-protobuf", exact: "1.39.0", traits: []),
        .package(url: "https://github.com/swift-server/swift-service-lifecycle", exact: "2.13.0"),
    ],
    targets: onlyTargets.map(withDependencies) ?? (isProgramsOnly ? product : all),
    swiftLanguageModes: [.v6]
)
