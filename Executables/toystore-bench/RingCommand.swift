import ArgumentParser
import Foundation
import Hashing
import ProcessOutput
import Ring
import StateMachines

/// Measures the cost of the ring.
struct RingCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "ring", abstract: "Measure lookups in a ring, and the time to build one.")

    @Option(
        name: .customLong("members"), help: "Number of members in the ring; may be repeated. (default: 3, 64, 1000)")
    var memberCounts: [Int] = []
    @Option(help: "Number of partitions, a power of two.") var partitions = 1024
    @Option(help: "Millions of lookups for each figure. (default: 20, or as many as take 2 s)") var millions: Int?
    @Flag(help: "Print the result as JSON.") var json = false

    /// The time after which the measurement of a figure ends.
    var timeLimit: Duration? { millions == nil ? .seconds(2) : nil }

    func validate() throws {
        guard RingConfiguration(partitions: partitions) != nil else {
            throw ValidationError(
                "--partitions must be a power of two up to \(RingConfiguration.partitionLimits.upperBound)")
        }
        guard memberCounts.allSatisfy({ (1...Membership.limit).contains($0) }) else {
            throw ValidationError("--members must be 1 to \(Membership.limit)")
        }
        guard (1...10_000).contains(millions ?? 1) else { throw ValidationError("--millions must be 1 to 10,000") }
    }

    // Runs off the main actor, whose hops would disturb the measurement.
    @concurrent func run() async throws {
        guard let configuration = RingConfiguration(partitions: partitions) else { return }
        let counts = memberCounts.isEmpty ? [3, 64, 1000] : memberCounts
        let lookups = (millions ?? 20) * 1_000_000
        let rows = counts.map { (count: Int) -> RingReport.Row in
            OutputDescriptor.standardError.write("measuring a ring of \(NumberText.grouped(count))\n")
            return RingReport.Row(members: count, configuration, lookups: lookups, within: timeLimit) { figure in
                OutputDescriptor.standardError.write("  \(figure)\n")
            }
        }
        let report = RingReport(partitions: partitions, machine: .current, rows: rows)
        print(json ? try report.json : report.text, terminator: "")
    }
}

/// The cost of lookups in rings of several sizes.
struct RingReport: Codable {
    /// One ring.
    struct Row: Codable {
        let members: Int
        /// Time from a token to its three owners.
        let tokenNanoseconds: Double
        /// Time from a key of 16 bytes to its three owners, including the hash.
        let keyNanoseconds: Double
        /// Time to build a ring from a membership.
        let buildMilliseconds: Double
        /// Whether the time limit has ended any of these measurements.
        var cutShort: Bool = false
    }

    let partitions: Int
    let machine: MachineDescription
    let rows: [Row]

    /// The report as JSON, with a newline at its end.
    var json: String {
        get throws {
            let encoder = JSONEncoder()
            encoder.outputFormatting = [.prettyPrinted, .sortedKeys]
            return String(decoding: try encoder.encode(self), as: UTF8.self) + "\n"
        }
    }

    /// The report as a table.
    var text: String {
        let heads = ["members", "token → owners", "key → owners", "build"]
        let cells = rows.map { row in
            [
                NumberText.grouped(row.members), Figure.fixed(row.tokenNanoseconds, digits: 1) + " ns",
                Figure.fixed(row.keyNanoseconds, digits: 1) + " ns",
                Figure.fixed(row.buildMilliseconds, digits: 1) + " ms",
            ]
        }
        let shortened = rows.filter(\.cutShort).map { String($0.members) }.joined(separator: ", ")
        let note =
            shortened.isEmpty
            ? "" : "cut short: the time limit has ended measurements with \(shortened) members; --millions lifts it\n"
        return Table(figures: [heads] + cells).text()
            + "\npartitions: \(partitions)\nmachine: \(machine.cores) cores, \(machine.model)\n\(note)"
    }
}

extension RingReport.Row {
    /// Measures a ring of `members` in three zones. Each figure has the time `limit`, and then goes to `show`.
    init(
        members count: Int, _ configuration: RingConfiguration, lookups: Int, within limit: Duration?,
        show: (String) -> Void
    ) {
        var generator = SeededGenerator(seed: 1)
        let members = (0..<count).map { number in
            Member(
                id: NodeID(from: &generator), name: "node \(number)", host: "127.0.0.1", port: 7400,
                zone: "zone \(number % 3)", state: .up, holdings: .none(of: 1))
        }
        let membership = Membership(members)
        var ring = HashRing(membership, configuration: configuration)
        let build = BestRound(of: 3, passes: 1, within: limit) {
            ring = HashRing(membership, configuration: configuration)
        }
        let buildMilliseconds = build.secondsPerPass * 1e3
        show("build: \(Figure.fixed(buildMilliseconds, digits: 1)) ms")
        let tokens = (0..<4096).map { _ in Token(value: generator.next()) }
        let keys = tokens.map { token in
            var key = ByteBuffer()
            key.writeMultipleIntegers(token.value, ~token.value)
            return key
        }
        let passes = max(1, lookups / 5 / tokens.count)
        var sum: UInt64 = 0
        let byToken = BestRound(of: 5, passes: passes, within: limit) {
            for token in tokens {
                sum &+= Self.owners(of: token, in: ring)
            }
        }
        let tokenNanoseconds = byToken.secondsPerPass * 1e9 / Double(tokens.count)
        show("token → owners: \(Figure.fixed(tokenNanoseconds, digits: 1)) ns")
        let byKey = BestRound(of: 5, passes: passes, within: limit) {
            for key in keys {
                sum &+= Self.owners(of: Token(key: key), in: ring)
            }
        }
        let keyNanoseconds = byKey.secondsPerPass * 1e9 / Double(keys.count)
        show("key → owners: \(Figure.fixed(keyNanoseconds, digits: 1)) ns")
        // Without a use of the results, the compiler could remove the lookups.
        precondition(count < 2 || sum > 0, "a ring of \(count) members has one owner")
        self.init(
            members: count, tokenNanoseconds: tokenNanoseconds, keyNanoseconds: keyNanoseconds,
            buildMilliseconds: buildMilliseconds, cutShort: build.isCutShort || byToken.isCutShort || byKey.isCutShort)
    }

    private static func owners(of token: Token, in ring: HashRing) -> UInt64 {
        let replicas = ring.replicas(of: ring.partition(of: token))
        var sum: UInt64 = 0
        for place in 0..<min(3, replicas.ownerCount) {
            sum &+= UInt64(replicas[place])
        }
        return sum
    }
}
