/// What the standard output can show. A file or a pipe has neither a size nor colours.
package struct Screen: Equatable, Sendable {
    /// The number of columns and lines of a terminal.
    package struct Size: Equatable, Sendable {
        package var columns: Int
        package var lines: Int

        package init(columns: Int, lines: Int) {
            self.columns = columns
            self.lines = lines
        }
    }

    /// A way to set text apart, with its ANSI code.
    package enum Style: Int, Sendable {
        case heading = 1
        case aside = 2
        case bad = 31
        case good = 32
        case warning = 33
    }

    package var size: Size?
    package var hasColours: Bool

    package init(size: Size? = nil, hasColours: Bool = false) {
        self.size = size
        self.hasColours = hasColours
    }

    /// Returns the text in a style, or unchanged without colours.
    package func styled(_ text: String, _ style: Style?) -> String {
        guard hasColours, let style, !text.isEmpty else { return text }
        return "\u{1B}[\(style.rawValue)m\(text)\u{1B}[0m"
    }

    /// Breaks lines that are too long between words. The terminal would break them within one.
    package func wrapped(_ text: String) -> String {
        guard let columns = size?.columns else { return text }
        return text.split(separator: "\n", omittingEmptySubsequences: false).map { line in
            var (result, used) = ("", 0)
            for (index, word) in line.split(separator: " ", omittingEmptySubsequences: false).enumerated() {
                let width = Self.width(of: word)
                if index > 0 {
                    let fits = used + 1 + width <= columns
                    result += fits ? " " : "\n"
                    used = fits ? used + 1 : 0
                }
                result += word
                used += width
            }
            return result
        }.joined(separator: "\n")
    }

    /// Returns the number of characters that are not part of a style's code.
    private static func width(of text: Substring) -> Int {
        var isCode = false
        return text.count { character in
            if character == "\u{1B}" { isCode = true }
            defer { if character == "m" { isCode = false } }
            return !isCode
        }
    }
}
