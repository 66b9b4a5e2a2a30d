import Domain
import Host
import Testing

@testable import Hooks

struct HookOutputTests {
    private func scan(_ bytes: some Sequence<UInt8>) -> HookOutputScanner {
        let scanner = HookOutputScanner(hiding: SecretMask(["hunter", " hunter's2 "])) { _ in }
        scanner.scan(bytes)
        scanner.finish()
        return scanner
    }

    private func text(_ count: Int) -> String { String(repeating: "x", count: count) }
    private func others(_ count: Int) -> String { (1...count).map { "::output n\($0)=1\n" }.joined() }

    @Test func outputsWithinTheLimitsArriveWhole() {
        let cases: [(String, String)] = [
            ("::output a=\(text(49_000))", text(49_000)), ("::output a=b=\tü\r\n", "b=\tü"), ("::output a=", ""),
            ("50%\r::output a=1", "1"), ("\u{1B}[32m::output a=1\u{1B}[0m", "1"), ("::output a=\u{301}", "\u{301}"),
            ("::output a=1\n+ echo ::output a=2", "1"), ("::output a=\0\n::output a=1\n::output b=\0", "1"),
            (others(63) + "::output a=0\n::output a=1", "1"), ("::output a=1\n" + others(200), "1"),
            ("::output b=\(text(49_000))\n::output a=\(text(500))", text(500)),
            ("::output a=1\nlog: ::output a=1", "1"), ("::output a=1\nok::output a=2\n::output a=3", "3"),
            ("::output a=1\necho ::output a=$A", "1"),
        ]
        for (printed, value) in cases {
            let outputs = scan(printed.utf8).outputs
            #expect(outputs["a"] == value && HookValues.defect(inOutputs: outputs, declared: ["a"]) == nil)
        }
    }

    @Test func outputThatWouldChangeIsRejectedWithItsReason() {
        let cases: [(String, String)] = [
            ("::output a=1\n::output a=\(text(60_000))", "48 KiB"),
            ("::output b=\(text(30_000))\n::output a=\(text(30_000))", "48 KiB"),
            ("::output a=1\(String(repeating: " ", count: 60_000))2", "48 KiB"),
            ("::output a=1\r2", "control"), ("::output a=1\0", "control"), ("::output a=\u{1B}[1m1", "control"),
            ("::output a=M?nchen", "UTF-8"), (others(64) + "::output a=1", "64 outputs"),
            ("::output a=me:hunter@db", "secret"), ("::output a=1\nok::output a=2", "middle"),
            ("::output a=1\nWaiting... ::output a=2", "middle"), ("ok::output a=1", "middle"),
            ("::output hunter_host=1", "name contains a secret"),
        ]
        for (printed, reason) in cases {
            let outputs = scan(printed.utf8.map { $0 == UInt8(ascii: "?") ? 0xFC : $0 }).outputs
            #expect(HookValues.defect(inOutputs: outputs, declared: ["a"])?.contains(reason) == true, "\(reason)")
            #expect(outputs.count <= HookValues.maxOutputs)
        }
    }

    @Test func secretsAreHiddenBeforeALineIsCut() {
        let lines = ["hunter's2", #"'hunter'\''s2'"#, "hun\u{1B}[0mter", "hunter\u{301}", text(4092) + "hunter"]
        for line in lines + ["::output summary=hunter"] {
            let scanner = scan(line.utf8)
            let kept = "\(scanner.printed) \(scanner.outputs)"
            #expect(kept.contains("<sec") && !kept.contains("hun") && !kept.contains("s2"))
        }
    }

    @Test func escapedSecretsAreHiddenAndOtherTextIsNot() {
        let mask = SecretMask([#"$a'b  \é&"#])
        let forms = [
            #"\$a\'b\ \ \\é\&"#, #"$a\'b  \\\303\251&"#, #"$a'b  \\\u00e9\u0026"#, #"$a''b  \é&"#, #"$a'b \é&"#,
            "%24a%27b%20%20%5C%C3%A9%26", "$a'b++%5c%c3%a9%26", #"$a&apos;b  \é&amp;"#, #"$a\'b  \\\xc3\xa9&"#,
        ]
        for form in forms { #expect(mask.shown("x=\(form) $a'b") == "x=<secret> $a'b") }
        #expect(SecretMask(["aä🔑'/"]).shown("a&#228;&#x1F511;&#039;&#x2f;") == "<secret>")
        #expect(SecretMask(["abcZq", "ZqKk7", "bc"]).shown("x abcZqKk7 y") == "x <secret> y")
        #expect(SecretMask(["Ab-1"]).shown(#"[[ x != \A\b\-\1 ]]"#) == "[[ x != <secret> ]]")
        #expect(SecretMask([#"a"é"#]).shown(#"a\\\"\\u00e9"#) == "<secret>")
    }

    @Test func base64OfASecretIsHiddenAtEveryOffset() {
        let mask = SecretMask(["hunter", "??????", "abc", text(57) + "yyyyyy"])
        let cases: [(String, String)] = [
            ("aHVudGVyCg==", "<secret>Cg=="), ("Basic YWRhOmh1bnRlcg==", "Basic YWRhOm<secret>g=="),
            ("YTpodW50ZXI=", "YTp<secret>I="), ("Pz8/Pz8/ Pz8_Pz8_ Pz8%2FPz8%2F", "<secret> <secret> <secret>"),
            (String(repeating: "eHh4", count: 19), "<secret>"), ("eXl5eXl5", "<secret>"), ("YWJj", "YWJj"),
        ]
        for (printed, shown) in cases { #expect(mask.shown(printed) == shown) }
        #expect(scan("::output a=aHVudGVyCg==".utf8).outputs["a"] == nil)
    }

    @Test func valueThatSeemsToHaveSeveralLinesGetsOneWarning() {
        let several = [
            "{\n  \"a\": 1\n}", "-----BEGIN CERTIFICATE-----\nMIIB", "\(text(76))\nCg==", "i-0a1\ni-0b2",
            "192.0.2.1\n192.0.2.20\n192.0.2.3", "orders\nusers\nitems",
        ]
        let single = ["{}\nok", "12\ndone", "db1\ndb1", "db1\n\ndb2", "1\n2 rows", "1\n50%", "[\n::output b=]"]
        for value in several + single {
            let scanner = scan("::output a=\(value)".utf8)
            let warnings = scanner.printed.filter { $0.hasPrefix("warning: the output a ") }
            #expect(warnings.count == (several.contains(value) ? 1 : 0), "\(value)")
            #expect(scanner.outputs["a"] == value.prefix(before: "\n"))
        }
    }

    @Test func parametersBeyondALimitAreRefusedByName() {
        for value in [text(128 << 10), "\0"] {
            #expect(HookValues.defect(inParameters: ["a": "", "ids": value])?.hasPrefix("parameter ids") == true)
            #expect((try? HookEnvironment.merge(["ids": value], into: [:], of: "load").get()) == nil)
        }
        #expect(HookValues.defect(inParameters: ["ids": text(HookValues.maxOutputBytes)]) == nil)
    }

    @Test func remoteRecordsAreFoundWhereverOutputIsSplit() {
        let bytes = Array("hi\u{1E}77 begin\n\u{1E}77 process 12 db\na\u{1E}7\n\u{1E}\u{1E}77 exit 3\nlate".utf8)
        for split in bytes.indices {
            var transcript = RemoteTranscript(token: "77")
            let printed = transcript.read(bytes[..<split]) + transcript.read(bytes[split...])
            #expect(String(decoding: printed, as: UTF8.self) == "a\u{1E}7\n\u{1E}late")
            #expect(transcript.exitCode == 3 && transcript.process?.host == "db" && transcript.login.written == "hi")
        }
    }
}
