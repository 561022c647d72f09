import Histories
import PlantedBugs

/// A line of the file of `toystore-sim planted --record`: a planted bug, the rule that it breaks, and the run.
package struct PlantedSeed: Sendable {
    /// The bug.
    package let bug: PlantedBug
    /// The rule that breaks.
    package let invariant: Invariant
    /// The options of the run, which passes without the bug.
    package let options: RunOptions

    package init(bug: PlantedBug, invariant: Invariant, options: RunOptions) {
        self.bug = bug
        self.invariant = invariant
        self.options = options
    }

    /// The comment at the top of the file.
    package static let head = """
        # Each line has a planted bug, the rule that a run breaks because of it, and the options of that run, separated
        # by tabs. Without the bug, the run passes. Written by `toystore-sim planted --record` and checked by `--check`,
        # which need a build with the trait:
        # swift build -c release --traits PlantedBugs --scratch-path .build/bugs --product toystore-sim
        """

    /// Returns the seeds in a file, without its comments and empty lines. Throws the first line that is malformed.
    package static func read(_ text: String) throws(UnreadableLine) -> [PlantedSeed] {
        var seeds: [PlantedSeed] = []
        for line in text.split(whereSeparator: \.isNewline) where !line.hasPrefix("#") {
            guard let seed = PlantedSeed(String(line)) else { throw UnreadableLine(text: String(line)) }
            seeds.append(seed)
        }
        return seeds
    }

    /// Returns the text of the file, in the order of the bugs.
    package static func text(of seeds: [PlantedSeed]) -> String {
        let lines = PlantedBug.all.flatMap { bug in seeds.filter { $0.bug == bug } }.map(\.description)
        return ([head] + lines).joined(separator: "\n") + "\n"
    }

    /// A malformed line.
    package struct UnreadableLine: Error {
        package let text: String
    }
}

extension PlantedSeed: LosslessStringConvertible {
    /// The line of the file.
    package var description: String {
        "\(bug.name)\t\(invariant.name)\t\(options.arguments)"
    }

    /// Parses a line of the file. Returns `nil` if the bug, the rule or the options are unknown.
    package init?(_ description: String) {
        let fields = description.split(separator: "\t")
        guard fields.count == 3, let bug = PlantedBug.named(String(fields[0])),
            let invariant = Invariant.all.first(where: { $0.name == fields[1] }),
            let options = RunOptions(arguments: fields[2])
        else { return nil }
        self.init(bug: bug, invariant: invariant, options: options)
    }
}

extension RunOptions {
    /// Parses ``arguments``. Returns `nil` if they are malformed.
    init?(arguments: some StringProtocol) {
        let words = arguments.split(separator: " ")
        guard words.count.isMultiple(of: 2) else { return nil }
        self.init(seed: 0)
        for place in stride(from: 0, to: words.count, by: 2) {
            let value = String(words[place + 1])
            switch words[place] {
            case "--seed":
                guard let seed = UInt64(value) else { return nil }
                self.seed = seed
            case "--nodes":
                guard let nodes = Int(value) else { return nil }
                self.nodes = nodes
            case "--seconds":
                guard let seconds = Int(value) else { return nil }
                self.seconds = seconds
            case "--faults":
                guard let kinds = FaultOptions.kinds(named: value) else { return nil }
                faults = kinds
                areFaultsFixed = true
            case "--reaping":
                guard let isReaping = Bool(value) else { return nil }
                self.isReaping = isReaping
            case "--listing":
                guard let isListing = Bool(value) else { return nil }
                self.isListing = isListing
            case "--atomic":
                guard let isAtomic = Bool(value) else { return nil }
                self.isAtomic = isAtomic
            case "--feeds":
                guard let hasFeeds = Bool(value) else { return nil }
                self.hasFeeds = hasFeeds
            case "--groups":
                guard let hasGroups = Bool(value) else { return nil }
                self.hasGroups = hasGroups
            case "--tables":
                guard let hasTables = Bool(value) else { return nil }
                self.hasTables = hasTables
            case "--archive":
                guard let hasArchive = Bool(value) else { return nil }
                self.hasArchive = hasArchive
            case "--streams":
                guard let hasStreams = Bool(value) else { return nil }
                self.hasStreams = hasStreams
            case "--cache":
                guard let hasCache = Bool(value) else { return nil }
                self.hasCache = hasCache
            case "--races":
                guard let isRacing = Bool(value) else { return nil }
                self.isRacing = isRacing
            case "--sites":
                guard let sites = Int(value) else { return nil }
                self.sites = sites
            case "--partition-days":
                guard let days = Int(value) else { return nil }
                partitionDays = days
            case "--omit":
                guard let omissions = Omissions(value) else { return nil }
                self.omissions = omissions
            default:
                return nil
            }
        }
    }
}
