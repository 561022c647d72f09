import StateMachines
import Testing

@testable import LoadControl

/// A queue of one event loop, whose window begins at 128, with a clock.
private struct Bench {
    var queue: AdmissionQueue
    var now = Instant(nanoseconds: 1_000_000_000)

    init(byteLimit: Int = 64 << 20) {
        queue = AdmissionQueue(eventLoops: 1, byteLimit: byteLimit)
    }

    /// Returns a connection that has just had a response, and so has not paused.
    mutating func greedy() -> SlotID {
        let id = queue.open()
        if case .begin(let ticket) = enter(id) { leave(ticket) } else { Issue.record("the reserve is full") }
        return id
    }

    mutating func enter(
        _ id: SlotID, _ kind: Demand.Kind = .write, bytes: Int = 100, as principal: UInt64 = 0, patience: Int64 = 2000
    ) -> AdmissionQueue.Decision {
        queue.enter(
            Demand(kind, byteCount: bytes, principal: principal, patience: patience * 1_000_000), from: id, at: now)
    }

    mutating func leave(_ ticket: Ticket, valueBytes: Int = 0) {
        queue.leave(ticket, valueBytes: valueBytes, at: now)
    }

    /// Fills the window with one request of this cost.
    mutating func block(cost: Int = 128) throws -> Ticket {
        try #require(enter(queue.open(), bytes: (cost - 1) << 13).begun)
    }

    /// Ends a turn after some milliseconds. Long turns keep the window from growing.
    mutating func turn(after milliseconds: Int64 = 0, lasting: Int64 = 0) -> [AdmissionQueue.Effect] {
        now = now.advanced(byNanoseconds: milliseconds * 1_000_000)
        var effects: [AdmissionQueue.Effect] = []
        queue.end(.eventLoop(PeerAnswers()), lasting: lasting * 1_000_000, at: now, into: &effects)
        return effects
    }
}

extension AdmissionQueue.Decision {
    fileprivate var begun: Ticket? { if case .begin(let ticket) = self { ticket } else { nil } }
    fileprivate var waiting: Ticket? { if case .wait(let ticket, _) = self { ticket } else { nil } }
}

@Suite struct AdmissionQueueTests {
    @Test func `requests begin at once until the window is full, and then in their order when others leave`() throws {
        var bench = Bench()
        let ids = (0..<130).map { _ in bench.greedy() }
        // The window does not change within this round.
        _ = bench.turn()
        let begun = try ids[..<128].map { try #require(bench.enter($0).begun) }
        let waiting = try ids[128...].map { try #require(bench.enter($0).waiting) }
        #expect(bench.queue.needsTicks && bench.queue.waitingCount == 2)
        bench.leave(begun[0])
        // It does not pass those that wait, although there is room.
        let late = try #require(bench.enter(ids[0]).waiting)
        #expect(bench.turn() == [.begin(waiting[0])])
        bench.leave(begun[1])
        bench.leave(begun[2])
        #expect(bench.turn() == [.begin(waiting[1]), .begin(late)] && !bench.queue.needsTicks)
    }

    @Test(arguments: [(1, 96), (33, 192)])
    func `slow turns shrink the window for clients that always pause, if they pass the others`(count: Int, limit: Int)
        throws
    {
        var bench = Bench()
        let ids = (0..<count).map { _ in bench.queue.open() }
        for _ in 0..<8 {
            for id in ids { bench.leave(try #require(bench.enter(id).begun)) }
            _ = bench.turn(after: 50)
        }
        let greedy = bench.greedy()
        _ = try bench.block()
        #expect(ids.compactMap { bench.enter($0).begun }.count == min(count, 32))
        #expect(bench.enter(greedy).waiting != nil)
        for _ in 0..<10 { _ = bench.turn(after: 5, lasting: 3) }
        #expect(bench.queue.limit == limit)
    }

    @Test func `one pause does not make up for many requests without one`() {
        var (pauses, now) = (Pauses(), Instant.zero)
        func ask(after milliseconds: Int64) -> Bool {
            now = now.advanced(byNanoseconds: milliseconds * 1_000_000)
            defer { pauses.end(idleFrom: now) }
            return pauses.begin(at: now, price: PausePrice.least)
        }
        #expect([0, 20, 60, 0, 20, 0].map(ask) == [true, true, true, true, true, false])
        #expect(Array(repeating: 1, count: 100).allSatisfy { !ask(after: $0) })
        #expect([50, 29, 11, 60_000, 0, 0, 0, 0].map(ask) == [false, false, true, true, true, true, true, false])
        // These average twice the price.
        #expect((0..<100).count { ask(after: $0.isMultiple(of: 2) ? 39 : 1) } == 0)
    }

    @Test func `a moment in which all clients stall hardly raises the price of a pause`() {
        var price = PausePrice()
        for _ in 0..<5000 { price.note(12_000_000, cost: 1, at: .zero) }
        for _ in 0..<100 { price.note(100_000_000, cost: 1, at: .zero) }
        #expect((13_000_000..<16_000_000).contains(price.nanoseconds))
    }

    @Test(arguments: [(milliseconds: 1000, passes: true), (milliseconds: 8000, passes: false)])
    func `longer pauses of the others displace a client that has always paused only if they last`(
        delay: (milliseconds: Int, passes: Bool)
    ) throws {
        var bench = Bench()
        let polite = bench.greedy()
        func passes() -> Bool {
            _ = bench.turn(after: 20, lasting: 20)
            let ticket = bench.enter(polite, patience: 60_000).begun
            if let ticket { bench.leave(ticket) }
            return ticket != nil
        }
        #expect((0..<8).allSatisfy { _ in passes() })
        let delayed = (0..<5000).map { _ in bench.greedy() }
        _ = try bench.block(cost: 10_000)
        #expect(bench.enter(bench.queue.open(), bytes: 100 << 13, patience: 60_000).waiting != nil)
        _ = bench.turn(after: 70)
        #expect(passes())
        // These hold the reserve only for a moment, and raise the price to about 100 ms.
        for id in delayed { bench.enter(id, patience: 60_000).begun.map { bench.leave($0) } }
        #expect((0..<delay.milliseconds / 20).allSatisfy { _ in passes() } == delay.passes)
    }

    @Test func `a pause does not count if those that wait have had the same`() throws {
        var bench = Bench()
        let (delayed, polite) = ((0..<3000).map { _ in bench.greedy() }, bench.greedy())
        let blocker = try bench.block(cost: 10_000)
        _ = bench.turn(after: 30)
        let tickets = delayed.compactMap { bench.enter($0).waiting }
        #expect(tickets.count > 2900)
        _ = bench.turn(after: 30, lasting: 20)
        let ticket = try #require(bench.enter(polite).waiting)
        // The first ones have filled the reserve, or were taken for polite.
        var order: [AdmissionQueue.Effect] = []
        bench.leave(blocker)
        while !order.contains(.begin(ticket)) {
            let effects = bench.turn()
            for effect in effects { bench.leave(effect.ticket) }
            order += effects
        }
        #expect(order.count < 1500)
    }

    @Test func `a client that pauses passes the queue, but not one that waits for its Retry-After`() throws {
        var bench = Bench()
        let (polite, refused) = (bench.greedy(), bench.greedy())
        _ = try bench.block(cost: 10_000)
        let ticket = try #require(bench.enter(refused, patience: 5).waiting)
        #expect(bench.turn(after: 9) == [.refuse(ticket)])
        #expect(bench.turn(after: 1001) == [])
        #expect(bench.enter(refused).waiting != nil)
        #expect((0..<5).map { _ in bench.enter(polite).begun != nil } == [true, true, true, true, false])
    }

    @Test func `clients that pause get only a quarter of the window beyond it`() throws {
        var bench = Bench()
        _ = try bench.block()
        let decisions = (0..<40).map { _ in bench.enter(bench.queue.open()) }
        #expect(decisions.count { $0.begun != nil } == 32)
        bench.leave(try #require(decisions[0].begun))
        #expect(bench.enter(bench.queue.open()).begun != nil)
    }

    @Test func `if the reserve is full, a client that pauses waits ahead of one that does not`() throws {
        var bench = Bench()
        let greedy = bench.greedy()
        let blocker = try bench.block()
        #expect(bench.enter(bench.queue.open(), bytes: 31 << 13).begun != nil)
        let (first, second) = (bench.enter(greedy).waiting, bench.enter(bench.queue.open()).waiting)
        bench.leave(blocker)
        #expect(bench.turn().map(\.ticket) == [second, first])
    }

    @Test func `a client that always pauses waits ahead of those that have stalled once`() throws {
        var bench = Bench()
        let (stalled, steady) = (bench.greedy(), bench.greedy())
        bench.leave(try #require(bench.enter(stalled).begun))
        let blocker = try bench.block()
        #expect(bench.enter(bench.queue.open(), bytes: 31 << 13).begun != nil)
        _ = bench.turn(after: 200, lasting: 20)
        let (first, second) = (bench.enter(stalled).waiting, bench.enter(steady).waiting)
        bench.leave(blocker)
        #expect(bench.turn().map(\.ticket) == [second, first])
    }

    @Test func `pauses in a row raise the lead of a connection, and a request without one lowers it`() {
        var (pauses, now) = (Pauses(), Instant.zero)
        func lead(after milliseconds: Int64) -> Int {
            now = now.advanced(byNanoseconds: milliseconds * 1_000_000)
            _ = pauses.begin(at: now, price: PausePrice.least)
            pauses.end(idleFrom: now)
            return pauses.lead
        }
        #expect(
            [0, 9, 0, 10, 500, 10, 10, 10].map(lead) == [2, 1, 1, 1, 1, 1, 1, 2])
        #expect(
            Array(repeating: 20, count: 40).map(lead) == Array(repeating: 2, count: 5) + Array(repeating: 3, count: 35))
        #expect([9, 0].map(lead) == [2, 1])
    }

    @Test func `a write keeps the part of the reserve that its body has had`() throws {
        var bench = Bench()
        _ = try bench.block()
        let (first, second) = (bench.queue.open(), bench.queue.open())
        #expect(bench.enter(first, .body, bytes: 128 << 10).begun != nil)
        #expect(bench.enter(first, bytes: 128 << 10).begun != nil)
        #expect(bench.enter(second, .body, bytes: 128 << 10).waiting != nil)
    }

    @Test func `a request is refused at once if the next one has waited long, unless its pipeline is under way`() throws
    {
        var bench = Bench()
        let (pipeline, single, other, small) = (bench.greedy(), bench.greedy(), bench.greedy(), bench.greedy())
        _ = try bench.block(cost: 10_000)
        #expect(bench.enter(pipeline, bytes: 1 << 16, patience: 9).waiting != nil)
        #expect(bench.turn(after: 5) == [])
        #expect(bench.enter(single, bytes: 1 << 16, patience: 9) == .refuse)
        #expect(bench.enter(pipeline, bytes: 1 << 16, patience: 9).waiting != nil)
        #expect(bench.enter(other, bytes: 1 << 16, as: 1, patience: 9).waiting != nil, "another token has its own turn")
        #expect(bench.enter(small, patience: 9).waiting != nil, "it comes before the large ones")
    }

    @Test func `a connection has its share when a run waits, and that run begins together`() throws {
        var bench = Bench()
        let ids = (0..<9).map { _ in bench.greedy() }
        let blocker = try bench.block()
        for id in ids { _ = bench.enter(id) }
        let shares = (2...33).map { _ in if case .wait(_, true) = bench.enter(ids[0]) { true } else { false } }
        #expect(shares == Array(repeating: false, count: 30) + [true, true])
        bench.leave(blocker)
        #expect(bench.turn().map(\.ticket.connection) == Array(repeating: ids[0], count: 32) + ids[1...] + [ids[0]])
    }

    @Test func `tokens get equal work whatever their connections, and connections whatever their sizes`() throws {
        var bench = Bench()
        let clients: [(id: SlotID, token: UInt64, bytes: Int)] = (0..<400).map {
            (bench.greedy(), $0 < 100 ? 0 : 1, $0 >= 250 ? 7 << 13 : 0)
        }
        var inService: [Ticket] = []
        var work = [0, 0, 0]
        for client in clients {
            bench.enter(client.id, bytes: client.bytes, as: client.token).begun.map { inService.append($0) }
        }
        for step in 0..<30_000 {
            let ticket = inService.removeFirst()
            let (index, client) = (Int(ticket.connection.index), clients[Int(ticket.connection.index)])
            if step > 5000 { work[index < 100 ? 0 : index < 250 ? 1 : 2] += ticket.cost }
            bench.leave(ticket)
            bench.enter(client.id, bytes: client.bytes, as: client.token).begun.map { inService.append($0) }
            if step == 0 { _ = bench.turn(lasting: 20) }
            inService += bench.turn().map(\.ticket)
        }
        let total = Double(work.reduce(0, +))
        for (share, expected) in zip(work, [0.5, 0.25, 0.25]) {
            #expect(abs(Double(share) / total - expected) < 0.04, "\(work)")
        }
    }

    @Test func `bytes are limited in service and while they wait, and small requests go on meanwhile`() throws {
        var bench = Bench(byteLimit: 256 << 10)
        let ids = (0..<5).map { _ in bench.greedy() }
        let first = try #require(bench.enter(ids[0], bytes: 64 << 10).begun)
        let second = try #require(bench.enter(ids[1], bytes: 64 << 10).waiting)
        #expect(bench.enter(ids[2], bytes: 64 << 10) == .refuse)
        #expect(bench.enter(ids[3]).begun != nil)
        #expect(bench.enter(ids[4], bytes: 64 << 10, as: 1).waiting != nil, "another token has its share of the memory")
        bench.leave(first)
        #expect(bench.turn() == [.begin(second)])
    }

    @Test func `a read counts with the last value that its connection has read`() throws {
        var bench = Bench()
        let id = bench.queue.open()
        bench.leave(try #require(bench.enter(id, .read).begun), valueBytes: 1 << 20)
        #expect(bench.enter(id, .read).begun?.cost == 129)
    }

    @Test func `a write takes the room of its body, and a body that is slow loses its room but not its turn`() throws {
        var bench = Bench()
        let (quick, slow, other) = (bench.greedy(), bench.greedy(), bench.greedy())
        #expect(bench.enter(quick, .body, bytes: 1 << 20).begun != nil)
        let body = try #require(bench.enter(slow, .body, bytes: 16 << 20).waiting)
        let large = try #require(bench.enter(other, bytes: 2 << 20).waiting)
        bench.leave(try #require(bench.enter(quick, bytes: 1_000_000).begun))
        #expect(bench.turn(lasting: 20) == [.begin(body)] && body.cost == 129)
        #expect(bench.turn(after: 99, lasting: 20) == [])
        #expect(bench.turn(after: 1) == [.begin(large)])
        #expect(bench.enter(quick, bytes: 1 << 19).waiting != nil)
        let write = try #require(bench.enter(slow, bytes: 1 << 20).waiting)
        bench.leave(large)
        #expect(bench.turn() == [.begin(write)])
    }

    @Test func `a connection that closes leaves nothing behind`() throws {
        var bench = Bench()
        let (reading, waiting, next) = (bench.greedy(), bench.greedy(), bench.greedy())
        #expect(bench.enter(reading, .body, bytes: 1 << 20).begun != nil)
        let ticket = try #require(bench.enter(waiting).waiting)
        var effects: [AdmissionQueue.Effect] = []
        for id in [waiting, reading, waiting] { bench.queue.close(id, into: &effects) }
        #expect(effects == [.refuse(ticket)] && !bench.queue.needsTicks)
        #expect(bench.enter(waiting) == .refuse && bench.enter(next).begun != nil)
    }

    @Test(arguments: 1...20 as ClosedRange<UInt64>)
    func `each demand gets one verdict within its patience, whatever else happens`(seed: UInt64) {
        var (bench, generator) = (Bench(byteLimit: 4 << 20), SeededGenerator(seed: seed))
        var ids = (0..<20).map { _ in bench.queue.open() }
        var (waiting, inService) = ([Ticket: Int64](), [Ticket]())
        func note(_ effects: [AdmissionQueue.Effect]) {
            for effect in effects {
                #expect(waiting.removeValue(forKey: effect.ticket) != nil)
                if case .begin(let ticket) = effect, ticket.kind != .body { inService.append(ticket) }
            }
        }
        for _ in 0..<3000 {
            let index = Int(generator.below(20))
            switch generator.below(20) {
            case 0..<10:
                let kind = [Demand.Kind.read, .write, .write, .body][Int(generator.below(4))]
                let patience = Int64(generator.below(300))
                switch bench.enter(
                    ids[index], kind, bytes: 1 << generator.below(21), as: generator.below(3), patience: patience)
                {
                case .begin(let ticket): if kind != .body { inService.append(ticket) }
                case .wait(let ticket, _): waiting[ticket] = bench.now.nanoseconds + patience * 1_000_000
                case .refuse: break
                }
            case 10..<15 where !inService.isEmpty:
                bench.leave(inService.remove(at: index % inService.count), valueBytes: 1 << generator.below(18))
            case 15:
                var effects: [AdmissionQueue.Effect] = []
                bench.queue.close(ids[index], into: &effects)
                ids[index] = bench.queue.open()
                note(effects)
            default:
                note(bench.turn(after: Int64(generator.below(20)), lasting: Int64(generator.below(12))))
                #expect(waiting.values.allSatisfy { $0 > bench.now.nanoseconds })
            }
            #expect(bench.queue.waitingCount == waiting.count)
        }
        note(bench.turn(after: 300))
        for ticket in inService { bench.leave(ticket) }
        _ = bench.turn(after: 300)
        // All room has come back.
        #expect(bench.queue.inService == 0 && bench.enter(bench.greedy(), bytes: 1 << 20).begun != nil)
    }
}
