import Domain
import Host

/// Separates a remote hook's output from that of the login, and finds out how the hook ended.
///
/// The end of ssh tells neither when nor how: OpenSSH waits for every background process, and a forced command may exit
/// with 0 without running anything. So remote-hook.sh writes records into the output. Each is the byte 0x1E, the run's
/// token, and a line: `begin`, then `process PID HOST`, then `exit CODE`.
struct RemoteTranscript {
    private(set) var hasBegun: Bool = false
    private(set) var process: (id: Int32, host: String)?
    private(set) var exitCode: Int32?
    /// What was printed before the hook began.
    let login = OutputTail(size: 4096)

    private let mark: [UInt8]
    /// The bytes of what is, or may become, a record.
    private var record: [UInt8] = []

    init(token: String) { mark = Array("\u{1E}\(token) ".utf8) }

    /// Returns the part that the hook has printed.
    mutating func read(_ piece: ArraySlice<UInt8>) -> [UInt8] {
        var (printed, rest): ([UInt8], ArraySlice<UInt8>) = ([], piece)
        while let byte = rest.first {
            let isInRecord: Bool =
                record.count < mark.count ? byte == mark[record.count] : record.count < Self.maxRecordLength
            if isInRecord {
                rest = rest.dropFirst()
                if byte == UInt8(ascii: "\n") { endRecord() } else { record.append(byte) }
            } else {
                let end: Int = rest.firstIndex(of: mark[0]) ?? rest.endIndex
                record += rest[..<end]
                if hasBegun { printed += record } else { login.append(record) }
                (record, rest) = ([], rest[end...])
            }
        }
        return printed
    }

    private mutating func endRecord() {
        let line = String(decoding: record.dropFirst(mark.count), as: UTF8.self)
        let words: [String] = line.fields(separatedBy: " ", maxSplits: 2)
        (record, hasBegun) = ([], true)
        guard words.count > 1, let number = Int32(words[1]) else { return }
        if words[0] == "exit" { exitCode = number }
        if words[0] == "process", words.count == 3, number > 1 { process = (number, words[2]) }
    }

    /// Enough for any host name.
    private static let maxRecordLength: Int = 512
}
