import Domain
import Foundation
import Kubernetes
import Ports
import PostgreSQL
import TestSupport
import Testing

@testable import CloudNativePGDriver
@testable import PostgresFixtures

/// A disconnected standby may report an older timeline than it has reached. These standbys report timeline 1.
@Suite(aFewAtOnce) struct CloudNativePGTests {
    private let primary: PostgresServer
    private let replica: PostgresServer
    private let client: ClusterClient

    init() throws {
        primary = try PostgresServer()
        replica = try PostgresServer(following: primary)
        client = ClusterClient(
            api: KubernetesClient(kubeconfig: nil, context: nil),
            resource: KubernetesResource("postgresql.cnpg.io/v1", "clusters", in: "shop", named: "west"),
            mark: StepMark(environment: [:]),
            place: replica.place()
        )
    }

    @Test func aTokenIsStaleOnceTheStandbyHasLaterWAL() async throws {
        let fields =
            #"{"databaseSystemIdentifier": "7", "latestCheckpointTimelineID": "1", "latestCheckpointREDOLocation": "0/5000028"}"#
        let token = try #require(DemotionToken(Data(fields.utf8).base64EncodedString()))
        let found = try await client.standby()
        var standby = try #require(found)
        standby.system = "7"
        standby.replayed = LogPosition("0/50000A0")
        #expect(token.mismatch(with: standby) == nil)
        standby.replayed = LogPosition("0/6000000")
        #expect(token.mismatch(with: standby)?.contains("stale") == true)
    }

    @Test func aPromotionIsStuckUntilTheTimelineAdvances() async throws {
        for (timeline, isStuck) in [(0, false), (1, true), (2, true)] {
            let json: JSON = [
                "metadata": ["annotations": ["holdfast/promoted-from-timeline": JSON.text("\(timeline)")]],
                "spec": ["replica": ["primary": "west", "source": "east"]],
            ]
            let cluster = try ClusterObject(KubernetesObject(client.resource, json))
            let found = try await client.hasStuckPromotion(cluster, waitingSince: ContinuousClock.now - .seconds(60))
            #expect(found == isStuck, "requested on timeline \(timeline)")
        }
    }
}
