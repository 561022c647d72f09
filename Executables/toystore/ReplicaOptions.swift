import ArgumentParser
import Causality
import ClusterClient
import CommandSupport
import Coordinator
import StateMachines

/// How many replicas must answer a read.
struct ReadOptions: ParsableArguments {
    @Option(
        name: .customLong("r"), help: ArgumentHelp("Replicas that must answer, or local.", valueName: "replicas"),
        transform: Parse.level)
    var read: QuorumSize?

    @Option(
        name: .customLong("pr"), help: ArgumentHelp("How many of them must be owners.", valueName: "replicas"),
        transform: Parse.quorum)
    var primaryRead: QuorumSize?

    @Flag(help: "Do not use fallbacks for unreachable owners.")
    var strict = false

    var options: RequestOptions {
        var options: RequestOptions = RequestOptions(primaryRead: primaryRead, sloppy: !strict)
        options.read = read
        return options
    }
}

/// How many replicas must acknowledge a write, and what the write replaces.
struct WriteOptions: ParsableArguments {
    @Option(
        name: .customLong("w"), help: ArgumentHelp("Replicas that must acknowledge, or local.", valueName: "replicas"),
        transform: Parse.level)
    var write: QuorumSize?

    @Option(
        name: .customLong("pw"), help: ArgumentHelp("How many of them must be owners.", valueName: "replicas"),
        transform: Parse.quorum)
    var primaryWrite: QuorumSize?

    @Option(
        name: .customLong("dw"),
        help: ArgumentHelp("How many of them must have the write on disk.", valueName: "replicas"),
        transform: Parse.quorum)
    var durableWrite: QuorumSize?

    @Flag(help: "Do not use fallbacks for unreachable owners.")
    var strict = false

    @Option(
        help: ArgumentHelp(
            "What the write replaces: the context of a read, or none for nothing. (default: everything there is)",
            valueName: "context"))
    var context: String?

    var options: RequestOptions {
        var options: RequestOptions = RequestOptions(
            primaryWrite: primaryWrite, durableWrite: durableWrite, sloppy: !strict)
        options.write = write
        return options
    }

    /// Returns what the writer has seen of the key.
    func seeing(_ key: ByteBuffer) throws(CommandFailure) -> WriteContext {
        switch context {
        case nil: return .everythingHere
        case "none": return .seen(CausalContext())
        case let text?:
            do throws(ContextToken.Failure) {
                return .seen(try ContextToken(text: text, key: key).context)
            } catch .foreign {
                throw CommandFailure(.usage, "the context belongs to another key. Read this key and use its context.")
            } catch {
                throw CommandFailure(
                    .usage,
                    "“\(text.prefix(80))” is not a context. Give a complete one, as toystore get --json prints it, or none."
                )
            }
        }
    }
}
