#if !PlantedBugs
import Causality
import ClusterSimulator
import Histories
import PlantedBugs
import Storage
import Testing

/// The search for planted bugs, in a build that has none.
@Suite struct UnplantedTests {
    @Test func `a build without the trait cannot plant bugs`() {
        #expect(!PlantedBug.isPossible)
        for bug in PlantedBug.all {
            PlantedBug.plant(bug)
            #expect(!bug.isPlanted)
        }
    }

    @Test func `a script that breaks no rule has not found its bug`() {
        #expect(!Script.failedSync.search(for: .failedSyncIsRetried, seeds: 1..<3).isFound)
    }

    @Test func `a bug that is not found, or has no seed, is reported`() throws {
        let seed = try #require(
            PlantedSeed("commitDoesNotSync\tenoughCopies\t--seed 1 --nodes 3 --seconds 1 --faults none"))
        let verdicts = PlantedCheck([seed]).verdicts(of: [.commitDoesNotSync, .dotsWithoutEpochs])
        #expect(
            verdicts == [.notFound(.commitDoesNotSync, by: .enoughCopies, but: nil), .noSeed(.dotsWithoutEpochs)])
        #expect(!verdicts.contains { $0.isFound })
    }
}
#endif
