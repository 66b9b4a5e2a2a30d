import ArgumentParser
import Client
import Domain
import Ports

/// `holdfast api`.
package struct APICommand: RunnableCommand {
    package static let configuration = CommandConfiguration(
        commandName: "api",
        abstract: "Serves the cluster's HTTP API, for programs that have a token.",
        discussion: """
            The server connects to the controllers with your operator certificate, so a request can do only what both \
            its token and your certificate allow. The server is stateless, so you can run one in each region. The API \
            is described at /v1/openapi.json. Ctrl-C ends it.
            """
    )

    @Option(
        help: ArgumentHelp("Where to listen. Any address but 127.0.0.1 or ::1 needs TLS.", valueName: "address:port")
    )
    var listen = "127.0.0.1:7426"
    @Option(help: ArgumentHelp("The server's TLS certificate (PEM).", valueName: "file")) var tlsCert: String?
    @Option(help: ArgumentHelp("Its key (PEM).", valueName: "file")) var tlsKey: String?
    @OptionGroup var connection: ConnectionOptions
    @OptionGroup package var output: OutputOptions

    package init() {}

    package func run(in environment: CommandEnvironment) async throws(CommandFailure) {
        let place = try listener
        let api = API(try connection.cluster(in: environment), in: environment)
        let port: Int
        do throws(PortError) {
            port = try await environment.desktop.serve(place) { request in
                var reply = await api.answer(request)
                if place.tls != nil { reply.headers["strict-transport-security"] = "max-age=31536000" }
                return reply
            }
        } catch {
            throw CommandFailure(.failed, error.message)
        }
        let address =
            "\(place.tls == nil ? "http" : "https")://\(place.host.contains(":") ? "[\(place.host)]" : place.host):\(port)/v1"
        let hint = StyledText(
            "Programs need a token: holdfast token add NAME --may look --for 90d. Ctrl-C ends it.",
            .faint
        )
        try output.show(["address": address], in: environment, as: [StyledText(address, .accent), hint])
        while (try? await environment.wait(.seconds(3600))) != nil {}
    }

    private var listener: Listener {
        get throws(CommandFailure) {
            let wantsAnyPort = listen.hasSuffix(":0")
            guard let address = HostAndPort(wantsAnyPort ? listen.dropLast(2) : listen[...]),
                wantsAnyPort || address.port != nil
            else {
                throw CommandFailure(.usage, "--listen needs an address and a port, such as 127.0.0.1:7426")
            }
            var place = Listener(host: address.host, port: Int(address.port ?? 0))
            switch (tlsCert, tlsKey) {
            case (let certificate?, let key?): place.tls = (certificate, key)
            case (nil, nil) where ["127.0.0.1", "::1"].contains(address.host): break
            case (nil, nil):
                let remedy = "add --tls-cert FILE --tls-key FILE, or listen at 127.0.0.1 behind a proxy"
                throw CommandFailure(.usage, "tokens would cross the network unencrypted at \(address.host): \(remedy)")
            case _: throw CommandFailure(.usage, "--tls-cert and --tls-key go together: add the other")
            }
            return place
        }
    }
}
