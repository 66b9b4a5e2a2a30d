import ArgumentParser
import Client
import Domain
import HTTPAPI
import OperatorAPI
import Reports

/// Who looks at which page, and what the console knows just now. It makes what can be pressed there.
struct RenderContext: Sendable {
    let places: ConsolePaths
    /// Of the session.
    let token: String
    /// What the operator's certificate allows.
    let role: OperatorRole
    /// The `holdfast` command, which parses the command line behind each button.
    let root: any ParsableCommand.Type
    /// Where an order leads back to.
    var here: String
    var sight = PolledStatus()
    /// The order that has led here.
    var press: ActionDispatcher.Press?

    /// The reason of an order that is one press.
    static let pressed = "pressed in the console"

    var times: TimeText { TimeText(now: sight.status?.at ?? Timestamp(milliseconds: 0)) }

    func action(_ text: String) throws(CommandFailure) -> ConsoleAction { try ConsoleAction(text, root: root) }

    func link(_ text: some CustomStringConvertible, to place: String) -> HTML {
        #"<a href="\#(text: place)">\#(text: text)</a>"#
    }

    /// A button that gives the order. The order is its id, so that live.js never turns it into the button of another.
    ///
    /// - Parameters:
    ///   - order: what it does.
    ///   - seen: the cost that stands beside it.
    ///   - fields: where the person writes the reason or the text; without them the reason is that it was pressed.
    ///   - isDenied: whether it cannot be given now. What was written stays in the form.
    /// - Returns: its form.
    func form(_ order: ConsoleAction, seen: ConfirmedCost? = nil, fields: HTML? = nil, isDenied: Bool = false) -> HTML {
        let hidden: [(String, String?)] = [
            ("token", token), ("key", RandomSecret.make()), ("order", order.text), ("back", here),
            ("seen", seen?.field),
            ("written", fields == nil ? Self.pressed : nil),
        ]
        let inputs = hidden.compactMap { name, value -> HTML? in
            value.map { #"<input type="hidden" name="\#(text: name)" value="\#(text: $0)">"# }
        }
        let isAllowed = order.command.needs <= role
        let lack: HTML =
            #"<p class="off">This needs the role \#(text: order.command.needs.rawValue); your certificate may only \#(text: role.rawValue).</p>"#
        return """
            <form id="\(text: order.words.joined(separator: "."))" method="post" action="\(text: places.place(["order"]))">\
            \(each: inputs)\(maybe: fields)\
            <button\(" disabled", if: isDenied || !isAllowed || !sight.takesOrders)>\(text: order.label)</button>\
            \(lack, if: !isAllowed)</form>
            """
    }

    /// A link to the page that explains the order and asks for its reason.
    func asking(_ label: String, _ order: String, isButton: Bool = true) -> HTML {
        let place = places.confirmation(of: order, back: here)
        return #"<a \#(#"class="button" "#, if: isButton)href="\#(text: place)">\#(text: label) …</a>"#
    }

    func typed(_ command: String) -> HTML { #"<p class="soft typed">or type <code>\#(text: command)</code></p>"# }

    /// Why the buttons are off.
    var off: HTML { "\(#"<p class="off">No order can be taken right now: see above.</p>"#, if: !sight.takesOrders)" }
}
