import ProcessOutput
import Testing

@Suite struct TableTests {
    private var table: Table {
        var table = Table(columns: [.left, .left, .right, .left])
        table.add(header: ["NAME", "STATE", "KEYS", "VERSION"], optional: ["VERSION"])
        table.add(["a-rather-long-name", "up", "1 234 567 890", "0.3.0"], styles: [1: .good])
        return table
    }

    private func screen(columns: Int, hasColours: Bool = false) -> Screen {
        Screen(size: Screen.Size(columns: columns, lines: 24), hasColours: hasColours)
    }

    @Test func `a table gives up optional columns first, then text, and never a digit`() {
        #expect(table.text(for: screen(columns: 49)) == table.text())
        #expect(
            table.text(for: screen(columns: 48)).hasSuffix("long-name  up     1 234 567 890\nno room for VERSION\n"))
        #expect(table.text(for: screen(columns: 32)).contains("\na-rather-…  up     1 234 567 890\n"))
        #expect(table.text(for: screen(columns: 1)).contains("\na-rathe…  up     1 234 567 890\n"))
    }

    @Test func `colours change neither the columns nor where lines break`() {
        let screen = screen(columns: 49, hasColours: true)
        let coloured = screen.wrapped(table.text(for: screen))
        #expect(coloured.contains("\u{1B}[32mup\u{1B}[0m"))
        #expect(coloured.replacing(/\e\[[0-9]+m/, with: "") == table.text())
        #expect(self.screen(columns: 7).wrapped("one two three\n\nunbreakable\n") == "one two\nthree\n\nunbreakable\n")
    }

    @Test func `a cell cannot send commands to the terminal`() {
        var table = Table(columns: [.left])
        table.add(["a\u{1B}[2J\u{9B}\n"])
        #expect(table.text() == "a\u{FFFD}[2J\u{FFFD}\u{FFFD}\n")
    }

    @Test func `figures are aligned to the right, and their names to the left`() {
        let rows = [["", "a", "bb"], ["put", "1,000", "µ"]]
        #expect(Table(figures: rows).text() == "         a  bb\nput  1,000   µ\n")
        #expect(Table(figures: rows + [["get"]], gap: 1).lines == ["        a bb", "put 1,000  µ", "get"])
    }
}
