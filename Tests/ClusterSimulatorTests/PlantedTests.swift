import ClusterSimulator
import Foundation
import Histories
import PlantedBugs
import Testing

/// The planted bugs and their documentation agree, and a search reports what it does not find.
@Suite struct PlantedTests {
    private static let root = URL(filePath: #filePath).deletingLastPathComponent().deletingLastPathComponent()
        .deletingLastPathComponent()

    private static func text(of path: String) throws -> String {
        try String(contentsOf: root.appending(path: path), encoding: .utf8)
    }

    @Test func `the documentation has one row for each bug, in the order of the bugs`() throws {
        let text = try Self.text(of: "Modules/Verification/ClusterSimulator/ClusterSimulator.docc/PlantedBugs.md")
        let rows = text.split(separator: "\n").filter { $0.hasPrefix("| `") }
        let names = rows.compactMap { $0.split(separator: "`").dropFirst().first.map(String.init) }
        #expect(names == PlantedBug.allCases.map(\.rawValue))
    }

    @Test func `a line is parsed as it was written, and a malformed line is rejected`() throws {
        let line =
            "commitDoesNotSync\tenoughCopies\t--seed 7 --nodes 5 --seconds 30 --faults kill,powerCut --omit kill:2"
        let seed = try #require(PlantedSeed(line))
        #expect(seed.description == line)
        #expect(seed.options.faults == [.kill, .powerCut])
        #expect(PlantedSeed("nobodysBug\tenoughCopies\t--seed 7") == nil)
        #expect(PlantedSeed("commitDoesNotSync\tnoRule\t--seed 7") == nil)
        #expect(PlantedSeed("commitDoesNotSync\tenoughCopies\t--seed") == nil)
        #expect(PlantedSeed("commitDoesNotSync\tenoughCopies\t--weather fine") == nil)
    }

    #if !PlantedBugs
    @Test func `a build without the trait cannot plant bugs`() {
        #expect(!PlantedBug.isPossible)
        for bug in PlantedBug.allCases {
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
    #endif
}
