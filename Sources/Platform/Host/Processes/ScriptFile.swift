import Domain
import Glibc

/// The first lines of a program, which decide how it starts (execve(2)).
struct ScriptFile {
    private let path: String
    private let start: [UInt8]

    /// `nil` for a file that this process cannot read.
    init?(path: String) {
        guard let start = OpenFile(at: path, flags: O_NONBLOCK)?.bytes(at: 0, atMost: Self.maxLineLength) else {
            return nil
        }
        (self.path, self.start) = (path, start)
    }

    /// Why the kernel cannot start the interpreter of its `#!` line.
    var interpreterDefect: String? {
        guard let interpreter = Self.interpreter(in: start[...]).first else { return nil }
        if let lineEndDefect { return lineEndDefect }
        return access(interpreter, F_OK) != 0 && errno == ENOENT ? absence(of: interpreter) : nil
    }

    /// Why a shell would misread it.
    var encodingDefect: String? {
        guard start.starts(with: [0xFF, 0xFE]) || start.starts(with: [0xFE, 0xFF]) else {
            return start.contains(0) ? nil : lineEndDefect
        }
        return "\(path) is in UTF-16, with which it cannot start: save it as UTF-8 without a byte-order mark"
    }

    /// Why the interpreter that its author meant would not run it.
    func firstLineDefect(in environment: [String: String]) -> String? {
        if start.starts(with: [0xEF, 0xBB, 0xBF]) {
            return "\(path) begins with a byte-order mark, which breaks its first line: "
                + #"sed -i '1s/^\xEF\xBB\xBF//' \#(ShellText.word(path))"#
        }
        let text: ArraySlice<UInt8> = start.drop { " \t\n".utf8.contains($0) }
        let words: [String] = Self.interpreter(in: text)
        guard let interpreter = words.first else { return nil }
        guard text.startIndex == 0 else {
            return interpreter == "/bin/sh" ? nil : "\(path) has white space before #!, so sh would run it: remove that"
        }
        guard interpreter.hasSuffix("/env"), words.count > 1, !words[1].hasPrefix("-") else { return nil }
        guard words.count == 2 else {
            return "\(path) cannot start: env takes the rest of its first line as one name; write env -S"
        }
        return Command([words[1]]).executable(in: environment) == nil ? absence(of: words[1]) : nil
    }

    private var lineEndDefect: String? {
        guard start.prefix(while: { $0 != UInt8(ascii: "\n") }).last == UInt8(ascii: "\r") else { return nil }
        return "\(path) has line ends of Windows, with which it cannot start: sed -i 's/\\r$//' \(ShellText.word(path))"
    }

    private func absence(of interpreter: String) -> String {
        "\(path) cannot start: its first line names \(interpreter), which is not on this host"
    }

    /// The words after a leading `#!`.
    private static func interpreter(in text: ArraySlice<UInt8>) -> [String] {
        guard text.starts(with: "#!".utf8) else { return [] }
        let line: ArraySlice<UInt8> = text.dropFirst(2).prefix { $0 != UInt8(ascii: "\n") }
        return line.split { " \t".utf8.contains($0) }.map { String(decoding: $0, as: UTF8.self) }
    }

    /// As much as Linux reads of it.
    private static let maxLineLength: Int = 255
}

extension Command {
    /// As ``defect(in:)``, and also why a user's script would start but not run as it was meant. Some of those scripts
    /// work by luck, so this must not keep an agent from starting.
    package func scriptDefect(in environment: [String: String], from directory: String = "/") -> String? {
        if let defect = defect(in: environment) { return defect }
        guard let file = executable(in: environment) else { return nil }
        if access("\(file)/", F_OK) == 0 {
            return file == arguments.first ? "\(file) is a directory: name the program in it" : nil
        }
        let script: ScriptFile? = ScriptFile(path: file)
        if let defect = script?.encodingDefect ?? script?.firstLineDefect(in: environment) { return defect }
        return permissionDefect(of: file) ?? argumentDefect(of: file, from: directory)
    }

    /// The path of a script that a command names; `nil` if an earlier step may still deploy it: it is missing, and
    /// has an absolute path or no directory yet.
    package static func script(_ name: String, from directory: String) -> String? {
        guard !name.hasPrefix("/") else { return access(name, F_OK) == 0 ? name : nil }
        let relative: Substring = name.dropFirst(name.hasPrefix("./") ? 2 : 0)
        let path: String = "\(directory == "/" ? "" : directory)/\(relative)"
        let parent: String = path.fields(separatedBy: "/").dropLast().joined(separator: "/")
        return access("\(parent)/", F_OK) == 0 ? path : nil
    }

    /// For `[bash, deploy.sh]`.
    private func argumentDefect(of program: String, from directory: String) -> String? {
        let name: String = program.fields(separatedBy: "/").last ?? ""
        let isShell: Bool = ["sh", "bash", "dash", "ksh", "zsh"].contains(name)
        guard isShell || ["python", "python3", "perl", "ruby", "php"].contains(name), arguments.count > 1,
            !arguments[1].hasPrefix("-"), !arguments[1].hasPrefix("+"),
            let path = Self.script(arguments[1], from: directory)
        else { return nil }
        if access(path, F_OK) != 0, errno == ENOENT { return "there is no script \(path): correct its path" }
        return isShell ? ScriptFile(path: path)?.encodingDefect : nil
    }

    /// Only what is certain without the user's groups and the file's ACL: nobody but another owner has access.
    private func permissionDefect(of file: String) -> String? {
        guard file.hasPrefix("/"), let user, let account = Account(name: user), account.id != 0 else { return nil }
        var path: String = ""
        for part in file.split(separator: "/") {
            path += "/\(part)"
            var status = stat()
            guard stat(path, &status) == 0, status.st_uid != account.id, status.st_mode & 0o011 == 0 else { continue }
            return "\(user) may not run \(file): only its owner has access to \(path); grant access, or move the script"
        }
        return nil
    }
}
