/// Everything that an application depends on, as one controller saw it at one moment.
///
/// A faulty node is a *consequence* if something that it depends on has failed, and otherwise a *root cause*. Pages, `holdfast status`
/// and the console's map are all derived from this graph.
package struct SystemMap: Hashable, Codable, Sendable {
    /// Among root causes of equal impact, an earlier kind is named first.
    package enum Kind: String, Hashable, Codable, Sendable, CaseIterable {
        case region
        /// What the agents of ``Node/from`` see of ``Node/region``.
        case networkPath
        case certificate
        /// An agent's host and its capacity.
        case host
        case etcdMember
        case controller
        /// The coordination store as a whole, with the leader that it elects.
        case store
        case agent
        case database
        case fence
        /// The application itself in one region, as its checks find it.
        case service
        /// The stream of writes from ``Node/from`` to ``Node/region``.
        case replication
        case dns
        case backup
        case channel
        /// A kind that a later release has added.
        case other

        package init(from decoder: any Decoder) throws { self = Kind(rawValue: try String(from: decoder)) ?? .other }
    }

    package enum State: String, Hashable, Codable, Sendable, CaseIterable {
        case healthy
        /// It works, but needs a repair. It explains no other fault.
        case degraded
        case failed
        /// It was not checked, or could not be asked. It is a root cause only if it has a ``Node/problem``.
        case unknown

        package init(from decoder: any Decoder) throws { self = State(rawValue: try String(from: decoder)) ?? .unknown }

        package var isFaulty: Bool { self == .degraded || self == .failed }
    }

    /// The kind and the names of a node, such as `database/us-east-1/main`. Journals store it.
    package struct NodeID: Identifier {
        package let rawValue: String
        package init(rawValue: String) { self.rawValue = rawValue }

        package init(_ kind: Kind, named names: [any CustomStringConvertible]) {
            rawValue = ([kind.rawValue] + names.map(\.description)).joined(separator: "/")
        }
    }

    /// One part of the system.
    package struct Node: Hashable, Codable, Sendable {
        package var id: NodeID
        /// What kind of part it is.
        package var kind: Kind
        /// Its display name.
        package var name: String
        /// Where it is; for DNS, a replication link or a network path, where it leads. `nil` if unknown, or if it is in no region.
        package var region: RegionID?
        /// Where a replication link or a network path starts.
        package var from: RegionID?
        /// Its health; `unknown` means that it was not checked, or could not be asked.
        package var state: State = .unknown
        /// Whether it works, and the evidence for that; `nil` in stored maps that predate this field.
        package var claim: Claim?
        /// Its role or condition in a word or two, such as `primary` or `leader`. For display only.
        package var label: String?
        /// The writes that the far end of a replication link lacks.
        package var lag: Duration?
        /// What is wrong, as a clause that names the node; `nil` if nothing is known to be.
        package var problem: String?
        package var evidence: [String] = []
        package var remedy: Remedy?
        /// The nodes whose failure would explain a fault of this one.
        package var dependsOn: [NodeID] = []
        /// The root cause that explains why it is not healthy.
        package var causedBy: NodeID?

        package init(_ id: NodeID, _ kind: Kind, name: String, in region: RegionID? = nil) {
            (self.id, self.kind, self.name, self.region) = (id, kind, name, region)
        }

        package mutating func confirm(by evidence: String, at time: Timestamp) {
            (state, claim) = (.healthy, .confirmed(by: evidence, at: time))
        }

        package mutating func leaveUnchecked(because reason: String) {
            (state, claim) = (.unknown, .notChecked(because: reason))
        }
    }

    package var application: ApplicationID
    /// When the controller saw this state.
    package var at: Timestamp
    /// The region of the current epoch.
    package var active: RegionID
    /// The source of a move that is under way.
    package var movingFrom: RegionID?
    /// The target of a move that is under way.
    package var movingTo: RegionID?
    /// The parts of the system. Regions are in the plan's order. Of a region's agents, hosts and fences only the first
    /// few are included, faulty ones first.
    package var nodes: [Node]
    /// The faulty nodes that no other fault explains, the most urgent first.
    package var rootCauses: [NodeID]

    package init(application: ApplicationID, at time: Timestamp, active: RegionID, nodes: [Node], rootCauses: [NodeID])
    {
        (self.application, at, self.active, self.nodes, self.rootCauses) = (
            application, time, active, nodes, rootCauses
        )
    }

    package subscript(id: NodeID) -> Node? { nodes.first { $0.id == id } }

    /// The faulty nodes that a root cause explains.
    package func consequences(of cause: NodeID) -> [Node] { nodes.filter { $0.causedBy == cause && $0.state.isFaulty } }
}
