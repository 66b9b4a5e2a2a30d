import Domain
import OperatorAPI

// Commands and times. Pages mark them up in one way, because live.js adds copy buttons and local times to them.

extension HTML {
    /// A line to paste into a shell.
    static func command(_ line: String) -> HTML { #"<code class="command">\#(text: line)</code>"# }

    /// Inline content. Only the command is marked as one, so that no prose is copied with it.
    init(_ remedy: Remedy) {
        let introduction: HTML? = remedy.introduction.map { "\(text: $0)\(": ", if: remedy.command != nil)" }
        let effect: HTML? = remedy.effect.map { #" <span class="soft">(\#(text: $0))</span>"# }
        self = "\(maybe: introduction)\(maybe: remedy.command.map(HTML.command))\(maybe: effect)"
    }
}

extension RenderContext {
    /// `08:15:02Z`, with the date where it is not today's.
    func clock(_ time: Timestamp) -> HTML { #"<time datetime="\#(text: time)">\#(text: times.clock(time))</time>"# }

    /// `08:15:02Z (3m12s ago)`.
    func clockAndAge(_ time: Timestamp) -> HTML { "\(clock(time)) (\(text: times.relative(time)))" }
}

extension SystemMap.State {
    var mark: Mark {
        switch self {
        case .healthy: .ok
        case .degraded: .ask
        case .failed: .no
        case .unknown: .later
        }
    }
}
