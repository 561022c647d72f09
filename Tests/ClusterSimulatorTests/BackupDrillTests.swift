import Histories
import Testing

@testable import ClusterSimulator

@Suite struct BackupDrillTests {
    @Test(arguments: 1...6 as ClosedRange<UInt64>)
    func `a backup has what was acknowledged, and a restore revives nothing`(seed: UInt64) {
        let violation = BackupDrill(seed: seed).run()
        #expect(violation == nil, "\(violation?.what ?? "") after \(violation?.story ?? [])")
    }

    @Test func `a restore keeps all siblings that the sides of a partition have written`() {
        let violation = Script.restoredSiblings.run(seed: 1)
        #expect(violation == nil, "\(violation?.what ?? "") after \(violation?.story ?? [])")
    }
}
