import Glibc
import Synchronization

/// The terminal that a command writes to and, in full-screen mode, reads keys from.
package protocol CommandTerminal: Sendable {
    /// Whether standard output is a terminal that supports ECMA-48.
    var isInteractive: Bool { get }
    /// The same for standard error.
    var isErrorInteractive: Bool { get }
    /// The current size of the terminal on standard output.
    var size: ScreenSize { get }
    /// Why a write to standard output failed; `nil` if none did, or if the reader closed the pipe.
    var outputFailure: String? { get }
    /// Whether a write to standard output has failed for any reason.
    var hasLostOutput: Bool { get }

    /// Writes to standard output at once.
    func write(_ text: String)
    /// Writes to standard error at once.
    func writeError(_ text: String)

    /// Enters full-screen mode with unbuffered input. Requires an interactive terminal.
    func enterScreen()
    /// Restores the terminal's previous state.
    func leaveScreen()
    /// The input since the last call. Never blocks.
    func pressedKeys() -> [UInt8]
    /// The next input line outside full-screen mode. Never blocks.
    func typedLine() -> TypedLine
    /// Shows or hides what is typed.
    func setEcho(_ isOn: Bool)
}

extension CommandTerminal {
    package var hasLostOutput: Bool { outputFailure != nil }
}

/// The result of polling for an input line.
package enum TypedLine: Hashable, Sendable {
    case pending
    /// Without the line terminator.
    case complete(String)
    /// No more lines will come.
    case ended
}

/// How much fits on a terminal.
package struct ScreenSize: Hashable, Sendable {
    package var columns: Int
    package var rows: Int

    package init(columns: Int, rows: Int) {
        self.columns = columns
        self.rows = rows
    }

    /// The default for a terminal that reports no size (VT100).
    package static let standard = ScreenSize(columns: 80, rows: 24)
}

/// The terminal, or the pipes, that the program was started with.
package final class HostTerminal: CommandTerminal {
    package let isInteractive: Bool
    package let isErrorInteractive: Bool
    /// The terminal settings from before full-screen mode.
    private let saved = Mutex<termios?>(nil)
    /// The `errno` of the first failed write to standard output.
    private let failure: Mutex<Int32?> = Mutex(nil)

    /// - Parameter type: the value of `TERM`.
    package init(type: String?) {
        let isAble = type.map { !$0.isEmpty && $0 != "dumb" } ?? false
        isInteractive = isAble && isatty(STDOUT_FILENO) == 1 && isatty(STDIN_FILENO) == 1
        isErrorInteractive = isAble && isatty(STDERR_FILENO) == 1
    }

    package var size: ScreenSize {
        var size = winsize()
        guard ioctl(STDOUT_FILENO, UInt(TIOCGWINSZ), &size) == 0, size.ws_col > 0, size.ws_row > 0 else {
            return .standard
        }
        return ScreenSize(columns: Int(size.ws_col), rows: Int(size.ws_row))
    }

    /// EPIPE is not a failure: a reader such as `head` has read all it needs.
    package var outputFailure: String? {
        failure.withLock { $0 }.flatMap { $0 == EPIPE ? nil : String(cString: strerror($0)) }
    }

    package var hasLostOutput: Bool { failure.withLock { $0 != nil } }

    package func write(_ text: String) {
        guard let error = Self.write(text, to: STDOUT_FILENO) else { return }
        failure.withLock { $0 = $0 ?? error }
    }

    package func writeError(_ text: String) { _ = Self.write(text, to: STDERR_FILENO) }

    /// - Returns: the `errno` of a failed write.
    private static func write(_ text: String, to file: Int32) -> Int32? {
        var rest = Array(text.utf8)[...]
        while !rest.isEmpty {
            let count = rest.withUnsafeBytes { Glibc.write(file, $0.baseAddress, $0.count) }
            if count >= 0 {
                rest = rest.dropFirst(count)
            } else if errno == EAGAIN {
                // Node.js and ssh leave pipes in non-blocking mode.
                var output = pollfd(fd: file, events: Int16(POLLOUT), revents: 0)
                poll(&output, 1, -1)
            } else if errno != EINTR {
                return errno
            }
        }
        return nil
    }

    package func enterScreen() {
        var settings = termios()
        guard tcgetattr(STDIN_FILENO, &settings) == 0 else { return }
        saved.withLock { $0 = settings }
        settings.c_lflag &= ~tcflag_t(ICANON | ECHO | ISIG)
        // Make reads return immediately with whatever is available.
        withUnsafeMutableBytes(of: &settings.c_cc) { keys in
            keys[Int(VMIN)] = 0
            keys[Int(VTIME)] = 0
        }
        tcsetattr(STDIN_FILENO, TCSAFLUSH, &settings)
        write("\u{1B}[?1049h\u{1B}[?25l\u{1B}[2J")
    }

    package func leaveScreen() {
        guard var settings = saved.withLock({ $0.take() }) else { return }
        write("\u{1B}[?25h\u{1B}[?1049l")
        tcsetattr(STDIN_FILENO, TCSAFLUSH, &settings)
    }

    package func setEcho(_ isOn: Bool) {
        var settings = termios()
        guard tcgetattr(STDIN_FILENO, &settings) == 0 else { return }
        settings.c_lflag = isOn ? settings.c_lflag | tcflag_t(ECHO) : settings.c_lflag & ~tcflag_t(ECHO)
        // The rest of a pasted secret must reach neither the next prompt nor the shell.
        tcsetattr(STDIN_FILENO, TCSAFLUSH, &settings)
    }

    package func pressedKeys() -> [UInt8] {
        var bytes = [UInt8](repeating: 0, count: 64)
        let count = read(STDIN_FILENO, &bytes, bytes.count)
        return Array(bytes.prefix(max(0, count)))
    }

    package func typedLine() -> TypedLine {
        var input = pollfd(fd: STDIN_FILENO, events: Int16(POLLIN), revents: 0)
        guard poll(&input, 1, 0) > 0 else { return .pending }
        // In canonical mode, a terminal returns one line per read, of at most this size (termios).
        var bytes = [UInt8](repeating: 0, count: 4096)
        let count = read(STDIN_FILENO, &bytes, bytes.count)
        guard count > 0 else { return .ended }
        return .complete(String(decoding: bytes.prefix(count).prefix { $0 != UInt8(ascii: "\n") }, as: UTF8.self))
    }
}
