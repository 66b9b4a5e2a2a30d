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

/// An operator, as their certificate names them.
package struct OperatorName: Identifier {
    package let rawValue: String
    package init(rawValue: String) { self.rawValue = rawValue }
}

/// A token with which a program uses the API.
package struct TokenName: Identifier {
    package let rawValue: String
    package init(rawValue: String) { self.rawValue = rawValue }

    /// The name of its holder in the journal. No certificate can have such a name.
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

/// A command that agent.yaml defines.
package struct HookName: Identifier {
    package let rawValue: String
    package init(rawValue: String) { self.rawValue = rawValue }
}

/// A database that agent.yaml names.
package struct DatabaseName: Identifier {
    package let rawValue: String
    package init(rawValue: String) { self.rawValue = rawValue }
}

/// Backups that agent.yaml names.
package struct BackupName: Identifier {
    package let rawValue: String
    package init(rawValue: String) { self.rawValue = rawValue }

    /// The prefix of the test's query parameters, which are numbered from 1.
    package static let query = "query_"

    /// The prefix reserved for these hooks.
    package static let prefix = "backup."
}

/// A parameter of an application that agent.yaml names, such as where its database is.
package struct ParameterName: Identifier {
    package let rawValue: String
    package init(rawValue: String) { self.rawValue = rawValue }

    /// The agent hook that sets the parameter.
    package var setHook: HookName { HookName("\(Self.set).\(self)") }

    /// Its name in the steps of a runbook.
    package static let set = "\(prefix)set"

    /// The prefix reserved for these hooks.
    package static let prefix = "parameter."
}

/// A service of an application that agent.yaml names, such as a unit of systemd or a Lambda function.
package struct ServiceName: Identifier {
    package let rawValue: String
    package init(rawValue: String) { self.rawValue = rawValue }
}

/// A notification channel of a plan.
package struct ChannelID: Identifier {
    package let rawValue: String
    package init(rawValue: String) { self.rawValue = rawValue }
}

/// A contact in a plan.
package struct ContactID: Identifier {
    package let rawValue: String
    package init(rawValue: String) { self.rawValue = rawValue }
}

/// One run of a runbook. Made from the application and the journal's count, so that equal histories give equal names.
package struct ExecutionID: Identifier {
    package let rawValue: String
    package init(rawValue: String) { self.rawValue = rawValue }
}

/// An incident.
package struct IncidentID: Identifier {
    package let rawValue: String
    package init(rawValue: String) { self.rawValue = rawValue }
}

/// A post-incident action item.
package struct ActionID: Identifier {
    package let rawValue: String
    package init(rawValue: String) { self.rawValue = rawValue }
}
