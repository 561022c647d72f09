import ClusterSimulator
import Foundation
import Histories
import PlantedBugs
import Storage
import Testing

/// A search for planted bugs reports what it does not find.
@Suite struct PlantedTests {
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

    @Test func `the list has each bug that a module declares or plants, once`() throws {
        let modules = URL(fileURLWithPath: #filePath + "/../../../Modules").standardized.path
        var declared: [String] = []
        var planted: Set<String> = []
        for path in try FileManager.default.subpathsOfDirectory(atPath: modules)
        where path.hasSuffix(".swift") && !path.contains(".build/") {
            let text = try NSString(contentsOfFile: "\(modules)/\(path)", encoding: String.Encoding.utf8.rawValue)
            func names(_ pattern: String) throws -> [String] {
                try NSRegularExpression(pattern: pattern)
                    .matches(in: String(text), range: NSRange(location: 0, length: text.length))
                    .map { text.substring(with: $0.range(at: 1)) }
            }
            declared += try names(#"static var (\w+): PlantedBug \{"#)
            planted.formUnion(try names(#"PlantedBug\s*\.(\w+)\s*\.isPlanted"#))
        }
        #expect(PlantedBug.all.map(\.name) == declared.sorted())
        #expect(planted == Set(declared))
    }
}
