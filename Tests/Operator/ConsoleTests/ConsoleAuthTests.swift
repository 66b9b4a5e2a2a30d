import Domain
import OperatorAPI
import TestSupport
import Testing

@testable import Client
@testable import Console
@testable import HTTPAPI
@testable import OperatorFixtures

/// Nobody but the operator's own browser gets anything from the console.
struct ConsoleAuthTests {
    private let controller = PendingApproval().controller()

    @Test(arguments: ["evil.example", "evil.example:7000", "localhost:7000", "127.0.0.1:7001", ""])
    func requestForAnotherHostNameIsRejected(host: String) async throws {
        let reply = try await Visit(controller).get(headers: ["host": host])
        #expect(reply.status == 421 && controller.asked.isEmpty)
    }

    @Test(arguments: ["", "applications/printapp", "incidents", "incidents/INC-1/report.md", "confirm?order=freeze"])
    func withoutTheCookieNoControllerIsAsked(page: String) async throws {
        let reply = try await Visit(controller).get(page, headers: ["cookie": ""])
        #expect(reply.status == 401 && controller.asked.isEmpty)
    }

    @Test func outsideItsFolderTheConsoleReportsNothing() async throws {
        let visit = try await Visit(controller)
        let headers = ["host": Visit.host, "cookie": visit.cookie]
        let reply = await visit.console.answer(PageRequest(method: "GET", target: "/", headers: headers, body: []))
        #expect(reply.status == 404 && !"\(reply)".contains(visit.folder.filter(\.isHexDigit)))
    }

    @Test func anAddressLetsOneBrowserIn() async throws {
        let visit = try await Visit(controller, signsIn: false)
        let cookie = await visit.signIn(" http://\(Visit.host)\(visit.folder)#\(visit.code)\n").headers["set-cookie"]
        #expect(cookie?.hasSuffix("; Path=\(visit.folder); HttpOnly; SameSite=Strict") == true)
        #expect(await visit.signIn(visit.code).status == 401)
        #expect(await visit.signIn("").status == 401)
    }

    @Test func aCookieFromBeforeTheSignInStaysWorthless() async throws {
        var visit = try await Visit(controller, signsIn: false)
        visit.cookie = "holdfast=\(RandomSecret.make())"
        #expect(await visit.signIn(visit.code).status == 303)
        #expect(await visit.get().status == 401)
    }

    @Test func eachCharacterOfTheCookieCounts() async throws {
        let visit = try await Visit(controller)
        for place in visit.cookie.indices {
            var forged = visit.cookie
            forged.replaceSubrange(place...place, with: forged[place] == "0" ? "1" : "0")
            #expect(await visit.get(headers: ["cookie": forged]).status == 401)
        }
        #expect(await visit.get().status == 200)
    }

    @Test func guessingStopsForAMinute() async throws {
        let visit = try await Visit(controller, signsIn: false)
        for _ in 1...10 { #expect(await visit.signIn(RandomSecret.make()).status == 401) }
        #expect(await visit.signIn(visit.code).status == 429)
        visit.time.advance(by: .seconds(60))
        #expect(await visit.signIn(visit.code).status == 303)
    }

    @Test(arguments: ["http://127.0.0.1:7001", "http://evil.example", "null", ""])
    func anotherSiteSendsNoCommand(origin: String) async throws {
        let visit = try await Visit(controller)
        let reply = await visit.post("order", try await visit.form("approve Q-7"), headers: ["origin": origin])
        #expect(reply.status == 403 && controller.commands.isEmpty)
    }

    @Test func aFormWithoutTheSessionsTokenSendsNoCommand() async throws {
        let visit = try await Visit(controller)
        var form = try await visit.form("approve Q-7")
        for token in [RandomSecret.make(), nil] {
            form["token"] = token
            #expect(await visit.post("order", form).status == 403)
        }
        #expect(controller.commands.isEmpty)
    }

    @Test(arguments: ["//evil.example/", "http://evil.example/", "FOLDER\r\nset-cookie: a=b", "FOLDER?x=\\"])
    func aFormRedirectsOnlyToTheConsole(back: String) async throws {
        let visit = try await Visit(controller)
        var form = try await visit.form("approve Q-7")
        form["back"] = back.replacing("FOLDER", with: visit.folder)
        #expect(await visit.post("order", form).headers["location"] == "\(visit.folder)?said=\(form["key"] ?? "")")
    }

    @Test(arguments: ["", "live.js", "nothing"])
    func everyAnswerHasThePolicy(page: String) async throws {
        let policy = try await Visit(controller).get(page).headers["content-security-policy"] ?? ""
        #expect(
            policy.contains("default-src 'none'") && policy.contains("frame-ancestors 'none'")
                && !policy.contains("unsafe")
        )
    }

    @Test func overSSHItSaysHowToForwardThePort() async throws {
        let variables = ["SSH_CONNECTION": "192.0.2.7 50000 192.0.2.1 2222", "USER": "ann"]
        let bench = try Bench([controller], environment: variables)
        let console = Task {
            // It ends as with Ctrl-C, as soon as it waits.
            withUnsafeCurrentTask { $0?.cancel() }
            return try await bench.runAsOperator(["console", "--port", "7000"])
        }
        let run = try await console.value
        #expect(
            run.code == 0
                && run.output.contains("\nssh -N -L 7000:127.0.0.1:7000 -p 2222 ann@192.0.2.1\nhttp://127.0.0.1:7000/")
        )
    }
}
