/// A failure domain, for example `us-east-1`.
package struct RegionID: Identifier {
    package let rawValue: String
    package init(rawValue: String) { self.rawValue = rawValue }
}

/// The application of one plan; the unit that is failed over.
package struct ApplicationID: Identifier {
    package let rawValue: String
    package init(rawValue: String) { self.rawValue = rawValue }
}

/// An agent, as its certificate names it.
package struct AgentID: Identifier {
    package let rawValue: String
    package init(rawValue: String) { self.rawValue = rawValue }
}

/// The ID of an agent's ledger of hook runs. A new ledger, as on a new disk, has a new ID.
package struct HookLedgerID: Identifier {
    package let rawValue: String
    package init(rawValue: String) { self.rawValue = rawValue }
}

/// A controller, as its certificate names it.
package struct ControllerID: Identifier {
    package let rawValue: String
    package init(rawValue: String) { self.rawValue = rawValue }
}

/// A person who operates Holdfast, as the certificate names them.
package struct OperatorName: Identifier {
    package let rawValue: String
    package init(rawValue: String) { self.rawValue = rawValue }
}

/// A token with which a program uses the API.
package struct TokenName: Identifier {
    package let rawValue: String
    package init(rawValue: String) { self.rawValue = rawValue }

    /// What the journal calls its holder. No certificate can have such a name.
    package var holder: OperatorName { OperatorName("token/\(rawValue)") }
}

/// A check of a plan.
package struct CheckID: Identifier {
    package let rawValue: String
    package init(rawValue: String) { self.rawValue = rawValue }
}

/// A scenario of a plan.
package struct ScenarioID: Identifier {
    package let rawValue: String
    package init(rawValue: String) { self.rawValue = rawValue }
}

/// A drill of a plan.
package struct DrillID: Identifier {
    package let rawValue: String
    package init(rawValue: String) { self.rawValue = rawValue }
}

/// A step of a runbook.
package struct StepID: Identifier {
    package let rawValue: String
    package init(rawValue: String) { self.rawValue = rawValue }
}

/// A group of DNS records that a plan manages together.
package struct DNSGroupID: Identifier {
    package let rawValue: String
    package init(rawValue: String) { self.rawValue = rawValue }
}

/// A command that an agent's own file defines.
package struct HookName: Identifier {
    package let rawValue: String
    package init(rawValue: String) { self.rawValue = rawValue }
}

/// A database that an agent's own file names.
package struct DatabaseName: Identifier {
    package let rawValue: String
    package init(rawValue: String) { self.rawValue = rawValue }
}

/// Backups that an agent's own file names.
package struct BackupName: Identifier {
    package let rawValue: String
    package init(rawValue: String) { self.rawValue = rawValue }

    /// The hook of the agents that have these backups: it tests whether the newest can be restored.
    package var testHook: HookName { HookName("\(Self.test).\(self)") }

    /// Its name in the steps of a runbook.
    package static let test = "\(prefix)test"

    /// How the parameters of the test are named that are queries: with their number, from 1 on.
    package static let query = "query_"

    /// How the names of these hooks begin, and no others.
    package static let prefix = "backup."
}

/// A parameter of an application that an agent's own file names, such as where its database is.
package struct ParameterName: Identifier {
    package let rawValue: String
    package init(rawValue: String) { self.rawValue = rawValue }

    /// The hook of the agents that have the parameter: it gives it a value.
    package var setHook: HookName { HookName("\(Self.set).\(self)") }

    /// Its name in the steps of a runbook.
    package static let set = "\(prefix)set"

    /// How the names of these hooks begin, and no others.
    package static let prefix = "parameter."
}

/// A service of an application that an agent's own file names, such as a unit of systemd or a Lambda function.
package struct ServiceName: Identifier {
    package let rawValue: String
    package init(rawValue: String) { self.rawValue = rawValue }
}

/// A way to tell people something, as the plan names it.
package struct ChannelID: Identifier {
    package let rawValue: String
    package init(rawValue: String) { self.rawValue = rawValue }
}

/// A person in a plan.
package struct ContactID: Identifier {
    package let rawValue: String
    package init(rawValue: String) { self.rawValue = rawValue }
}

/// One run of a runbook. Made from the application and the journal's count, so that equal histories give equal names.
package struct ExecutionID: Identifier {
    package let rawValue: String
    package init(rawValue: String) { self.rawValue = rawValue }
}

/// A period of trouble.
package struct IncidentID: Identifier {
    package let rawValue: String
    package init(rawValue: String) { self.rawValue = rawValue }
}

/// Something that was promised after an incident.
package struct ActionID: Identifier {
    package let rawValue: String
    package init(rawValue: String) { self.rawValue = rawValue }
}
