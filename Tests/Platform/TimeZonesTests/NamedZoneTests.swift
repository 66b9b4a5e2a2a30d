import Domain
import Testing
import TimeZones

struct NamedZoneTests {
    @Test(arguments: [
        ("Europe/Berlin", "2024-03-31 01:00Z", 60, 120),
        ("America/New_York", "2024-11-03 06:00Z", -240, -300),
        ("America/New_York", "2824-11-03 06:00Z", -240, -300),
        ("Australia/Sydney", "2024-04-06 16:00Z", 660, 600),
        ("Australia/Lord_Howe", "2024-10-05 15:30Z", 630, 660),
        ("Europe/Dublin", "2024-10-27 01:00Z", 60, 0),
        ("Asia/Gaza", "2016-03-25 23:00Z", 120, 180),
        ("Pacific/Apia", "2011-12-30 10:00Z", -600, 840),
        ("Europe/Moscow", "1991-03-30 23:00Z", 180, 180),
        ("PST", "2024-03-10 10:00Z", -480, -420),
        ("Asia/Calcutta", "2024-01-01 00:00Z", 330, 330),
        ("UTC-3:30", "2024-01-01 00:00Z", -210, -210),
    ])
    func offsetChangesAtTheExactSecond(name: String, time: String, before: Int, after: Int) throws {
        let zone = try #require(NamedZone(name))
        let instant = try #require(Timestamp(written: time)).milliseconds / 1000
        #expect(Int(zone.offset(at: instant - 1)) == before * 60)
        #expect(Int(zone.offset(at: instant)) == after * 60)
    }

    @Test func everySuggestedZoneCanBeRead() {
        #expect(NamedZone.suggestedNames.contains("Europe/Berlin"))
        #expect(NamedZone.suggestedNames.filter { NamedZone($0) == nil } == [])
    }

    @Test(arguments: ["", "europe/berlin", "CEST", "GMT+19", "GMT+530", "+01:00", "posix/Europe/Berlin"])
    func unknownNameIsNotAZone(name: String) { #expect(NamedZone(name) == nil) }
}
