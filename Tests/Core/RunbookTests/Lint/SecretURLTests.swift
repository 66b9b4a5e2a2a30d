import Runbook
import Testing

struct SecretURLTests {
    @Test(arguments: [
        "/integration/0123456789abcdef0123456789abcdef/enqueue", "/hooks/k3f9xq7mzr8bdp5wnh4tjy6gce",
        "/ping/1b4e28ba-2fa1-11d2-883f-0016d3cca427", "/services/T0/B0/xHkLpQvRtWsZmNcBdGHaKLeT",
        "/in/R0ABCDE1FGH2IJKLMN3OPQRSTUVWXYZ4", "?sig=9f86d081884c7d659a2feaa0c55ad015", "/x?token=t",
    ])
    func aKeyIsFoundInPathAndQuery(target: String) { #expect(SecretURL.containsKey("https://example.com" + target)) }

    @Test(arguments: [
        "https://example.com", "https://example.com/api/v2/alerts?team=shop",
        "https://example.com/prodAlertsForShop2024",
        "https://example.com/infrastructurenotifications/us-east-1", "https://a1b2c3d4e5f6a7b8c9d0.example.com/alerts",
    ])
    func wordsAndHostNamesAreNoKeys(url: String) { #expect(!SecretURL.containsKey(url)) }
}
