/// One entry of the journal: an event, who wrote it, when, and under which leadership.
package struct JournalRecord: Hashable, Codable, Sendable {
    package var position: JournalPosition
    package var term: Term
    /// The controller that wrote it.
    package var controller: ControllerID
    /// When it was written.
    package var at: Timestamp
    package var event: JournalEvent

    package init(
        position: JournalPosition,
        term: Term,
        controller: ControllerID,
        at time: Timestamp,
        event: JournalEvent
    ) {
        self.position = position
        self.term = term
        self.controller = controller
        at = time
        self.event = event
    }
}

/// An event that is to be stored, and when it was decided.
package struct DatedEvent: Hashable, Sendable {
    package var event: JournalEvent
    package var at: Timestamp

    package init(_ event: JournalEvent, at time: Timestamp) { (self.event, at) = (event, time) }
}

/// A journalled event, grouped by subject. The state of a cluster is the fold of these events (handbook, 2).
package indirect enum JournalEvent: Hashable, Sendable {
    case controllers(ControllersEvent)
    case agent(AgentEvent)
    case plan(PlanEvent)
    case freeze(FreezeEvent)
    case failover(FailoverEvent)
    case execution(ExecutionEvent)
    case question(QuestionEvent)
    case incident(IncidentEvent)
    case notification(NotificationEvent)
    case dns(DNSEvent)
    case exposure(ExposureEvent)
    case followUp(FollowUpEvent)
    case access(AccessEvent)

    /// The execution that it is about.
    package var execution: ExecutionID? {
        switch self {
        case .execution(let event): event.execution
        case .controllers, .agent, .plan, .freeze, .failover, .question, .incident, .notification, .dns, .exposure,
            .followUp, .access:
            nil
        }
    }

    /// The application that it is about, if any.
    package var application: ApplicationID? {
        switch self {
        case .plan(let event): event.application
        case .freeze(let event): event.application
        case .failover(let event): event.application
        case .execution(let event): event.application
        case .question(let event): event.application
        case .dns(let event): event.application
        case .followUp(let event): event.application
        case .agent(let event): event.application
        case .controllers, .incident, .notification, .exposure, .access: nil
        }
    }

    /// The incident that it is about, if any.
    package var incident: IncidentID? {
        switch self {
        case .incident(let event): event.incident
        case .notification(let event): event.incident
        case .controllers, .agent, .plan, .freeze, .failover, .execution, .question, .dns, .exposure, .followUp,
            .access:
            nil
        }
    }

    /// The operator who caused it.
    package var author: OperatorName? {
        switch self {
        case .controllers(let event): event.author
        case .agent(let event): event.author
        case .plan(let event): event.author
        case .freeze(let event): event.author
        case .execution(let event): event.author
        case .question(let event): event.author
        case .incident(let event): event.author
        case .dns(let event): event.author
        case .followUp(let event): event.author
        case .access(let event): event.author
        case .failover, .notification, .exposure: nil
        }
    }

    /// A one-line, human-readable summary.
    package var summary: String {
        switch self {
        case .controllers(let event): event.summary
        case .agent(let event): event.summary
        case .plan(let event): event.summary
        case .freeze(let event): event.summary
        case .failover(let event): event.summary
        case .execution(let event): event.summary
        case .question(let event): event.summary
        case .incident(let event): event.summary
        case .notification(let event): event.summary
        case .dns(let event): event.summary
        case .exposure(let event): event.summary
        case .followUp(let event): event.summary
        case .access(let event): event.summary
        }
    }
}

extension OperatorName? {
    /// " by NAME", for the end of a clause; empty if there is no operator.
    package var byline: String { map { " by \($0)" } ?? "" }
}

/// An event is stored under its subject and its kind: `{"incident":{"noted":{…}}}`.
extension JournalEvent: Codable {
    private enum Subject: String, CodingKey {
        case controllers
        case agent
        case plan
        case freeze
        case failover
        case execution
        case question
        case incident
        case notification
        case dns
        case exposure
        case followUp
        case access
    }

    package init(from decoder: any Decoder) throws {
        let fields = try decoder.container(keyedBy: Subject.self)
        guard let subject = fields.allKeys.first, fields.allKeys.count == 1 else {
            let context = DecodingError.Context(
                codingPath: fields.codingPath,
                debugDescription: "an event has one subject"
            )
            throw DecodingError.typeMismatch(JournalEvent.self, context)
        }
        func event<Event: Decodable>() throws -> Event { try fields.decode(Event.self, forKey: subject) }
        self =
            switch subject {
            case .controllers: .controllers(try event())
            case .agent: .agent(try event())
            case .plan: .plan(try event())
            case .freeze: .freeze(try event())
            case .failover: .failover(try event())
            case .execution: .execution(try event())
            case .question: .question(try event())
            case .incident: .incident(try event())
            case .notification: .notification(try event())
            case .dns: .dns(try event())
            case .exposure: .exposure(try event())
            case .followUp: .followUp(try event())
            case .access: .access(try event())
            }
    }

    package func encode(to encoder: any Encoder) throws {
        var fields = encoder.container(keyedBy: Subject.self)
        switch self {
        case .controllers(let event): try fields.encode(event, forKey: .controllers)
        case .agent(let event): try fields.encode(event, forKey: .agent)
        case .plan(let event): try fields.encode(event, forKey: .plan)
        case .freeze(let event): try fields.encode(event, forKey: .freeze)
        case .failover(let event): try fields.encode(event, forKey: .failover)
        case .execution(let event): try fields.encode(event, forKey: .execution)
        case .question(let event): try fields.encode(event, forKey: .question)
        case .incident(let event): try fields.encode(event, forKey: .incident)
        case .notification(let event): try fields.encode(event, forKey: .notification)
        case .dns(let event): try fields.encode(event, forKey: .dns)
        case .exposure(let event): try fields.encode(event, forKey: .exposure)
        case .followUp(let event): try fields.encode(event, forKey: .followUp)
        case .access(let event): try fields.encode(event, forKey: .access)
        }
    }
}

/// The version of the set of journal record kinds. A reader cannot get past a kind that it does not know.
package enum JournalKinds {
    /// Increment it with every new kind of event or subject.
    package static let newest: Int = 11
    /// The kinds that a leader writes at any time. It leaves the leadership to members that read fewer, and writes later
    /// kinds only once every member reads them (handbook, 4.5).
    package static let required: Int = 10
}
