import ArgumentParser

/// The names of tables in arguments. They need no escapes in JSON.
package enum TableName {
    private static let rule: String = "255 letters, digits, or any of . _ -"

    package static func parse(_ text: String) throws -> String {
        guard text.utf8.count >= 3, isPrefix(text) else { throw ValidationError("a table's name has 3 to \(rule)") }
        return text
    }

    package static func parsePrefix(_ text: String) throws -> String {
        guard isPrefix(text) else { throw ValidationError("give '' for all tables, or up to \(rule)") }
        return text
    }

    private static func isPrefix(_ text: String) -> Bool {
        text.utf8.count <= 255 && text.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || "._-".contains($0)) }
    }
}
