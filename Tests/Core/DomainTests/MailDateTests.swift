import Domain
import Testing

struct MailDateTests {
    @Test func mailDateIsEnglishPaddedAndInUTC() {
        #expect(Timestamp(milliseconds: 0).mailDate == "Thu, 01 Jan 1970 00:00:00 +0000")
        #expect(Timestamp("2026-12-21T23:04:59.999Z")?.mailDate == "Mon, 21 Dec 2026 23:04:59 +0000")
    }
}
