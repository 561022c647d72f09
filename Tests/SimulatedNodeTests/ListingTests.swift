import Causality
import Coordinator
import Hashing
import NodeRequests
import ReplicaSync
import Ring
import SimulatedNode
import StateMachines
import Storage
import StoreFixture
import Testing
import VirtualDisk

@testable import ClusterSimulator
@testable import NodeControl

@Suite struct ListingTests {
    private static func write(_ count: Int, in cluster: VirtualCluster) throws -> [String] {
        let keys = (0..<count).map { "\($0 % 2 == 0 ? "even" : "odd")/\($0)" }
        for key in keys { _ = try cluster.put(key, "value", of: 0, RequestOptions(write: .all)) }
        return keys.sorted { Token(key: ByteBuffer(string: $0)).value < Token(key: ByteBuffer(string: $1)).value }
    }

    @Test func `pages of any size have each key once, in the order of the tokens`() throws {
        let cluster = try VirtualCluster.resting(5)
        let keys = try Self.write(40, in: cluster)
        for limit in [1, 7, 40] {
            #expect(try cluster.keys(ListRequest(limit: limit), of: limit % 5) == keys)
        }
        let odd = ListRequest(prefix: ByteBuffer(string: "odd/"), limit: 3)
        #expect(try cluster.keys(odd, of: 1) == keys.filter { $0.hasPrefix("odd/") })
        #expect(try cluster.page(ListRequest(), of: 0).get() == KeyPage(keys: keys.map { ByteBuffer(string: $0) }))
    }

    /// With 57 bits, some pages have to end elsewhere, and some exceed their limit.
    @Test(arguments: [11, 57])
    func `pages end where a short cursor can continue, if they can`(shift: Int) throws {
        let cluster = try VirtualCluster.resting(4)
        let keys = try Self.write(100, in: cluster)
        var (request, found) = (ListRequest(limit: 1), [String]())
        request.cursorShift = shift
        for _ in 0..<300 {
            let page = try cluster.page(request, of: 0).get()
            found += page.keys.map { String(buffer: $0) }
            guard let next = page.next else { break }
            #expect(next.trailingZeroBitCount >= shift || next >> shift == request.cursor >> shift)
            request.cursor = next
        }
        #expect(found == keys)
    }

    @Test func `deleted and expired keys are not listed, although a replica has missed the delete`() throws {
        let cluster = try VirtualCluster.resting(3)
        let keys = try Self.write(3, in: cluster)
        cluster.partition([2], from: [0, 1])
        cluster.run(.seconds(5))
        _ = try cluster.ask(.put(PutRequest(key: ByteBuffer(string: keys[0]), content: .tombstone)), of: 0)
        let brief = PutRequest(
            key: ByteBuffer(string: keys[1]), content: .value(ByteBuffer(), contentType: ""),
            expiry: .after(milliseconds: 100))
        _ = try cluster.ask(.put(brief), of: 0)
        cluster.run(.seconds(1))
        var draft = PageDraft(ListRequest(), read: .all, view: try #require(cluster.hosts[0].node).view)
        for (member, scan) in draft.plan(.replicas) {
            let node = try #require(cluster.hosts.first { $0.id == draft.view.id(of: member) }?.node)
            let scanned = try node.reader.keys(scan, in: node.view.ring.tokenSpace)
            #expect(scanned.entries.allSatisfy { $0.object.siblings.allSatisfy { $0.content.byteCount == 0 } })
            draft.add(scanned, of: .replicas, from: member)
        }
        let time = try #require(cluster.hosts[0].node).time
        #expect(draft.gap == nil && draft.page(before: nil, at: time).keys == [ByteBuffer(string: keys[2])])
    }

    @Test func `a listing of last writes leaves out a value that a later delete hides`() throws {
        let cluster = try VirtualCluster.resting(3)
        let keys = try Self.write(2, in: cluster)
        cluster.run(.seconds(1))
        let delete = PutRequest(key: ByteBuffer(string: keys[0]), content: .tombstone, seeing: .seen(CausalContext()))
        _ = try cluster.ask(.put(delete), of: 0)
        var request = ListRequest()
        #expect(try cluster.keys(request, of: 1) == keys)
        request.isOfLastWrites = true
        #expect(try cluster.keys(request, of: 1) == [keys[1]])
    }

    @Test func `a listing needs a read quorum, and names the members that are missing`() throws {
        let cluster = try VirtualCluster.resting(3)
        let keys = try Self.write(10, in: cluster)
        cluster.partition([2], from: [0, 1])
        let page = try cluster.page(ListRequest(), of: 0).get()
        #expect(page.keys.map { String(buffer: $0) } == keys && page.missing.map(\.id) == [cluster.hosts[2].id])
        cluster.crash(1)
        cluster.run(.seconds(5))
        guard case .failure(.unavailable(2, 1, let missing, _)) = try cluster.page(ListRequest(), of: 0) else {
            Issue.record("a single replica is not a quorum")
            return
        }
        #expect(Set(missing.map(\.id)) == [cluster.hosts[1].id, cluster.hosts[2].id])
        #expect(try cluster.keys(ListRequest(options: RequestOptions(read: .one)), of: 0) == keys)
    }

    @Test func `a write that only a fallback has is listed`() throws {
        let cluster = try VirtualCluster.resting(5)
        let key = ByteBuffer(string: "stray")
        let owners = try cluster.owners(of: "stray")
        let fallback = try #require(cluster.hosts.first { !owners.contains($0.index) })
        // The control plane is not told of this copy, so it is not handed off.
        var object = Object()
        object.write(
            .value(key, contentType: ""), timestamp: HybridTimestamp(milliseconds: 1), seeing: .everythingHere,
            as: ActorID(node: NodeID(high: 9, low: 9), epoch: 1))
        let store = try #require(fallback.node).store
        _ = store.prepare(.merge(token: Token(key: key).value, key: key, object: object, generation: .first), wall: 1)
        try store.commit()
        #expect(try cluster.keys(ListRequest(), of: 0) == ["stray"])
        #expect(try cluster.keys(ListRequest(options: RequestOptions(sloppy: false)), of: 0) == [])
    }

    @Test func `listings are complete while a member joins`() throws {
        let cluster = try VirtualCluster.resting(3)
        let keys = try Self.write(30, in: cluster)
        let joining = try cluster.add(joiningThrough: 0)
        for turn in 0..<12 {
            #expect(try cluster.keys(ListRequest(limit: 16), of: turn % 2 == 0 ? joining : 1) == keys)
        }
    }

    @Test func `a store that may have lost records does not answer`() throws {
        let fixture = try StoreFixture(on: VirtualFileSystem())
        let scan = StorageTask.inspect(
            .keys(KeyScan(partitions: .all(of: 32), from: 0, prefix: ByteBuffer(), limit: 9)))
        #expect(scan.read(from: fixture.store.reader, ring: fixture.home.ring) != .failed)
        try fixture.engine.assumeLoss()
        #expect(scan.read(from: fixture.store.reader, ring: fixture.home.ring) == .failed)
    }

    @Test func `a store that is being revalidated does not answer`() throws {
        let fixture = try StoreFixture(on: VirtualFileSystem())
        _ = fixture.store.prepare(.reaping(.suspend), wall: 1)
        let scan = KeyScan(partitions: .all(of: 32), from: 0, prefix: ByteBuffer(), limit: 9)
        #expect(throws: StorageFailure.busy) { try fixture.store.reader.keys(scan, in: fixture.home.ring.tokenSpace) }
    }

    @Test func `a finished scan does not count towards the limit of a store`() throws {
        let cluster = try VirtualCluster.resting(1)
        for _ in 0...ListingConfiguration().scanLimit { _ = try cluster.page(ListRequest(), of: 0).get() }
    }

    @Test(arguments: [1, 2])
    func `a page ends before a record that too many replicas cannot read`(damagedCopies: Int) throws {
        let cluster = try VirtualCluster.resting(3)
        var draft = PageDraft(ListRequest(), read: .quorum, view: try #require(cluster.hosts[0].node).view)
        for (member, _) in draft.plan(.replicas) {
            var scanned = ScannedKeys(generation: .first)
            if member < damagedCopies { scanned.unreadable = [77] }
            draft.add(scanned, of: .replicas, from: member)
        }
        let page = draft.page(before: draft.gap, at: 0)
        #expect(damagedCopies == 1 ? page.next == nil && page.missing.count == 1 : page.next == 77)
    }
}

extension VirtualCluster {
    func page(_ request: ListRequest, of index: Int) throws -> ListResponse {
        let client = UInt64(listings.count)
        deliver(.list(request, client: client), to: index)
        _ = run(within: .seconds(6)) { listings[client] != nil }
        return try #require(listings[client])
    }

    /// Returns the keys of all pages.
    fileprivate func keys(_ first: ListRequest, of index: Int) throws -> [String] {
        var request = first
        var keys: [String] = []
        while true {
            let page = try page(request, of: index).get()
            #expect(page.keys.count <= request.limit)
            keys += page.keys.map { String(buffer: $0) }
            guard let next = page.next else { return keys }
            request.cursor = next
        }
    }
}
