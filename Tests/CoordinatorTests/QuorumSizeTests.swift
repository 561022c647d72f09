import Coordinator
import Testing

@Suite struct QuorumSizeTests {
    @Test(arguments: [(0, 1), (1, 1), (2, 2), (3, 2), (4, 3), (5, 3), (16, 9)])
    func `a quorum is a majority of the owners`(owners: Int, majority: Int) {
        #expect(QuorumSize.quorum.resolved(owners: owners) == majority)
        #expect(QuorumSize.local.resolved(owners: owners) == majority)
        #expect(QuorumSize.all.resolved(owners: owners) == max(owners, 1))
        #expect(QuorumSize.one.resolved(owners: owners) == 1)
        #expect(QuorumSize.count(7).resolved(owners: owners) == 7, "a number is not limited to the owners there are")
    }

    @Test func `the switches for local quorums are R and W`() {
        var options = RequestOptions(read: .local, write: .all)
        #expect(options.readsLocally && !options.writesLocally)
        (options.readsLocally, options.writesLocally) = (false, false)
        #expect(options == RequestOptions(write: .all))
        (options.readsLocally, options.writesLocally) = (true, true)
        #expect(options == .local && options == RequestOptions(read: .local, write: .local))
    }

    @Test func `every size has exactly one text`() {
        for size in [.quorum, .local, .all, .one] + (1...QuorumSize.limit).map({ QuorumSize.count(UInt8($0)) }) {
            #expect(QuorumSize(size.description) == size)
        }
        for text in ["", "0", "-1", "17", "1.5", "Quorum", "two", "99999999999999999999"] {
            #expect(QuorumSize(text) == nil, "\(text)")
        }
    }
}
