import ArgumentParser
import ClusterClient
import ClusterLoadGenerator
import ClusterMessages
import Coordinator
import FoundationEssentials
import Logging
import NodeRuntime
import ProcessOutput
import StateMachines
import Storage

/// Measures puts and gets on a cluster.
struct LoadCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "load",
        abstract: "Measure throughput, latency and CPU cost of puts and gets on a cluster (the default).",
        discussion: """
            Without --target, nodes are started in this process, with their data in temporary folders. \
            In a closed loop, each answer is followed by the next request. With --rate the loop is open: requests start \
            on schedule, and latency is measured from the time at which a request should have started, so that a \
            stalled cluster does not get fewer requests and look better. Ctrl-C ends the measurement early. \
            Each value that is read is checked. A wrong one fails the command, and so does a missing or an old one if \
            the quorums promise otherwise.
            """)

    @Option(help: ArgumentHelp("A node of a running cluster to measure; may be repeated.", valueName: "host:port"))
    var target: [Endpoint] = []

    @Option(help: ArgumentHelp("With --target: act as the administrator, with the secret.", valueName: "file"))
    var secretFile: String?
    @Option(help: ArgumentHelp("With --target: log in with the token in this file.", valueName: "file"))
    var tokenFile: String?
    @Option(name: .customLong("tls-ca"), help: ArgumentHelp("With a token: the CA of the nodes.", valueName: "file"))
    var authorityFile: String?
    @Flag(help: "With --target: delete its keys, up to the highest that it has written.") var removeKeys: Bool = false

    @OptionGroup(title: "Load") var load: LoadOptions
    @OptionGroup(title: "Nodes in this process") var nodes: NodeOptions
    @OptionGroup(title: "Output") var output: OutputOptions

    func validate() throws {
        if let failure = plan(targets: [Endpoint(host: "localhost")]).failure {
            throw ValidationError(failure.description)
        }
        guard load.workload == nil || load.shares == nil && load.write == .put else {
            throw ValidationError("--workload has its own requests: omit --mix and --write")
        }
        guard target.isEmpty || !load.noPreload || !load.mix.reads || load.prefix != nil else {
            throw ValidationError("each run has keys of its own, so --no-preload needs the --prefix of an earlier run")
        }
        guard !target.isEmpty || !removeKeys else { throw ValidationError("--remove-keys needs --target") }
        guard (1...64).contains(nodes.count) else { throw ValidationError("--nodes must be 1 to 64") }
        guard (1...64).contains(nodes.loops ?? 1) else { throw ValidationError("--loops must be 1 to 64") }
        guard !target.isEmpty || secretFile == nil && tokenFile == nil && authorityFile == nil else {
            throw ValidationError("--secret-file, --token-file and --tls-ca need --target")
        }
        guard target.isEmpty || !nodes.isGiven else {
            throw ValidationError(
                "--nodes, --engine, --durability, --no-hedging, --loops and --data-dir apply only to nodes in this process: omit --target"
            )
        }
    }

    func plan(targets: [Endpoint]) -> LoadPlan {
        var plan = LoadPlan(targets: targets)
        plan.connections = load.connections
        plan.threads = load.threads
        plan.pace =
            load.rate.map { .open(rate: $0, limit: load.inFlight ?? 4096) } ?? .closed(inFlight: load.inFlight ?? 16)
        plan.mix = load.mix
        plan.write = load.write
        plan.skew = load.skew ?? (load.workload == nil ? 0 : OperationMix.Workload.skew)
        plan.keys = load.keys ?? 100_000
        // An earlier run may have left values that this one cannot increment, or deletes that slow its scans down.
        plan.prefix = load.prefix ?? "toyb" + String(Int.random(in: 36 * 36 * 36..<36 * 36 * 36 * 36), radix: 36)
        plan.writingLimit = load.keys == nil ? .seconds(15) : nil
        plan.valueByteCount = load.valueSize
        plan.options = Coordinator.RequestOptions(read: load.r, write: load.w)
        plan.options.sloppy = !load.strict
        plan.warmup = load.warmup.duration
        plan.duration = load.duration.duration
        plan.seed = load.seed
        return plan
    }

    func run() async throws {
        let histogram = output.histogram.map(HistogramFile.init)
        try histogram?.check(for: load.mix)
        let log = LineOutput.log(of: "toystore-bench", as: .text)
        let logger = Logger(label: "toystore-bench") {
            LineLogHandler(node: $0, level: .error, format: .text, output: log)
        }
        // From here on, there is a temporary folder to remove.
        let interruption: Interruption? = target.isEmpty ? Interruption() : nil
        defer { interruption?.end() }
        let cluster =
            target.isEmpty ? try await OwnCluster.start(nodes, valueByteCount: load.valueSize, logger: logger) : nil
        do {
            let (report, tally) = try await measure(
                plan(targets: cluster?.endpoints ?? target), on: cluster, logger: logger, until: interruption)
            await cluster?.stop()
            print(output.json ? try report.json : report.text, terminator: "")
            try histogram?.write(tally, of: load.mix)
            if let flaw = report.flaw { throw flaw }
            if removeKeys, report.keysLeft != 0 { throw LoadReport.Flaw(description: "not all keys were deleted") }
        } catch {
            await cluster?.stop()
            throw error
        }
    }

    /// Runs the load on the cluster.
    func measure(_ plan: LoadPlan, on cluster: OwnCluster?, logger: Logger, until given: Interruption? = nil)
        async throws -> (
            report: LoadReport, tally: LoadTally
        )
    {
        var plan = plan
        var login: ClientLogin?
        if cluster == nil {
            login = try ClientLogin(
                secretFile: secretFile, tokenFile: tokenFile, authorityFile: authorityFile,
                environment: ProcessInfo.processInfo.environment)
        }
        if let login { (plan.encryption, plan.token) = (login.tls?.encryption, login.token) }
        let table: RoutingTable? = try await survey(for: plan, as: login)
        if load.route { plan.routes = table }
        plan.zones = try await LoadRun.zones(ofTargetsOf: plan)
        let run = try await LoadRun.open(plan, logger: logger)
        let interruption = given ?? Interruption()
        interruption.perform { run.stop() }
        defer { if given == nil { interruption.end() } }
        let progress = ProgressLine(run)
        var writing: LoadResult = LoadResult()
        var omitted: Int?
        if plan.mix.reads, !load.noPreload, !interruption.hasHappened {
            let limit = plan.writingLimit.map { " for at most \(TimeArgument($0))" } ?? ""
            writing = await progress.during("writing \(plan.keys) keys\(limit)") { await run.writeAllKeys() }
            // Gets of absent keys are cheaper, and would flatter the result.
            if plan.writingLimit != nil, let firstUnsent = writing.firstUnsentKey {
                let kept = max(1, firstUnsent)
                omitted = plan.keys - kept
                plan.keys = kept
            }
        }
        var result = LoadResult()
        if !interruption.hasHappened {
            result = await progress.during("measuring") { [keys = plan.keys] in await run.measure(keys: keys) }
        }
        var left: Int = cluster == nil ? max(writing.writtenKeyEnd, result.writtenKeyEnd) : 0
        if removeKeys {
            let deletion: LoadResult = await progress.during("deleting \(left) keys") { [left] in
                await run.deleteKeys(left)
            }
            if deletion.tally.failures == 0, deletion.firstUnsentKey == nil { left = 0 }
        }
        interruption.perform {}
        await run.close()
        if interruption.hasHappened, result.tally.answeredInTime == 0, result.tally.failures == 0 {
            let keys: String =
                left > 0 ? "; keys left: \(LoadReport.describe(keysLeft: left, prefix: plan.prefix))" : ""
            throw LoadReport.Flaw(description: "interrupted before anything was measured" + keys)
        }
        var report = LoadReport(
            result, plan: plan,
            cluster: cluster?.description ?? target.map(\.description).joined(separator: ", "),
            isOwnCluster: cluster != nil, unwrittenKeys: writing.tally.failures, omittedKeys: omitted)
        if cluster == nil { report.keysLeft = left }
        report.readsMustBeCurrent = table.map { table in
            QuorumPromise(
                options: plan.options, members: table.nodes.count,
                replicas: table.replicas(of: RequestMaker.key(0, prefix: plan.prefix)).count,
                hasLocalDefaults: result.hasLocalDefaults
            ).holds
        }
        return (report, result.tally)
    }

    /// Returns the routing table, or `nil` if no target sends one. The load reports targets that do not answer.
    ///
    /// Throws if the load needs a table, and gets none.
    private func survey(for plan: LoadPlan, as login: ClientLogin?) async throws -> RoutingTable? {
        var configuration: ClientConfiguration = ClientConfiguration()
        if let login { (configuration.tls, configuration.credential) = (login.tls, login.token) }
        let client: ToystoreClient = try ToystoreClient(nodes: plan.targets, configuration: configuration)
        var (table, refusal): (RoutingTable?, String?) = (nil, nil)
        do throws(ClientFailure) {
            if load.route || plan.mix.reads { table = try await client.routingTable() }
        } catch {
            if load.route { refusal = "--route needs the routing table: \(error)" }
        }
        await client.close()
        if let refusal { throw LoadReport.Flaw(description: refusal) }
        return table
    }
}

/// The load to generate.
struct LoadOptions: ParsableArguments {
    @Option(help: "How long to measure.", transform: TimeArgument.init(text:)) var duration = TimeArgument(.seconds(10))
    @Option(help: "How long the load runs before the measurement starts.", transform: TimeArgument.init(text:))
    var warmup = TimeArgument(.seconds(2))
    @Option(help: "Number of connections, distributed over the nodes.") var connections = 12
    @Option(help: "Requests in flight on each connection; with --rate, the limit. (default: 16; 4096 with --rate)")
    var inFlight: Int?
    @Option(help: "Open loop: the number of requests to start each second.") var rate: Int?
    @Option(help: "One of YCSB's core workloads, with its requests, its skew and its size of a value.")
    var workload: OperationMix.Workload?
    @Option(
        name: .customLong("mix"),
        help: ArgumentHelp("put, get, or the shares of puts and gets. (default: 50/50)", valueName: "put|get|P/G"))
    var shares: OperationMix?
    @Option(help: "What the puts are. The atomic operations need --mix put.") var write = LoadPlan.Write.put
    @Option(
        name: .customLong("value-size"),
        help: ArgumentHelp("Size of a value in bytes. (default: 100; 1000 with --workload)", valueName: "value-size"))
    var givenValueSize: Int?
    @Option(help: "Number of keys. (default: 100000; with gets, at most those written in 15 s)")
    var keys: Int?
    @Option(help: "The eight bytes with which the keys begin. (default: toyb and four random characters)")
    var prefix: String?
    @Option(help: "Zipf's exponent for the popularity of keys. (default: 0, all alike; 0.99 with --workload)")
    var skew: Double?
    @Flag(help: "Send each request to its key's first owner in the zones of the targets, as the Swift client does.")
    var route: Bool = false
    @Flag(help: "Do not use fallbacks for unreachable owners.") var strict: Bool = false
    @Option(
        help: ArgumentHelp(
            "Replicas that must answer a get: a number, quorum, local, all or one. (default: the node's)",
            valueName: "r"))
    var r: QuorumSize?
    @Option(help: ArgumentHelp("Replicas that must acknowledge a put. (default: the node's)", valueName: "w")) var w:
        QuorumSize?
    @Option(help: "Event loops of the load generator.") var threads = 1
    @Option(help: "Seed for the random choice of keys and operations.") var seed: UInt64 = 1
    @Flag(help: "Do not write every key once before measuring gets.") var noPreload = false

    var mix: OperationMix { workload.map(OperationMix.init(_:)) ?? shares ?? .even }
    var valueSize: Int { givenValueSize ?? (workload == nil ? 100 : OperationMix.Workload.valueByteCount) }
}

/// The nodes to start in this process.
struct NodeOptions: ParsableArguments {
    @Option(help: "Number of nodes. (default: 3)") var nodes: Int?
    @Option(help: "Storage engine: log or memory. (default: log)") var engine: ServerConfiguration.Engine?
    @Option(help: "Durability of acknowledged writes: sync, interval or none. (default: sync)")
    var durability: Durability?
    @Flag(help: "Send gets to all replicas at once.") var noHedging = false
    @Option(help: "Event loops of each node. (default: the cores divided by the nodes, at least 1)") var loops: Int?
    @Option(
        help: ArgumentHelp(
            "Where to create the temporary folders for data. (default: the system's folder)", valueName: "dir"))
    var dataDir: String?

    /// Whether any of these options is given.
    var isGiven: Bool {
        nodes != nil || engine != nil || durability != nil || noHedging || loops != nil || dataDir != nil
    }
    /// The number of nodes.
    var count: Int { nodes ?? 3 }
}

/// Where the result goes.
struct OutputOptions: ParsableArguments {
    @Flag(help: "Print the result as JSON.") var json = false
    @Option(
        help: ArgumentHelp(
            "Write the latencies as an HdrHistogram percentile distribution, in milliseconds.", valueName: "file"))
    var histogram: String?
}
