import Testing

@testable import PostgreSQL

/// For Swift, a quote beside a combining mark is part of another `Character`. For PostgreSQL it ends the value.
struct QuotingTests {
    private static let value = "a'\u{301} \u{600}'"

    @Test func libpqReadsAQuotedValueBackUnchanged() throws {
        let setting = "password=\(ConnectionString.quoted(Self.value))"
        #expect(setting == "password='a\\'\u{301} \u{600}\\''")
        #expect(try ConnectionString(setting).password == Self.value)
    }

    @Test(arguments: ["x@s3cret", "x@y:s3cret", "s3cret/x"])
    func aPasswordThatWasNotEncodedIsRefusedAndNotShown(password: String) {
        let failure = #expect(throws: PostgresFailure.self) {
            try ConnectionString("postgresql://ada:\(password)@127.0.0.1/shop")
        }
        #expect(failure?.message.contains("%40") == true && failure?.message.contains("s3cret") == false)
    }

    @Test(arguments: ["host=@abstract", "host=/run/postgresql@15,east port=5432,", "postgresql://ada:x%40y@east/shop"])
    func socketsAndEncodedPasswordsMayHaveAnAtSign(text: String) throws { _ = try ConnectionString(text) }

    @Test func everyQuoteOfAnSQLLiteralIsDoubled() {
        #expect(Self.value.sqlLiteral == "'a''\u{301} \u{600}'''")
    }

    @Test func aSettingStaysOneQuotedLine() {
        var settings = SystemSettings("")
        settings.fence(because: Self.value + "\nport = 1")
        #expect(settings.text.hasSuffix(" = 'a''\u{301} \u{600}''\\nport = 1'\n"))
    }
}
