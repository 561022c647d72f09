import Coordinator
import NodeControl
import NodeRequests
import StateMachines

/// The clients' requests that a shard has not answered yet, with what their metrics need.
///
/// A shard answers each request by its deadline, so its tables limit the size of this one.
package struct PendingRequests {
    private struct Entry {
        let operation: AnsweredRequest.Operation
        let interface: RequestInterface
        let isAtomic: Bool
        /// Whether a read may answer it in place of an atomic operation.
        let needsVote: Bool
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

    /// Remembers a client's request.
    package mutating func note(
        _ request: KeyRequest, from caller: Caller, via interface: RequestInterface, at now: Instant
    ) {
        let atomic: AtomicOperation? = if case .atomic(let command) = request { command.operation } else { nil }
        entries[Key(caller: caller)] = Entry(
            operation: .init(of: request), interface: interface, isAtomic: atomic != nil,
            needsVote: atomic?.needsVote ?? false, began: now)
    }

    /// Forgets a request that is answered now, and returns its observation. If a client uses an ID for several requests
    /// at once, this returns `nil` for all but the first response.
    package mutating func finish(_ caller: Caller, with response: KeyResponse, at now: Instant) -> AnsweredRequest? {
        entries.removeValue(forKey: Key(caller: caller)).map { entry in
            var request = AnsweredRequest(
                operation: entry.operation, interface: entry.interface, outcome: .init(of: response),
                nanoseconds: entry.began.nanoseconds(to: now), shard: shard)
            switch response {
            case .found where entry.needsVote, .absent where entry.needsVote: break
            default: request.atomicOutcome = entry.isAtomic ? AtomicOutcome(response) : nil
            }
            return request
        }
    }
}
