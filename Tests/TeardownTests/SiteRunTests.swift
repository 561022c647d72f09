import Causality
import Coordinator
import Histories
import StateMachines
import Testing

@testable import Teardown

@Suite struct SiteRunTests {
    private let layout: SiteLayout
    private var options = RunOptions(seed: 5)

    init() throws {
        layout = try #require(SiteLayout(count: 2))
        (options.sites, options.nodes, options.seconds) = (layout, 6, 5)
    }

    private func judge(uses: Set<KeyUse>, _ change: @escaping (KeyResponse) -> KeyResponse = { $0 }) -> RunJudge {
        var run = ModelRun(options, uses: uses)
        run.respond = { response, _, _ in (change(response), 100_000_000) }
        return run.run()
    }

    @Test func `a correct cluster passes`() {
        let judge = judge(uses: Set(KeyUse.allCases))
        #expect(judge.violation == nil && judge.isAudited)
    }

    @Test func `a strict local read must know the writes of its own site, and no others`() throws {
        let broken = judge(uses: [.singleWriter]) { if case .found = $0 { .absent } else { $0 } }
        #expect(try #require(broken.violation).what.hasPrefix("a local read misses") && broken.phases[.audit] == nil)
        let history = judge(uses: [.singleWriter]).workload.history
        let reads = history.operations.indices.filter { number in
            let read = history.operations[number]
            let before = history.keys[read.key].writes.filter { $0.outcome == .done && $0.ended < read.began }
            return read.kind == .read && !read.options.sloppy && read.options.read == .one && !before.isEmpty
                && before.allSatisfy { history.operations[$0.operation].node % 2 != read.node % 2 }
        }
        #expect(!reads.isEmpty)
        for number in reads { #expect(SiteChecker(layout: layout).check(.absent, to: number, in: history) == nil) }
    }

    @Test func `a strict local write without a context must replace the writes of its site`() throws {
        var history = judge(uses: [.register]).workload.history
        let read = try #require(history.operations.firstIndex { $0.kind == .read })
        let key = history.operations[read].key
        var object = Object()
        func write(at site: Int, after time: Int64) throws -> Write {
            var write = try #require(
                history.keys.flatMap(\.writes).first {
                    let operation = history.operations[$0.operation]
                    return $0.isBlind && $0.outcome == .done && $0.began > time && !operation.options.sloppy
                        && operation.node % 2 == site
                })
            write.dot = object.write(
                .tombstone, expiry: 0, timestamp: .zero, seeing: .seen(CausalContext()),
                as: ActorID(node: NodeID(high: 1, low: 1), epoch: 1))
            return write
        }
        let first = try write(at: 0, after: 0)
        let (far, near) = (try write(at: 1, after: first.ended), try write(at: 0, after: first.ended))
        history.keys[key].writes = [first, far]
        #expect(SiteChecker(layout: layout).check(.found(object), to: read, in: history) == nil)
        history.keys[key].writes = [first, near]
        #expect(
            SiteChecker(layout: layout).check(.found(object), to: read, in: history)?.invariant == .plainWritesReplace)
    }

    @Test func `only packets between sites take time`() {
        var filter = LinkFilter(seed: 1)
        let fates = [(0, 1), (0, 2), (-1, 0)].map {
            filter.decide(.tcp, under: LinkFaults(sites: layout).rules(from: $0, to: $1, clients: -1))
        }
        #expect(fates == [40_000_000, 0, 0].map { PacketFate.forward(delay: $0, copyDelay: nil) })
    }

    @Test func `requests are local by name or by default, and the final reads ask all owners`() {
        func level(_ read: QuorumSize, sloppy: Bool) -> QuorumSize? {
            let options = RequestOptions(read: read, sloppy: sloppy)
            return layout.localize(.get(GetRequest(key: ByteBuffer(string: "a"), options: options))).options.read
        }
        #expect(level(.one, sloppy: true) == nil && level(.one, sloppy: false) == .local)
        #expect(level(.all, sloppy: false) == .all)
    }
}
