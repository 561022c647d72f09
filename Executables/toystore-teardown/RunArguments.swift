import ArgumentParser
import Teardown

extension MemberSchedule: ExpressibleByArgument {}
extension RedisWorkload: ExpressibleByArgument {}

/// What a run consists of, apart from its seed.
struct RunArguments: ParsableArguments {
    @Option(help: "The system to run.")
    var system = TestedSystem.toystore

    @Option(help: "The program of a Toystore node. (default: toystore-node in the folder of this program)")
    var node: String?

    @Option(
        name: .customLong("nodes"), parsing: .unconditional,
        help: ArgumentHelp(
            "Number of nodes at the start, 3 to 12. (default: 5, or 3 for each site)", valueName: "nodes"))
    var nodeCount: Int?

    @Option(help: "Put the nodes at 2 or 3 sites, 80 ms apart and with three replicas each, and use local quorums.")
    var sites: Int?

    @Option(parsing: .unconditional, help: "Minutes with faults, 1 to 1440. (default: 1)")
    var minutes: Int?

    @Option(parsing: .unconditional, help: "Seconds with faults, instead of minutes: a whole number up to 86400.")
    var seconds: Int?

    @Option(
        help: """
            Classes of faults to inject, as in kill,pause; all; or none. Without this, the seed chooses about half of those \
            that the system is meant to survive. The classes are \(Values.kinds).
            """,
        transform: Values.faults)
    var nemeses: [FaultKind]?

    @Option(
        help: """
            Changes to the members, instead of faults: with join-and-leave, two nodes join and leave again; with resize, four \
            join, two are replaced, and five leave, while any node may be killed.
            """)
    var schedule: MemberSchedule?

    @Option(
        help: "Faults to leave out, by number: kill:3,partition:0-7,pause:5-.", transform: Values.omissions)
    var omit: FaultOmissions?

    @Flag(
        help: """
            Add clients that use counters, locks and registers with atomic operations. With an odd seed, the nodes get \
            --trust-disk-after never.
            """)
    var atomic = false

    @Option(
        help: """
            Add clients of the atomic Redis port, or of tables; may be repeated. With an odd seed, the nodes get \
            --trust-disk-after never.
            """)
    var workload: [RedisWorkload] = []

    func validate() throws {
        try validateSites()
        guard RunOptions.nodeCounts.contains(nodes) else {
            throw ValidationError("--nodes: 3 to 12, not \(nodes): the rules assume three copies")
        }
        guard seconds == nil || minutes == nil else {
            throw ValidationError("--minutes and --seconds exclude each other")
        }
        if let seconds, !(1...RunOptions.longest).contains(seconds) {
            throw ValidationError("--seconds: 1 to \(RunOptions.longest), not \(seconds)")
        }
        if let minutes, !(1...RunOptions.longest / 60).contains(minutes) {
            throw ValidationError("--minutes: 1 to \(RunOptions.longest / 60), not \(minutes)")
        }
        guard schedule == nil || nemeses == nil else {
            throw ValidationError("--schedule and --nemeses exclude each other")
        }
        guard node == nil || system == .toystore else { throw ValidationError("--node is for Toystore only") }
        guard !atomic || system == .toystore else { throw ValidationError("--atomic is for Toystore only") }
        guard workload.isEmpty || system == .toystore else { throw ValidationError("--workload is for Toystore only") }
        if let obstacle = system.obstacle(node: node) { throw ValidationError(obstacle) }
    }

    private func validateSites() throws {
        guard let sites else { return }
        guard let layout else { throw ValidationError("--sites: 2 or 3, not \(sites)") }
        guard nodes >= layout.replicas else {
            throw ValidationError("--nodes: \(sites) sites need at least \(layout.replicas), not \(nodes)")
        }
        guard system == .toystore, schedule == nil, !atomic, workload.isEmpty else {
            throw ValidationError("--sites is for Toystore only, and takes no --schedule, --atomic or --workload")
        }
        if let other = nemeses?.first(where: { !SiteLayout.faults.contains($0) }) {
            let allowed: [String] = FaultKind.allCases.filter(SiteLayout.faults.contains).map(\.rawValue)
            throw ValidationError("--nemeses: with --sites, \(allowed.joined(separator: ", ")), not \(other.rawValue)")
        }
    }

    private var layout: SiteLayout? { sites.flatMap(SiteLayout.init) }

    private var nodes: Int { nodeCount ?? layout?.replicas ?? 5 }

    /// The seconds with faults.
    private var length: Int { seconds ?? (minutes ?? 1) * 60 }

    /// Returns the options of a run.
    func options(seed: UInt64) -> RunOptions {
        var options = RunOptions(seed: seed)
        options.nodes = nodes
        options.seconds = length
        options.faults = nemeses
        options.schedule = schedule
        options.omissions = omit ?? FaultOmissions()
        options.isAtomic = atomic
        options.sites = layout
        options.redisWorkloads = RedisWorkload.allCases.filter { workload.contains($0) }
        options.command = (["toystore-teardown"] + command(seed: seed))
            .map { $0.contains(" ") ? "'\($0)'" : $0 }.joined(separator: " ")
        return options
    }

    /// Returns the arguments of this program that make a run.
    func command(seed: UInt64) -> [String] {
        var words = [
            "run", "--seed", "\(seed)", "--nodes", "\(nodes)", "--seconds", "\(length)",
        ]
        if system != .toystore { words += ["--system", system.rawValue] }
        if let sites { words += ["--sites", "\(sites)"] }
        if let node { words += ["--node", node] }
        if let nemeses {
            words += ["--nemeses", nemeses.isEmpty ? "none" : nemeses.map(\.rawValue).joined(separator: ",")]
        }
        if let schedule { words += ["--schedule", schedule.rawValue] }
        if let omit { words += ["--omit", omit.description] }
        if atomic { words += ["--atomic"] }
        for each in workload { words += ["--workload", each.rawValue] }
        return words
    }
}
