import Causality
import Coordinator
import StateMachines

/// The calls to replicas for one read or write. It drives a `GetCoordination` or a `PutCoordination`.
///
/// The caller goes on as soon as a majority has answered. The other calls run on until the timeout, unless they still
/// wait for room at their replica.
struct ReplicaCalls {
    /// A replica, and the bound on its calls in progress.
    struct Replica: Sendable {
        private static let byteLimit: Int = 16 << 20
        /// What a call weighs at least, so that at most 1,024 are in progress.
        fileprivate static let leastWeight: Int = byteLimit / 1024

        fileprivate let copies: any QuorumReplica
        fileprivate let turnstile: Turnstile = Turnstile(limit: byteLimit)

        init(_ copies: any QuorumReplica) {
            self.copies = copies
        }
    }

    private enum Event: Sendable {
        case copy(Object?, position: Int)
        case stored(position: Int)
        case failed(any Error, position: Int)
    }

    private let key: String
    private let replicas: [Replica]
    private let deadline: ContinuousClock.Instant
    private let map: ReplicaMap
    private let events: AsyncStream<Event>
    private let inbox: AsyncStream<Event>.Continuation
    private var tickets: [(position: Int, ticket: Turnstile.Ticket)] = []
    /// The replicas whose calls have thrown, with their errors.
    private var failed: [MissingMember] = []

    init(key: String, replicas: [Replica], timeout: Duration) {
        let all = PositionSet(first: replicas.count)
        self.key = key
        self.replicas = replicas
        deadline = .now + timeout
        map = ReplicaMap(owners: all, holders: all, fallbacks: [], reachable: all)
        (events, inbox) = AsyncStream.makeStream()
    }

    /// Returns the merged copies of a majority. With `writesBack`, a majority has all of the result by then.
    consuming func read(writesBack: Bool) async throws(RequestFailure) -> Object {
        let timer: Task<Void, Never> = endEventsAtDeadline()
        defer { end(timer) }
        var get = GetCoordination(
            map: map, requirement: .read(.quorum, primaries: nil, map: map), isSloppy: false, writesBack: writesBack)
        var (step, iterator) = (get.begin(), events.makeAsyncIterator())
        while true {
            for position in step.ask {
                call(position, byteCount: 0) { [key] in .copy(try await $0.copy(of: key), position: position) }
            }
            if let result = get.result { store(result, at: step.writeBack) }
            switch step.reply {
            case .found(let object): return object
            case .absent: return Object()
            case .unavailable(let required, let available):
                throw .unavailable(required: required, available: available, missing: failed, outcome: .notApplied)
            case .timeout(let required, let available):
                throw .timeout(required: required, available: available, missing: failed, outcome: .notApplied)
            case nil: break
            }
            step =
                switch note(await iterator.next()) {
                case .copy(let object, let position): get.receive(object, from: position)
                case .stored(let position): get.writtenBack(position)
                case .failed(_, let position): get.fail(position)
                case nil: get.expire()
                }
        }
    }

    /// Sends an object to all replicas, and returns once a majority has it.
    consuming func write(_ object: Object) async throws(RequestFailure) {
        let timer: Task<Void, Never> = endEventsAtDeadline()
        defer { end(timer) }
        // The first replica takes the place of a coordinator's own store.
        var put = PutCoordination(
            map: map, requirement: .write(.quorum, primaries: nil, durable: nil, map: map), isSloppy: false, own: 0)
        var (step, iterator) = (put.resume(), events.makeAsyncIterator())
        store(object, at: map.owners)
        while true {
            switch step.reply {
            case .written: return
            case .unavailable(let required, let available, let outcome):
                throw .unavailable(required: required, available: available, missing: failed, outcome: outcome)
            case .timeout(let required, let available):
                throw .timeout(required: required, available: available, missing: failed, outcome: .unknown)
            case nil: break
            }
            step =
                switch note(await iterator.next()) {
                case .stored(let position): put.acknowledge(position, isDurable: true)
                case .failed(_, let position), .copy(_, let position): put.fail(position)
                case nil: put.expire()
                }
        }
    }

    private mutating func note(_ event: Event?) -> Event? {
        if case .failed(let error, let position) = event {
            failed.append(
                MissingMember(id: NodeID(high: 0, low: UInt64(position)), name: "replica \(position): \(error)"))
            failed.sort { $0.id < $1.id }
        }
        return event
    }

    private mutating func store(_ object: Object, at positions: PositionSet) {
        for position in positions {
            call(position, byteCount: object.encodedByteLimit) { [key] in
                try await $0.merge(object, into: key)
                return .stored(position: position)
            }
        }
    }

    /// Calls a replica in the background once it has room, and cancels that at the deadline.
    private mutating func call(
        _ position: Int, byteCount: Int, _ body: @escaping @Sendable (any QuorumReplica) async throws -> Event
    ) {
        let replica: Replica = replicas[position]
        let ticket: Turnstile.Ticket = replica.turnstile.join(weight: max(byteCount, Replica.leastWeight))
        tickets.append((position, ticket))
        Task { [inbox, deadline] in
            defer { replica.turnstile.leave(ticket) }
            guard await ticket.awaitTurn() else { return }
            await withTaskGroup(of: Void.self) { group in
                group.addTask {
                    let event: Event
                    do { event = try await body(replica.copies) } catch { event = .failed(error, position: position) }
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
        Task { [inbox, deadline] in
            // The sleep throws only if it is cancelled, once the request has ended. Nobody reads the events then.
            try? await Task.sleep(until: deadline)
            inbox.finish()
        }
    }

    private func end(_ timer: Task<Void, Never>) {
        timer.cancel()
        for (position, ticket) in tickets { replicas[position].turnstile.withdraw(ticket) }
    }
}
