import CLibYAML
import Ports

/// The sequence of libyaml parser events for a text.
final class EventStream {
    private let parser: UnsafeMutablePointer<yaml_parser_t>
    /// libyaml reads from it until the end.
    private let bytes: UnsafeMutableBufferPointer<UInt8>
    private let text: String

    init(_ text: String) {
        self.text = text
        bytes = .allocate(capacity: text.utf8.count)
        _ = bytes.initialize(fromContentsOf: text.utf8)
        parser = .allocate(capacity: 1)
        // Without memory it has no buffers, and the first event is an error.
        _ = yaml_parser_initialize(parser)
        yaml_parser_set_encoding(parser, YAML_UTF8_ENCODING)
        yaml_parser_set_input_string(parser, bytes.baseAddress, bytes.count)
    }

    deinit {
        yaml_parser_delete(parser)
        parser.deallocate()
        bytes.deallocate()
    }

    /// Whether the end of the text has been read.
    var isAtEnd: Bool { parser.pointee.state == YAML_PARSE_END_STATE }

    func next() throws(YAMLSyntaxError) -> YAMLEvent {
        var event = yaml_event_t()
        guard yaml_parser_parse(parser, &event) == 1 else { throw mistake() }
        defer { yaml_event_delete(&event) }
        return YAMLEvent(event)
    }

    /// An error at that location that libyaml does not report itself.
    func mistake(_ problem: String, at place: TextPlace) -> YAMLSyntaxError {
        YAMLSyntaxError(ParserProblem(problem: problem, place: place), in: text)
    }

    private func mistake() -> YAMLSyntaxError {
        let parser = parser.pointee
        let problem = parser.problem.map { String(cString: $0) } ?? "out of memory"
        // Of a character that YAML does not allow, libyaml gives the offset alone.
        let place =
            parser.error == YAML_READER_ERROR ? place(ofByte: parser.problem_offset) : TextPlace(parser.problem_mark)
        let context = parser.context.map { (text: String(cString: $0), place: TextPlace(parser.context_mark)) }
        return YAMLSyntaxError(ParserProblem(problem: problem, place: place, context: context), in: text)
    }

    private func place(ofByte offset: Int) -> TextPlace {
        let before = text.utf8.prefix(offset)
        let line = before.split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false)
        return TextPlace(
            line: line.count,
            column: (line.last.map { String(decoding: $0, as: UTF8.self).count } ?? 0) + 1
        )
    }
}

/// A libyaml parser event.
struct YAMLEvent {
    enum Kind {
        case scalar(String, isQuoted: Bool)
        case listStart
        case tableStart
        case alias(String)
        /// Of a list, a table or the text.
        case end
        /// The beginning of the text, and both ends of a document.
        case other
    }

    /// How a scalar is written.
    enum Style { case plain, singleQuoted, doubleQuoted, literal, folded }

    let kind: Kind
    /// `nil` for anything but a scalar.
    let style: Style?
    let place: TextPlace
    /// Just after its last character.
    let end: TextPlace
    let anchor: String?
    let tag: String?

    init(_ event: yaml_event_t) {
        place = TextPlace(event.start_mark)
        end = TextPlace(event.end_mark)
        let data = event.data
        style = event.type == YAML_SCALAR_EVENT ? Self.style(data.scalar.style) : nil
        switch event.type {
        case YAML_SCALAR_EVENT:
            let scalar = data.scalar
            let text = String(decoding: UnsafeBufferPointer(start: scalar.value, count: scalar.length), as: UTF8.self)
            tag = Self.text(scalar.tag)
            let isText = scalar.quoted_implicit == 1 || tag == "tag:yaml.org,2002:str"
            kind = .scalar(text, isQuoted: isText || scalar.style != YAML_PLAIN_SCALAR_STYLE)
            anchor = Self.text(scalar.anchor)
        case YAML_SEQUENCE_START_EVENT:
            (kind, anchor, tag) = (
                .listStart, Self.text(data.sequence_start.anchor), Self.text(data.sequence_start.tag)
            )
        case YAML_MAPPING_START_EVENT:
            (kind, anchor, tag) = (.tableStart, Self.text(data.mapping_start.anchor), Self.text(data.mapping_start.tag))
        case YAML_ALIAS_EVENT: (kind, anchor, tag) = (.alias(Self.text(data.alias.anchor) ?? ""), nil, nil)
        case YAML_SEQUENCE_END_EVENT, YAML_MAPPING_END_EVENT, YAML_STREAM_END_EVENT:
            (kind, anchor, tag) = (.end, nil, nil)
        default: (kind, anchor, tag) = (.other, nil, nil)
        }
    }

    private static func style(_ style: yaml_scalar_style_t) -> Style {
        switch style {
        case YAML_SINGLE_QUOTED_SCALAR_STYLE: .singleQuoted
        case YAML_DOUBLE_QUOTED_SCALAR_STYLE: .doubleQuoted
        case YAML_LITERAL_SCALAR_STYLE: .literal
        case YAML_FOLDED_SCALAR_STYLE: .folded
        default: .plain
        }
    }

    /// The value of a scalar.
    var text: String? { if case .scalar(let text, _) = kind { text } else { nil } }

    private static func text(_ characters: UnsafeMutablePointer<yaml_char_t>?) -> String? {
        characters.map { String(cString: $0) }
    }
}

extension TextPlace {
    /// libyaml counts from 0.
    fileprivate init(_ mark: yaml_mark_t) { self.init(line: mark.line + 1, column: mark.column + 1) }
}
