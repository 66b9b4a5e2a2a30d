import Cryptography
import Domain
import HTTP
import NIOCore
import Ports
import TLS

/// Serves the acknowledgement links in pages. Only a POST acknowledges, because mail scanners and previews open links
/// too.
package struct LinkServer: Sendable {
    private let server: WebServer
    /// The server certificate; `nil` if a reverse proxy terminates TLS.
    package let tls: ReloadableTLS?

    /// - Parameters:
    ///   - host: an IP address of this host, for browsers or a reverse proxy.
    ///   - port: 0 for any free one.
    ///   - tls: the server certificate; `nil` if a reverse proxy terminates TLS.
    ///   - links: validates links.
    ///   - handler: looks up incidents.
    /// - Returns: the server, which runs until it is closed.
    /// - Throws: ``PortError`` when the port cannot be used.
    package static func listen(
        host: String,
        port: Int,
        tls: ReloadableTLS?,
        links: PageLinks,
        handler: any LinkHandler
    ) async throws(PortError) -> LinkServer {
        do throws(ListeningFailure) {
            let server = try await WebServer.listen(
                host: host,
                port: port,
                maxConnections: maxConnections,
                maxBodySize: maxBodySize,
                tls: tls
            ) { request, loop in loop.makeFutureWithTask { await answer(to: request, links, handler) } }
            return LinkServer(server: server, tls: tls)
        } catch {
            throw PortError(.unavailable, "links.listen: cannot listen on \(host):\(port): \(error)")
        }
    }

    package var port: Int { server.port }

    package func close() async { await server.close() }

    private static func answer(
        to request: WebServer.Request,
        _ links: PageLinks,
        _ handler: any LinkHandler
    ) async -> WebServer.Reply {
        guard let claim = PageLinks.claim(in: request.target),
            let incident = await handler.linkedIncident(claim.incident, on: claim.channel),
            links.isOwn(claim, since: incident.openedAt)
        else { return page(LinkPage.invalid, status: 404) }
        switch request.method {
        case "GET", "HEAD":
            let briefing = await handler.briefing(of: claim.incident, on: claim.channel)
            return page(LinkPage(incident: incident, briefing: briefing).html)
        case "POST":
            await handler.acknowledge(claim.incident, on: claim.channel, by: name(in: request.body))
            // Redirects to the same page, so that a reload does not acknowledge again.
            let place = links.link(to: claim.incident, since: incident.openedAt, on: claim.channel) ?? ""
            return WebServer.Reply(status: 303, headers: ["location": place], body: "")
        case _: return WebServer.Reply(status: 405, headers: ["allow": "GET, HEAD, POST"], body: "")
        }
    }

    private static func page(_ html: String, status: Int = 200) -> WebServer.Reply {
        let policy = "default-src 'none'; style-src 'unsafe-inline'; form-action 'self'; frame-ancestors 'none'"
        return WebServer.Reply(
            status: status,
            contentType: "text/html; charset=utf-8",
            headers: ["content-security-policy": policy, "referrer-policy": "no-referrer"],
            body: html
        )
    }

    /// What the form sends: `name=Jane+Smith`.
    private static func name(in body: [UInt8]) -> OperatorName? {
        let fields = String(decoding: body, as: UTF8.self).fields(separatedBy: "&")
        let name = fields.first { $0.utf8.starts(with: "name=".utf8) }?.dropFirstScalars(5).escaping(["+": " "])
        return name.flatMap { PercentEncoding.decode($0) }.flatMap { OperatorName(unverified: $0) }
    }

    private static let maxConnections = 64
    /// Enough for a name of 100 characters.
    private static let maxBodySize = 4096
}

/// The acknowledgement page, designed for a phone: no scripts and no external resources.
struct LinkPage {
    let incident: LinkedIncident
    /// Its title first, and its command last.
    var briefing: [LinkedIncident.Line] = []

    var html: String {
        // The clocks of two controllers may differ.
        let age = max(incident.now - incident.openedAt, .zero)
        let lines = [
            "<h1>\((briefing.first?.text ?? incident.title).escapedForMarkup)</h1>",
            "<p>\(incident.id), since \(incident.openedAt.text) (\(age.brief.text))</p>", state,
        ]
        let answers = briefing.dropFirst().map { line in
            line.isCommand
                ? "<p><code>\(line.text.escapedForMarkup)</code></p>" : "<p>\(line.text.escapedForMarkup)</p>"
        }
        return Self.document((lines + answers).joined(separator: "\n"), isWaiting: isWaiting)
    }

    static let invalid = document(
        """
        <h1>This link is not valid</h1>
        <p>It may be incomplete, or the controller has just started. Try again, or run <code>holdfast incidents</code>.</p>
        """
    )

    private var isWaiting: Bool { incident.isPassedOn && incident.commander == nil && incident.resolvedAt == nil }

    private var state: String {
        if let end = incident.resolvedAt { return "<p>It is over since \(end.text).</p>" }
        if let commander = incident.commander {
            return "<p><b>\(commander.rawValue.escapedForMarkup)</b> leads the work on it.</p>"
        }
        if isWaiting {
            return """
                <p>Your acknowledgement is on its way to the leading controller. If this page stays, run \
                <code>holdfast incidents ack \(incident.id)</code>.</p>
                """
        }
        let label = #"placeholder="Your name" aria-label="Your name""#
        let field = incident.reader == nil ? #"<input name="name" autocomplete="name" maxlength="100" \#(label)>"# : ""
        let button = incident.reader.map { "Acknowledge as \($0.rawValue.escapedForMarkup)" } ?? "Acknowledge"
        return """
            <p>No one has acknowledged it yet.</p>
            <form method="post">\(field)<button>\(button)</button></form>
            """
    }

    private static func document(_ body: String, isWaiting: Bool = false) -> String {
        """
        <!doctype html>
        <html lang="en">
        <meta charset="utf-8">
        <meta name="viewport" content="width=device-width, initial-scale=1">
        <meta name="robots" content="noindex">\(isWaiting ? "\n<meta http-equiv=\"refresh\" content=\"2\">" : "")
        <title>Holdfast</title>
        <style>\(style)</style>
        <main>
        \(body)
        </main>
        </html>

        """
    }

    private static let style = """
        :root { color-scheme: light dark; font: 1.1rem/1.5 system-ui, sans-serif }
        main { max-width: 32rem; margin: 2rem auto; padding: 0 1rem; overflow-wrap: anywhere }
        h1 { font-size: 1.4rem }
        p { margin: .5rem 0 }
        code { user-select: all }
        input, button { box-sizing: border-box; width: 100%; padding: .9rem; margin-top: .8rem; font: inherit; border-radius: .5rem }
        input { border: 1px solid gray }
        button { border: 0; color: white; background: #1a5fb4; font-weight: 600 }
        """
}
