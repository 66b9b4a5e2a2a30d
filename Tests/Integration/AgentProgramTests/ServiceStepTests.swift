import Foundation
import TestSupport
import Testing

/// Steps that wait for AWS. The cases are in `ServiceSteps`, in the stand-in's language, because they change it while a step runs.
struct ServiceStepTests {
    @Test(arguments: ["scaling", "stacks", "releases", "runbooks"])
    func stepsHoldAgainstTheStrictStandIn(cases: String) throws {
        let root = repositoryFile(".").path
        let script = #"PATH=$0/.build/python/bin:$PATH PYTHONPATH=$0/Tests/Support/MockAWS/Server exec python3 -B "$@""#
        let file = "\(root)/Tests/Integration/AgentProgramTests/ServiceSteps/\(cases).py"
        let done = try TestSupport.Program("sh", "-c", script, root, file, Testbed.binary("holdfast"))
        #expect(done.status == 0, "\(done.output)")
    }
}
