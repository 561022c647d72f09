import Foundation
import Testing

@testable import ClusterSimulator
@testable import Histories

@Suite struct DocumentationTests {
    @Test func `the documentation lists each rule`() throws {
        let root = URL(fileURLWithPath: #filePath).deletingLastPathComponent().deletingLastPathComponent()
            .deletingLastPathComponent()
        let page = try String(
            contentsOf: root.appending(
                path: "Modules/Verification/ClusterSimulator/ClusterSimulator.docc/RulesAndFaults.md"),
            encoding: .utf8)
        for name in Invariant.ofClusters.map(\.name) {
            #expect(page.contains("\n| `\(name)` | "), "\(name)")
        }
    }
}
