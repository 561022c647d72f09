extension Configurable {
    /// The configuration as a file that loads as the same configuration. It has a line for each setting, in the order
    /// of ``settings``; a setting without a value is a comment.
    package var yaml: String {
        var lines = [String]()
        for setting in Self.settings where setting.role == .property {
            let texts = setting.texts(in: self)
            if setting.isRepeatable {
                lines.append(texts?.isEmpty == false ? "\(setting.key):" : "\(setting.key): []")
                lines += (texts ?? []).map { "  - \(Self.quoted($0))" }
            } else if let text = texts?.first {
                lines.append("\(setting.key): \(Self.quoted(text))")
            } else {
                lines.append("# \(setting.key): \(setting.defaultText ?? "")")
            }
        }
        return lines.map { $0 + "\n" }.joined()
    }

    /// Returns a scalar that every YAML parser reads as the same text or number.
    private static func quoted(_ text: String) -> String {
        // Some YAML parsers do not read these as text.
        let reservedWords = ["null", "true", "false", "yes", "no", "on", "off", "y", "n"]
        let isNumber = SettingText.integer(text, in: 0...Int.max) != nil
        let isWord =
            text.unicodeScalars.first?.properties.isAlphabetic == true
            && text.unicodeScalars.allSatisfy { scalar in
                switch scalar {
                case "a"..."z", "A"..."Z", "0"..."9", ".", "-", "_", "/": true
                default: false
                }
            } && !reservedWords.contains(text.lowercased())
        guard !isNumber, !isWord else { return text }
        let escaped = text.map { $0 == "\"" || $0 == "\\" ? "\\\($0)" : String($0) }.joined()
        return "\"\(escaped)\""
    }
}
