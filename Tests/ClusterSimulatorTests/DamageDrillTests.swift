import Histories
import Testing

@testable import ClusterSimulator

@Suite struct DamageDrillTests {
    @Test(arguments: [10, 14, 16, 35, 5019, 5068, 5087, 200_209, 200_373, 705_852, 708_303, 71_000_910] as [UInt64])
    func `damage at several members heals, or says that it does not`(seed: UInt64) {
        let violation = DamageDrill(seed: seed).run()
        #expect(violation == nil, "\(violation?.what ?? "") after \(violation?.story ?? [])")
    }
}
