import Causality
import StateMachines

/// A request for one key, which a client can send to any node.
package enum KeyRequest: Equatable, Sendable {
    case get(GetRequest)
    indirect case put(PutRequest)
    case atomic(AtomicCommand)

    package init(writing request: WriteRequest) {
        switch request {
        case .plain(let put): self = .put(put)
        case .atomic(let command): self = .atomic(command)
        }
    }

    package var key: ByteBuffer {
        switch self {
        case .get(let request): request.key
        case .put(let request): request.key
        case .atomic(let command): command.key
        }
    }

    /// The options, with those of a strict write for an atomic operation.
    package var options: RequestOptions {
        switch self {
        case .get(let request): request.options
        case .put(let request): request.options
        case .atomic(let command): command.options
        }
    }

    /// The time from its arrival to its response, in nanoseconds; `nil` for the node's default.
    package var timeout: Int64? {
        switch self {
        case .get(let request): request.options.timeout
        case .put(let request): request.options.timeout
        case .atomic(let command): command.timeout
        }
    }

    /// Whether it may leave a tombstone, and nothing else.
    package var isDelete: Bool {
        switch self {
        case .get: false
        case .put(let request): request.content == .tombstone
        case .atomic(let command): command.operation.change == .delete
        }
    }

    package func with(timeout: Int64) -> KeyRequest {
        switch self {
        case .get(var request):
            request.options.timeout = timeout
            return .get(request)
        case .put(var request):
            request.options.timeout = timeout
            return .put(request)
        case .atomic(var command):
            command.timeout = timeout
            return .atomic(command)
        }
    }

    /// Returns the request with a time to live replaced by a fixed expiry, so that it does not depend on which node
    /// coordinates the write. A strict read keeps the time, by which it judges whether an atomic write has expired.
    ///
    /// The time may be wrong, so a value lives at least as long as it should. A node that has read too few clocks
    /// leaves the time to live to the coordinator, and gives a strict read no time.
    package consuming func withFixedExpiry(at time: @autoclosure () -> CommonTime) -> KeyRequest {
        guard dependsOnTime else { return self }
        switch consume self {
        case .get(var get):
            let time: CommonTime = time()
            get.arrival = time.agreement == .unchecked ? nil : time.wall
            return .get(get)
        case .put(var put):
            if let latest = time().latest { put.expiry = .at(milliseconds: put.expiry.time(from: latest)) }
            return .put(put)
        case .atomic(let command):
            return .atomic(command)
        }
    }

    private var dependsOnTime: Bool {
        switch self {
        case .get(let get): get.followsRegisters
        case .put(let put): if case .after = put.expiry { true } else { false }
        case .atomic: false
        }
    }
}

/// An atomic operation on a key.
package struct AtomicCommand: Equatable, Sendable {
    package let key: ByteBuffer
    package let operation: AtomicOperation
    /// In nanoseconds; `nil` for the node's default.
    package var timeout: Int64?
    /// The node that has forwarded it, if that uses local quorums. A quorum of that node's site has to take part.
    package var origin: NodeID?

    package init(_ operation: AtomicOperation, on key: ByteBuffer, timeout: Int64? = nil) {
        self.key = key
        self.operation = operation
        self.timeout = timeout
    }

    /// The options by which it finds its coordinator: a strict write's.
    package var options: RequestOptions { RequestOptions(sloppy: false, timeout: timeout) }
}

/// A request that goes to the coordinator of its key. Both kinds do, so that one node orders them.
package enum WriteRequest: Equatable, Sendable {
    case plain(PutRequest)
    case atomic(AtomicCommand)

    package var key: ByteBuffer {
        switch self {
        case .plain(let request): request.key
        case .atomic(let command): command.key
        }
    }

    package var options: RequestOptions {
        switch self {
        case .plain(let request): request.options
        case .atomic(let command): command.options
        }
    }

    /// The operation, if it is an atomic one.
    package var operation: AtomicOperation? {
        if case .atomic(let command) = self { command.operation } else { nil }
    }

    /// Whether only a node that has the key's data can tell if it applies.
    package var dependsOnValue: Bool {
        if case .plain(let request) = self { request.precondition != .none } else { true }
    }
}

/// Limits for the requests of clients. Repair and handoff of existing data are exempt.
@usableFromInline package enum RequestLimits {
    /// The maximum length of a key in bytes; the minimum is 1.
    @inlinable
    package static var keyBytes: Int { 4096 }
}
