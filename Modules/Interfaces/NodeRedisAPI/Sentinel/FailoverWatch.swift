import ClusterMessages
import Coordinator
import KeyQueries
import NIOCore
import NodeControl
import NodeGate
import ServiceLifecycle
import StateMachines
import Synchronization

/// Watches whether this node can serve its atomic port. If the node has a Sentinel port, it also polls the members for
/// the ``MasterChoice``, and publishes its events. Thread-safe.
package final class FailoverWatch: Service {
    private struct State {
        var own: Candidate
        var judged: Int = 0
        var choice: MasterChoice = MasterChoice()
        var subscriptions: SubscriptionTable?

        /// Returns this node as a candidate. After a stall, the others may have moved its clients.
        func candidate(at now: Int) -> Candidate {
            var candidate = own
            if now > judged + FailoverWatch.stallMilliseconds { candidate.fitness = .unready }
            return candidate
        }
    }

    private static let interval: Duration = .milliseconds(500)
    private static let stallMilliseconds: Int = 2000
    private static let context: RequestContext = RequestContext(via: .embedded)

    let masterName: String
    private let gate: Gate
    private let wallClock: @Sendable () -> UInt64
    private let state: Mutex<State>

    /// Creates the watch for the atomic port that clients reach at `endpoint`. A `sentinelPort` of 0 is none.
    package init(
        of service: any NodeService, at endpoint: Endpoint, sentinelPort: Int, masterName: String,
        wallClock: @escaping @Sendable () -> UInt64
    ) {
        self.masterName = masterName
        self.wallClock = wallClock
        gate = .of(service)
        state = Mutex(State(own: Candidate(endpoint: endpoint, sentinelPort: sentinelPort)))
        gate.addRespondent { [weak self] question in
            guard question == .candidate, let self else { return [] }
            let now = Int(clamping: wallClock())
            return [self.state.withLock { $0.candidate(at: now) }.entry]
        }
    }

    var own: Candidate { state.withLock { $0.own } }
    var choice: MasterChoice { state.withLock { $0.choice } }

    func publishEvents(to subscriptions: SubscriptionTable) {
        state.withLock { $0.subscriptions = subscriptions }
    }

    /// Watches until the node begins to stop.
    package func run() async {
        try? await cancelWhenGracefulShutdown { () async throws -> Void in
            while true {
                await self.refresh()
                // It polls, because a member that stalls or dies sends no event.
                try await Task.sleep(for: Self.interval)
            }
        }
        adopt(.unready)
    }

    /// Judges this node, and chooses the master.
    package func refresh() async {
        let before = await judgeNode()
        guard own.sentinelPort != 0 else { return }
        let result: PollResult = await withCheckedContinuation { continuation in
            poll { continuation.resume(returning: $0) }
        }
        let after = await judgeNode()
        choose(
            from: result.answers.compactMapValues { Candidate($0) }, isSettled: result.failure == nil && before == after
        )
    }

    func adopt(_ fitness: Candidate.Fitness) {
        let now = Int(clamping: wallClock())
        state.withLock { state in
            if !state.candidate(at: now).canServe { state.own.since = now }
            state.own.fitness = fitness
            state.judged = now
        }
    }

    func choose(from answers: [NodeID: Candidate], isSettled: Bool) {
        // The lock keeps the events in the order of the choices.
        state.withLock { state in
            guard let event = state.choice.update(with: answers, isSettled: isSettled) else { return }
            let text = "\(masterName) \(event.old.host) \(event.old.port) \(event.new.host) \(event.new.port)"
            let message = ChannelMessage(
                channel: ByteBuffer(string: "+switch-master"), payload: ByteBuffer(string: text), for: .sentinel)
            _ = state.subscriptions?.deliver(message)
        }
    }

    private func judgeNode() async -> Candidate.Fitness {
        let judged = try? await Candidate.Fitness(gate.answer(to: NodeCall<Readiness>.readiness(), in: Self.context)) {
            try await gate.answer(to: NodeCall<ClusterStatus>.knownStatus(), in: Self.context)
        }
        let fitness = gate.isStandby() ? .cutOff : judged ?? .unready
        adopt(fitness)
        return fitness
    }

    private func poll(completion: @escaping @Sendable (PollResult) -> Void) {
        do {
            try gate.poll(.candidate, in: Self.context, completion: completion)
        } catch {
            completion(PollResult(failure: error.failure))
        }
    }
}
