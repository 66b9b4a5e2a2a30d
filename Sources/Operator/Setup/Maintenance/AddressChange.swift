import Client
import Domain
import Foundation

/// Replaces one IP address with another in configuration text, here and on hosts. It leaves longer addresses alone,
/// and agent IDs, which `holdfast init` derives from addresses and which never change.
struct AddressChange: Sendable {
    let old: String
    let new: String

    init(from first: String, to second: String) throws(CommandFailure) {
        guard let old = InternetAddress(first), let new = InternetAddress(second) else {
            let wrong: String = InternetAddress(first) == nil ? first : second
            throw CommandFailure(
                .usage,
                "\"\(wrong)\" is not an IP address: write the old and the new one, such as 10.2.0.5 10.2.0.9"
            )
        }
        guard old != new else { throw CommandFailure(.usage, "the old and the new address are the same") }
        guard old.octets.count == new.octets.count else {
            throw CommandFailure(
                .usage,
                "both addresses must be IPv4, or both IPv6: to change the family, add a new host"
            )
        }
        (self.old, self.new) = (old.description, new.description)
    }

    /// Extended regular expressions with a group on either side of the text to replace.
    private var substitutions: [(pattern: String, text: String)] {
        let address: String = old.replacing(".", with: "[.]")
        let inside: String = old.contains(":") ? "0-9A-Za-z:" : "0-9A-Za-z"
        let whole: String = "(^|[^\(inside).])\(address)($|[^\(inside)])"
        // Twice, because two addresses may share the character between them.
        return [
            (#"(^id: *["']?|agent["']? *: *["']?)\#(address)()"#, "@AGENT_ID@"), (whole, new), (whole, new),
            ("()@AGENT_ID@()", old),
        ]
    }

    func applied(to text: String) -> String {
        substitutions.reduce(text) { text, substitution in
            text.replacingOccurrences(
                of: "(?m)" + substitution.pattern,
                with: "$1\\\(substitution.text)$2",
                options: .regularExpression
            )
        }
    }

    /// The shell function `readdress FILE`, which does the same to a file, if it exists.
    var shellFunction: String {
        let program: String = substitutions.map { "s/\($0.pattern)/\\1\($0.text)\\2/g" }.joined(separator: "; ")
        return
            #"readdress() { if grep -qsF \#(old) "$1"; then rewrite "$1" sed -E \#(ShellText.word(program)) "$1"; fi; }"#
    }
}
