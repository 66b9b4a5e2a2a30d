import Domain
import Testing

@testable import Driver

/// Safety contract, 3.16: the newest recovery point is the backup that was taken last.
struct MisdatedBackupsTests {
    @Test(
        arguments: [
            ([1, 2, 2, 3], []), ([0, 900, 10, 890], [1]), ([0, 900, 10, 910], [1]), ([10, 20, 30, 40, 1, 50], [4]),
            ([10, 20, 30, 40, 15], [1, 2, 3]), ([0, 60, 70, 80, 30, 65, 75, 85], [1, 2, 3]), ([], []),
        ] as [([Int64], [Int])]
    )
    func wrongClocksAreFound(times: [Int64], misdated: [Int]) {
        #expect(times.map { Timestamp(milliseconds: $0) }.misdated == misdated)
    }

    @Test func theRestAscendsAndEndsWithTheLast() {
        for number in 0..<4096 {
            let times = (0..<6).map { Timestamp(milliseconds: Int64(number >> (2 * $0) & 3)) }
            let misdated = times.misdated
            let rest = times.indices.filter { !misdated.contains($0) }
            #expect(rest.last == 5 && rest.map { times[$0] } == rest.map { times[$0] }.sorted(), "\(number)")
        }
    }
}
