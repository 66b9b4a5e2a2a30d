import Testing

@testable import Setup

struct RecoveredConfigurationTests {
    @Test(arguments: [false, true]) func anEmptyServerGetsNoSettingThatReachesOthers(hasArchive: Bool) {
        let shared = [
            "archive_command = 'cp %p /wal'", "  Synchronous_standby_names='*'", "wsrep-on=1",
            "loose-group-replication-x=1",
        ]
        let text = (["work_mem = 7MB", "archive_mode = on"] + shared).joined(separator: "\r\n")
        let active = RecoveredConfiguration.isolating(text, hasArchive: hasArchive).split(separator: "\n").filter {
            $0.first != "#"
        }
        #expect(active == ["work_mem = 7MB"] + (hasArchive ? ["archive_mode = on"] : []))
    }
}
