import CStack
import Client
import Domain
import FoundationEssentials
import Reports

/// The generated files in a cluster directory's `aws`: those of the target CStack, with their `# @name` lines filled in.
struct StackFiles {
    private let inputs: StackInputs
    private let layout: StackLayout

    /// IAM allows a managed policy 6,144 characters; this leaves room for its envelope.
    private static let maxStatementsSize: Int = 6000
    /// In bytes: what CloudFormation accepts in a request.
    private static let maxTemplateSize: Int = 51200

    init(_ layout: StackLayout, _ inputs: StackInputs) { (self.layout, self.inputs) = (layout, inputs) }

    func write() throws(CommandFailure) {
        let directory: ClusterDirectory = inputs.directory
        let template: String = String(cString: holdfast_stack_template())
            .replacing("  # @mappings\n", with: try mappings())
            .replacing("  # @conditions\n", with: conditions)
            .replacing("  # @policies\n", with: try policies())
        guard template.utf8.count <= Self.maxTemplateSize else {
            throw CommandFailure(
                .failed,
                "the plans' IAM policies make the template larger than CloudFormation's \(Self.maxTemplateSize) bytes: "
                    + "move a plan out of \(directory.path), and grant its permissions with the parameter ExtraPolicy"
            )
        }
        let script: String = String(cString: holdfast_stack_script()).replacing("# @layout\n", with: variables)
        let hostScript = String(cString: holdfast_stack_host_script())
        try TextFile.replace(directory.templateFile, with: template, .everyone)
        try TextFile.replace("\(directory.path)/aws/holdfast-host", with: hostScript, .everyone)
        try TextFile.replace(directory.stackScript, with: script, .everyone)
        do {
            try FileManager.default.setAttributes([.posixPermissions: 0o755], ofItemAtPath: directory.stackScript)
        } catch {
            throw CommandFailure(.failed, "cannot make \(directory.stackScript) executable: \(error.systemReason)")
        }
    }

    private var variables: String {
        let regions: [StackRegion] = layout.regions
        let arrays: KeyValuePairs<String, [String]> = [
            "regions": regions.map(\.name), "plan_regions": regions.map(\.id.rawValue),
            "vpcs": regions.map { $0.vpc ?? "" }, "nat_gateways": regions.map { $0.natGateway ?? "" },
            "ranges": regions.map(\.range), "addresses": regions.map { $0.hosts.joined(separator: " ") },
            "tunnel_ports": layout.tunnelPorts.map(String.init),
        ]
        return "cluster=\(ShellText.word(layout.cluster))\n"
            + arrays.map { "\($0)=(\($1.map(ShellText.word).joined(separator: " ")))\n" }.joined()
    }

    private func mappings() throws(CommandFailure) -> String {
        var text: String = "  Regions:\n"
        for region in layout.regions {
            let peers: [StackRegion] = layout.regions.filter { $0 != region }
            let (first, second): (StackRegion?, StackRegion?) = (peers.first, peers.dropFirst().first)
            let values: KeyValuePairs<String, String?> = [
                "Range": region.range, "SubnetA": region.subnets.first, "SubnetB": region.subnets.last,
                "AddressA": region.hosts.first, "AddressB": region.hosts.dropFirst().first,
                "Controller": region.controller?.rawValue, "Etcd": layout.tunnelPorts.count > 1 ? "member" : nil,
                "Work": inputs.agents[region.id]?.hasWork == true ? "steps" : nil,
                "Vpc": region.vpc, "NatGateway": region.natGateway, "DatabaseGroup": region.databaseGroup,
                "Peer1Region": first?.name, "Peer1Range": first?.range, "Peer1AddressA": first?.hosts.first,
                "Peer2Region": second?.name, "Peer2Range": second?.range, "Peer2AddressA": second?.hosts.first,
            ]
            text += "    \(region.name):\n"
            for (key, value) in values { text += "      \(key): \(FlowYAML.quoted(value ?? "none"))\n" }
        }
        return text
    }

    private var conditions: String {
        layout.regions.enumerated().filter { !inputs.policies(in: $1.id).allSatisfy(\.isEmpty) }
            .map { "  IsRegion\($0 + 1): !Equals [!Ref AWS::Region, \($1.name)]\n" }.joined()
    }

    private func policies() throws(CommandFailure) -> String {
        let controllers: [AccessPolicy] = inputs.plans.map { AccessPolicy.controllers(of: $0) }
        var text: String = try Self.resources("Controller", controllers, if: "HasController", roles: "[!Ref RoleA]")
        for (index, region) in layout.regions.enumerated() {
            text += try Self.resources(
                "Region\(index + 1)Agent",
                inputs.policies(in: region.id),
                if: "IsRegion\(index + 1)",
                roles: "!If [HasB, [!Ref RoleA, !Ref RoleB], [!Ref RoleA]]"
            )
        }
        return text
    }

    /// As many managed policies as the statements need.
    private static func resources(_ name: String, _ policies: [AccessPolicy], if condition: String, roles: String)
        throws(CommandFailure) -> String
    {
        var groups: [[String]] = []
        for policy in policies {
            for statement in try policy.statementLines() where !groups.joined().contains(statement) {
                let size: Int? = groups.last.map { ($0 + [statement]).joined(separator: ",").utf8.count }
                if size ?? .max > maxStatementsSize { groups.append([]) }
                groups[groups.count - 1].append(statement)
            }
        }
        return groups.enumerated().map { index, statements in
            """
              \(name)Policy\(index + 1):
                Type: AWS::IAM::ManagedPolicy
                Condition: \(condition)
                Properties:
                  Roles: \(roles)
                  PolicyDocument:
                    Version: "2012-10-17"
                    Statement:

            """ + statements.map { "          - \($0)\n" }.joined()
        }.joined()
    }
}

extension ClusterDirectory {
    var templateFile: String { "\(path)/aws/template.yaml" }
    var stackScript: String { "\(path)/aws/stack" }

    /// Refuses a command that changes hosts over ssh, if CloudFormation or Helm manages them.
    func requireOwnHosts() throws(CommandFailure) {
        guard (try? setUp())?.kubernetes == nil else {
            throw CommandFailure(
                .refused,
                "\(path) runs on Kubernetes, and this command needs hosts with ssh: see integrations/kubernetes.md in the guide"
            )
        }
        guard (try? setUp())?.aws != nil else { return }
        throw CommandFailure(
            .refused,
            "CloudFormation manages the hosts of \(path), and they have no ssh: see \(ShellText.word(stackScript)) --help"
        )
    }
}
