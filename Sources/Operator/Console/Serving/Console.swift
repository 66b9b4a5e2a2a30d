import ArgumentParser
import CPages
import Client
import Cryptography
import Domain
import OperatorAPI
import Reports

/// The console's request handler: authenticates browsers, routes to pages, and dispatches actions.
final class Console: Sendable {
    let auth: ConsoleAuth
    private let cluster: Cluster
    private let root: any ParsableCommand.Type
    private let plan: PlanCommands?
    private let environment: CommandEnvironment
    let poller: StatusPoller
    private let dispatcher: ActionDispatcher
    private let loader: PageLoader

    init(_ cluster: Cluster, root: any ParsableCommand.Type, plan: PlanCommands?, in environment: CommandEnvironment) {
        self.plan = plan
        self.cluster = cluster
        self.root = root
        self.environment = environment
        auth = ConsoleAuth(time: environment.time)
        poller = StatusPoller(cluster, in: environment)
        dispatcher = ActionDispatcher(cluster, poller, in: environment)
        loader = PageLoader(in: environment)
    }

    func answer(_ request: PageRequest) async -> PageReply {
        var reply = if let refusal = await auth.refusal(of: request) { refusal } else { await route(request) }
        reply.headers.merge(Self.guards) { own, _ in own }
        return reply
    }

    private func route(_ request: PageRequest) async -> PageReply {
        let (path, isPost) = (Array(request.path.dropFirst()), request.method == "POST")
        let places = ConsolePaths(folder: auth.folder)
        switch path {
        case ["console.css"]: return Self.file(String(cString: holdfast_console_style()) + MapPage.style, "text/css")
        case ["live.js"]: return Self.file(String(cString: holdfast_console_script()), "text/javascript")
        case ["sign-in"] where isPost: return await signIn(request, places)
        case _: break
        }
        guard let session = await auth.session(of: request) else { return Page.signIn(places).reply(401, places) }
        var view = RenderContext(
            places: places,
            token: session.token,
            role: cluster.role,
            root: root,
            plan: plan,
            here: places.place(path)
        )
        guard !isPost else {
            guard plan == nil else { return .text(403, "the console of a plan file is read-only; nothing was done") }
            guard path == ["order"], ConsoleAuth.same(request.fields["token"], session.token) else {
                return .text(403, "this form is not one of the console's own; nothing was done")
            }
            return await submit(request.fields, view)
        }
        view.polled = await poller.latest()
        if path == ["alarm"] {
            return view.polled.acceptsActions ? .text(200, "") : Page(title: "", main: "").reply(200, view)
        }
        if let key = request.fields["said"] { view.submission = await dispatcher.submission(key) }
        return await show(path, request.fields, view)
    }

    private func signIn(_ request: PageRequest, _ places: ConsolePaths) async -> PageReply {
        switch await auth.signIn(with: request.fields["code"] ?? "") {
        case .admitted(let cookie):
            var reply = PageReply.seeOther(places.overview)
            reply.headers["set-cookie"] = cookie
            return reply
        case .wrongCode: return Page.signIn(places, "That address is wrong, or was used already.").reply(401, places)
        case .tooMany: return Page.signIn(places, "Too many wrong addresses: wait a minute.").reply(429, places)
        }
    }

    // MARK: Pages

    private func show(_ path: [String], _ fields: [String: String], _ view: RenderContext) async -> PageReply {
        let placeholder = PlaceholderPage(path: path, fields: fields, view: view)
        guard view.hasPage(path.first) else {
            return placeholder.failed(CommandFailure(.usage, "only a cluster has this page"), retries: false)
        }
        if path.count == 3, Self.files.contains([path[0], path[2]]) {
            // A placeholder cannot turn into a file, so this waits almost until the web server's limit of 30 s.
            let reply: PageReply? = await environment.result(within: .seconds(25)) { [self] in
                do throws(CommandFailure) { return try await download(path[2], of: path[1]) } catch {
                    return placeholder.failed(error, retries: false)
                }
            }
            return reply
                ?? placeholder.failed(
                    CommandFailure(.noQuorumOrLeader, "the controllers are slow to respond"),
                    retries: false
                )
        }
        let key = PageLoader.Key(
            session: view.token,
            path: path,
            fields: fields,
            controller: view.polled.status?.controller
        )
        let progress: PageLoader.Progress = await loader.load(key) { [self] in
            do throws(CommandFailure) { return .success(try await find(path, fields, view)) } catch {
                return .failure(error)
            }
        }
        return switch progress {
        case .finished(.success(let page)): page.reply(200, view)
        case .finished(.failure(let failure)): placeholder.failed(failure, retries: true)
        case .waiting(let delay): placeholder.waiting(for: delay)
        }
    }

    private static let files: [[String]] = [
        ["incidents", "report.md"], ["incidents", "report.html"], ["objectives", "days.csv"],
    ]

    private func download(_ file: String, of name: String) async throws(CommandFailure) -> PageReply {
        let text: String =
            switch file {
            case "report.md": try await report(IncidentID(name)).markdown
            case "report.html": try await report(IncidentID(name)).html
            case _: try await cluster.ask(.objectivesHistory(ApplicationID(name))).csv
            }
        var reply: PageReply = Self.file(text, "text/plain")
        reply.headers["content-disposition"] = "attachment; filename=\(PercentEncoding.encode("\(name)-\(file)"))"
        return reply
    }

    private func find(
        _ path: [String],
        _ fields: [String: String],
        _ view: RenderContext
    ) async throws(CommandFailure) -> Page {
        guard let status = view.polled.status else {
            throw CommandFailure(
                .noQuorumOrLeader,
                plan == nil ? "no controller has answered yet" : "the plan has not been read yet"
            )
        }
        let name = path.dropFirst().first ?? ""
        let page: Page
        switch (path.first, path.count) {
        case (nil, _) where status.applications.count != 1:
            page = OverviewPage(status: status, find: fields["find"] ?? "", view: view).page
        case (nil, _), ("applications", 2):
            var application = try status.applications.only(path.isEmpty ? nil : ApplicationID(name))[0]
            if view.polled.acceptsActions {
                application.map = try? await view.map(of: application.application, from: cluster)
            }
            let runs: [ExecutionView]? = plan == nil ? nil : try? await cluster.ask(.executions)
            page = ApplicationPage(application: application, status: status, runs: runs ?? [], view: view).page
        case ("applications", 3) where path[2] == "map":
            page = try await MapPage.current(of: ApplicationID(name), node: fields["node"], from: cluster, view).page
        case ("incidents", 3) where path[2] == "map":
            page = try MapPage.recorded(
                in: try await cluster.ask(.incident(IncidentID(name))),
                node: fields["node"],
                view
            ).page
        case ("regions", 2):
            let application: ApplicationID? = fields["application"].map { ApplicationID($0) }
            page = try await RegionPage(RegionID(name), of: application, cluster, view).page
        case ("executions", 2):
            page = .execution(try await cluster.ask(.execution(ExecutionID(name), outputFrom: 0)), view)
        case ("incidents", 1): page = .incidents(try await cluster.ask(.incidents(includeResolved: true)), view)
        case ("incidents", 2): page = .incident(try await cluster.ask(.incident(IncidentID(name))), view)
        case ("incidents", 3) where path[2] == "report":
            page = .report(try await report(IncidentID(name)), of: IncidentID(name), view)
        case ("more", 1): page = .more(view)
        case ("confirm", 1):
            let action = try view.action(fields["order"] ?? "", inputs: InputFields.values(in: fields))
            let scenario: Scenario? = try await cluster.scenario(of: action.command)
            if let form = try await InputPage(action, of: scenario, back: fields["back"], cluster, view) {
                return form.page
            }
            let inPlace = try await cluster.dryRun(inPlace: action.command)
            var dryRun: MoveView?
            if let move = action.move { dryRun = try await cluster.dryRun(move) }
            let changes = try await changes(by: action.command)
            page =
                ConfirmationPage(
                    action: action,
                    dryRun: dryRun,
                    inPlace: inPlace,
                    changes: changes,
                    secrets: scenario?.inputs?.secrets ?? [],
                    fields: fields,
                    view: view
                ).page
        case (let first?, let count):
            guard let section = ConsoleSection(rawValue: first), count <= 2 else {
                throw CommandFailure(.usage, "there is no such page")
            }
            page = try await section.page(path.dropFirst().first, fields, from: cluster, view)
        }
        return page
    }

    /// What a drill changes, and how that is undone.
    private func changes(by command: OperatorCommand) async throws(CommandFailure) -> [String] {
        guard case .drill(let id, let application, _, _) = command else { return [] }
        return try await cluster.ask(.drills).first { $0.drill == id && $0.application == application }?.changes ?? []
    }

    private func report(_ id: IncidentID) async throws(CommandFailure) -> Document {
        let incident = try await cluster.ask(.incident(id))
        return try await IncidentReport(of: incident, from: cluster, at: environment.now).document
    }

    // MARK: Actions

    private func submit(_ fields: [String: String], _ viewpoint: RenderContext) async -> PageReply {
        var view = viewpoint
        view.here = view.places.own(fields["back"])
        let written = (fields["written"] ?? "").replacing("\r\n", with: "\n")
        var (status, problem, again) = (400, "The form is incomplete", view.here)
        var dryRun: HTML?
        do throws(CommandFailure) {
            let action = try ConsoleAction(
                fields["order"] ?? "",
                written: written,
                inputs: InputFields.values(in: fields),
                root: root
            )
            if let key = fields["key"], key.count == 64 {
                let outcome = await dispatcher.take(
                    action,
                    secrets: InputFields.secrets(in: fields),
                    key: key,
                    seen: ConfirmedCost(field: fields["seen"])
                )
                guard case .withheld(let why) = outcome else {
                    return .seeOther("\(view.here)?said=\(PercentEncoding.encode(key))")
                }
                (status, problem) = (409, why)
                dryRun = action.dryRunLine.map { ", or type \(HTML.command($0))" }
                if action.move != nil {
                    again = view.places.confirmation(
                        of: action.text,
                        inputs: action.inputs,
                        back: view.here,
                        written: written
                    )
                }
            }
        } catch {
            problem = error.message
        }
        view.polled = await poller.latest()
        let kept = written == RenderContext.oneClickReason ? "" : written
        let way: HTML = "\(view.link("Look again", to: again))\(maybe: dryRun)"
        return Page.undone(problem, written: kept, way: way).reply(status, view)
    }

    private static func file(_ text: String, _ type: String) -> PageReply {
        PageReply(status: 200, type: "\(type); charset=utf-8", body: text)
    }

    /// The referrer policy is not `no-referrer`, because browsers would then omit a form's origin.
    private static let guards = [
        "content-security-policy": """
        default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; img-src 'self' data:; form-action 'self'; \
        frame-ancestors 'none'; base-uri 'none'
        """,
        "referrer-policy": "same-origin", "x-content-type-options": "nosniff",
        "cross-origin-resource-policy": "same-origin", "cross-origin-opener-policy": "same-origin",
    ]
}
