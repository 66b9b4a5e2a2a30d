import Client
import LineTransport
import Ports
import TLS

/// The ways to the controllers over the network, with the operator's certificate.
enum ControllerLinks {
    static func all(_ settings: ConnectionSettings) throws(PortError) -> [any OperatorLink] {
        let tls = ReloadableTLS(try context(settings))
        var links: [any OperatorLink] = []
        for text in settings.controllers {
            guard let address = NetworkAddress(text) else {
                throw PortError(.rejected, "\(text) is not a valid address of a controller: write HOST or HOST:PORT")
            }
            links.append(ControllerAddressLink(cluster: settings.cluster, tls: tls, place: address))
        }
        return links
    }

    private static func context(_ settings: ConnectionSettings) throws(PortError) -> TLSContext {
        do throws(TLSError) {
            return try TLSContext(
                .mutual(
                    identity: TLSConfiguration.Identity(
                        certificateFile: settings.certificateFile,
                        keyFile: settings.keyFile
                    ),
                    trustFile: settings.trustFile
                )
            )
        } catch {
            throw PortError(.rejected, "\(error)")
        }
    }
}

/// The way to one controller.
private struct ControllerAddressLink: OperatorLink {
    let cluster: String
    let tls: ReloadableTLS
    let place: NetworkAddress

    var address: String { place.description }
    /// The API server and the console outlive a certificate.
    private var client: OperatorClient { OperatorClient(cluster: cluster, tls: tls.newest) }

    func isFound(within limit: Duration) async -> Bool { await client.finds(place, within: limit) }

    func ask(_ body: [UInt8], timeLimit: Duration) async throws(PortError) -> [UInt8] {
        try await client.ask(body, at: place, timeLimit: timeLimit).body
    }
}
