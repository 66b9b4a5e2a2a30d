import Domain

/// One thing that was done to a dump, a base backup or a WAL file on its way into storage.
package enum Layer: Hashable, Sendable {
    /// These two have the command that undoes them.
    case compression([String])
    case encryption([String])
    case archive(Archive, member: String)
    /// As the redirection of Windows PowerShell writes it.
    case utf16
    /// So many bytes of messages, or a byte order mark, precede the SQL.
    case preamble(Int)
    /// A terminal has put a carriage return before each line feed.
    case carriageReturns
    /// The messages of `pg_dump --verbose` are between the lines.
    case progressMessages

    /// The Bash command that undoes it, from standard input to standard output.
    func filter(readsAll: Bool) -> String {
        switch self {
        case .compression(let command), .encryption(let command): command.map(ShellText.word).joined(separator: " ")
        case .archive(let archive, let member): archive.printing(member, readsAll: readsAll)
        case .utf16: "iconv -f UTF-16 -t UTF-8"
        case .preamble(let count): "tail -c +\(count + 1)"
        case .carriageReturns: #"sed 's/\r$//'"#
        case .progressMessages:
            #"sed -E '/^pg_dump(all)?: (connecting|creating|dropping|dumping|executing|processing) [^\t]*$/d'"#
        }
    }

    package var isEncryption: Bool { if case .encryption = self { true } else { false } }
    package var isArchive: Bool { if case .archive = self { true } else { false } }
}

extension [Layer] {
    /// The Bash pipeline that undoes them, the outermost first. Unless it `readsAll`, it may close its input early.
    package func pipeline(into sink: String? = nil, readsAll: Bool = true) -> String {
        let commands: [String] = map { $0.filter(readsAll: readsAll) } + [sink].compactMap(\.self)
        return commands.isEmpty ? "cat" : commands.joined(separator: " | ")
    }
}

/// A file that contains others, and the Bash commands that read it from standard input.
package enum Archive: Hashable, Sendable {
    case tar, zip

    package init?(of head: [UInt8]) {
        let isZip: Bool = head.starts(with: [0x50, 0x4B, 3, 4])
        guard isZip || head.dropFirst(257).starts(with: "ustar".utf8) else { return nil }
        self = isZip ? .zip : .tar
    }

    package var listing: String { self == .tar ? Self.runTar("-t --quoting-style=literal") : Self.runUnzip("-Z1", "") }

    fileprivate func printing(_ member: String, readsAll: Bool) -> String {
        guard self == .tar else { return Self.runUnzip("-p", ShellText.word(Self.pattern(member))) }
        let name: String = "--no-unquote -- \(ShellText.word(member))"
        return readsAll ? Self.runTar("-xO \(name)") : "tar -f - -xO --occurrence \(name)"
    }

    /// `folder` ends with a slash, or is empty for all members.
    package func extracting(_ folder: String, into directory: String) -> String {
        let target: String = ShellText.word(directory)
        let command: String =
            self == .tar
            ? Self.runTar("-xC \(target) --no-unquote -- \(folder.isEmpty ? "" : ShellText.word(folder))")
            : Self.runUnzip("-qo", "\(ShellText.word(Self.pattern(folder) + "*")) -d \(target)")
        return "{ mkdir -p \(target) && \(command); }"
    }

    /// tar leaves the padding unread, which would break the pipe.
    private static func runTar(_ arguments: String) -> String {
        "{ setpriv --pdeathsig KILL tar -f - \(arguments) && cat >/dev/null; }"
    }

    /// unzip must seek, so a stream goes into an unlinked file first.
    private static func runUnzip(_ options: String, _ arguments: String) -> String {
        let spool: String =
            #"t=$(mktemp -p "${TMPDIR:-/var/tmp}") && exec 5<>"$t" && rm "$t" && cat >&5 && exec <&5"#
        return "( [ -f /dev/stdin ] || { \(spool); } || exit 126; unzip \(options) /dev/stdin \(arguments) )"
    }

    private static func pattern(_ name: String) -> String {
        name.map { "[*?\\-".contains($0) ? "\\\($0)" : "\($0)" }.joined()
    }
}
