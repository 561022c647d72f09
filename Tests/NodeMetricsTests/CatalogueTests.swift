import Foundation
import NodeMetrics
import Testing

@Suite struct CatalogueTests {
    static let page = URL(fileURLWithPath: #filePath).deletingLastPathComponent()
        .appendingPathComponent("../../Modules/Guides/Metrics.md").standardizedFileURL

    static let tables = MetricCatalogue.sections.map { title, metrics in
        let rows = metrics.map { metric in
            let labels = metric.labels.map { "`\($0)`" }.joined(separator: ", ")
            return "| `\(metric.name)` | \(metric.kind) | \(metric.unit ?? "") | \(labels) | \(metric.help) |\n"
        }
        return "\n### \(title)\n\n| name | type | unit | labels | meaning |\n|---|---|---|---|---|\n\(rows.joined())"
    }.joined()

    /// With `WRITE_METRICS_TABLES=1`, it updates the tables first.
    @Test func `the documentation lists exactly the metrics of the catalogue`() throws {
        var text = try String(contentsOf: Self.page, encoding: .utf8)
        let start = try #require(text.range(of: "## All metrics\n")).upperBound
        guard ProcessInfo.processInfo.environment["WRITE_METRICS_TABLES"] != "1" else {
            text.replaceSubrange(start..., with: Self.tables)
            return try text.write(to: Self.page, atomically: true, encoding: .utf8)
        }
        #expect(text[start...] == Self.tables, "update it: WRITE_METRICS_TABLES=1 swift test --filter CatalogueTests")
    }

    @Test func `names are unique and follow the conventions, and descriptions need no escaping`() {
        let families = MetricCatalogue.all.map { $0.name.replacing("_total", with: "") }
        #expect(Set(families).count == families.count)
        for metric in MetricCatalogue.all {
            #expect(metric.name.wholeMatch(of: /(toystore|process)(_[a-z]+)+/) != nil, "\(metric.name)")
            #expect(metric.name.hasSuffix("_total") == (metric.kind == .counter), "\(metric.name)")
            #expect(!metric.help.contains { "\"\\\n|".contains($0) }, "\(metric.name)")
        }
    }
}
