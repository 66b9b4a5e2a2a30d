import Client
import Domain
import OperatorAPI

/// The documents available for an incident, by media type.
package enum ReportForm: String, CaseIterable {
    case markdown = "text/markdown"
    case html = "text/html"
    case invitation = "text/calendar"

    package func text(of incident: IncidentView, from cluster: Cluster, at now: Timestamp) async throws(CommandFailure)
        -> String
    {
        guard self == .invitation else {
            let document = try await IncidentReport(of: incident, from: cluster, at: now).document
            return self == .html ? document.html : document.markdown
        }
        var contacts: [Contact] = []
        for application in incident.applications {
            do throws(CommandFailure) {
                contacts += try await cluster.ask(.plan(of: application)).plan.communications.contacts
            } catch {
                // Its plan may have been removed since.
                guard error.outcome == .usage else { throw error }
            }
        }
        return ReviewInvitation(incident: incident, contacts: contacts, now: now).text
    }
}

extension IncidentReport {
    /// Fetches everything related to the incident from the controllers.
    package init(of view: IncidentView, from cluster: Cluster, at now: Timestamp) async throws(CommandFailure) {
        let end = view.resolvedAt ?? now
        let executions = try await cluster.ask(.executions).filter { execution in
            guard let start = execution.startedAt, view.applications.contains(execution.application) else {
                return false
            }
            return execution.incident.map { $0 == view.id }
                ?? (execution.kind != .drill && view.openedAt <= start && start <= end)
        }
        var printed: [ExecutionID: [OutputLine]] = [:]
        for execution in executions {
            printed[execution.id] = try await cluster.ask(.execution(execution.id, outputFrom: 0)).output
        }
        var histories: [ObjectivesHistoryView] = []
        for application in view.applications {
            histories.append(try await cluster.ask(.objectivesHistory(application)))
        }
        let status = try await cluster.ask(.status)
        let actions = try await cluster.ask(.followUps(includeDone: true)).actions.filter { $0.incident == view.id }
        self.init(
            incident: view,
            executions: executions.sorted { ($0.startedAt?.milliseconds ?? 0) < ($1.startedAt?.milliseconds ?? 0) },
            output: printed,
            histories: histories,
            applications: status.applications.filter { view.applications.contains($0.application) },
            actions: actions
        )
    }
}
