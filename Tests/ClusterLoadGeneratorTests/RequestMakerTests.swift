import Causality
import ClusterLoadGenerator
import Coordinator
import RPC
import StateMachines
import Testing

@Suite("The requests of a load")
struct RequestMakerTests {
    let plan: LoadPlan = {
        var plan = LoadPlan(targets: [])
        plan.valueByteCount = 13
        plan.options = RequestOptions(read: .one, write: .all)
        return plan
    }()

    func maker(_ keys: RequestMaker.Keys, _ mix: OperationMix, seed: UInt64 = 1) -> RequestMaker {
        RequestMaker(
            plan, keys: keys, mix: mix, ledger: WriteLedger(keys: 20, valueByteCount: 13),
            generator: SeededGenerator(seed: seed))
    }

    func request(_ maker: RequestMaker) throws -> KeyRequest {
        var (buffer, maker) = (ByteBuffer(), maker)
        maker.encode(maker.current, into: &buffer)
        return try KeyRequest(decoding: &buffer)
    }

    @Test("Each key is used once, and a request that was not sent stays the current one")
    func each() throws {
        var keys: Set<String> = []
        for first in 0..<3 {
            var maker = maker(.each(first: first, stride: 3, end: 100), .putOnly)
            while maker.draw() {
                let before = try request(maker)
                let isThere = maker.draw()
                #expect(isThere)
                #expect(try request(maker) == before)
                let isNew = keys.insert(String(buffer: before.key)).inserted
                #expect(isNew)
                maker.sent()
            }
        }
        #expect(keys == Set((0..<100).map { "toybench000000" + ($0 < 10 ? "0\($0)" : "\($0)") }))
    }

    @Test("A put has the plan's value and options, and a get has its options")
    func content() throws {
        var maker = maker(.random(count: 10), .even)
        var kinds: Set<Bool> = []
        for _ in 0..<50 {
            _ = maker.draw()
            maker.sent()
            kinds.insert(maker.current.isPut)
            switch try request(maker) {
            case .atomic:
                Issue.record("an atomic operation")
            case .get(let get):
                #expect(!maker.current.isPut && get.options == plan.options)
            case .put(let put):
                guard case .value(let value, _) = put.content else {
                    Issue.record("a put without a value")
                    return
                }
                #expect(maker.current.isPut && put.options == plan.options && value.readableBytes == 13)
            }
            #expect(try request(maker).key.readableBytes == RequestMaker.keyByteCount)
        }
        #expect(kinds == [false, true])
    }

    @Test("Puts can be atomic operations, but not beside gets or with a W")
    func atomicOperations() throws {
        var plan = LoadPlan(targets: [Endpoint(host: "localhost")])
        func operation(_ write: LoadPlan.Write) throws -> AtomicOperation? {
            plan.write = write
            var maker = RequestMaker(
                plan, keys: .random(count: 1), mix: .putOnly, ledger: WriteLedger(keys: 1, valueByteCount: 100),
                generator: SeededGenerator(seed: 1))
            _ = maker.draw()
            if case .atomic(let command) = try request(maker) { return command.operation } else { return nil }
        }
        #expect(try operation(.put) == nil)
        #expect(try operation(.increment) == AtomicOperation(.increment(1)))
        #expect(try operation(.setIfAbsent)?.condition == .absent)
        #expect(plan.failure == .plan("set-if-absent needs the mix put, not 50/50"))
        plan.mix = .putOnly
        #expect(plan.failure == nil)
        plan.options.write = .one
        #expect(plan.failure != nil)
    }

    @Test("Keys are equally likely, puts follow the mix, and the same seed gives the same requests")
    func distribution() throws {
        let mix = try #require(OperationMix("10/90"))
        var counts = [String: Int]()
        var puts = 0
        var (one, other) = (maker(.random(count: 20), mix, seed: 9), maker(.random(count: 20), mix, seed: 9))
        for _ in 0..<20_000 {
            _ = one.draw()
            _ = other.draw()
            one.sent()
            other.sent()
            let made = try request(one)
            #expect(try request(other) == made)
            counts[String(buffer: made.key), default: 0] += 1
            puts += one.current.isPut ? 1 : 0
        }
        #expect(counts.count == 20)
        #expect(counts.values.allSatisfy { (800...1200).contains($0) })
        #expect((1800...2200).contains(puts))
    }

    @Test(arguments: [
        (OperationMix.Workload.a, LoadOperation.put, 50), (.b, .put, 5), (.c, .get, 100), (.d, .insert, 5),
        (.e, .scan, 95),
        (.f, .readModifyWrite, 50),
    ])
    func `a workload has YCSB's shares`(workload: OperationMix.Workload, operation: LoadOperation, percent: Int) {
        var (maker, count) = (maker(.random(count: 20), OperationMix(workload)), 0)
        for _ in 0..<10_000 where maker.draw() {
            maker.sent()
            count += maker.current.operation == operation ? 1 : 0
        }
        #expect(abs(count - percent * 100) < 200)
    }

    @Test func `the most popular key of a workload gets the share that it has in YCSB`() {
        var plan = plan
        plan.skew = OperationMix.Workload.skew
        var maker = RequestMaker(
            plan, keys: .random(count: 20_000), mix: OperationMix(.c),
            ledger: WriteLedger(keys: 20_000, valueByteCount: 13), generator: SeededGenerator(seed: 1))
        var counts = [Int](repeating: 0, count: 20_000)
        for _ in 0..<100_000 where maker.draw() {
            maker.sent()
            counts[maker.current.key] += 1
        }
        // The hash of 0 is the number in YCSB's first key, user6284781860667377211. Its share is 1 / 26.469.
        #expect((3600...4000).contains(counts[6_284_781_860_667_377_211 % 20_000]))
        #expect(counts.count { $0 > 3000 } == 1)
    }

    @Test(arguments: [OperationMix.getOnly, OperationMix(.d)])
    func `skewed keys follow Zipf's law`(mix: OperationMix) {
        var plan = plan
        plan.skew = 0.99
        var maker = RequestMaker(
            plan, keys: .random(count: 20), mix: mix,
            ledger: WriteLedger(keys: 20, valueByteCount: 13),
            generator: SeededGenerator(seed: 1))
        var counts = [Int](repeating: 0, count: 20)
        for _ in 0..<20_000 where maker.draw() {
            maker.sent()
            // No insert ends, so the latest key stays the same.
            if maker.current.operation == .get { counts[maker.current.key] += 1 }
        }
        let sorted = counts.sorted(by: >)
        #expect(counts[mix.workload == .d ? 19 : 0] == sorted[0] && sorted[19] > 0)
        #expect(abs(Double(sorted[0]) / Double(sorted[1]) - 1.99) < 0.15)
    }

    @Test(arguments: [RequestFailure.Outcome.notApplied, .unknown])
    func `only a write that has certainly failed lets later ones be numbered`(outcome: RequestFailure.Outcome) {
        let ledger = WriteLedger(keys: 1, valueByteCount: 100)
        var maker = RequestMaker(
            plan, keys: .random(count: 1), mix: .putOnly, ledger: ledger, generator: SeededGenerator(seed: 1))
        _ = maker.draw()
        _ = LoadAnswer.failed(.timeout, outcome).settle(maker.current, in: ledger)
        ledger.endWrite(ledger.beginWrite(of: 0), isAcknowledged: true)
        #expect(ledger.floor(of: 0) == (outcome == .unknown ? 1 : 2))
    }

    @Test("A mix is parsed from put, get, or two shares")
    func mixes() {
        #expect(OperationMix("put") == .putOnly)
        #expect(OperationMix("get") == .getOnly)
        #expect(OperationMix("10/90")?.description == "10/90")
        for text in ["", "/", "0/0", "1/", "-1/2", "1/2/3", "1001/1", "puts", "50 / 50"] {
            #expect(OperationMix(text) == nil, "\(text)")
        }
        for text in ["put", "get", "50/50", "1/9"] {
            #expect(OperationMix(text)?.description == text)
        }
    }
}
