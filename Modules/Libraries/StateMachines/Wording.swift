/// Phrases for messages whose words depend on a number.
package enum Wording {
    /// Returns a number with a noun: `1 key`, `2 keys`. Give the plural if it is not the singular with an s.
    package static func count(_ number: some BinaryInteger, _ singular: String, _ plural: String? = nil) -> String {
        "\(number) \(number == 1 ? singular : plural ?? singular + "s")"
    }

    /// Says that the members with these names cannot be reached, and what to do; `nil` if there are none.
    package static func unreachable(_ names: [String]) -> String? {
        guard !names.isEmpty else { return nil }
        let pronoun = names.count == 1 ? "it" : "them"
        return "\(names.sorted().joined(separator: ", ")) cannot be reached: start or remove \(pronoun)"
    }
}
