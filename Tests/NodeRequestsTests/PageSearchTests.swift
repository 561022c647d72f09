import Causality
import Coordinator
import NodeRequests
import ReplicaSync
import StateMachines
import Testing

@testable import RowGroups

@Suite struct PageSearchTests {
    private let name = PageName(head: 1, version: 1, number: 1)
    private let group = ByteBuffer(string: "g")
    private let failure = KeyResponse.failed(.storage("damaged", outcome: .notApplied))

    @Test(arguments: [(false, 1, false), (false, 2, true), (true, 2, false), (true, 3, true)])
    func `a page is absent only if enough replicas say so`(isFromAll: Bool, lacking: Int, isAbsent: Bool) throws {
        let search = try #require(PageSearch(after: failure, to: .readPage(name, isFromAll: isFromAll), of: group))
        let reports: [CopyReport?] = (0..<3).map {
            $0 < lacking ? .described([], isDamaged: true, hintRecipients: []) : nil
        }
        #expect(
            search.result(of: reports, among: 3) == (isAbsent ? .read(nil) : GroupKeys.standard.result(of: failure)))
    }

    @Test func `nothing is searched for another call`() {
        #expect(PageSearch(after: failure, to: .deletePage(name), of: group) == nil)
    }

    @Test(arguments: [(3, 3, true), (3, 2, true), (3, 1, false), (2, 2, false)])
    func `a head is lost only if all replicas lack it, and most by damage`(lacking: Int, damaged: Int, isLost: Bool)
        throws
    {
        let search = try #require(PageSearch(after: failure, to: .readHead(isAtomic: false), of: group))
        let reports: [CopyReport?] = (0..<lacking).map { .described([], isDamaged: $0 < damaged, hintRecipients: []) }
        #expect((search.result(of: reports, among: 3) == .headIsLost) == isLost)
    }
}
