import Domain
import Host
import Ports

extension AgentDirectories {
    /// Has a file for each application whose jobs run on this host. Unlike the runtime directory, anyone may read it.
    package var activeMarkers: String {
        "/" + (runtime.split(separator: "/").dropLast() + ["active"]).joined(separator: "/")
    }

    /// The epoch in which this host serves the application under a valid lease; `nil` if that is not known.
    ///
    /// A lease alone is not enough: until its activation, the target of a move may still have stale data.
    package func activeEpoch(of application: ApplicationID) -> Epoch? {
        let now: Instant = SystemTime().instant
        // The agent reuses the replaced file for its next write, so a slow reader may find it half written.
        guard
            let record = (try? LeaseRecord.read(leaseFile(application)))
                ?? (try? LeaseRecord.read(leaseFile(application))),
            record.end > now, let activated = try? SealedFile.read(Epoch.self, from: activationFile(application))
        else { return nil }
        return record.lease?.epoch == activated ? activated : nil
    }

    /// The name of the cluster that has last activated the application on this host.
    package func cluster(of application: ApplicationID) -> String? {
        try? SealedFile.read(String.self, from: clusterFile(application))
    }

    package func recordActivation(of application: ApplicationID, in epoch: Epoch, by cluster: String) throws(PortError)
    {
        try SealedFile.write(cluster, to: clusterFile(application))
        try SealedFile.write(epoch, to: activationFile(application))
    }

    private func activationFile(_ application: ApplicationID) -> String { "\(runtime)/\(application).activated" }
    private func clusterFile(_ application: ApplicationID) -> String { "\(runtime)/\(application).cluster" }

    /// The highest epoch of the application that an agent of this host has seen.
    package func highestEpoch(of application: ApplicationID) throws(PortError) -> Epoch {
        try HighestSeenFile.epoch(of: application, in: self)
    }
}
