import ArgumentParser
import CommandSupport
import RPCFraming
import StateMachines

/// Writes a key.
struct Put: Verb {
    static let configuration = CommandConfiguration(
        abstract: "Write a key.", usage: "toystore put [<options>] <key> (<value> | - | --file <path>)",
        discussion: """
            The value is the argument, the content of --file, or, with -, the standard input; it can have any bytes. Without \
            --context, the write replaces everything there is. With the context of a read, it replaces what that read \
            returned; newer values are kept as siblings.

            \(ConditionOptions.discussion)
            """)

    @OptionGroup var keyOptions: KeyOptions
    @Argument(help: "The value, or - for the standard input.") var value: String?
    @Option(help: ArgumentHelp("A file with the value.", valueName: "path"), completion: .file()) var file: String?
    @Option(help: ArgumentHelp("The value's media type.", valueName: "type")) var contentType: String = ""
    @Option(
        help: ArgumentHelp("Time to live: 30s, 15m, 7d. (default: unlimited)", valueName: "duration"),
        transform: Parse.timeToLive)
    var ttl: Duration?
    @Flag(name: .shortAndLong, help: "Do not say what was stored.") var quiet = false

    @OptionGroup(title: "Conditions") var conditions: ConditionOptions
    @OptionGroup(title: "Write") var write: WriteOptions
    @OptionGroup(title: "Cluster") var cluster: ConnectionOptions

    func validate() throws {
        guard (value == nil) != (file == nil) else {
            throw ValidationError("Give one of these: a value, --file, or - for the standard input.")
        }
    }

    func run(on console: Console) async throws(CommandFailure) {
        let key = try keyOptions.decoded()
        let write = try KeyWrite(of: key, conditions, write)
        let bytes = try content(on: console)
        let report = try await write.perform(bytes, contentType: contentType, timeToLive: ttl, in: cluster, on: console)
        guard cluster.json || !quiet else { return }
        let expiry = ttl.map { ", expires in \(Quantity.seconds($0 / .seconds(1)))" } ?? ""
        // Scripts read this sentence, so it changes only for people.
        let manner = report.atomic == true && console.isTerminal ? " atomically" : ""
        let sentence = "stored \(key.quoted)\(manner): \(Quantity.bytes(UInt64(bytes.readableBytes)))\(expiry)\n"
        try console.write(cluster.json ? report.json : sentence, effect: " The value is stored.")
    }

    private func content(on console: Console) throws(CommandFailure) -> ByteBuffer {
        if let value, value != "-" {
            return ByteBuffer(string: value)
        }
        // A value that does not fit into a message is not read to its end.
        let limit = FrameHeader.defaultLengthLimit
        let source = file.map { "the file “\($0)”" } ?? "the standard input"
        do throws(Console.ReadFailure) {
            return try console.readAll(file, limit)
        } catch {
            switch error {
            case .system(let words):
                throw CommandFailure(.usage, "cannot read \(source): \(words).")
            case .tooLong:
                throw CommandFailure(.usage, "\(source) has more than \(limit) bytes. Store it in parts.")
            }
        }
    }
}
