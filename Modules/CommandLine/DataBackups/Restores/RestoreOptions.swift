import ArgumentParser
import ClusterClient
import CommandSupport
import StateMachines

/// The options that say what a restore brings back, and how. They are the same for a backup and an archive.
package struct RestoreOptions: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "Only bring back the absent keys that begin with this, as new writes. '' stands for all.",
            valueName: "prefix"))
    var asWrites: String?
    @Option(help: "How the prefix is written.") var keyEncoding = KeyEncoding.text
    @Flag(
        inversion: .prefixedNo,
        help:
            "Serve the values that another cluster in use does not know, or quarantine those that any cluster does not know."
    )
    var revive: Bool?
    @Flag(help: "Do not bring the tokens and revocations into the cluster.") var noTokens: Bool = false
    @Option(
        help: ArgumentHelp("Bytes of data per second, such as 20MiB. (default: unlimited)", valueName: "size"),
        transform: ByteRate.parse)
    package var rate: ByteRate?
    @OptionGroup package var selection: PartSelection

    package init() {}

    /// Whether none of them is given, except perhaps `--rate`.
    package var isUnused: Bool { asWrites == nil && revive == nil && !noTokens && selection.isEmpty }

    package func check() throws(CommandFailure) {
        guard asWrites == nil || revive == nil else {
            throw CommandFailure(.usage, "give only one of --as-writes, --revive and --no-revive.")
        }
        try selection.check(hasPrefix: asWrites != nil)
        guard selection.isEmpty || asWrites == nil && revive == nil else {
            throw CommandFailure(.usage, "--atomic-db and --table take no --as-writes, --revive or --no-revive.")
        }
    }

    package func scope(on console: Console) throws(CommandFailure) -> RestoreScope {
        guard let asWrites else { return selection.isEmpty ? .everything : .parts }
        let prefix = try keyEncoding.decode(prefix: asWrites, on: console).bytes
        guard let newName = selection.newName else { return .prefix(prefix, as: nil) }
        return .prefix(prefix, as: try keyEncoding.decode(prefix: newName, on: console).bytes)
    }
}

package enum RestoreScope: Equatable {
    case everything
    /// The tables and databases of the selection.
    case parts
    case prefix(ByteBuffer, as: ByteBuffer?)
}
