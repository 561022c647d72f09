import ArgumentParser
import ClusterSimulator
import Histories

/// Runs the ``GrowthDrill`` with a quarter of the members, and with all.
struct GrowCommand: ParsableCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "grow",
        abstract: "Lets a large cluster form, grow by ten members and lose three: its traffic must grow linearly.")

    @Option(parsing: .unconditional, help: "Number of members at first.")
    var members: Int = 100

    @Option(parsing: .unconditional, help: "The seed.", transform: Values.seed)
    var seed: UInt64 = 1

    func validate() throws {
        let counts = (4 * GrowthDrill.memberCounts.lowerBound)...GrowthDrill.memberCounts.upperBound
        guard counts.contains(members) else {
            throw ValidationError("--members: \(counts.lowerBound) to \(counts.upperBound)")
        }
    }

    func run() throws {
        print("Bytes that a member sends:\n")
        print("| members | for each that forms the cluster | at rest, in a second | for ten joins | for three losses |")
        print("|---|---|---|---|---|")
        let smaller = try measure(members / 4)
        let excess = try measure(members).excess(over: smaller, memberRatio: Double(members) / Double(members / 4))
        guard !excess.isEmpty else { return }
        print("the traffic grows faster than the cluster: \(excess.joined(separator: ", "))")
        throw ExitCode.failure
    }

    private func measure(_ count: Int) throws -> GrowthDrill.Traffic {
        do throws(Violation) {
            let traffic = try GrowthDrill(members: count, seed: seed).run()
            print("| \(count) | \(traffic.forming) | \(traffic.resting) | \(traffic.growing) | \(traffic.shrinking) |")
            return traffic
        } catch {
            print("\(count) members violate \(error.invariant): \(error.what)")
            throw ExitCode.failure
        }
    }
}
