import Foundation
import Testing

@testable import Histories

@Suite struct DocumentationTests {
    @Test func `the page names each rule and a test of it`() throws {
        let tests = URL(fileURLWithPath: #filePath).deletingLastPathComponent()
        let package = tests.deletingLastPathComponent().deletingLastPathComponent()
        let page = try String(
            contentsOf: package.appending(path: "Modules/Verification/Histories/Histories.docc/Histories.md"),
            encoding: .utf8)
        let sources = try FileManager.default.contentsOfDirectory(at: tests, includingPropertiesForKeys: nil)
            .map { try String(contentsOf: $0, encoding: .utf8) }
        for rule in Invariant.ofHistories {
            let row = try #require(page.split(separator: "\n").first { $0.hasPrefix("| `\(rule)` | ") }, "\(rule)")
            let test = row.split(separator: "|").last { !$0.allSatisfy(\.isWhitespace) }
            let name = try #require(test).trimmingCharacters(in: .whitespaces)
            #expect(sources.contains { $0.contains("func `\(name)`()") }, "\(rule) has no test \"\(name)\"")
        }
    }
}
