import Domain
import Testing
import TimeZones

struct TypedTimeTests {
    private let now = Timestamp("2026-11-23T11:15:00.400Z")

    @Test(arguments: [
        "2026-11-23t08:15:00z", " 2026-11-23T08:15:00Z\n", "2026-11-23 08:15 utc", "2026-11-23 8:15 GMT",
        "2026-11-23 08:15:00 +0000 UTC", "2026-11-23 12:15:00 +0400 +04 m=+0.01", "2026-11-23 02:15:00 -0600 CST",
        "Mon 2026-11-23 09:15:00 CET", "Mon Nov 23 08:15:00 UTC 2026", "Mon Nov 23 03:15:00 AM EST 2026",
        "Mon Nov 23 05:15:00 -03 2026", "Mon Nov 23 09:15:00 2026 +0100", "Mon, 23 Nov 2026 08:15:00 +0000 (UTC)",
        "[23/Nov/2026:00:15:00 -0800]", "23-Nov-2026 08:15:00 UTC", "20261123T081500Z", "20261123T0315-05",
        "20261123081500Z", "2026-11-23T08-15-00Z", "2026-11-23T13:45:00,000000000+05:30", "2026/11/23 17:15 JST",
        "November 23, 2026, 09:15 (UTC+01:00)", "Nov 23rd, 2026 at 1:45\u{202F}p.m. GMT+5:30", "23.11.2026 09:15 CET",
        "11/23/2026, 12:15:00 AM US/Pacific", "Mon Nov 23 2026 09:15:00 GMT+0100 (Central European Standard Time)",
        "2026-11-23 09:15 Europe/Berlin", "2026-11-23 05:15 america/argentina/buenos_aires", "2026-11-23 17:15 Japan",
        "2026-11-23T09:15:00+01:00[Europe/Berlin]", "2026-11-23 2pm Asia/Kathmandu", "08:15 UTC on 23 November 2026",
        "@1795421700", "1795421700", "1795421700000", "3 hours ago", "3h ago", "2h60m ago", "-3h", "now-180m",
        "an hour and 120 minutes ago", "0.125 days ago", "today 08:15 UTC", "yesterday 21:15 Pacific/Auckland",
    ])
    func everyUnambiguousSpellingIsTheSameInstant(text: String) throws {
        #expect(try TypedTime.read(text, now: now)?.get().description == "2026-11-23T08:15:00.000Z")
    }

    @Test(arguments: [
        ("2026-10-25 02:30 CEST", "2026-10-25T00:30:00.000Z"), ("2026-10-25 02:30 CET", "2026-10-25T01:30:00.000Z"),
        ("2026-10-25 03:00 Europe/Berlin", "2026-10-25T02:00:00.000Z"),
        ("2026-03-29 03:00 Europe/Berlin", "2026-03-29T01:00:00.000Z"),
        ("2026-11-23 08:15:02,9999 UTC", "2026-11-23T08:15:02.999Z"), ("@1795421700.5", "2026-11-23T08:15:00.500Z"),
    ])
    func fractionsAndClockChangesAreReadExactly(text: String, time: String) throws {
        #expect(try TypedTime.read(text, now: nil)?.get().description == time)
    }

    @Test(arguments: [
        ("2026-11-23 08:15", "no time zone"), ("2026-11-23T08:15:00", "no time zone"), ("202611230815", "no time zone"),
        ("2026-11-23-08-15-02", "no time zone"), ("2026-11-23", "no time of day"), ("yesterday", "no time of day"),
        ("08:15 UTC", "no complete date"), ("Nov 23 08:15:00", "no complete date"),
        ("2026-11-23 08:15 IST", "ambiguous"), ("2026-11-23 08:15 CST", "ambiguous"),
        ("2026-07-01 08:15 CET", "+02:00 or +01:00"), ("2026-11-23 08:15 +0100 UTC", "two different"),
        ("2026-10-25 02:30 Europe/Berlin", "twice"), ("2026-03-29 02:30 Europe/Berlin", "does not exist"),
        ("2026-11-23 08:15 Europe/Berln", "unknown"), ("03/11/2026 08:15 UTC", "month first"),
        ("Tue 2026-11-23 08:15 UTC", "day of the week"), ("2026-02-30 08:15 UTC", "not a valid"),
        ("2026-11-23T25:15Z", "not a valid"), ("2026-11-23 13:15 am UTC", "not a valid"),
        ("2026-11-23 08:15 UTC -5 min", "not a valid"), ("last tuesday", "not a valid"), ("1M ago", "not a valid"),
        ("999999 weeks ago", "not a valid"), ("3h", "3h ago"), ("3h ago", "relative"), ("today 8am UTC", "relative"),
    ])
    func whatWouldNeedAGuessIsRefused(text: String, reason: String) {
        let problem = #expect(throws: TypedTime.Problem.self) { try TypedTime.read(text, now: nil)?.get() }
        #expect(problem?.message.contains(reason) == true)
    }

    @Test(arguments: [
        "latest", "", "shop-2026-11-23-0815.tar.gz", "20261123T081500Z.dump", "20261123-081500F", "12345678",
        "123d456d",
        "rds:shop-2026-11-23-08-15", "daily/shop-2026-11-23.sql", "2026-11-23/shop.dump", "before the upgrade",
    ])
    func namesOfBackupsAreNotReadAsTimes(text: String) {
        #expect(TypedTime.read(text, now: now) == nil)
    }
}
