import AWS
import AgentFile
import Domain
import HTTP
import Host
import Ports

/// Restarts a Lambda function, so that it reads its settings again: by one more environment variable, beside its own.
struct FunctionRestart: ServiceWork {
    private let function: LambdaFunction
    private let client: AWSClient
    private let order: ServiceOrder

    init(of name: String, at service: AWSServiceDefinition, by order: ServiceOrder) {
        function = LambdaFunction(name, in: service.regionCode, endpoint: service.origin)
        client = service.makeClient(of: "lambda", over: WebClient())
        self.order = order
    }

    func run() async throws(PortError) {
        do throws(AWSFailure) {
            try await mark()
            var pace = Pace()
            while !(try isSettled(try await settings())) {
                if pace.isDue { order.print("waiting for Lambda to carry out the change") }
                await pace.pause()
            }
        } catch {
            throw PortError(error, about: function.name)
        }
    }

    func isDone() async throws(PortError) -> Bool? {
        do throws(AWSFailure) {
            let settings = try await settings()
            guard try Self.variables(of: settings)[Self.variable] == order.mark else { return false }
            return try isSettled(settings)
        } catch {
            throw PortError(error, about: function.name)
        }
    }

    func rehearse() async throws(PortError) {
        do throws(AWSFailure) { _ = try Self.variables(of: try await settings()) } catch {
            throw PortError(error, about: function.name)
        }
    }

    private func mark() async throws(AWSFailure) {
        var tries = 0
        while true {
            let settings = try await settings()
            var variables = try Self.variables(of: settings)
            guard variables.updateValue(order.mark, forKey: Self.variable) != order.mark else { return }
            do throws(AWSFailure) {
                _ = try await client.ask(function.setting(variables, since: settings), refusal: refusal)
                return
            } catch {
                // Others may have changed it in between, or the answer was lost.
                tries += 1
                let isMarked = try await Self.variables(of: self.settings())[Self.variable] == order.mark
                guard isMarked || tries < Self.mostTries else { throw error }
            }
        }
    }

    private func settings() async throws(AWSFailure) -> LambdaFunction.Settings {
        try LambdaFunction.read(try await client.ask(function.readingSettings, refusal: refusal))
    }

    private func isSettled(_ settings: LambdaFunction.Settings) throws(AWSFailure) -> Bool {
        guard settings.lastUpdate != "Failed" else {
            throw AWSFailure("Lambda could not carry out the change: \(settings.lastUpdateReason ?? "no reason given")")
        }
        return settings.lastUpdate != "InProgress"
    }

    /// All of them are written back, so that one that cannot be read would be lost.
    private static func variables(of settings: LambdaFunction.Settings) throws(AWSFailure) -> [String: String] {
        guard let environment = settings.environment else { return [:] }
        guard let variables = environment.variables else {
            throw AWSFailure("its environment variables cannot be decrypted: allow kms:Decrypt for their key")
        }
        return variables
    }

    private func refusal(_ answer: WebAnswer) -> AWSFailure {
        function.refusal(status: answer.status ?? 0, answer.body, type: answer.header("x-amzn-errortype"))
    }

    private static let variable = "HOLDFAST_RESTARTED_BY"
    private static let mostTries = 5
}
