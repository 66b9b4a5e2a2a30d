import Domain
import Ports

extension AgentDirectories {
    /// Has a file for each application whose jobs run on this host. Unlike the runtime directory, anyone may read it.
    package var activeMarkers: String {
        "/" + (runtime.split(separator: "/").dropLast() + ["active"]).joined(separator: "/")
    }

    /// The highest epoch of the application that an agent of this host has seen.
    package func highestEpoch(of application: ApplicationID) throws(PortError) -> Epoch {
        try HighestSeenFile.epoch(of: application, in: self)
    }
}
