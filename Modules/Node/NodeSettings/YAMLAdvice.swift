/// Explains why a file is not valid YAML. The parser's own words often describe its state rather than the mistake.
enum YAMLAdvice {
    /// Returns the reason for a problem that the parser has found in a line, counted from 1.
    static func reason(for problem: String, in text: String, line: Int) -> String {
        let lines = text.split(omittingEmptySubsequences: false, whereSeparator: \.isNewline)
        let own = lines.indices.contains(line - 1) ? lines[line - 1] : ""
        if problem.hasPrefix("Maximum nesting") {
            return "lists or mappings are nested too deeply; a setting has a single value, or a list of them"
        }
        if problem.hasSuffix("found another document") {
            return "a second document begins here; remove the line ---, and keep each key once"
        }
        if own.hasPrefix("```") { return "not valid YAML: remove the lines with ```, which belong to Markdown" }
        if own.prefix(while: \.isWhitespace).contains("\t") {
            return "not valid YAML: the line is indented with a tab; use spaces"
        }
        return "not valid YAML: \(problem)"
    }

    /// Looks for a character that looks like a space, or like nothing, in the line of an error and in the one before.
    /// YAML takes it for a letter, so the error is puzzling. Returns its line, and the reason to report instead.
    static func invisibleCharacter(in text: String, near number: Int) -> (line: Int, reason: String)? {
        let lines = text.split(omittingEmptySubsequences: false, whereSeparator: \.isNewline)
        for (index, line) in lines.enumerated().prefix(max(number, 0)).suffix(2) {
            let found = line.unicodeScalars.prefix { $0 != "#" }.first { scalar in
                !scalar.isASCII && [.spaceSeparator, .format].contains(scalar.properties.generalCategory)
            }
            guard let found else { continue }
            let name = found.properties.name?.lowercased() ?? "invisible character"
            return (index + 1, "the line has a \(name), which YAML does not take for a space; type the line again")
        }
        return nil
    }
}
