import Causality
import Hashing
import ReplicaSync
import Ring
import StateMachines
import Testing

/// The hints of the first of six nodes for the last three, which are at another site.
@Suite struct DistantHintTests {
    private static let ids = (1...6).map { NodeID(high: 0, low: $0) }
    private static let copies = ["a", "b"].map { TransferEntry(key: ByteBuffer(string: $0), object: Object()) }
    private static let hints = copies.map { HintEntry(key: $0.key, token: Token(key: $0.key).value, sequence: 1) }

    private struct Run: ~Copyable {
        var machine = HintDelivery(seed: 1)
        var now = Instant.zero
        var last: [TransferEffect] = []

        /// Runs until the first recipient has its offer.
        init() throws {
            let members = DistantHintTests.ids.map {
                Member(
                    id: $0, name: "\($0.low)", host: "10.0.0.\($0.low)", port: 7400, zone: $0.low < 4 ? "east" : "west",
                    state: .up, holdings: .all(of: 16))
            }
            let configuration = try #require(RingConfiguration(partitions: 16, replicas: 6))
            let ring = HashRing(Membership(members), configuration: configuration)
            for recipient in DistantHintTests.ids[3...] { receive(.hintAdded(recipient)) }
            receive(.viewChanged(TransferView(ring: ring, own: DistantHintTests.ids[0]) { _ in true }))
            try answer(.hints(DistantHintTests.hints, next: nil))
            try answer(.loaded(DistantHintTests.copies.map { .found($0) }, byteCount: 2))
        }

        mutating func receive(_ event: TransferEvent) {
            var effects = Effects<TransferEffect>()
            now = now.advanced(by: .milliseconds(1))
            machine.receive(event, at: now, into: &effects)
            let all = effects.takeAll()
            if !all.isEmpty { last = all }
        }

        mutating func answer(_ answer: StorageAnswer) throws {
            guard last.count == 1, case .store(_, let ticket) = last[0] else { throw CancellationError() }
            receive(.stored(ticket, answer))
        }

        mutating func want(_ indices: [Int]) throws {
            guard last.count == 1, case .send(.offer, _, let ticket) = last[0] else { throw CancellationError() }
            receive(.answered(ticket, .wanted(indices), byteCount: 0))
        }
    }

    @Test func `one recipient at a time gets an offer, and then only what it wants`() throws {
        var run = try Run()
        try run.want([1])
        guard case .send(.deliver(let entries, _), _, _)? = run.last.first else { throw CancellationError() }
        #expect(entries == [Self.copies[1]] && run.machine.delivering == [Self.ids[3]])
    }

    @Test func `an index that was not offered fails the recipient, and deletes no hint`() throws {
        var run = try Run()
        try run.want([2])
        #expect(run.machine.delivering == [Self.ids[4]] && run.machine.pending == Array(Self.ids[3...]))
    }

    @Test func `a recipient that keeps getting hints lets the others have their turns`() throws {
        var run = try Run()
        run.receive(.hintAdded(Self.ids[3]))
        try run.want([])
        try run.answer(.done)
        #expect(run.machine.delivering == [Self.ids[4]])
    }
}
