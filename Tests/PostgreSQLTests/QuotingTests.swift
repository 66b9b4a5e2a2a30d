import Testing

@testable import PostgreSQL

/// For Swift, a quote beside a combining mark is part of another `Character`. For PostgreSQL it ends the value.
struct QuotingTests {
    private static let value = "a'\u{301} \u{600}'"

    @Test func libpqReadsAQuotedValueBackUnchanged() throws {
        let setting = "password=\(ConnectionString.quoted(Self.value))"
        #expect(setting == "password='a\\'\u{301} \u{600}\\''")
        #expect(try ConnectionString(setting).text == setting)
    }

    @Test func everyQuoteOfAnSQLLiteralIsDoubled() {
        #expect(TableFenceScript.quoted(Self.value) == "'a''\u{301} \u{600}'''")
    }

    @Test func aSettingStaysOneQuotedLine() {
        var settings = SystemSettings("")
        settings.fence(because: Self.value + "\nport = 1")
        #expect(settings.text.hasSuffix(" = 'a''\u{301} \u{600}''\\nport = 1'\n"))
    }
}
