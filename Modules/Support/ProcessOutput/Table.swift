/// Text in aligned columns.
///
/// On a terminal that is too narrow, a table first leaves out its optional columns, and then shortens the widest texts.
/// It never shortens a number, and it is always complete in a file or a pipe.
package struct Table {
    /// The alignment of a column's text.
    package enum Alignment {
        case left, right
    }

    private struct Row {
        let cells: [String]
        let styles: [Int: Screen.Style]
    }

    /// The width below which a text is not shortened.
    private static let narrowest = 8

    private let columns: [Alignment]
    /// The number of spaces between two columns.
    private let gap: Int
    private var header: [String] = []
    private var optional: [Int] = []
    private var rows: [Row] = []

    package init(columns: [Alignment], gap: Int = 2) {
        self.columns = columns
        self.gap = gap
    }

    /// Creates a table of figures: the first column is aligned to the left, the others to the right.
    package init(figures rows: [[String]], gap: Int = 2) {
        let count = rows.map(\.count).max() ?? 0
        self.init(columns: (0..<count).map { $0 == 0 ? .left : .right }, gap: gap)
        for row in rows { add(row + repeatElement("", count: count - row.count)) }
    }

    /// The rows, without line ends.
    package var lines: [String] {
        text().split(separator: "\n", omittingEmptySubsequences: false).dropLast().map(String.init)
    }

    /// Adds the titles of the columns. Those named as optional may be left out, in that order.
    package mutating func add(header: [String], optional: [String] = []) {
        self.header = header
        self.optional = optional.compactMap { header.firstIndex(of: $0) }
        add(header, styles: Dictionary(uniqueKeysWithValues: columns.indices.map { ($0, .heading) }))
    }

    /// Adds a row with a text for each column, and styles by the index of the column.
    package mutating func add(_ row: [String], styles: [Int: Screen.Style] = [:]) {
        rows.append(Row(cells: row.map(Self.printable), styles: styles))
    }

    /// Returns the rows, each on a line, and a line that names the columns for which the screen has no room.
    package func text(indent: Int = 0, for screen: Screen = Screen()) -> String {
        let widths = widths(within: screen.size.map { $0.columns - indent } ?? .max)
        let lines = rows.map { row in
            var line = String(repeating: " ", count: indent)
            for (column, width) in widths {
                let whole = row.cells[column]
                let text = whole.count > width ? String(whole.prefix(width - 1)) + "…" : whole
                let padding = String(repeating: " ", count: width - text.count)
                let styled = screen.styled(text, row.styles[column])
                line += columns[column] == .left ? styled + padding : padding + styled
                line += String(repeating: " ", count: gap)
            }
            while line.last == " " { line.removeLast() }
            return line + "\n"
        }
        let hidden = header.indices.filter { column in !widths.contains { $0.column == column } }.map { header[$0] }
        guard !hidden.isEmpty else { return lines.joined() }
        return lines.joined() + screen.styled("no room for \(hidden.joined(separator: ", "))", .aside) + "\n"
    }

    /// Returns the columns to show, with their widths.
    private func widths(within room: Int) -> [(column: Int, width: Int)] {
        var shown = columns.indices.map { column in
            (column: column, width: rows.map { $0.cells[column].count }.max() ?? 0)
        }
        func isTooWide() -> Bool { shown.reduce(-gap) { $0 + $1.width + gap } > room }
        for column in optional where isTooWide() {
            shown.removeAll { $0.column == column }
        }
        while isTooWide() {
            let texts = shown.indices.filter { columns[shown[$0].column] == .left && shown[$0].width > Self.narrowest }
            guard let widest = texts.max(by: { shown[$0].width < shown[$1].width }) else { break }
            shown[widest].width -= 1
        }
        return shown
    }

    /// Replaces control characters, with which a text that any client has chosen could command the terminal.
    private static func printable(_ text: String) -> String {
        let scalars = text.unicodeScalars.map { $0.properties.generalCategory == .control ? "\u{FFFD}" : $0 }
        return String(String.UnicodeScalarView(scalars))
    }
}
