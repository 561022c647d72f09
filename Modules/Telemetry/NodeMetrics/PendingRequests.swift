import Coordinator
import NodeCore
import StateMachines

/// The clients' requests that a shard has not answered yet, with what their metrics need.
///
/// A shard answers each request by its deadline, so its tables limit the size of this one.
@usableFromInline
package struct PendingRequests {
    private struct Entry {
        let operation: AnsweredRequest.Operation
        let interface: ClientInterface
        /// That of an atomic operation; `nil` for other requests.
        var givesWay: AtomicOperation.GivingWay?
        let began: Instant
    }

    /// A caller with a cheap hash. The standard one would take longer than all other work for a request's metrics.
    private struct Key: Hashable {
        let caller: Caller

        private var number: UInt64 {
            switch caller {
            case .client(let number): number
            case .connection(let connection, let requestID): (UInt64(connection) << 32) ^ requestID
            }
        }

        func hash(into hasher: inout Hasher) {
            hasher.combine(number)
        }

        /// `Dictionary` calls this in place of ``hash(into:)``. The random multiplier keeps clients from choosing IDs
        /// that collide.
        func _rawHashValue(seed: Int) -> Int {
            let product = (number ^ UInt64(truncatingIfNeeded: seed)).multipliedFullWidth(by: Self.multiplier)
            return Int(truncatingIfNeeded: product.high ^ product.low)
        }

        private static let multiplier = UInt64.random(in: 0...UInt64.max) | 1
    }

    private let shard: Int
    /// Mostly empty at the usual depth of a queue, because collisions are branches that the processor cannot predict.
    private var entries = [Key: Entry](minimumCapacity: 256)

    /// Creates an empty table for the shard with this index.
    package init(shard: Int) {
        self.shard = shard
    }

    /// Remembers an event if it is a client's request.
    @inlinable @inline(__always)
    package mutating func note(_ event: ShardEvent, via interface: ClientInterface, at now: Instant) {
        guard let (operation, caller, isConditional) = event.clientOperation else { return }
        note(operation, of: caller, via: interface, at: now)
        if isConditional { markIfAtomic(event) }
    }

    /// Marks the entry of an atomic operation. Each has a precondition, so other requests rarely pay for this.
    @usableFromInline
    mutating func markIfAtomic(_ event: ShardEvent) {
        guard case .request(.put(let put), let caller) = event else { return }
        entries[Key(caller: caller)]?.givesWay = put.atomic?.givesWay
    }

    @usableFromInline
    mutating func note(
        _ operation: AnsweredRequest.Operation, of caller: Caller, via interface: ClientInterface, at now: Instant
    ) {
        entries[Key(caller: caller)] = Entry(operation: operation, interface: interface, began: now)
    }

    /// Forgets a request that is answered now, and returns its observation. If a client uses an ID for several requests
    /// at once, this returns `nil` for all but the first response.
    package mutating func finish(_ caller: Caller, with response: Response, at now: Instant) -> AnsweredRequest? {
        entries.removeValue(forKey: Key(caller: caller)).map { entry in
            var request = AnsweredRequest(
                operation: entry.operation, interface: entry.interface, outcome: .init(response),
                nanoseconds: entry.began.nanoseconds(to: now), shard: shard)
            request.atomicOutcome = entry.givesWay.map { AtomicOutcome(response, mayGiveWay: $0 != .never) }
            return request
        }
    }
}

extension ShardEvent {
    /// The operation and the caller, if this is a client's request. They hold no references, so the compiler does not
    /// copy the event to keep them alive. That copy would take longer than all other work for a request's metrics.
    @inlinable @inline(__always)
    var clientOperation: (AnsweredRequest.Operation, Caller, isConditional: Bool)? {
        guard case .request(let request, let caller) = self else { return nil }
        return (.init(request), caller, request.isConditional)
    }
}
