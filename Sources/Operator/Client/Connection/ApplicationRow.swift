import Domain
import OperatorAPI

/// A view of which there is one per application.
package protocol ApplicationRow {
    var application: ApplicationID { get }
}

extension ApplicationView: ApplicationRow {}
extension ReadinessView: ApplicationRow {}
extension ObjectivesView: ApplicationRow {}

extension Array where Element: ApplicationRow {
    /// The rows of that application, or all rows for `nil`.
    package func only(_ application: ApplicationID?) throws(CommandFailure) -> Self {
        guard let application else { return self }
        let own = filter { $0.application == application }
        guard !own.isEmpty else { throw .unknown(application, among: map(\.application)) }
        return own
    }
}
