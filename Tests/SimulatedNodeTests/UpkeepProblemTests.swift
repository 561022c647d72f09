import GroupKinds
import Testing

@testable import RowGroups

@Suite struct UpkeepProblemTests {
    @Test func `the status has one problem for each database, the catalogue, the logbook, all shards and all logs`() {
        let troubles = GroupKind.all.map { UpkeepTrouble(group: $0.name, chore: .visit, failure: .timeout) }
        #expect(UpkeepProblem.all(in: troubles).count == 20)
    }
}
