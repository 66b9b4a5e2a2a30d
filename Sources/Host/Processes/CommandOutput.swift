extension String {
    /// A line as a terminal shows it: without colours and other control sequences (ECMA-48), and with only the last
    /// state of a progress bar that overwrites itself.
    package var asShown: String {
        guard unicodeScalars.contains(where: \.isControl) else { return self }
        var shown = UnicodeScalarView()
        var place = Place.text
        var isReturned = false
        for scalar in unicodeScalars {
            switch place {
            case .text where scalar == "\r":
                isReturned = true
            case .text where scalar == "\u{1B}":
                place = .escape
            case .text where scalar == "\u{9B}":
                place = .sequence
            case .text where !scalar.isControl:
                if isReturned { shown = UnicodeScalarView() }
                isReturned = false
                shown.append(scalar)
            case .escape where !(" "..."/").contains(scalar):
                place = scalar == "[" ? .sequence : "]PX^_".unicodeScalars.contains(scalar) ? .string : .text
            case .sequence where ("@"..."~").contains(scalar):
                place = .text
            case .string where scalar == "\u{07}":
                place = .text
            case .string where scalar == "\u{1B}":
                place = .escape
            case .text, .escape, .sequence, .string:
                break
            }
        }
        return String(shown)
    }

    private enum Place {
        case text
        /// After the escape character.
        case escape
        /// Colours and movements, up to a letter.
        case sequence
        /// Titles and links, up to their end.
        case string
    }
}

extension Unicode.Scalar {
    /// Whether it is not shown; a tab is.
    fileprivate var isControl: Bool { self != "\t" && (value < 0x20 || (0x7F...0x9F).contains(value)) }
}

extension StringProtocol {
    /// Without white space at either end.
    package var trimmed: String {
        var text = self[...].drop(while: \.isWhitespace)
        while text.last?.isWhitespace == true { text.removeLast() }
        return String(text)
    }
}
