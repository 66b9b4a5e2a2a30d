import Domain

// Links in pages: any controller takes an acknowledgement. The leader journals its own, and those that others publish.
extension ControllerTurn {
    mutating func take(_ acknowledgement: LinkAcknowledgement) {
        guard !machine.linkAcknowledgements.contains(where: { $0.incident == acknowledgement.incident }) else { return }
        machine.linkAcknowledgements.append(acknowledgement)
        passOnLinkAcknowledgements()
    }

    /// As leader, journals what the journal lacks. What a leader records may fail to be committed: then the next one gets it from here.
    mutating func passOnLinkAcknowledgements() {
        let taken = machine.linkAcknowledgements
        if machine.isLeader {
            let others = machine.board.controllerSet.everyone.flatMap {
                machine.board.publications[$0]?.acknowledgements ?? []
            }
            for one in taken + others {
                guard let incident = machine.cluster.incidents[one.incident], incident.isUnacknowledged else {
                    continue
                }
                acknowledge(incident, by: one.by, on: one.channel)
            }
        }
        machine.linkAcknowledgements = taken.filter {
            guard let incident = machine.cluster.incidents[$0.incident] else { return false }
            return machine.isLeader ? incident.resolvedAt == nil : incident.isUnacknowledged
        }
    }
}

extension ControllerMachine {
    /// What people see who open the link in a page; `nil` for an incident that is not known.
    package func linkedIncident(_ id: IncidentID, on channel: ChannelID, at now: Timestamp) -> LinkedIncident? {
        guard let incident = cluster.incidents[id] else { return nil }
        return LinkedIncident(
            id: id,
            title: incident.headline,
            openedAt: incident.openedAt,
            resolvedAt: incident.resolvedAt,
            commander: incident.commander,
            reader: reader(of: channel),
            isPassedOn: linkAcknowledgements.contains { $0.incident == id },
            now: now
        )
    }

    /// The only person who gets what is sent there; `nil` where another plan has a channel of that name for more people.
    package func reader(of channel: ChannelID) -> OperatorName? {
        let plans = cluster.applications.values.map(\.plan.communications)
        let isShared = plans.contains { plan in
            plan.channels.contains { $0.id == channel } && !plan.contacts.contains { $0.channel == channel }
        }
        guard !isShared else { return nil }
        let contacts = plans.flatMap(\.contacts).filter {
            ($0.channel?.rawValue ?? $0.id.rawValue) == channel.rawValue
        }
        let names = Set(contacts.map { $0.name ?? $0.id.rawValue })
        return names.count == 1 ? names.first.map { OperatorName($0) } : nil
    }
}
