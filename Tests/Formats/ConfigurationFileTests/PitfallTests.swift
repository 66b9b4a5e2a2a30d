import Ports
import Testing
import YAML

struct PitfallTests {
    /// The refusal, or the warnings with a ? before each.
    private func verdict(_ text: String, rules: Tree.Rules = .configuration) -> String {
        do {
            let warnings = try Tree.document(in: text, rules: rules)?.warnings ?? []
            return warnings.map { "?\($0.place) \($0.message)" }.joined()
        } catch { return "\(error.place) \(error.message)" }
    }

    static let changed: [(String, String)] = [
        ("run: ! test -e pid", "1:6 YAML drops a leading !"), ("run: ! [ -e pid ]", "1:6 YAML drops a leading !"),
        ("run: !grep x", "1:6 YAML drops a leading !"), ("a: !!binary aGk=", "?1:4 YAML drops a leading !"),
        ("command: [test, ! , -e, x]", "1:17 YAML drops a leading !"), ("a: !s3cret", "1:4 YAML drops a leading !"),
        ("a: &s3cret", "1:4 YAML drops the word"), ("a: &more text", "?1:4 YAML drops the word"),
        ("a: 1\nrun: echo '東🎉 # b' >c", "2:15 YAML drops the rest"), ("a: see ticket #12", "?1:15 YAML drops the rest"),
        ("instructions: Tell #ops", "?1:20 YAML drops the rest"),
        ("run: backup.sh #nightly", "?1:16 YAML drops the rest"),
        ("run:\n  cd a\n  rm b", "3:3 YAML joins"), ("run: >\n  app stop\n  app start\n", "3:3 YAML joins"),
        ("run: 'cd a\n  rm b'", "2:3 YAML joins"), ("run: >-\n  a \\\n  -b", "3:3 YAML joins"),
        ("run: >\n  # it's first\n  b", "3:3 YAML joins"), ("by_hand: cd a\n  rm b", "?2:3 YAML joins"),
        ("run: >\n  ssh a\n  ssh b c", "?3:3 YAML joins"), ("description: in 'a #b'", "?1:20 YAML drops the rest"),
        ("run: >\n  sudo -u postgres\n  psql shop", "?3:3 YAML joins"), ("run: >\n  cp a\n  b", "?3:3 YAML joins"),
        ("command:\n- sh\n- -ec\n- cd a\n  rm b", "5:3 YAML joins"),
        ("a: {run: echo a, b}", "1:18 YAML takes this for a key"), ("a: {run: b, ssh:c}", "1:13 YAML takes this"),
        ("command: [psql, --host=a,b]", "?1:25 this comma"), ("mode: 0640", "?1:7 a leading 0"),
        (#"a: "b\0c""#, "1:4 a NUL"), (#"run: "grep '\bword'""#, "?1:6 in double quotes"),
        ("with: {parameters: {a: True}}", "?1:24 this is passed on"),
        ("hooks:\n  a:\n    ssh:\n    run: b", "?3:9 ssh is empty"),
    ]

    @Test(arguments: changed)
    func aValueThatYAMLWouldChangeIsReported(text: String, start: String) {
        for text in [text, text.replacing("\n", with: "\r\n")] {
            let found = verdict(text)
            #expect(found.hasPrefix(start), "\(found)")
            #expect(verdict(text, rules: .lenient) == "")
        }
    }

    static let intact: [String] = [
        "run: '! test -e pid'", "run: test ! -e pid && a &", "a: !!str 5", "a: &b c d\ne: *b", "a: &b 5m",
        "a: &b {c: d}",
        "run: echo 'a' # it's fine", "a: Don't wait # it's late", "run: a b  #why", "every: 5s #five",
        "title: Restore #todo", "run: >\n  a 'b #c'\n  -d", "a: b#c",
        "run: |\n  ! a #b\n  c", "run: >\n  dump\n  --all |\n  gzip\n  > a &&\n  b\n", "run: >\n  a\n\n  b\n",
        "run: psql -c 'SELECT 1\n  FROM a'", "run: >\n  rsync -a\n  from/\n  host:/to", "run: \"a\\\n  b\"",
        "run: echo\(String(repeating: " word", count: 15))\n  word", "instructions: >\n  Call\n  them.",
        "a: {b: , c : }", "a:\nb:", "command: [a,b,c]", "command: [a, 'b,c']", #"a: "\\b\n\t""#, #"{"a":"","b":null}"#,
        "with: {pinned: True, parameters: {a: 'True'}}",
    ]

    @Test(arguments: intact)
    func aValueThatMeansWhatItSaysIsAccepted(text: String) { #expect(verdict(text) == "") }
}
