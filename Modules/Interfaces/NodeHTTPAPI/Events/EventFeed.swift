import ClusterMessages
import FoundationEssentials
import HTTPServing
import NIOCore
import NodeControl
import NodeGate
import StateMachines
import Synchronization

/// The source of `GET /v1/events`: turns a node's observations into server-sent events for all open streams.
///
/// Each event is encoded once. While any stream wants the cluster's status, one task gathers it for all of them.
package final class EventFeed: Sendable {
    /// The number of recent events with which a stream begins.
    static let historyLimit = 50

    /// What each stream begins with. The ID makes a client say that it connects again (``Reply/resumable(after:)``).
    static let opening: StaticString = "retry: 2000\nevent: stream\ndata: {}\nid: events\n\n"

    /// An open stream.
    struct Subscriber {
        var wantsStatus: Bool
        /// Receives encoded events in order, on any thread. It must return at once, and must not call the feed.
        var receive: @Sendable (ByteBuffer) -> Void
    }

    /// Identifies a subscriber.
    typealias Subscription = UInt64

    private struct State {
        var subscribers: [Subscription: Subscriber] = [:]
        var lastSubscription: Subscription = 0
        var history = [(kind: String, bytes: ByteBuffer)]()
        var gathering: Task<Void, Never>?
        /// The latest result of `gathering`.
        var status: ByteBuffer?
    }

    private struct Status: Encodable {
        var time: String
        var cluster: ClusterStatus
        var repair: RepairStatus
    }

    private let state = Mutex(State())
    private let wallClock: @Sendable () -> UInt64

    /// Creates a feed. `wallClock` returns the time of events, in milliseconds since 1970.
    package init(wallClock: @escaping @Sendable () -> UInt64 = HTTPAPIConfiguration().wallClock) {
        self.wallClock = wallClock
    }

    /// Sends the event for an observation to all streams, if there is one. Can be called on any thread.
    package func observe(_ observation: ControlObservation) {
        guard var event = ClusterEvent(observation) else { return }
        event.time = now
        guard let bytes = Self.encode(event, named: event.topic.rawValue) else { return }
        state.withLock { state in
            // The ring changes with every step of a transfer, which would displace all other events.
            if event.kind == ClusterEvent.ringChanged {
                state.history.removeAll { $0.kind == event.kind }
            }
            if state.history.count == Self.historyLimit {
                state.history.removeFirst()
            }
            state.history.append((event.kind, bytes))
            for subscriber in state.subscribers.values {
                subscriber.receive(bytes)
            }
        }
    }

    /// Adds a subscriber, and returns the bytes with which its stream begins. Returns `nil` if there are too many.
    func subscribe(
        _ subscriber: Subscriber, to source: StatusSource, limits: HTTPAPIConfiguration
    ) -> (subscription: Subscription, beginning: ByteBuffer)? {
        state.withLock { state in
            guard state.subscribers.count < limits.streamLimit else { return nil }
            state.lastSubscription += 1
            state.subscribers[state.lastSubscription] = subscriber
            var beginning = ByteBuffer(staticString: Self.opening)
            for event in state.history {
                beginning.writeImmutableBuffer(event.bytes)
            }
            if subscriber.wantsStatus, let status = state.status {
                beginning.writeImmutableBuffer(status)
            }
            if subscriber.wantsStatus, state.gathering == nil {
                let interval = limits.statusInterval
                // The task ends with an error when it is cancelled.
                state.gathering = Task { _ = try? await self.gatherStatus(from: source, every: interval) }
            }
            return (state.lastSubscription, beginning)
        }
    }

    /// Removes a subscriber, and stops gathering the status if it was the last one that wanted it.
    func unsubscribe(_ subscription: Subscription) {
        state.withLock { state in
            state.subscribers[subscription] = nil
            guard !state.subscribers.values.contains(where: \.wantsStatus) else { return }
            state.gathering?.cancel()
            state.gathering = nil
            state.status = nil
        }
    }

    private func gatherStatus(from source: StatusSource, every interval: Duration) async throws {
        while true {
            let (cluster, repair) = try await source.gather()
            let status = Status(time: now, cluster: cluster, repair: repair)
            if let bytes = Self.encode(status, named: "status") {
                publish(status: bytes)
            }
            try await Task.sleep(for: interval)
        }
    }

    private func publish(status: ByteBuffer) {
        state.withLock { state in
            // Checked under the lock, under which the task is cancelled, so that an old status is never kept.
            guard !Task.isCancelled else { return }
            state.status = status
            for subscriber in state.subscribers.values where subscriber.wantsStatus {
                subscriber.receive(status)
            }
        }
    }

    private var now: String { Timestamp(milliseconds: wallClock()).rfc3339 }

    /// Returns a server-sent event. JSON escapes line breaks, so that a member's name cannot end the event.
    private static func encode(_ value: some Encodable, named name: String) -> ByteBuffer? {
        guard let json = try? JSONEncoder.canonical.encode(value) else { return nil }
        var bytes = ByteBuffer()
        bytes.writeEvent(name) { $0.writeBytes(json) }
        return bytes
    }
}
