import Histories
import StateMachines

/// The options of a run: the seed, and what is not drawn from the seed.
package struct RunOptions: Sendable {
    /// The seed of all random choices.
    package var seed: UInt64
    /// The number of nodes at the beginning, 1 to 12.
    package var nodes = 5
    /// The simulated seconds with faults. Then the run continues until the cluster is at rest.
    package var seconds = 60
    /// The classes of faults that the seed can choose.
    package var faults = FaultKind.allCases
    /// Whether all these classes are on, as far as they go together. If not, the seed chooses some of them.
    package var areFaultsFixed = false
    /// Whether nodes reap tombstones. Without that, a run also has neither drills nor very late messages.
    package var isReaping = true
    /// Whether a further client lists keys. Its requests change the course of a run, so seeds do not draw this.
    package var isListing = false
    /// Whether further clients send atomic operations. Like ``isListing``, seeds do not draw this.
    package var isAtomic = false
    /// Whether further clients list keys in their order and read feeds. Seeds do not draw this either.
    package var hasFeeds: Bool = false
    /// Whether further clients use groups. It counts only together with ``isAtomic``.
    package var hasGroups: Bool = false
    /// Whether those clients use tables and databases, in place of bare rows. It counts only with ``hasGroups``.
    package var hasTables: Bool = false
    /// Whether the nodes keep an archive. It counts only with ``hasTables``.
    package var hasArchive: Bool = false
    /// Whether the tables have streams. By default, they have with three of four seeds.
    package var hasStreams: Bool?
    /// Whether the run ends with the drills for early expiry. It counts only together with ``isReaping``.
    package var hasCache: Bool = false
    /// Whether racers take the place of the usual clients. Without faults, the links then have unequal delays.
    package var isRacing: Bool = false
    /// The number of sites, each with three replicas: 0, 2 or 3. By default, the seed chooses, unless the nodes or the
    /// faults are given. A run with sites has at least three ``nodes`` at each.
    package var sites: Int?
    /// The length in days of one more partition, in the middle of the faults; 0 for none. Requests and other faults
    /// pause, except during its first and last 30 seconds.
    package var partitionDays = 0
    /// The faults and the turns of clients that are left out.
    package var omissions = Omissions()
    /// Receives a line of text for each event.
    package var tracer: (@Sendable (String) -> Void)?

    /// Creates the default options for a seed.
    package init(seed: UInt64) {
        self.seed = seed
    }

    /// Whether the seed chooses the ``sites``, if they are not given.
    var drawsSites: Bool { nodes == 5 && !areFaultsFixed && !isRacing }

    var usesStreams: Bool {
        var generator = SeededGenerator(seed: seed ^ 0x5_74ea)
        return hasTables && (hasStreams ?? generator.chance(3, in: 4))
    }

    /// The command that repeats the run. It cannot express fewer than three ``nodes``, or ``faults`` that are
    /// restricted but not fixed.
    package var command: String { "toystore-sim run \(arguments)" }

    /// The arguments of that command.
    package var arguments: String {
        var command = "--seed \(seed) --nodes \(nodes) --seconds \(seconds)"
        if areFaultsFixed {
            command += faults.isEmpty ? " --faults none" : " --faults \(faults.map(\.rawValue).joined(separator: ","))"
        }
        if !isReaping {
            command += " --reaping false"
        }
        if isListing {
            command += " --listing true"
        }
        if isAtomic {
            command += " --atomic true"
        }
        if hasFeeds {
            command += " --feeds true"
        }
        if hasGroups {
            command += " --groups true"
        }
        if hasTables {
            command += " --tables true"
        }
        if hasArchive {
            command += " --archive true"
        }
        if let hasStreams {
            command += " --streams \(hasStreams)"
        }
        if hasCache {
            command += " --cache true"
        }
        if isRacing {
            command += " --races true"
        }
        if let sites, sites > 0 || drawsSites {
            command += " --sites \(sites)"
        }
        if partitionDays > 0 {
            command += " --partition-days \(partitionDays)"
        }
        if !omissions.isEmpty {
            command += " --omit \(omissions)"
        }
        return command
    }
}

/// The result of a run.
package struct RunOutcome: Sendable {
    /// The options of the run.
    package let options: RunOptions
    /// The faults of the run, with their rates.
    package let faults: FaultOptions
    /// The first rule that was broken, if any.
    package let violation: Violation?
    /// The simulated seconds, including the time to come to rest.
    package let seconds: Double
    /// The number of events that nodes have handled.
    package let events: Int
    /// A hash of all events in order. The same options give the same hash, in every build of the same sources and every
    /// process.
    package let traceHash: UInt64
    /// The number of requests that clients have sent.
    package let operations: Int
    /// The number of faults of each class and of turns of each client, including those that were left out.
    package let parts: [(source: Omissions.Source, count: Int)]
    /// How often each coverage mark was hit.
    package let marks: Marks
    /// The drill in which the violation was found, if not in the run itself.
    var failedDrill: String?
    /// The checks and drills that not every run has, as far as this one has begun them.
    var furtherChecks: [String] = []
    /// The lines of the report about rules that were not checked.
    var exceptions: [String] = []
    /// The main options that the seed has drawn.
    var drawn: String?
}
