import ClusterSimulator
import Histories
import Testing

@Suite struct ScriptTests {
    @Test(arguments: Script.allCases, [1, 2] as [UInt64])
    func `a script breaks no rule`(script: Script, seed: UInt64) {
        let violation = script.run(seed: seed)
        #expect(violation == nil, "\(violation?.what ?? "") after \(violation?.story ?? [])")
    }
}
