import StateMachines
import Testing

@testable import NodeControl

@Suite struct ChangeSpreadingTests {
    @Test(arguments: [(16, 1000), (26, 34), (116, 4)])
    func `a large cluster passes on many changes together, and none is left behind`(members: Int, rounds: Int) {
        var spreading = ChangeSpreading()
        let begun = (0..<1000).count { millisecond in
            spreading.noteChange()
            return spreading.beginRound(among: members, at: Instant.zero.advanced(by: .milliseconds(millisecond)))
        }
        #expect(begun == rounds && (spreading.nextDeadline != nil) == (members > 16))
        let later = Instant.zero.advanced(by: .seconds(2))
        let last = (0..<2).map { _ in spreading.beginRound(among: members, at: later) }
        #expect(last == [members > 16, false] && spreading.nextDeadline == nil)
    }
}
