import DNS
import Ports
import TestSupport
import Testing

@testable import DNSProviders

@Suite struct UpdateLimiterTests {
    private actor Load {
        var (running, peak) = (0, 0)

        func add(_ count: Int) {
            running += count
            peak = max(peak, running)
        }
    }

    @Test(.timeLimit(.minutes(5))) func busyServerDelaysOnlyItsOwnUpdates() async throws {
        let busy = try #require(DNSServerAddress("192.0.2.1"))
        let idle = try #require(DNSServerAddress("192.0.2.2"))
        let (limiter, load, responses) = (UpdateLimiter(), Load(), Semaphore(of: 0))
        await withTaskGroup(of: Void.self) { group in
            for _ in 0..<200 {
                group.addTask {
                    try? await limiter.run(at: busy) { () async throws(PortError) in
                        await load.add(1)
                        await responses.take()
                        await load.add(-1)
                        throw PortError(.unavailable, "a failure returns its permit too")
                    }
                }
            }
            #expect(await eventually { await load.running >= UpdateLimiter.maxUpdates })
            try? await limiter.run(at: idle) { for _ in 0..<200 { responses.giveBack() } }
        }
        #expect(await load.peak == UpdateLimiter.maxUpdates)
    }
}
