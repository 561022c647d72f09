import ArgumentParser
import ClusterClient
import CommandSupport
import Coordinator
import StateMachines

/// Adds to the number in a key.
struct Increment: Verb {
    static let configuration = CommandConfiguration(
        abstract: "Add to the number in a key, atomically.", usage: "toystore increment [<options>] <key> [<amount>]",
        discussion: """
            Prints the sum. The value is a decimal integer of 64 bits, and a key without a value counts as 0. If the \
            value is anything else, or the sum would overflow, nothing changes, and the exit status is 1.

            A majority of the key's owners must answer. With the exit status 3, nothing was added. With 5, the amount \
            may have been added, so a second call could add it twice.
            """)

    private struct Report: Encodable {
        let key: String?
        /// Instead of `key`, if the key is not text.
        let keyBase64: String?
        /// A string, because many JSON parsers round integers above 2^53.
        let sum: String
    }

    @OptionGroup var keyOptions: KeyOptions
    // Otherwise, the parser rejects a negative number as an unknown option.
    @Argument(parsing: .allUnrecognized, help: "What to add; it may be negative. (default: 1)")
    var amount: [String] = []
    @Option(
        help: ArgumentHelp("Time to live if the key is new: 30s, 15m, 7d. (default: unlimited)", valueName: "duration"),
        transform: Parse.timeToLive)
    var ttl: Duration?

    @OptionGroup(title: "Cluster") var cluster: ConnectionOptions

    func run(on console: Console) async throws(CommandFailure) {
        let key = try keyOptions.decoded()
        let amount = try parsedAmount()
        let sum = try await cluster.withClient(
            on: console, to: "increment \(key.quoted)", writes: true, verdict: Self.verdict(on:)
        ) { (client) async throws(ClientFailure) in
            do throws(AtomicFailure) {
                return try await client.increment(key.bytes, by: amount, timeToLive: ttl)
            } catch {
                throw error.cause
            }
        }
        try console.write(
            cluster.json ? Report(key: key.text, keyBase64: key.base64, sum: String(sum)).json : "\(sum)\n",
            effect: " The amount is added.")
    }

    /// A node finds an increment invalid only because of the key's value.
    private static func verdict(on failure: ClientFailure) -> ClientFailure.Verdict {
        switch failure {
        case .failed(.invalid), .failed(.valueIsStructured): (.no, "toystore get --all shows what the key has.")
        default: failure.atomicVerdict
        }
    }

    private func parsedAmount() throws(CommandFailure) -> Int64 {
        let words = amount.filter { $0 != "--" }
        if let option = words.first(where: { $0.hasPrefix("--") }) {
            throw CommandFailure(.usage, "increment has no option “\(option)”. See toystore help increment.")
        }
        let text = words.isEmpty ? "1" : words.joined(separator: " ")
        guard let number = Int64(text) else {
            throw CommandFailure(.usage, "“\(text)” is not an amount: give a whole number of 64 bits, such as 5 or -1.")
        }
        return number
    }
}
