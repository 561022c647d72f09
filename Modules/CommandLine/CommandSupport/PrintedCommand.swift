/// A call of `toystore` that a message suggests. It can be pasted into a shell, and reaches the same cluster.
package struct PrintedCommand: CustomStringConvertible {
    package let description: String

    /// Leaves out the options that have no value.
    package init(_ words: [String], options: [(name: String, value: String?)] = [], at cluster: ConnectionOptions) {
        var options = options
        for node in cluster.node { options.append(("--node", node)) }
        options.append(("--secret-file", cluster.secretFile))
        options.append(("--token-file", cluster.tokenFile))
        options.append(("--tls-ca", cluster.authorityFile))
        var words = ["toystore"] + words
        for case (let name, let value?) in options {
            words += value.hasPrefix("-") ? ["\(name)=\(value)"] : [name, value]
        }
        description = words.map(Self.quoted).joined(separator: " ")
    }

    /// Returns what a shell reads as exactly this word.
    package static func quoted(_ word: String) -> String {
        let isPlain = word.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || "%+,-./:@_".contains($0)) }
        guard word.isEmpty || !isPlain else { return word }
        return "'" + word.unicodeScalars.map { $0 == "'" ? #"'\''"# : String($0) }.joined() + "'"
    }
}
