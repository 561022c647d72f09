import ClusterMessages
import Logging
import NIOCore
import NIOPosix
import RPC
import RPCFraming
import StateMachines

/// A load generator with its connections: runs a plan, and returns the results.
///
/// ```swift
/// let run = try await LoadRun.open(plan, logger: logger)
/// _ = await run.writeAllKeys()
/// let result = await run.measure()
/// await run.close()
/// ```
package final class LoadRun: Sendable {
    private let plan: LoadPlan
    private let ledger: WriteLedger
    private let group: MultiThreadedEventLoopGroup
    private let workers: [NIOLoopBound<LoadWorker>]

    /// The delay between the call that begins a phase and its first request, so that all loops begin together.
    private static let headStart: Duration = .milliseconds(10)

    /// The most requests in flight on each connection while all keys are written: the limit of an open loop
    /// may be too high for this.
    private static let writingInFlight = 16

    private init(
        _ plan: LoadPlan, ledger: WriteLedger, group: MultiThreadedEventLoopGroup, workers: [NIOLoopBound<LoadWorker>]
    ) {
        (self.plan, self.ledger) = (plan, ledger)
        self.group = group
        self.workers = workers
    }

    /// Connects to every target. Throws the first failure.
    package static func open(_ plan: LoadPlan, logger: Logger) async throws(LoadFailure) -> LoadRun {
        if let failure = plan.failure { throw failure }
        let plan: LoadPlan = await plan.resolvingNames()
        let group = MultiThreadedEventLoopGroup(numberOfThreads: plan.threads)
        let ledger: WriteLedger = WriteLedger(keys: plan.keys, valueByteCount: plan.valueByteCount)
        var workers: [NIOLoopBound<LoadWorker>] = []
        for (index, loop) in group.makeIterator().enumerated() {
            let worker = try? await loop.submit {
                NIOLoopBound(LoadWorker(plan, index: index, ledger: ledger, eventLoop: loop), eventLoop: loop)
            }.get()
            workers += worker.map { [$0] } ?? []
        }
        let run = LoadRun(plan, ledger: ledger, group: group, workers: workers)
        do {
            let dialer: PeerDialer = try dialer(for: plan) { $0.log(to: logger) }
            for worker in workers {
                try await worker.eventLoop.flatSubmit { worker.value.connect(with: dialer, logger: logger) }
                    .get()
            }
        } catch {
            await run.close()
            throw error as? LoadFailure ?? .connect("\(error)")
        }
        return run
    }

    /// Returns the zones of the targets that answer; `nil` if the routes have no zones. It asks each target for its ID,
    /// because a member can be reached at other addresses than the one that it advertises.
    package static func zones(ofTargetsOf plan: LoadPlan) async throws -> Set<String>? {
        let plan: LoadPlan = await plan.resolvingNames()
        guard let routes = plan.routes, !routes.zones.isEmpty else { return nil }
        var dialer: PeerDialer = try dialer(for: plan) { _ in }
        var zones: Set<String> = []
        for target in plan.targets {
            dialer.hostName = plan.hostNames[target]
            let connection: RPCClientConnection? = try? await RPCClientConnection.connect(
                to: target, with: dialer, on: MultiThreadedEventLoopGroup.singleton.any())
            let id: NodeID? = await connection?.remote()?.nodeID
            await connection?.close()
            if let index = routes.nodes.firstIndex(where: { $0.id == id }) { zones.insert(routes.zones[index]) }
        }
        // A target that is not in the ring has no zone to keep to.
        return zones.isEmpty ? nil : zones
    }

    private static func dialer(for plan: LoadPlan, observer: @escaping RPCObserver) throws -> PeerDialer {
        let hello: Hello = try Hello(
            role: .client, clusterName: "", features: [.extensions, .readsLocally, .writesLocally],
            credential: plan.token)
        var dialer: PeerDialer = PeerDialer(as: hello, observer: observer)
        dialer.encryption = plan.encryption
        return dialer
    }

    /// Writes each key of the plan once, as fast as responses come, until the plan's limit for writing.
    package func writeAllKeys() async -> LoadResult {
        let plan = plan
        return await run { index in
            LoadWorker.Phase(
                keys: .each(first: index, stride: plan.threads, end: plan.keys), mix: .putOnly,
                pace: .closed(inFlight: min(plan.pace.inFlightLimit, Self.writingInFlight)), warmup: .zero,
                duration: plan.writingLimit)
        }
    }

    /// Deletes so many keys, from the first on.
    package func deleteKeys(_ count: Int) async -> LoadResult {
        let plan: LoadPlan = plan
        return await run { index in
            LoadWorker.Phase(
                keys: .each(first: index, stride: plan.threads, end: count), mix: .putOnly,
                pace: .closed(inFlight: min(plan.pace.inFlightLimit, Self.writingInFlight)), warmup: .zero,
                duration: nil, deletes: true)
        }
    }

    /// Runs the plan's load for its duration, and returns the result. `keys` replaces the plan's number of keys.
    package func measure(keys: Int? = nil) async -> LoadResult {
        let plan = plan
        if let keys { ledger.keepKeys(keys) }
        return await run { _ in
            LoadWorker.Phase(
                keys: .random(count: keys ?? plan.keys), mix: plan.mix, pace: plan.pace, warmup: plan.warmup,
                duration: plan.duration)
        }
    }

    /// Ends the current phase now. Its result is what was measured until then.
    package func stop() {
        for worker in workers {
            worker.eventLoop.execute { worker.value.stop() }
        }
    }

    /// Returns the counts of the current phase so far.
    package func progress() async -> LoadProgress {
        var sum = LoadProgress()
        for worker in workers {
            guard let progress = try? await worker.eventLoop.submit({ worker.value.progress }).get() else { continue }
            sum.add(progress)
        }
        return sum
    }

    /// Closes the connections and the event loops. This must be the last call.
    package func close() async {
        for worker in workers {
            try? await worker.eventLoop.submit { worker.value.close() }.get()
        }
        try? await group.shutdownGracefully()
    }

    private func run(_ phase: (Int) -> LoadWorker.Phase) async -> LoadResult {
        let now = Instant(nanoseconds: Int64(truncatingIfNeeded: NIODeadline.now().uptimeNanoseconds))
        let start = now.advanced(by: Self.headStart)
        var outcomes: [EventLoopFuture<LoadWorker.Outcome>] = []
        for (index, worker) in workers.enumerated() {
            let phase = phase(index)
            let finished = worker.eventLoop.makePromise(of: LoadWorker.Outcome.self)
            outcomes.append(finished.futureResult)
            worker.eventLoop.execute { worker.value.run(phase, from: start, finished) }
        }
        var result = LoadResult()
        for outcome in outcomes {
            // The promise never fails.
            guard let outcome = try? await outcome.get() else { continue }
            result.add(outcome)
        }
        return result
    }
}
