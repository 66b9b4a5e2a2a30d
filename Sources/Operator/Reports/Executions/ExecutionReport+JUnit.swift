import Client
import Domain
import OperatorAPI

extension ExecutionReport {
    /// JUnit XML with a test case for each step, the verdict, the verification and each objective of the scenario.
    package var junit: String {
        let cases: [TestCase] =
            execution.steps.map(testCase) + [overall, verification]
            + figures.compactMap { testCase($0.name, $0.figure) }
        let suite: String = "\(execution.application).\(execution.scenario)".inXMLAttribute
        func count(_ status: TestCase.Status) -> Int { cases.count { $0.status == status } }
        let totals: String = """
            tests="\(cases.count)" failures="\(count(.failure))" errors="\(count(.error))" \
            time="\((execution.took ?? .zero).inSeconds)"
            """
        let start: String = execution.startedAt.map { " timestamp=\"\($0.day)T\($0.timeOfDay)\"" } ?? ""
        return """
            <?xml version="1.0" encoding="UTF-8"?>
            <testsuites name="\(execution.id.rawValue.inXMLAttribute)" \(totals)>
              <testsuite name="\(suite)" \(totals) skipped="\(count(.skipped))"\(start)>
            \(cases.flatMap { $0.lines(in: suite) }.map { "    " + $0 }.joined(separator: "\n"))
              </testsuite>
            </testsuites>

            """
    }

    /// Without it, an aborted or unfinished execution in which no step has failed would pass.
    private var overall: TestCase {
        let status: TestCase.Status? =
            execution.isGood ? TestCase.Status(judgement.verdict) : execution.outcome == nil ? .error : .failure
        return TestCase(name: "execution result", status: status, message: result)
    }

    private var verification: TestCase {
        let claim: Claim = judgement.verification
        let lines: [String] = checks.map { "\($0.subject): \($0.result.text.plain). \($0.evidence)" }
        return TestCase(
            name: "result is verified",
            status: TestCase.Status(claim),
            message: claim.evidence,
            output: lines
        )
    }

    private func testCase(_ step: StepView) -> TestCase {
        let status: TestCase.Status? =
            switch step.state {
            case .succeeded: nil
            case .failed: .failure
            case .inDoubt: .error
            case .waiting, .running, .betweenTries, .passedOver, .skipped: .skipped
            }
        let message: String = step.reason ?? step.state.text.plain
        return TestCase(
            name: step.id.rawValue,
            status: status,
            message: message,
            took: step.took,
            output: lastOutput(of: step)
        )
    }

    private func testCase(_ name: String, _ figure: ObjectiveFigure) -> TestCase? {
        guard figure.objective != nil else { return nil }
        let status: TestCase.Status? = TestCase.Status(figure.claim)
        let output: [String] = figure.measuredText == nil ? [] : [figure.line.plain, figure.covers]
        return TestCase(name: "\(name) is met", status: status, message: figure.line.plain, output: output)
    }
}

private struct TestCase {
    /// The names of JUnit's elements.
    enum Status: String {
        case failure, error, skipped

        /// `nil` if the claim is confirmed.
        init?(_ claim: Claim) {
            guard !claim.isConfirmed else { return nil }
            self = claim.status == .refuted ? .failure : .skipped
        }
    }

    let name: String
    /// `nil` if it passed.
    let status: Status?
    let message: String
    var took: Duration?
    var output: [String] = []

    func lines(in suite: String) -> [String] {
        let time: String = (took ?? .zero).inSeconds
        var lines: [String] = ["<testcase classname=\"\(suite)\" name=\"\(name.inXMLAttribute)\" time=\"\(time)\">"]
        if let element = status?.rawValue {
            // Some CI systems show only the attribute, and others only the content.
            lines.append("  <\(element) message=\"\(message.inXMLAttribute)\">\(message.inXML)</\(element)>")
        }
        if !output.isEmpty { lines.append("  <system-out>\(output.joined(separator: "\n").inXML)</system-out>") }
        return lines + ["</testcase>"]
    }
}

extension String {
    /// Besides control characters, XML 1.0 (2.2) forbids these two.
    fileprivate var inXML: String { Document.inHTML(self).escaping(["\u{FFFE}": "\u{FFFD}", "\u{FFFF}": "\u{FFFD}"]) }

    fileprivate var inXMLAttribute: String { inXML.escaping(["\n": "&#10;"]) }
}

extension Duration {
    fileprivate var inSeconds: String { String(Double(wholeMilliseconds) / 1000) }
}
