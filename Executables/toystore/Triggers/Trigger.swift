import ArgumentParser
import CommandSupport
import TableTriggers

/// Passes the changes of a table to a function, as an event source mapping of Lambda does.
struct Trigger: Verb {
    static let configuration: CommandConfiguration = CommandConfiguration(
        abstract: "Pass the changes of a table to a command or a URL.",
        usage: """
            toystore trigger <name> --table <table> [<options>] -- <command> ...
            toystore trigger <name> --table <table> [<options>] --url <url>
            toystore trigger <name> --table <table> --remove
            toystore trigger --table <table> --list
            """,
        discussion: """
            Passes batches of the table's stream as Lambda's events, on the standard input or in a POST, at least once \
            and in order. The cluster keeps the position under the name. A new name begins with the oldest record. Of \
            several copies with one name, one works and the others wait.

            A batch is repeated unless the exit status is 0 or the HTTP status is 2xx, and the output is not \
            Lambda's error with errorType and errorMessage. If the output is a JSON object \
            with batchItemFailures, the batch is repeated from the first record that it names.

            The lag, failures, and all records that are not delivered are reported on the standard error; with --json, \
            as lines on the standard output. The command's output is copied to the other of the two. SIGINT and \
            SIGTERM hand over to another copy, and the exit status is 0.

            EXAMPLES:
              toystore trigger audit --table orders -- jq -c '.Records[].dynamodb'
              toystore trigger mailer --table orders --url http://127.0.0.1:9000/orders
              toystore trigger --table orders --list
            """)

    @Argument(help: "The name of the trigger.")
    var name: String?
    @Argument(parsing: .postTerminator, help: "The program and its arguments. A shell does not interpret them.")
    var command: [String] = []
    @Option(help: "The table. It needs a stream.", transform: TableName.parse)
    var table: String
    @Option(help: "Post the events to this http or https URL.")
    var url: String?
    @Option(help: ArgumentHelp("The most records in an event: 1 to 1000. (default: 100)", valueName: "count"))
    var batchSize: Int?
    @Option(
        help: ArgumentHelp("The time for one batch: up to 1d. (default: 1m)", valueName: "duration"),
        transform: Parse.waitingTime)
    var functionTimeout: Duration?
    @Option(
        help: ArgumentHelp(
            "Skip and report a record that has failed so often. (default: unlimited)", valueName: "count"))
    var maxAttempts: Int?
    @Option(
        help: ArgumentHelp(
            "When another copy takes over from a silent one: 2s to 1h. (default: 15s)", valueName: "duration"),
        transform: Parse.waitingTime)
    var lease: Duration?
    @Flag(help: "Let a new name begin after the newest record. It changes nothing for an existing one.")
    var latest: Bool = false
    @Flag(help: "Continue a trigger that another token has created. It needs the grant to write the table.")
    var takeOver: Bool = false
    @Flag(help: "List the triggers of the table, with their lag.")
    var list: Bool = false
    @Flag(help: "Remove the name and its position. Its running copies end.")
    var remove: Bool = false

    @OptionGroup(title: "Cluster") var cluster: ConnectionOptions

    var settings: TriggerSettings {
        var settings: TriggerSettings = TriggerSettings()
        settings.batchSize = batchSize ?? settings.batchSize
        settings.timeout = functionTimeout ?? settings.timeout
        settings.attemptLimit = maxAttempts
        settings.lease = lease ?? settings.lease
        settings.beginsAtEnd = latest
        return settings
    }

    func run(on console: Console) async throws(CommandFailure) {
        if let mistake { throw CommandFailure(.usage, mistake) }
        let target: TriggerRun.Target? = try target(on: console)
        try await cluster.withMembers(on: console, to: "use the triggers of \(table)") { links in
            let members = RotatingMembers(links, timeout: cluster.timeout ?? .seconds(5))
            let streams: RemoteStreams = RemoteStreams(table: table, members: members)
            let names: TriggerNames = TriggerNames(streams: streams, isJSON: cluster.json, console: console)
            guard let name else { return try await names.list() }
            guard let target else { return try await names.remove(name) }
            let log: TriggerLog = TriggerLog(name: name, table: table, isJSON: cluster.json, console: console)
            try await TriggerRun(
                name: name, takesOver: takeOver, settings: settings, target: target, streams: streams, log: log
            ).run()
        }
    }

    private func target(on console: Console) throws(CommandFailure) -> TriggerRun.Target? {
        if let url { return .url(try FunctionURL(url, environment: console.environment)) }
        guard !command.isEmpty else { return nil }
        let kept: KeptCommand = try KeptCommand(console.arguments.suffix(command.count))
        try kept.checkProgram(in: console.environment["PATH"])
        return .command(kept)
    }

    private var mistake: String? {
        if [!command.isEmpty, url != nil, list, remove].count(where: \.self) != 1 {
            return "give exactly one of -- COMMAND, --url, --list and --remove."
        }
        if list != (name == nil) { return list ? "--list does not take a name." : "the trigger's name is missing." }
        if let name, name.isEmpty || (try? TableName.parsePrefix(name)) == nil {
            return "a trigger's name has 1 to 255 letters, digits, or any of . _ -"
        }
        if list || remove, latest || takeOver || batchSize ?? maxAttempts != nil || functionTimeout ?? lease != nil {
            return "--list and --remove do not take the options of a running trigger."
        }
        if !TriggerSettings.batchSizes.contains(settings.batchSize) { return "--batch-size is 1 to 1000." }
        if settings.timeout <= .zero || settings.timeout > .seconds(86_400) {
            return "--function-timeout is 1ms to 1d."
        }
        if let maxAttempts, maxAttempts < 1 { return "--max-attempts is at least 1." }
        return TriggerSettings.leases.contains(settings.lease) ? nil : "--lease is 2s to 1h."
    }
}
