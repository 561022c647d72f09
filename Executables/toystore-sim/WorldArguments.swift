import ArgumentParser
import ClusterSimulator

/// The options of a run, apart from its seed.
struct WorldArguments: ParsableArguments {
    @Option(
        parsing: .unconditional,
        help: "Number of nodes at the start, 3 to 12: the invariants assume three copies.")
    var nodes = 5

    @Option(
        parsing: .unconditional,
        help: "Simulated minutes of load and faults; the time until the cluster has settled is added. (default: 1)")
    var minutes: Int?

    @Option(parsing: .unconditional, help: "Simulated seconds of load and faults, instead of minutes.")
    var seconds: Int?

    @Option(
        help:
            "Classes of faults to inject: names as in kill,pause; all; or none. Without this, the seed chooses about half. An unknown name prints the list.",
        transform: Values.faults
    )
    var faults: [FaultKind]?

    @Option(help: "Faults and client turns to leave out, by number: kill:3,partition:0-7,client2:5-.")
    var omit: String?

    @Option(help: "Whether nodes reap tombstones, and drills follow the run: true or false.")
    var reaping = true

    @Option(help: "Whether a further client lists keys: true or false.")
    var listing = false

    @Option(help: "Whether further clients send atomic operations: true or false.")
    var atomic = false

    @Option(help: "Whether further clients list keys in their order and read feeds: true or false.")
    var feeds: Bool = false

    @Option(help: "Whether further clients use groups, which implies --atomic true: true or false.")
    var groups: Bool = false

    @Option(help: "Whether those clients use tables and Redis instead, which implies --groups true: true or false.")
    var tables: Bool = false

    @Option(help: "Whether the nodes keep an archive, which implies --tables true: true or false.")
    var archive: Bool = false

    @Option(
        help: "Whether the tables have streams: true, which implies --tables true, or false. (default: by the seed)")
    var streams: Bool?

    @Option(help: "Whether drills follow in which full nodes expire values early: true or false.")
    var cache: Bool = false

    @Option(help: "Whether the clients race on few keys, over links with unequal delays: true or false.")
    var races: Bool = false

    @Option(help: "Number of sites: 0, 2 or 3. (default: by the seed, without --nodes and --faults)")
    var sites: Int?

    @Option(parsing: .unconditional, help: "Partition the network once more, for this many simulated days: 0 to 30.")
    var partitionDays = 0

    func validate() throws {
        if let omit, Omissions(omit) == nil {
            throw ValidationError(
                "--omit: cannot parse \(omit); give classes of faults and clients, each with a number, a range, "
                    + "or a range without an end: kill:3,partition:0-7,client2:5-")
        }
        guard (3...12).contains(nodes) else {
            throw ValidationError("--nodes: 3 to 12, not \(nodes): the invariants assume three copies")
        }
        if let sites, ![0, 2, 3].contains(sites) { throw ValidationError("--sites: 0, 2 or 3, not \(sites)") }
        guard sites ?? 0 == 0 || !races else { throw ValidationError("--sites and --races exclude each other") }
        guard (0...30).contains(partitionDays) else {
            throw ValidationError("--partition-days: 0 to 30, not \(partitionDays)")
        }
        guard seconds == nil || minutes == nil else {
            throw ValidationError("--minutes and --seconds exclude each other")
        }
        if let seconds, !(1...1_000_000).contains(seconds) {
            throw ValidationError("--seconds: 1 to 1000000, not \(seconds)")
        }
        if let minutes, !(1...16_666).contains(minutes) {
            throw ValidationError("--minutes: 1 to 16666, not \(minutes)")
        }
    }

    /// Returns the options of a run.
    func options(seed: UInt64) -> RunOptions {
        var options = RunOptions(seed: seed)
        (options.nodes, options.sites) = (nodes, sites)
        options.isReaping = reaping
        options.isListing = listing
        options.hasTables = tables || archive || streams == true
        options.hasGroups = groups || options.hasTables
        options.isAtomic = atomic || options.hasGroups
        options.hasStreams = streams
        options.hasArchive = archive
        options.hasCache = cache
        options.isRacing = races
        options.hasFeeds = feeds
        options.partitionDays = partitionDays
        options.seconds = seconds ?? (minutes ?? 1) * 60
        if let faults {
            options.faults = faults
            options.areFaultsFixed = true
        }
        options.omissions = omit.flatMap { Omissions($0) } ?? Omissions()
        return options
    }
}
