import Causality
import Coordinator
import Hashing
import KeyQueries
import RPCFraming
import ReplicaSync
import Ring
import SimulatedNode
import StateMachines
import Storage
import Testing
import VirtualDisk

@testable import ClusterSimulator
@testable import NodeControl
@testable import NodeRequests
@testable import RowGroups

/// The heads and pages of groups at whole nodes, without a runner.
@Suite struct GroupObjectTests {
    private let keys: GroupKeys = .standard
    private let group: ByteBuffer = ByteBuffer(string: "jobs")

    private func name(_ number: Int) -> PageName { PageName(head: 1, version: 2, number: UInt64(number)) }
    private func bytes(_ count: Int) -> ByteBuffer { ByteBuffer(repeating: 7, count: count) }

    /// Makes a call as a frame, whose answer keeps the code of a failure.
    private func call(
        _ call: StoreCall, in cluster: VirtualCluster, at host: Int = 0, reserve: ReservePart? = nil
    ) throws -> StoreResult {
        switch keys.request(for: call, of: group, reserve: reserve) {
        case .listing(let request):
            return keys.result(of: try cluster.page(request, of: host))
        case .key(let request):
            var (payload, answer): (ByteBuffer, ByteBuffer?) = (ByteBuffer(), nil)
            request.encode(into: &payload)
            cluster.onEffects = { _, effects in
                for case .answer(let frame, _) in effects where frame.kind == .request { answer = frame.payload }
            }
            cluster.inject(.request, payload, into: host)
            _ = cluster.run(within: .seconds(5)) { answer != nil }
            payload = try #require(answer)
            return keys.result(of: try KeyResponse(decoding: &payload))
        }
    }

    private func fill(_ cluster: VirtualCluster, pages: Int) throws {
        #expect(try call(.swapHead(from: nil, to: bytes(10)), in: cluster) == .written)
        for number in 0..<pages { #expect(try call(.writePage(name(number), bytes(10)), in: cluster) == .written) }
        cluster.run(.seconds(2))
    }

    private func usage(in cluster: VirtualCluster) -> [SpaceUsage] {
        cluster.script.nodes.map { $0.reader.usage(of: 0...UInt64.max) }
    }

    /// Returns whether a call has certainly had no effect, or `nil` unless it has failed for lack of room.
    private func certainty(ofFull result: StoreResult) -> Bool? {
        if case .failed(let failure, let isCertain) = result, failure.kind == .full { isCertain } else { nil }
    }

    @Test(arguments: [KeyHash.murmur3, .md5])
    func `pages have tokens of their own, in the partition of their head`(hash: KeyHash) {
        let space: TokenSpace = TokenSpace(partitionCount: RingConfiguration.partitionLimits.upperBound, hash: hash)
        let tokens: Set<UInt64> = Set((0..<1000).map { space.token(of: keys.page(name($0), of: group)).value })
        #expect(tokens.count == 1000)
        #expect(Set(tokens.map(space.partition)) == [space.partition(of: space.token(of: keys.head(of: group)).value)])
        #expect(Set((0..<16).map { space.token(of: keys.head(of: bytes($0))).value >> 48 }).count == 16)
    }

    @Test func `listings, ranges, feeds and counts have only the keys of clients`() throws {
        let cluster: VirtualCluster = try VirtualCluster.resting(3)
        let feed: ChangesRequest = ChangesRequest(cursor: try cluster.changes(ChangesRequest()).cursor)
        try fill(cluster, pages: 5)
        let closed: KeyRange = KeyRange(prefix: ClosedKeys.prefix)
        let open: [ByteBuffer] = [ByteBuffer(closed.start.readableBytesView.dropLast()), try #require(closed.end)]
        for key in open {
            _ = try cluster.ask(.put(PutRequest(key: key, content: .value(key, contentType: ""))), of: 0)
        }
        cluster.run(.seconds(1))
        #expect(usage(in: cluster).allSatisfy { $0.keys == 2 && $0.records == 8 })
        for prefix in [ByteBuffer(), open[0]] {
            #expect(Set(try cluster.page(ListRequest(prefix: prefix), of: 1).get().keys) == Set(open))
        }
        let inside: ByteBuffer = keys.page(name(2), of: group)
        let ranges: [(RangeRequest, [ByteBuffer])] = [
            (RangeRequest(), open), (RangeRequest(isReversed: true), open.reversed()),
            (RangeRequest(end: inside), [open[0]]), (RangeRequest(start: inside, isReversed: true), [open[1]]),
        ]
        for (request, expected) in ranges {
            #expect(try cluster.ask(.range(request), of: 1).range?.entries.map(\.key) == expected)
        }
        // From the journals, and then from the indexes.
        for pause in [0, 120] {
            cluster.run(.seconds(pause))
            #expect(Set(try cluster.changes(feed).changes.map(\.key)) == Set(open))
        }
    }

    @Test func `the pages of a group are listed by its owners alone`() throws {
        let cluster: VirtualCluster = try VirtualCluster.resting(5)
        try fill(cluster, pages: 30)
        #expect(usage(in: cluster).map(\.records).sorted() == [0, 0, 31, 31, 31])
        #expect(try call(.deletePage(name(0)), in: cluster) == .written)
        for (host, usage) in usage(in: cluster).enumerated() where usage.records == 0 { cluster.crash(host) }
        guard case .listing(var request) = keys.request(for: .listPages(cursor: 0), of: group) else { return }
        request.limit = 7
        var (listed, next): ([PageName], UInt64?) = ([], 0)
        while let cursor = next {
            request.cursor = cursor
            let page: KeyPage = try cluster.page(request, of: cluster.running[0]).get()
            (listed, next) = (listed + (try page.keys.map(keys.name)), page.next)
        }
        #expect(listed.map(\.number).sorted() == Array(1..<30))
    }

    @Test func `a sick member is the last to run a group`() throws {
        let well = try VirtualCluster.resting(3).script.nodes[0].view
        let usual = well.runners(forHead: keys.head(of: group))
        let view = ClusterView(
            ring: well.ring, own: well.own, unreachable: [], gossipAddresses: [:], generation: well.generation,
            standing: well.standing, sick: SickList(notes: [SickNote(of: usual[0], isDiskSlow: true, unreached: [])]))
        #expect(view.runners(forHead: keys.head(of: group)) == [usual[1], usual[2], usual[0]])
    }

    @Test func `pages survive a power cut of nodes that do not sync other writes`() throws {
        let cluster: VirtualCluster = try VirtualCluster.resting(3) { $0.durability = .interval }
        for number in 0..<5 { #expect(try call(.writePage(name(number), bytes(9000)), in: cluster) == .written) }
        for host in 0..<3 { cluster.crash(host) }
        for host in 0..<3 { try cluster.start(host) }
        #expect(usage(in: cluster).count { $0.closedValues == 5 } >= 2)
    }

    @Test func `heads and pages may be larger than the values of clients`() throws {
        let cluster: VirtualCluster = try VirtualCluster.resting(1)
        let large: ByteBuffer = bytes(SiblingLimits().valueBytes + 1)
        #expect(try call(.swapHead(from: nil, to: large), in: cluster) == .written)
        #expect(try call(.writePage(name(0), large), in: cluster) == .written)
    }

    @Test func `a feed neither keeps deleted pages, nor misses them`() throws {
        let cluster: VirtualCluster = try VirtualCluster.resting(3) { $0.reaping.period = .seconds(20) }
        let feed: ChangesRequest = ChangesRequest(cursor: try cluster.changes(ChangesRequest()).cursor)
        try fill(cluster, pages: 300)
        for number in 0..<300 { #expect(try call(.deletePage(name(number)), in: cluster, at: number % 3) == .written) }
        cluster.run(.seconds(45))
        #expect(usage(in: cluster).map(\.records) == [1, 1, 1])
        cluster.run(.seconds(75))
        #expect(try cluster.changes(feed).changes.isEmpty)
    }

    @Test func `a deleted page leaves neither a tombstone nor a hint while a member is down`() throws {
        let cluster: VirtualCluster = try VirtualCluster.resting(3)
        cluster.crash(2)
        cluster.run(.seconds(30))
        try fill(cluster, pages: 5)
        for number in 1..<5 { #expect(try call(.deletePage(name(number)), in: cluster, at: number % 2) == .written) }
        cluster.run(.seconds(5))
        #expect(usage(in: cluster).map(\.records) == [2, 2])
        #expect(cluster.script.nodes.map(\.reader.hintCount).sorted() == [0, 1])
    }

    /// Returns the delete of page 0 at its coordinator.
    private func delete(_ stage: ClientWrite.Stage, in store: ObjectStore) -> ClientWrite {
        let key = keys.page(name(0), of: group)
        var write = ClientWrite(
            token: store.tokenSpace.token(of: key).value, key: key, content: .tombstone, seeing: .everythingHere,
            generation: store.reader.generation)
        write.stage = stage
        return write
    }

    @Test func `a discard leaves an earlier tombstone to reaping`() throws {
        let cluster = try VirtualCluster.resting(1)
        try fill(cluster, pages: 1)
        let store = cluster.script.nodes[0].store
        for stage in [ClientWrite.Stage.first, .discard] {
            _ = store.prepare(.write(delete(stage, in: store)), wall: 1)
            try store.commit()
            #expect(usage(in: cluster).map(\.deleted) == [1], "\(stage)")
        }
    }

    @Test(arguments: [false, true])
    func `a hint in the batch of a discard is not stored`(comesFirst: Bool) throws {
        let cluster = try VirtualCluster.resting(1)
        try fill(cluster, pages: 1)
        let store = cluster.script.nodes[0].store
        let discard = delete(.discard, in: store)
        let hint = StoreOperation.hint(recipient: NodeID(high: 9, low: 9), token: discard.token, key: discard.key)
        let operations: [StoreOperation] = comesFirst ? [hint, .write(discard)] : [.write(discard), hint]
        for operation in operations { _ = store.prepare(operation, wall: 1) }
        try store.commit()
        #expect(store.reader.hintCount == 0)
    }

    @Test func `beside the record of an old release, a deleted page leaves no tombstone either`() throws {
        let cluster: VirtualCluster = try VirtualCluster.resting(3) { $0.reaping.period = nil }
        try fill(cluster, pages: 1)
        cluster.crash(2)
        cluster.hosts[2].softwareVersion = "0.3.0"
        try cluster.start(2)
        cluster.run(.seconds(30))
        #expect(try call(.deletePage(name(0)), in: cluster) == .written)
        cluster.run(.seconds(1))
        #expect(usage(in: cluster).map(\.deleted) == [0, 0, 0])
    }

    @Test func `a deleted page that repair brings back is removed at its source, without a sweep`() throws {
        let cluster: VirtualCluster = try VirtualCluster.resting(3) { $0.repair.period = .seconds(5) }
        try fill(cluster, pages: 2)
        cluster.crash(2)
        cluster.run(.seconds(30))
        #expect(try call(.deletePage(name(0)), in: cluster) == .written)
        try cluster.start(2)
        #expect(usage(in: cluster).map(\.closedValues) == [2, 2, 3])
        cluster.run(.seconds(60))
        #expect(usage(in: cluster).map(\.closedValues) == [2, 2, 2])
    }

    @Test func `a damaged page that the other owners have deleted is given up`() throws {
        let cluster: VirtualCluster = try VirtualCluster.resting(3) { $0.repair.period = .seconds(5) }
        let text = "a page that is damaged while its node is down"
        #expect(try call(.writePage(name(9), ByteBuffer(string: text)), in: cluster) == .written)
        cluster.run(.seconds(1))
        try fill(cluster, pages: 3)
        cluster.crash(2)
        cluster.run(.seconds(30))
        #expect(try call(.deletePage(name(9)), in: cluster) == .written)
        var generator = SeededGenerator(seed: 1)
        let damage = RecordDamage(.flippedValue, at: cluster.hosts[2], near: text, using: &generator)
        try #require(damage).apply()
        try cluster.start(2)
        cluster.run(.seconds(120))
        #expect(usage(in: cluster).map(\.records) == [4, 4, 4])
        #expect(cluster.script.nodes[2].reader.damagedRecords == 0)
    }

    @Test(arguments: [false, true])
    func `a store that gives up its damaged pages keeps a damaged head`(areKeysDamaged: Bool) throws {
        let cluster: VirtualCluster = try VirtualCluster.resting(1)
        try fill(cluster, pages: 3)
        try cluster.stop(0)
        for key in [keys.head(of: group), keys.page(name(0), of: group)] {
            RecordDamage.flipValues(of: key, at: cluster.hosts[0])
            if areKeysDamaged { RecordDamage.flip(byte: 0, from: key, at: cluster.hosts[0]) }
        }
        try cluster.start(0)
        if areKeysDamaged { cluster.script.nodes[0].store.noteHeads([keys.head(of: group)]) }
        cluster.run(.seconds(5))
        #expect(try call(.readPage(name(0), isFromAll: false), in: cluster) != .read(bytes(10)))
        cluster.run(.seconds(30))
        try cluster.script.nodes[0].store.forgetLoss()
        try cluster.script.nodes[0].store.commit()
        #expect(usage(in: cluster).map(\.records) == [3])
        #expect(try call(.readHead(isAtomic: false), in: cluster) != .read(nil))
    }

    @Test func `a store with a damaged record doubts its copy of a group`() throws {
        let cluster: VirtualCluster = try VirtualCluster.resting(1)
        func copy() -> GroupInspection.Copy {
            let node = cluster.script.nodes[0]
            var inspector = GroupInspector()
            let plane = GroupPlane(own: node.view.own, seed: 0)
            return inspector.inspect(group, in: node.reader, under: node.view, by: plane, at: .zero).copy
        }
        try fill(cluster, pages: 3)
        #expect(copy() == .whole)
        RecordDamage.flipValues(of: keys.page(name(0), of: group), at: cluster.hosts[0])
        #expect(try call(.readPage(name(0), isFromAll: false), in: cluster) != .read(bytes(10)))
        #expect(copy() == .doubted)
    }

    @Test func `a burial can be repeated, and a late one hides no head`() throws {
        let cluster: VirtualCluster = try VirtualCluster.resting(3)
        for host in 0..<2 { #expect(try call(.buryHead, in: cluster, at: host) == .written) }
        #expect(try call(.readHead(isAtomic: false), in: cluster) == .read(GroupKeys.lossMark))
        #expect(try call(.swapHead(from: nil, to: bytes(1)), in: cluster) == .outdated)
        #expect(try call(.swapHead(from: GroupKeys.lossMark, to: bytes(1)), in: cluster) == .written)
        #expect(try call(.buryHead, in: cluster) == .written)
        #expect(try call(.readHead(isAtomic: false), in: cluster) == .read(bytes(1)))
        #expect(try call(.swapHead(from: GroupKeys.lossMark, to: bytes(2)), in: cluster) == .outdated)
        #expect(try call(.swapHead(from: bytes(1), to: nil), in: cluster) == .written)
        #expect(try call(.readHead(isAtomic: false), in: cluster) == .read(nil))
    }

    @Test func `a restored node keeps its pages, gives up its head, and quarantines neither`() throws {
        let cluster: VirtualCluster = try VirtualCluster.resting(3) {
            $0.reaping.period = .seconds(5)
            $0.repair.period = nil
        }
        try fill(cluster, pages: 1)
        let image: VirtualFileSystem = cluster.hosts[2].fileSystem.image()
        #expect(try call(.swapHead(from: bytes(10), to: nil), in: cluster) == .written)
        #expect(try call(.deletePage(name(0)), in: cluster) == .written)
        #expect(cluster.run(within: .seconds(200)) { usage(in: cluster).allSatisfy { $0.records == 0 } })
        try cluster.script.restore(cluster.hosts[2], from: image)
        let reader: ObjectReader = cluster.script.nodes[2].reader
        let kept: [ByteBuffer?] = try reader.objects(of: reader.page(tokens: 0...UInt64.max, limit: 9).entries).map {
            $0?.key
        }
        #expect(kept == [keys.page(name(0), of: group)] && reader.quarantinedCount == 0 && !reader.isSuspended)
    }

    @Test(arguments: [2, 3])
    func `full disks take only what may use the reserve`(fullCount: Int) throws {
        let cluster: VirtualCluster = try VirtualCluster.resting(3)
        try fill(cluster, pages: 0)
        for host in cluster.hosts.prefix(fullCount) {
            host.fileSystem.setCapacity(host.fileSystem.usedBytes + World.diskReserve * 23 / 32)
        }
        let large: ByteBuffer = bytes(9000)
        for host in 0..<3 {
            // A coordinator with room has stored its own copy.
            #expect(
                certainty(ofFull: try call(.writePage(name(host), large), in: cluster, at: host)) == (fullCount == 3))
            guard fullCount == 3 else { continue }
            #expect(certainty(ofFull: try call(.swapHead(from: bytes(10), to: large), in: cluster, at: host)) == true)
        }
        #expect(try call(.readHead(isAtomic: true), in: cluster) == .read(bytes(10)))
        #expect(try call(.writePage(name(9), large), in: cluster, reserve: .removal) == .written)
        #expect(try call(.swapHead(from: bytes(10), to: large), in: cluster, reserve: .removal) == .written)
        #expect(try call(.deletePage(name(9)), in: cluster) == .written)
        let imitation: PutRequest = PutRequest(
            key: group, content: .value(large, contentType: ReservePart.removal.rawValue))
        #expect(try cluster.ask(.put(imitation), of: 0).failure != nil)
    }

    @Test func `work leaves a part of the reserve to removals`() throws {
        let cluster: VirtualCluster = try VirtualCluster.resting(3)
        for host in cluster.hosts {
            host.fileSystem.setCapacity(host.fileSystem.usedBytes + World.diskReserve * 23 / 32)
        }
        let page: ByteBuffer = bytes(18_000)
        #expect(try call(.writePage(name(0), page), in: cluster, reserve: .work) == .written)
        #expect(certainty(ofFull: try call(.writePage(name(1), page), in: cluster, reserve: .work)) == true)
        #expect(try call(.writePage(name(2), page), in: cluster, reserve: .removal) == .written)
    }

    @Test func `near the memory limit, only pages that may use the reserve are added`() throws {
        let cluster: VirtualCluster = try VirtualCluster.resting(3)
        for (number, pressure) in [MemoryPressure.high, .critical, .exhausted].enumerated() {
            for node in cluster.script.nodes { node.store.memoryPressure = pressure }
            #expect(certainty(ofFull: try call(.writePage(name(number), bytes(1)), in: cluster)) == true)
            let work = try call(.writePage(name(3 + number), bytes(1)), in: cluster, reserve: .work)
            #expect((work == .written) == (pressure < .exhausted))
            #expect(try call(.writePage(name(6 + number), bytes(1)), in: cluster, reserve: .removal) == .written)
        }
        #expect(try call(.swapHead(from: nil, to: bytes(1)), in: cluster, reserve: .removal) == .written)
    }
}
