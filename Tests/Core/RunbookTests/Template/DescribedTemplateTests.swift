import Runbook
import Testing

struct DescribedTemplateTests {
    @Test(arguments: [
        (#"'{{"{{"}}.State.Running}}' {{ target }}"#, "'{{.State.Running}}' <target>"),
        (#"{{ "{{" }}target}}"#, "{{target}}"), ("{{json .Mounts}} {{}} {{", "{{json .Mounts}} {{}} {{"),
        (#"{"a":{"b":{{inputs.b}}}}"#, #"{"a":{"b":<inputs.b>}}"#),
    ])
    func onlyPlaceholdersAreReplacedForAReader(text: String, shown: String) {
        let described = Template.describing(text) { "<\($0)>" }
        #expect(described == shown)
    }
}
