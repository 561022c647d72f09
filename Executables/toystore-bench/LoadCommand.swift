import ArgumentParser
import ClusterClient
import ClusterLoadGenerator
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
            stalled cluster does not get fewer requests and look better. Ctrl-C ends the measurement early.
            """)

    @Option(help: ArgumentHelp("A node of a running cluster to measure; may be repeated.", valueName: "host:port"))
    var target: [Endpoint] = []

    @Option(help: ArgumentHelp("With --target: act as the administrator, with the secret.", valueName: "file"))
    var secretFile: String?
    @Option(help: ArgumentHelp("With --target: log in with the token in this file.", valueName: "file"))
    var tokenFile: String?
    @Option(name: .customLong("tls-ca"), help: ArgumentHelp("With a token: the CA of the nodes.", valueName: "file"))
    var authorityFile: String?

    @OptionGroup(title: "Load") var load: LoadOptions
    @OptionGroup(title: "Nodes in this process") var nodes: NodeOptions
    @OptionGroup(title: "Output") var output: OutputOptions

    func validate() throws {
        if let failure = plan(targets: [Endpoint(host: "localhost")]).failure {
            throw ValidationError(failure.description)
        }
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
        plan.keys = load.keys ?? 100_000
        plan.writingLimit = load.keys == nil ? .seconds(15) : nil
        plan.valueByteCount = load.valueSize
        plan.options = Coordinator.RequestOptions(readLevel: load.r, writeLevel: load.w)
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
        if cluster == nil {
            let login = try ClientLogin(
                secretFile: secretFile, tokenFile: tokenFile, authorityFile: authorityFile,
                environment: ProcessInfo.processInfo.environment)
            (plan.encryption, plan.token) = (login.tls?.encryption, login.token)
            if plan.options.namesLocalQuorum { try await checkLocalQuorums(at: plan.targets, as: login) }
        }
        let run = try await LoadRun.open(plan, logger: logger)
        let interruption = given ?? Interruption()
        interruption.perform { run.stop() }
        defer { if given == nil { interruption.end() } }
        let progress = ProgressLine(run)
        var unwritten = 0
        var omitted: Int?
        if plan.mix.gets > 0, !load.noPreload, !interruption.hasHappened {
            let limit = plan.writingLimit.map { " for at most \(TimeArgument($0))" } ?? ""
            let writing = await progress.during("writing \(plan.keys) keys\(limit)") { await run.writeAllKeys() }
            unwritten = writing.tally.failures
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
        interruption.perform {}
        await run.close()
        if interruption.hasHappened, result.tally.answeredInTime == 0, result.tally.failures == 0 {
            throw LoadReport.Flaw(description: "interrupted before anything was measured")
        }
        let report = LoadReport(
            result, plan: plan,
            cluster: cluster?.description ?? target.map(\.description).joined(separator: ", "),
            isOwnCluster: cluster != nil, unwrittenKeys: unwritten, omittedKeys: omitted)
        return (report, result.tally)
    }

    /// Throws if a member has to be upgraded first. The load would only count its refusals.
    private func checkLocalQuorums(at targets: [Endpoint], as login: ClientLogin) async throws {
        var configuration: ClientConfiguration = ClientConfiguration()
        (configuration.tls, configuration.credential) = (login.tls, login.token)
        let client: ToystoreClient = try ToystoreClient(nodes: targets, configuration: configuration)
        // If no target answers, the load reports that.
        let refusal: String? = try? await client.refusalOfLocalQuorums()
        await client.close()
        if let refusal { throw LoadReport.Flaw(description: refusal) }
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
    @Option(help: ArgumentHelp("put, get, or the shares of puts and gets.", valueName: "put|get|P/G"))
    var mix = OperationMix.even
    @Option(help: "What the puts are. The atomic operations need --mix put.") var write = LoadPlan.Write.put
    @Option(help: "Size of a value in bytes.") var valueSize = 100
    @Option(help: "Number of keys; all are equally likely. (default: 100000; with gets, at most those written in 15 s)")
    var keys: Int?
    @Option(
        help: ArgumentHelp(
            "Replicas that must answer a get: a number, quorum, local, all or one. (default: the node's)",
            valueName: "r"))
    var r: QuorumLevel?
    @Option(help: ArgumentHelp("Replicas that must acknowledge a put. (default: the node's)", valueName: "w")) var w:
        QuorumLevel?
    @Option(help: "Event loops of the load generator.") var threads = 1
    @Option(help: "Seed for the random choice of keys and operations.") var seed: UInt64 = 1
    @Flag(help: "Do not write every key once before measuring gets.") var noPreload = false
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
