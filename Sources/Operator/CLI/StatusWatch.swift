import Client
import Domain
import OperatorAPI
import Synchronization

/// Runs `status --watch`: polls, draws, and handles keys.
struct StatusWatch {
    private let cluster: Cluster
    private let environment: CommandEnvironment
    private let isStandalone: Bool

    init(_ cluster: Cluster, isStandalone: Bool = false, in environment: CommandEnvironment) {
        self.isStandalone = isStandalone
        self.cluster = cluster
        self.environment = environment
    }

    func run() async throws(CommandFailure) {
        guard environment.terminal.isInteractive else {
            throw CommandFailure(.usage, "--watch needs a terminal: leave it out, or use --output json in a loop")
        }
        environment.terminal.enterScreen()
        defer { environment.terminal.leaveScreen() }
        let screen = SharedScreen(StatusScreen(isStandalone: isStandalone))
        await withTaskGroup(of: Void.self) { group in
            group.addTask { await refresh(screen) }
            group.addTask { await draw(screen) }
            // Drawing ends with q; both end when the program is stopped.
            await group.next()
            group.cancelAll()
        }
    }

    private func refresh(_ screen: SharedScreen) async {
        while !Task.isCancelled {
            do throws(CommandFailure) {
                screen.show(try await cluster.answerAndFailure(to: .status).view)
            } catch {
                screen.show(failure: error.message)
            }
            guard (try? await environment.wait(Self.refreshInterval)) != nil else { return }
        }
    }

    private func draw(_ screen: SharedScreen) async {
        var drawn: [StyledText] = []
        while !Task.isCancelled {
            for key in ScreenKey.keys(in: environment.terminal.pressedKeys()) {
                switch key {
                case .quit: return
                case .up: screen.scroll(by: -1)
                case .down: screen.scroll(by: 1)
                }
            }
            let lines = screen.current.lines(environment.terminal.size, for: environment.context)
            if lines != drawn { show(lines) }
            drawn = lines
            guard (try? await environment.wait(Self.inputPollInterval)) != nil else { return }
        }
    }

    /// Each line is written over the old one and the rest of it erased, so that nothing flickers.
    private func show(_ lines: [StyledText]) {
        let text = lines.map { $0.rendered(inColour: environment.isOutputColoured) + "\u{1B}[K" }
        environment.terminal.write("\u{1B}[H" + text.joined(separator: "\r\n") + "\u{1B}[J")
    }

    private static let refreshInterval = Duration.seconds(1)
    /// Keys must react at once.
    private static let inputPollInterval = Duration.milliseconds(50)
}

/// One frame of `status --watch`, always exactly as tall as the screen.
struct StatusScreen: Hashable, Sendable {
    /// The last known state; `nil` until a controller has answered.
    var view: StatusView?
    /// Why the last poll failed.
    var failure: String?
    /// The scroll offset.
    var firstLine = 0
    var isStandalone: Bool = false

    func lines(_ size: ScreenSize, for context: CommandContext? = nil) -> [StyledText] {
        guard size.rows > 1 else { return [heading.clipped(to: size.columns)] }
        let top = [heading] + (size.rows > Self.minRowsForSpacing ? [StyledText()] : [])
        let available = size.rows - top.count - 1
        let body = body
        let first = min(max(0, firstLine), max(0, body.count - available))
        let visible = body.dropFirst(first).prefix(available).map { $0.completed(for: context) }
        let filler = Array(repeating: StyledText(), count: max(0, available - visible.count))
        let hidden = body.count - visible.count
        return (top + visible + filler + [footer(hidden: hidden)]).map { $0.clipped(to: size.columns) }
    }

    private var heading: StyledText {
        guard let view else { return StyledText("HOLDFAST", .strong) }
        let name = StyledText("HOLDFAST  ", .strong)
        guard failure == nil else {
            return name + StyledText("no answer; this is the last known state", .bad)
        }
        guard isHealthy(view) else { return name + StyledText("needs attention", .warning) }
        let isUnchecked: Bool = view.applications.contains { $0.briefing?.isAllWell == false }
        return name + (isUnchecked ? StyledText("not fully checked") : StyledText("all is well", .good))
    }

    /// Anything that is not known to be healthy needs attention.
    private func isHealthy(_ view: StatusView) -> Bool {
        view.leader != nil && view.freeze == nil && view.openIncidents.isEmpty && view.questions.isEmpty
            && view.openExecutions.isEmpty && !view.applications.isEmpty && view.applications.allSatisfy(isHealthy)
    }

    private func isHealthy(_ application: ApplicationView) -> Bool {
        application.isActivated && application.openProposal == nil && application.freeze == nil
            && application.failOpen?.pause == nil
            && application.heldBy.isEmpty && application.briefing?.need ?? .nothing == .nothing
            && application.regions.allSatisfy { region in
                let isWriting = region.region != application.activeRegion || region.guardiansFenced == 0
                return region.verdict == .healthy && region.suspected == nil && isWriting
                    && region.agentsHeard >= region.agentsExpected
            }
    }

    private var body: [StyledText] {
        let warning = failure.map { [StyledText("! ", .bad) + StyledText($0), StyledText()] } ?? []
        return warning
            + (view.map(isStandalone ? PlanStatus.lines : StatusText.lines) ?? (failure == nil ? ["asking …"] : []))
    }

    private func footer(hidden: Int) -> StyledText {
        let more = hidden > 0 ? "\(hidden) more lines: ↑ ↓ · " : ""
        return StyledText("\(more)q quits", .faint)
    }

    /// Fewer rows than this leave no room for an empty one.
    private static let minRowsForSpacing = 10
}

/// The frame that one task updates and another draws.
private final class SharedScreen: Sendable {
    private let state: Mutex<StatusScreen>

    init(_ screen: StatusScreen) { state = Mutex(screen) }

    var current: StatusScreen { state.withLock { $0 } }

    func show(_ view: StatusView) {
        state.withLock {
            $0.view = view
            $0.failure = nil
        }
    }

    func show(failure: String) { state.withLock { $0.failure = failure } }

    func scroll(by lines: Int) { state.withLock { $0.firstLine = max(0, $0.firstLine + lines) } }
}

/// A key that `status --watch` handles.
enum ScreenKey: Hashable, Sendable {
    case quit
    case up
    case down

    /// Parses terminal input, ignoring unknown keys.
    static func keys(in bytes: [UInt8]) -> [ScreenKey] {
        var keys: [ScreenKey] = []
        var rest = bytes[...]
        while let byte = rest.popFirst() {
            switch byte {
            case UInt8(ascii: "q"), UInt8(ascii: "Q"), endOfText: keys.append(.quit)
            case UInt8(ascii: "k"): keys.append(.up)
            case UInt8(ascii: "j"): keys.append(.down)
            case escape where rest.first == UInt8(ascii: "[") || rest.first == UInt8(ascii: "O"):
                rest.removeFirst()
                if let key = arrow(rest.popFirst()) { keys.append(key) }
            default: continue
            }
        }
        return keys
    }

    private static func arrow(_ byte: UInt8?) -> ScreenKey? {
        switch byte {
        case UInt8(ascii: "A"): .up
        case UInt8(ascii: "B"): .down
        default: nil
        }
    }

    private static let escape: UInt8 = 0x1B
    /// The byte that Ctrl-C sends while the terminal does not generate signals.
    private static let endOfText: UInt8 = 0x03
}
