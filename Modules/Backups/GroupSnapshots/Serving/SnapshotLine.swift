import StateMachines
import TableEngine

/// Takes snapshots for one kind of client, one at a time. The claims that wait meanwhile share the next one.
final class SnapshotLine {
    private final class Round {
        /// Never iterated.
        var claims: Set<UInt64> = []
        var answer: ReaderAnswer = .waiting
    }

    private static let claimLimit: Int = 1024
    /// Clients that die leave their rounds behind. The pins of a forgotten round are left to their leases.
    private static let roundLimit: Int = 64

    /// The pause after a snapshot, as a multiple of the time for which that has held writes.
    var pauseFactor: Int = 0
    private let source: SnapshotSource
    private let request: SnapshotRequest
    private var begun: [Round] = []
    private var waiting: Round = Round()
    private var job: SnapshotJob?
    private var isIdle: Bool = true

    /// Creates a line that pins a group only if that then has at most `readerLimit` pins of readers.
    init(of source: SnapshotSource, databases: [ByteBuffer] = [], readerLimit: Int) {
        var request = SnapshotRequest.reader(databases: databases, allowsPartial: !databases.isEmpty)
        request.readerLimit = readerLimit
        self.request = request
        self.source = source
    }

    /// Returns what has become of a claim. A new one never joins a round that has begun, which may lack a write that
    /// its client has seen.
    func poll(_ claim: UInt64) -> ReaderAnswer {
        guard let answer = begun.first(where: { $0.claims.contains(claim) })?.answer else {
            guard waiting.claims.count < Self.claimLimit else { return .crowded }
            waiting.claims.insert(claim)
            if isIdle { beginRound() }
            return .waiting
        }
        if answer == .crowded { release(claim) {} }
        return answer
    }

    /// Ends a claim, and with the last one of a snapshot, its pins.
    func release(_ claim: UInt64, then next: @escaping () -> Void) {
        waiting.claims.remove(claim)
        guard let round = begun.first(where: { $0.claims.contains(claim) }) else { return next() }
        round.claims.remove(claim)
        dropIfUnused(round, then: next)
    }

    private func beginRound() {
        isIdle = waiting.claims.isEmpty
        guard !isIdle else { return }
        let round = exchange(&waiting, with: Round())
        begun.append(round)
        if begun.count > Self.roundLimit { begun.removeFirst() }
        guard request.databases.isEmpty else { return take(for: round) }
        // An export must not create the first group of a cluster.
        CheckPin(pin: nil, role: .catalogue).send(to: TableGroup.catalogue.name, through: source.groups) { result in
            switch result {
            case .success(let found) where found.shardCount > 0: self.take(for: round)
            case .success: self.end(round, with: .refused("the cluster has never had a table"))
            case .failure(let failure): self.end(round, with: .failed(failure))
            }
        }
    }

    private func take(for round: Round) {
        job = source.makeJob(request) { self.finish(round, with: $0) }
        job?.receive(.started)
    }

    private func finish(_ round: Round, with result: Result<Snapshot, SnapshotFailure>) {
        guard let taker = job.take()?.taker else { preconditionFailure("a snapshot has ended twice, with \(result)") }
        let pause = taker.heldTime * pauseFactor
        guard !taker.wasCrowded else {
            // At random, because several nodes can each have got the last slot of some groups.
            let backoff = Duration.milliseconds(500 + source.scheduler.draw() % 1000)
            return end(round, with: .crowded, pausing: max(pause, backoff))
        }
        switch result {
        case .success(let snapshot):
            // The intents may be in other tables, and only a comparison needs to know of them.
            let pins = snapshot.pins.map { Snapshot.Pin(group: $0.group, id: $0.id) }
            let shown = Snapshot(pins: pins, shardCount: snapshot.shardCount, unreadable: snapshot.unreadable)
            end(round, with: .taken(shown), pausing: pause)
        case .failure(let failure):
            end(round, with: .failed(failure), pausing: pause)
        }
    }

    private func end(_ round: Round, with answer: ReaderAnswer, pausing pause: Duration = .zero) {
        round.answer = answer
        dropIfUnused(round) { self.source.scheduler.after(pause, then: self.beginRound) }
    }

    private func dropIfUnused(_ round: Round, then next: @escaping () -> Void) {
        guard round.claims.isEmpty else { return next() }
        begun.removeAll { $0 === round }
        if case .taken(let snapshot) = round.answer { source.release(snapshot, then: next) } else { next() }
    }
}
