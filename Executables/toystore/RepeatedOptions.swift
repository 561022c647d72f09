import ArgumentParser
import CommandSupport
import FoundationEssentials
import StateMachines

/// Rejects different values for an option that takes one. The parser would silently use the last.
enum RepeatedOptions {
    /// What the parser tells about the options of a command.
    private struct Description: Decodable {
        struct Command: Decodable {
            let arguments: [Parameter]
        }

        struct Parameter: Decodable {
            let kind: String
            let isRepeating: Bool
            let preferredName: [String: String]?
            let sectionTitle: String?
        }

        let command: Command
    }

    /// These options, and those of the section “Cluster”, say how a command works, and not on what. A later value
    /// overrides an earlier one, such as that of an alias.
    private static let overridable: Set<String> = [
        "r", "pr", "w", "pw", "dw", "rate", "at-most", "wait", "conflict-exit-code", "ttl", "expires", "content-type",
        "key-encoding", "every", "sort", "count", "limit", "skip", "redis-password-file", "redis-ca", "redis-cert",
        "redis-key", "redis-verify",
    ]

    /// Checks arguments that the parser has accepted for a verb.
    static func check(_ arguments: [String], of verb: any Verb.Type) throws {
        let words = Array(arguments.prefix { $0 != "--" })
        var earlier: [String: ByteBuffer] = [:]
        // Most calls repeat nothing, and need not pay for the description.
        var names: Set<String>?
        for (word, next) in zip(words, words.dropFirst() + [""]) where word.hasPrefix("--") {
            let parts = word.dropFirst(2).split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
            let name = String(parts[0])
            let value = ByteBuffer(string: parts.count == 2 ? String(parts[1]) : next)
            guard let other = earlier.updateValue(value, forKey: name), other != value else { continue }
            names = try names ?? selectingOptions(of: verb)
            guard names?.contains(name) == true else { continue }
            throw CommandFailure(
                .usage,
                "--\(name) takes one value, but has \(Key(bytes: other).quoted) and \(Key(bytes: value).quoted). "
                    + "Run the command once for each.")
        }
    }

    private static func selectingOptions(of verb: any Verb.Type) throws -> Set<String> {
        let all = try JSONDecoder().decode(Description.self, from: Data(verb._dumpHelp().utf8)).command.arguments
        let single = all.filter { $0.kind == "option" && !$0.isRepeating && $0.sectionTitle != "Cluster" }
        return Set(single.compactMap { $0.preferredName?["name"] }).subtracting(overridable)
    }
}
