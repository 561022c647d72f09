import Causality
import Coordinator
import StateMachines

/// The calls to replicas for one read or write. It drives a `GetCoordination` or a `PutCoordination`.
///
/// The caller goes on as soon as a majority has answered. The other calls run on until the timeout.
struct ReplicaCalls: Sendable {
    private enum Event: Sendable {
        case copy(Object?, position: Int)
        case stored(position: Int)
        case failed(position: Int)
    }

    private let key: String
    private let replicas: [any QuorumReplica]
    private let deadline: ContinuousClock.Instant
    private let map: ReplicaMap
    private let events: AsyncStream<Event>
    private let inbox: AsyncStream<Event>.Continuation

    init(key: String, replicas: [any QuorumReplica], timeout: Duration) {
        let all = PositionSet(first: replicas.count)
        self.key = key
        self.replicas = replicas
        deadline = .now + timeout
        map = ReplicaMap(owners: all, holders: all, fallbacks: [], reachable: all)
        (events, inbox) = AsyncStream.makeStream()
    }

    /// Returns the merged copies of a majority. With `writesBack`, a majority has all of the result by then.
    func read(writesBack: Bool) async throws(RequestFailure) -> Object {
        let timer: Task<Void, Never> = endEventsAtDeadline()
        defer { timer.cancel() }
        var get = GetCoordination(
            map: map, requirement: .read(.quorum, primaries: nil, map: map), isSloppy: false, writesBack: writesBack)
        var (step, iterator) = (get.begin(), events.makeAsyncIterator())
        while true {
            for position in step.ask { call(position) { .copy(try await $0.copy(of: key), position: position) } }
            if let result = get.result { store(result, at: step.writeBack) }
            switch step.reply {
            case .found(let object): return object
            case .absent: return Object()
            case .unavailable(let required, let available):
                throw .unavailable(required: required, available: available, missing: [], outcome: .notApplied)
            case .timeout(let required, let available):
                throw .timeout(required: required, available: available, outcome: .notApplied)
            case nil: break
            }
            step =
                switch await iterator.next() {
                case .copy(let object, let position): get.receive(object, from: position)
                case .stored(let position): get.writtenBack(position)
                case .failed(let position): get.fail(position)
                case nil: get.expire()
                }
        }
    }

    /// Sends an object to all replicas, and returns once a majority has it.
    func write(_ object: Object) async throws(RequestFailure) {
        let timer: Task<Void, Never> = endEventsAtDeadline()
        defer { timer.cancel() }
        // The first replica takes the place of a coordinator's own store.
        var put = PutCoordination(
            map: map, requirement: .write(.quorum, primaries: nil, durable: nil, map: map), isSloppy: false, own: 0)
        var (step, iterator) = (put.resume(), events.makeAsyncIterator())
        store(object, at: map.owners)
        while true {
            switch step.reply {
            case .written: return
            case .unavailable(let required, let available, let outcome):
                throw .unavailable(required: required, available: available, missing: [], outcome: outcome)
            case .timeout(let required, let available):
                throw .timeout(required: required, available: available, outcome: .unknown)
            case nil: break
            }
            step =
                switch await iterator.next() {
                case .stored(let position): put.acknowledge(position, isDurable: true)
                case .failed(let position), .copy(_, let position): put.fail(position)
                case nil: put.expire()
                }
        }
    }

    private func store(_ object: Object, at positions: PositionSet) {
        for position in positions {
            call(position) {
                try await $0.merge(object, into: key)
                return .stored(position: position)
            }
        }
    }

    /// Calls a replica in the background, and cancels that at the deadline.
    private func call(_ position: Int, _ body: @escaping @Sendable (any QuorumReplica) async throws -> Event) {
        Task {
            await withTaskGroup(of: Void.self) { group in
                group.addTask {
                    let event: Event = (try? await body(replicas[position])) ?? .failed(position: position)
                    if !Task.isCancelled { inbox.yield(event) }
                }
                // The sleep throws only if it is cancelled, once the replica has answered.
                group.addTask { try? await Task.sleep(until: deadline) }
                await group.next()
                group.cancelAll()
            }
        }
    }

    private func endEventsAtDeadline() -> Task<Void, Never> {
        Task {
            // The sleep throws only if it is cancelled, once the request has ended. Nobody reads the events then.
            try? await Task.sleep(until: deadline)
            inbox.finish()
        }
    }
}
