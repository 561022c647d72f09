#if PlantedBugs
import ArgumentParser
import ClusterSimulator
import FoundationEssentials
import PlantedBugs

/// The environment variable `PLANTED_BUG`, which only nodes for tests of `toystore-teardown` have.
enum PlantedBugVariable {
    /// If the variable is set, plants the bug with this name. The node must not have started yet. Throws if no bug has
    /// the name.
    static func apply() throws {
        guard let name = ProcessInfo.processInfo.environment["PLANTED_BUG"] else { return }
        guard let bug = PlantedBug.named(name) else {
            throw ValidationError("PLANTED_BUG: there is no bug «\(name)»")
        }
        PlantedBug.plant(bug)
    }
}
#endif
