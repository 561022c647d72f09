import ArgumentParser
import CommandSupport

/// The key that a command works on.
struct KeyOptions: ParsableArguments {
    @Argument(help: "The key, 1 to 4096 bytes.") var key: String

    @Option(
        name: .customLong("key-encoding"),
        help: ArgumentHelp(
            "How the key is written: as plain text, percent-encoded as in a URL, or in Base64. (default: text)",
            valueName: "encoding"))
    var encoding: KeyEncoding?

    /// Returns the decoded key.
    func decoded() throws(CommandFailure) -> Key {
        try (encoding ?? .text).decode(key)
    }
}
