import LoadControl
import StateMachines
import Testing

/// Pipelines at one queue, and what has become of each of their requests.
private struct Pipelines {
    private var queue: AdmissionQueue = AdmissionQueue(eventLoops: 1, byteLimit: 64 << 20)
    private var now: Instant = Instant(nanoseconds: 1_000_000_000)
    private var inService: [Ticket] = []
    private(set) var story: [String] = []
    private(set) var longestSeries: Int = 0

    init(seed: UInt64, entersSeries: Bool) {
        var random = SeededGenerator(seed: seed)
        let ids = (0..<8).map { _ in queue.open() }
        for _ in 0..<300 {
            let index = Int.random(in: ids.indices, using: &random)
            var demand = Demand(
                index < 3 ? .read : .write, byteCount: index == 7 ? 20_000 : 100, principal: UInt64(index % 2),
                patience: 100_000_000)
            // A series is not divided, so it would not fill up a turn of which a part has expired.
            var rest = queue.seriesLimit(of: ids[index]) == 32 ? Int.random(in: 1...40, using: &random) : 0
            while rest > 0 {
                demand.count = entersSeries ? rest : 1
                rest -= enter(demand, from: ids[index])
            }
            endTurn(answering: Int.random(in: 0...20, using: &random))
        }
    }

    /// Returns the number of requests for which the queue has decided.
    private mutating func enter(_ demand: Demand, from id: SlotID) -> Int {
        switch queue.enter(demand, from: id, at: now) {
        case .begin(let ticket):
            note(.begin(ticket))
            return ticket.count
        case .wait(let ticket, _):
            return ticket.count
        case .refuse:
            story.append("refuse \(id.index)")
            return 1
        }
    }

    private mutating func endTurn(answering count: Int) {
        now = now.advanced(by: .milliseconds(5))
        for _ in 0..<min(count, inService.count) { queue.leave(inService.removeFirst(), valueBytes: 100, at: now) }
        var effects: [AdmissionQueue.Effect] = []
        queue.end(.eventLoop(PeerAnswers()), lasting: 5_000_000, at: now, into: &effects)
        for effect in effects { note(effect) }
        story.append("\(queue.waitingCount) wait, \(queue.inService) of \(queue.limit) in service")
    }

    private mutating func note(_ effect: AdmissionQueue.Effect) {
        let ticket = effect.ticket
        let begins = effect == .begin(ticket)
        if begins { inService += repeatElement(ticket, count: ticket.count) }
        story += repeatElement("\(begins ? "begin" : "expire") \(ticket.connection.index)", count: ticket.count)
        longestSeries = max(longestSeries, ticket.count)
    }
}

@Suite struct SeriesTests {
    @Test(arguments: UInt64(1)...5)
    func `the requests of a series begin and are refused as if each had entered alone`(seed: UInt64) {
        let alone = Pipelines(seed: seed, entersSeries: false)
        let together = Pipelines(seed: seed, entersSeries: true)
        let difference = zip(alone.story, together.story).first { $0 != $1 }
        #expect(difference == nil)
        #expect(together.longestSeries >= 32)
        #expect(Set(together.story.map { $0.prefix(3) }).isSuperset(of: ["beg", "exp", "ref"]))
    }
}
