import Histories
import Testing

@testable import ClusterSimulator

@Suite struct SecurityDrillTests {
    @Test(arguments: 1...20 as ClosedRange<UInt64>)
    func `tokens and revocations hold, and neither the switch to TLS nor a rotation locks a member out`(seed: UInt64) {
        let violation = SecurityDrill(seed: seed).run()
        #expect(violation == nil, "\(violation?.what ?? "") after \(violation?.story ?? [])")
    }
}
