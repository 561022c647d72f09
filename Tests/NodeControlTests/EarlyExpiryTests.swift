import Causality
import Hashing
import ReplicaSync
import Ring
import StateMachines
import Testing

@testable import NodeControl
@testable import NodeRequests
@testable import Storage

@Suite struct EarlyExpiryTests {
    private static let nodes = (1...3).map { NodeID(high: 0, low: $0) }
    private static let key = ByteBuffer(string: "page")
    private static let view = TransferView(
        own: nodes[0], epoch: Membership().epoch, partitionCount: 16, members: nodes, isReachable: { _ in true },
        replicas: { _ in (nodes, nodes) })
    private static let page = ExpiryCandidate(
        entry: IndexEntry(token: view.tokenSpace.token(of: key).value, hash: 7, sequence: 1, byteCount: 1000),
        expiry: 5, valueBytes: 850)
    private static let entries = [OfferRequest.Entry(page.entry)]
    private static let deletion = EarlyExpiry.Effect.store(.delete(ExpiryDeletion(candidates: [page])))

    private var machine = EarlyExpiry(firstToken: 0)
    private var now = Instant.zero

    init() { _ = receive(.viewChanged(Self.view)) }

    private mutating func receive(_ event: EarlyExpiry.Event) -> [EarlyExpiry.Effect] {
        var effects = Effects<EarlyExpiry.Effect>()
        machine.receive(event, at: now, into: &effects)
        return effects.takeAll()
    }

    private mutating func wait() -> [EarlyExpiry.Effect] {
        var effects = Effects<EarlyExpiry.Effect>()
        now = machine.nextDeadline ?? now
        machine.expire(at: now, into: &effects)
        return effects.takeAll()
    }

    private mutating func choose() -> [EarlyExpiry.Effect] { receive(.searched(.init(chosen: [Self.page], next: 9))) }

    private func ticket(_ number: UInt64) -> TransferTicket { .init(rawValue: EarlyExpiry.ticketBase + number) }

    private func sending(_ request: HandoffRequest, to node: Int, _ number: UInt64) -> EarlyExpiry.Effect {
        .send(request, to: Self.nodes[node], ticket(number))
    }

    private mutating func answer(_ number: UInt64, _ report: CopyReport) -> [EarlyExpiry.Effect] {
        receive(.answered(ticket(number), .inspected(report)))
    }

    @Test mutating func `a key is checked, deleted and delivered, although one replica is silent`() {
        let question = HandoffRequest.inspect(.missing(Self.entries), epoch: Self.view.epoch)
        #expect(choose() == [sending(question, to: 1, 1), sending(question, to: 2, 2)])
        #expect(answer(1, .missing([])) == [])
        #expect(wait() == [Self.deletion])
        let tombstones = [TransferEntry(key: Self.key, object: Object())]
        let delivery = HandoffRequest.deliver(entries: tombstones, epoch: Self.view.epoch)
        let sent = receive(.deleted(.init(tombstones: tombstones, earlyCount: 1)))
        #expect(sent == [sending(delivery, to: 1, 3), sending(delivery, to: 2, 4)])
        #expect(receive(.answered(ticket(3), .delivered)) == [])
        #expect(wait() == [.store(.search(ExpirySearch(partitions: .all(of: 16), from: 9)))])
        #expect(machine.count == 1)
    }

    @Test mutating func `a standby deletes nothing until its promotion`() {
        machine.isSuspended = true
        #expect(choose() == [])
        machine.isSuspended = false
        #expect(wait() == [.store(.search(ExpirySearch(partitions: .all(of: 16), from: 9)))])
        #expect(choose().count == 2)
    }

    @Test mutating func `a key stays if no other holder gives a valid answer`() {
        _ = choose()
        #expect(answer(1, .missing([1])) == [])
        #expect(wait() == [])
    }

    @Test(arguments: [0, 1]) mutating func `a key goes only once a replica that differs has looked at it`(count: Int) {
        _ = (choose(), answer(1, .missing([])), answer(2, .missing([0])))
        #expect(answer(3, .loaded([], count: count)) == (count == 1 ? [Self.deletion] : []))
    }

    @Test mutating func `a node that finds nothing searches ever more rarely`() {
        var pauses: [Int64] = []
        for isShort in Array(repeating: true, count: 8) + [false] {
            let began = now
            _ = (receive(.searched(.init(staysShort: isShort, next: 0))), wait())
            pauses.append(began.nanoseconds(to: now) / 1_000_000)
        }
        #expect(pauses == [50, 100, 200, 400, 800, 1600, 2000, 2000, 50])
    }

    @Test func `a value is not chosen in its first 100 ms`() {
        var (object, entry) = (Object(), Self.page.entry)
        entry.ends = true
        object.write(
            .value(Self.key, contentType: ""), expiry: 9000, timestamp: HybridTimestamp(milliseconds: 1000),
            seeing: .everythingHere, as: ActorID(node: Self.nodes[0], epoch: 1))
        #expect(
            [1099, 1100].map { ExpiryCandidate(entry, key: Self.key, object: object, at: $0)?.expiry } == [nil, 9000])
    }

    @Test func `tombstones count as free, until they pile up`() {
        func shortage(live: Int, tombstones: Int) -> Shortage {
            let store = StoreFootprint(liveBytes: live, diskCapacity: 1200, records: 1, hasValuesInMemory: false)
            return Shortage(of: store, tombstones: SpaceUsage(bytes: tombstones), memory: nil)
        }
        #expect(shortage(live: 950, tombstones: 0) == Shortage(bytes: 50))
        #expect(shortage(live: 950, tombstones: 50) == Shortage())
        #expect(shortage(live: 1100, tombstones: 300) == Shortage(urgentBytes: 100))
    }

    @Test func `an index gives up keys only if it is a cause of the shortage`() {
        func shortage(records: Int, drops: Int = 0, used: Int) -> Shortage {
            let store = StoreFootprint(liveBytes: 0, records: records, drops: drops, hasValuesInMemory: false)
            return Shortage(of: store, tombstones: SpaceUsage(), memory: MemoryRoom(allowed: 40_000, used: used))
        }
        #expect(shortage(records: 800, used: 32_000) == Shortage(keys: 300))
        #expect(shortage(records: 500, drops: 100, used: 27_200) == Shortage(needsCompaction: true))
        #expect(shortage(records: 60, used: 50_000) == Shortage())
    }
}
