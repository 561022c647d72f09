import ClusterSimulator
import Histories
import Testing

@Suite struct ScriptTests {
    /// A flood or a cache takes too long without optimization, so only the runs of `toystore-sim` have these.
    @Test(arguments: Script.allCases.filter { $0 != .load && $0 != .cache }, [1, 2] as [UInt64])
    func `a script breaks no rule`(script: Script, seed: UInt64) {
        let violation = script.run(seed: seed)
        #expect(violation == nil, "\(violation?.what ?? "") after \(violation?.story ?? [])")
    }

    @Test(arguments: [3, 4, 5] as [UInt64])
    func `a member is passed over for a broken link and for a hanging disk too`(seed: UInt64) {
        `a script breaks no rule`(script: .sickMember, seed: seed)
    }

    @Test(arguments: [3, 5, 8, 10, 11] as [UInt64])
    func `an archive outlasts a takeover, an earlier logbook, random faults, a backlog and an outage`(seed: UInt64) {
        `a script breaks no rule`(script: .archive, seed: seed)
    }
}
