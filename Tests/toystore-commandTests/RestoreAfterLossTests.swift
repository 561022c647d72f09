import ClusterBackup
import Testing

@testable import CommandSupport
@testable import DataBackups
@testable import toystore

@Suite struct RestoreAfterLossTests {
    @Test(arguments: [false, true])
    func `a restore replaces its own tables again only if a shard has gone back`(hasGoneBack: Bool) async throws {
        func table(_ name: String, _ outcome: PartReport.Outcome) -> PartReport {
            PartReport(part: .table(TableFile(table: name, id: 1)), outcome: outcome)
        }
        var loss = CommandFailure(.cannotServe, "lost")
        loss.isLoss = true
        let first: [PartReport] = [
            PartReport(part: .database(DatabaseFile(database: 0, id: 1, keyCount: 0)), outcome: .restored),
            table("done", .restored), table("blocked", .failed(loss)),
            table("occupied", .leftAlone(.occupied, isMissing: false)),
        ]
        let gap = TableRecovery.Gap(shard: 0, givenUp: true, keptBy: hasGoneBack ? "ann" : nil)
        var calls: [String] = []
        let reports = try await Restoration.complete(first, after: [gap]) { part, isUndone in
            calls.append("\(isUndone ? "replace" : "restore") \(part.title)")
            return [PartReport(part: part, outcome: .restored)]
        }
        let repeated: [String] = hasGoneBack ? ["replace table done"] : []
        #expect(calls == repeated + ["restore table blocked"])
        #expect(reports.count == first.count)
        #expect(reports.compactMap { $0.shortfall }.isEmpty)
    }
}
