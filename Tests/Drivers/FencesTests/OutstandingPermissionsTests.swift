import Domain
import Testing

@testable import Fences

@Suite struct OutstandingPermissionsTests {
    /// Rule S1. Once it has expired, a restart or a lost response no longer makes a switchover wait for a whole lease.
    @Test(arguments: [1, nil] as [Int64?]) func permissionElsewhereCountsUntilItExpires(other: Int64?) {
        var permissions = OutstandingPermissions()
        permissions.record(on: other, until: .boot + .seconds(10), now: .boot)
        permissions.record(on: other, until: .boot + .seconds(5), now: .boot)
        permissions.record(on: 2, until: .boot + .seconds(19), now: .boot + .seconds(9))
        #expect(!permissions.areOnly(on: 2))
        permissions.record(on: 2, until: .boot + .seconds(20), now: .boot + .seconds(10))
        #expect(permissions.areOnly(on: 2))
    }
}
