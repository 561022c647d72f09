extension Configurable {
    /// The table of settings for the documentation, in Markdown.
    package static var table: String {
        let rows = settings.map { setting in
            [
                setting.names.map { "`\($0)`" }.joined(separator: ", "), setting.defaultText.map(escaped) ?? "",
                escaped(setting.allowed),
                escaped(setting.summary),
            ]
        }
        let head = [["key", "default", "allowed", "effect"], ["---", "---", "---", "---"]]
        return (head + rows).map { "| \($0.joined(separator: " | ")) |\n" }.joined()
    }

    /// Returns a text with Markdown's special characters escaped.
    private static func escaped(_ text: String) -> String {
        text.map { "|<[*".contains($0) ? "\\\($0)" : String($0) }.joined()
    }
}
