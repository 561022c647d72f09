extension [String: String] {
    /// Returns a variable without the line end that a mounted secret often has. An empty one counts as unset.
    func setting(_ name: String) -> String? {
        guard let value = self[name]?[...].withoutBlanks, !value.isEmpty else { return nil }
        return String(value)
    }
}

extension Substring {
    var withoutBlanks: Substring {
        var text = drop(while: \.isWhitespace)
        while text.last?.isWhitespace == true { text.removeLast() }
        return text
    }
}
