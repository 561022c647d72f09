import Coordinator
import Ring
import StateMachines
import Testing

@Suite struct SiteReadsTests {
    private let key: ByteBuffer = ByteBuffer(string: "key")

    private func node(_ number: Int) -> NodeID { NodeID(high: 1, low: UInt64(number)) }

    /// Returns the reads of a cluster whose members are all owners and holders. Each letter is a member of that zone.
    private func cluster(_ zones: String, without absent: [Int] = []) throws -> SiteReads {
        let members: [Member] = zones.enumerated().map { number, zone in
            Member(
                id: node(number), name: "n\(number)", host: "127.0.0.1", port: 7400, zone: String(zone), state: .up,
                holdings: .all(of: 8))
        }
        let configuration: RingConfiguration = try #require(RingConfiguration(partitions: 8, replicas: members.count))
        var reads: SiteReads = SiteReads(in: HashRing(Membership(members), configuration: configuration))
        reads.absent = Set(absent.map(node))
        return reads
    }

    @Test(
        arguments: [
            ("aaabbb", [], []), ("aaabbb", [0, 3], []), ("aaabbb", [3, 4], ["b"]),
            ("aaabbbccc", [0, 1, 6, 7], ["a", "c"]),
            ("aaaabbbb", [0, 1], []), ("aaaabbbb", [0, 1, 2], ["a"]), ("aaaaa", [0, 1, 2], []), ("abc", [0], []),
            ("aabbcc", [4, 5], ["c"]), ("aabbcc", [0, 4], []), ("aabbc", [0, 1], []),
        ] as [(String, [Int], [String])])
    func `a copy lacks a site if the absent members are a local write quorum`(
        zones: String, absent: [Int], sites: [String]
    ) throws {
        #expect(try cluster(zones, without: absent).lackedSites == sites)
    }

    @Test func `while a partition moves, a local write is on one more of the site's holders`() throws {
        let members: [Member] = "aaabbbb".enumerated().map { number, zone in
            Member(
                id: node(number), name: "n\(number)", host: "127.0.0.1", port: 7400, zone: String(zone),
                state: number == 6 ? .leaving : .up, holdings: .all(of: 8))
        }
        let configuration: RingConfiguration = try #require(RingConfiguration(partitions: 8, replicas: 6))
        var reads: SiteReads = SiteReads(in: HashRing(Membership(members), configuration: configuration))
        reads.absent = [node(3), node(6)]
        #expect(reads.lackedSites == [])
        reads.absent.insert(node(4))
        #expect(reads.lackedSites == ["b"])
    }

    @Test func `two of three sites have a majority, and one of two has not`() throws {
        #expect(try cluster("aaabbbccc", without: [6, 7, 8]).hasMajorities)
        #expect(try !cluster("aaabbb", without: [3, 4, 5]).hasMajorities)
    }

    @Test func `a read asks all owners that have not failed, but only if there are sites`() throws {
        #expect(try cluster("aaaaa").options(for: key) == nil && cluster("abc").options(for: key) == nil)
        var reads: SiteReads = try cluster("aaabbbccc", without: [0])
        let first: RequestOptions = try #require(reads.options(for: key))
        #expect(first == RequestOptions(read: .count(8), sloppy: false))
        let timeout: RequestFailure = .timeout(
            required: 8, available: 7, missing: [MissingMember(id: node(3), name: "")], outcome: .notApplied)
        // Two reads have failed because of the same member.
        let repeats: [Bool] = [.busy(retryAfterMilliseconds: 1), timeout, timeout].map {
            reads.note($0, of: key, with: first)
        }
        #expect(repeats == [false, true, true] && reads.lackedSites.isEmpty)
        let second: RequestOptions = try #require(reads.options(for: key))
        #expect(second.read == .count(7))
        _ = reads.note(.storage("damaged", outcome: .notApplied), of: key, with: second)
        #expect(reads.options(for: key) == nil && reads.lackedSites == ["a", "b", "c"])
    }
}
