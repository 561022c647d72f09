import Histories
import StateMachines

/// Leads a cluster through the phases of a run.
///
/// ```
///   start ─► faults and load ─► load alone, 20 s ─► rest ─► read every key from all owners
/// ```
struct RunConductor {
    let options: RunOptions
    let plan: [PlannedFault]
    let bed: TestBed
    let input: AsyncStream<RunEvent>.Continuation
    let progress: RunProgress

    private static let startLimit: Duration = .seconds(180)
    private static let recoveryTime: Duration = .seconds(20)
    private static let restLimit: Duration = .seconds(300)
    private static let look: Duration = .milliseconds(100)

    /// Goes through all phases. What fails becomes an event. Returns early if the task is cancelled.
    func run() async {
        do {
            try await start()
            let redis: RedisLoad = RedisLoad(options, on: bed, input: input)
            try await redis.createTables()
            input.yield(.phase(.faults))
            async let redisClients: Void = redis.run()
            let injector = FaultInjector(plan, on: bed, sites: options.sites)
            if options.sites != nil { await injector.applyLinks() }
            await injector.run(for: .seconds(options.seconds))
            try Task.checkCancellation()
            try await injector.end()
            let losses = await injector.losses
            input.yield(.losses(disks: losses.disks, hasLapse: losses.hasLapse))
            input.yield(.phase(.recovery))
            try await Task.sleep(for: Self.recoveryTime)
            input.yield(.phase(.settling))
            await redis.stop()
            await redisClients
            try await rest(within: Self.restLimit, "after the faults")
            // The judge checks these reads when the next phase begins.
            try await redis.readAll()
            input.yield(.phase(.audit))
            while !progress.isAudited {
                try await Task.sleep(for: Self.look)
            }
        } catch is CancellationError {
            return
        } catch {
            input.yield(.broken(.starts, what: "\(error)"))
        }
    }

    private func start() async throws {
        input.yield(.phase(.starting))
        for _ in 0..<options.nodes {
            let host = try await bed.addHost()
            if !bed.system.startsTogether { try await bed.start(host) }
        }
        if bed.system.startsTogether { try await bed.startAll() }
        try await bed.system.form(await bed.members)
        try await rest(within: Self.startLimit, "after its nodes were started")
    }

    /// Waits until no client waits for a response, and the cluster has finished its work.
    private func rest(within limit: Duration, _ occasion: String) async throws {
        let end = ContinuousClock.now + limit
        while true {
            try await Task.sleep(for: Self.look)
            guard progress.isIdle else { continue }
            guard let work = await bed.system.unfinishedWork(of: await bed.members) else { return }
            guard ContinuousClock.now < end else {
                input.yield(
                    .broken(.comesToRest, what: "the cluster has not finished its work \(limit) \(occasion): \(work)"))
                throw CancellationError()
            }
        }
    }
}
