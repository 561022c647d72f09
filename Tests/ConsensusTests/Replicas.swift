import Causality
import Consensus
import Coordinator
import StateMachines

func actor(_ node: Int, epoch: UInt64 = 1) -> ActorID {
    ActorID(node: NodeID(high: 1, low: UInt64(node)), epoch: epoch)
}

func texts(of object: Object) -> [String] {
    object.siblings.compactMap { if case .value(let bytes, _) = $0.content { String(buffer: bytes) } else { nil } }
}

func describe(_ response: KeyResponse?) -> String {
    switch response {
    case .written(_, let object): (["wrote"] + (object.map(texts) ?? [])).joined(separator: " ")
    case .found(let object): (["found"] + texts(of: object)).joined(separator: " ")
    case .returned(let bytes, _, let dot): (dot == nil ? "found " : "wrote ") + String(buffer: bytes)
    case .absent: "absent"
    case .failed(let failure): "\(failure)"
    case nil: "too late"
    }
}

/// The copies of one key at three owners. A test decides which of them each round reaches.
final class Replicas {
    static let map = ReplicaMap(owners: [0, 1, 2], holders: [0, 1, 2], fallbacks: [], reachable: [0, 1, 2])

    var copies = [Object(), Object(), Object()]
    var generation = ReapGeneration.first
    var wall: UInt64 = 100_000
    var now = Instant.zero
    /// Makes each attempt and each epoch unique.
    fileprivate var serial: UInt64 = 0

    func batch(_ changes: AtomicOperation.Change..., if condition: AtomicOperation.Condition = .always, at own: Int)
        -> Batch
    {
        Batch(replicas: self, own: own, entries: changes.map { .init(AtomicOperation($0, if: condition), latest: now) })
    }

    /// Returns what the store of a replica knows. Each step has a fresh epoch.
    func store(at own: Int) -> StoreContext {
        serial += 1
        return StoreContext(
            actor: actor(own, epoch: serial), generation: generation, limits: SiblingLimits(), wall: wall, now: now)
    }

    /// Writes without a context at the first of some replicas, and sends that to the others.
    func put(_ text: String, at replicas: Int...) {
        serial += 1
        copies[replicas[0]].write(
            .value(ByteBuffer(string: text), contentType: ""), timestamp: HybridTimestamp(milliseconds: wall),
            seeing: .everythingHere, as: actor(replicas[0], epoch: serial))
        let written = copies[replicas[0]]
        for replica in replicas { copies[replica].merge(written) }
    }

    /// The value for a reader of the last write who asks all replicas.
    var latest: [String] {
        copies.reduce(into: Object()) { $0.merge($1) }.latest(at: wall).map { texts(of: Object($0)) } ?? []
    }
}

/// A batch at its proposer.
final class Batch {
    private let replicas: Replicas
    private let own: Int
    private let entries: [Proposal.Entry]
    private(set) var coordination = AtomicCoordination()
    private(set) var step = AtomicCoordination.Step.wait

    fileprivate init(replicas: Replicas, own: Int, entries: [Proposal.Entry]) {
        self.replicas = replicas
        self.own = own
        self.entries = entries
    }

    /// The responses if the vote is chosen, or else the last step.
    var outcome: [String] {
        if case .chosen(let responses, _) = step { responses.map(describe) } else { ["\(step)"] }
    }

    var decision: AtomicCoordination.Decision? {
        if case .chosen(_, let decision) = step { decision } else { nil }
    }

    private var round: Round { Round(map: Replicas.map, own: own) }

    @discardableResult
    func prepare(reaching peers: Int...) -> Batch {
        replicas.serial += 1
        let first = coordination.prepare(
            in: round, bootID: 1, attempt: replicas.serial, generation: replicas.generation)
        return run(first, reaching: peers)
    }

    @discardableResult
    func propose(reaching peers: Int...) -> Batch {
        run(coordination.propose(.entries(entries), in: round), reaching: peers)
    }

    @discardableResult
    func follow(_ earlier: Batch, reaching peers: Int...) -> Batch {
        guard let lead = earlier.decision?.position else { return self }
        return run(
            coordination.propose(.entries(entries), after: lead, in: round, generation: replicas.generation),
            reaching: peers)
    }

    private func run(_ first: RegisterStep, reaching peers: [Int]) -> Batch {
        var copy = replicas.copies[own]
        copy.merge(first.incoming)
        let outcome = first.perform(on: &copy, replicas.store(at: own))
        replicas.copies[own] = copy
        step = coordination.performed(outcome, copy: copy)
        guard case .send(let object, let positions) = step else { return self }
        for position in [own] + positions {
            var answer = position == own ? ExchangeAnswer.same : .abstains
            if peers.contains(position) {
                replicas.copies[position].merge(object)
                answer = replicas.copies[position].isSameState(as: copy) ? .same : .copy(replicas.copies[position])
            }
            if coordination.isAwaitingAnswers { step = coordination.receive(answer, from: position) }
        }
        return self
    }
}
