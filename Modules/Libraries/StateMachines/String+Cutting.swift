extension String {
    /// Returns the longest prefix of whole characters that has at most `limit` bytes.
    package func cut(toByteCount limit: Int) -> String {
        guard utf8.count > limit else { return self }
        var cut = ""
        var byteCount = 0
        for character in self {
            byteCount += character.utf8.count
            guard byteCount <= limit else { break }
            cut.append(character)
        }
        return cut
    }
}
