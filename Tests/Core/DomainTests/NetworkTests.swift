import Testing

@testable import Domain

struct NetworkTests {
    @Test(
        arguments: [
            ("db.example.com:5432", "db.example.com", 5432), ("192.0.2.1", "192.0.2.1", nil),
            ("A_b.Example", "a_b.example", nil),
            ("[2001:db8::1]:80", "2001:db8::1", 80), ("[2001:db8::1]", "2001:db8::1", nil),
            ("2001:db8::1", "2001:db8::1", nil),
        ] as [(String, String, UInt16?)]
    )
    func aPlaceIsReadInItsParts(text: String, host: String, port: UInt16?) {
        #expect(HostAndPort(text)?.host == host)
        #expect(HostAndPort(text)?.port == port)
    }

    @Test(arguments: [
        "", ":80", "a:", "a:0", "a:65536", "a:+1", "[a]:1", "[::1", "[::1]x", "[]:1", "a b", "u@a", "7420", "http://a",
        "::-0", "1.2.3",
    ])
    func aTextWithoutHostAndPortIsInvalid(text: String) { #expect(HostAndPort(text) == nil) }
}
