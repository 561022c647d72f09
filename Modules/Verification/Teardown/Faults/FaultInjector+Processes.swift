import FoundationEssentials
import Glibc

/// Faults that end, pause or restrict processes, or change their clocks.
extension FaultInjector {
    /// Ends nodes, and starts them again later.
    func restart(_ fault: PlannedFault, by signal: TestBed.EndSignal) async {
        let names = names(fault.hosts)
        begin(
            fault,
            signal == .kill
                ? "\(names): killed for \(fault.durationText)"
                : "\(names): stopped by SIGTERM for \(fault.durationText)")
        await hold(fault.hosts, by: signal)
        await last(fault)
        await release(fault.hosts)
        finish(fault, await started(fault.hosts, "started again"))
    }

    /// Ends nodes and keeps them down.
    func hold(_ hosts: [Int], by signal: TestBed.EndSignal) async {
        await withDiscardingTaskGroup { group in
            for host in hosts {
                group.addTask { await self.bed.hold(host, by: signal) }
            }
        }
    }

    /// Starts nodes again. The test bed reports a violation if one does not start.
    func release(_ hosts: [Int]) async {
        await withDiscardingTaskGroup { group in
            for host in hosts {
                group.addTask { try? await self.bed.release(host) }
            }
        }
    }

    /// Says how nodes were started after a fault, and which of them do not run.
    func started(_ hosts: [Int], _ how: String) async -> String {
        var (running, held, refusing, former): ([Int], [Int], [Int], [Int]) = ([], [], [], [])
        for host in hosts {
            if await bed.process(of: host)?.isReady ?? false {
                running.append(host)
            } else if await bed.isHeld(host) {
                held.append(host)
            } else if await bed.hasLeft(host) {
                former.append(host)
            } else {
                refusing.append(host)
            }
        }
        return [
            (running, how), (held, "kept down by another fault"), (former, "left meanwhile"),
            (refusing, "not ready yet"),
        ].filter { !$0.0.isEmpty }.map { "\(names($0.0)): \($0.1)" }.joined(separator: "; ")
    }

    /// Pauses processes with SIGSTOP.
    func pause(_ fault: PlannedFault) async {
        var processes: [NodeProcess] = []
        for host in fault.hosts {
            processes += await [bed.process(of: host)].compactMap(\.self)
        }
        guard !processes.isEmpty else { return }
        begin(fault, "\(names(fault.hosts)): paused for \(fault.durationText)")
        processes.forEach { $0.pause() }
        await last(fault)
        processes.forEach { $0.resume() }
        finish(fault, "\(names(fault.hosts)): running again after a pause")
    }

    /// Restarts a node with a low limit of open files, and connects more clients than it allows, which stay idle.
    ///
    /// The limit of a running process is not changed. No system does that, and Swift's runtime ends a process that
    /// cannot open another file.
    func limitDescriptors(_ fault: PlannedFault) async {
        guard let host = fault.hosts.first, await bed.process(of: host)?.isReady ?? false else { return }
        begin(fault, "\(names([host])): restarted with at most \(Self.fileLimit) files, and too many clients")
        await bed.limitFiles(of: host, to: Self.fileLimit)
        let clients = await IdleConnections(Self.idleClients, to: bed.hosts[host])
        await last(fault)
        clients.close()
        await bed.limitFiles(of: host, to: nil)
        finish(fault, await started([host], "restarted with the usual limit of open files"))
    }

    /// Enough for a node with an event loop for each of 64 processors.
    private static let fileLimit = 640
    /// Fewer than this process may open if its own limit is the usual one of 1,024.
    private static let idleClients = 700

    /// Lets nobody read what nodes write to standard output and error.
    func leaveOutputUnread(_ fault: PlannedFault) async {
        var processes: [NodeProcess] = []
        for host in fault.hosts {
            processes += await [bed.process(of: host)].compactMap(\.self)
        }
        guard !processes.isEmpty else { return }
        begin(fault, "\(names(fault.hosts)): nobody reads the output for \(fault.durationText)")
        for process in processes {
            await process.leaveOutputUnread()
        }
        await last(fault)
        processes.forEach { $0.readOutput() }
        finish(fault, "\(names(fault.hosts)): the output is read again")
    }

    /// Makes the clock of a host wrong.
    func changeClock(_ fault: PlannedFault) async throws {
        guard let host = fault.hosts.first else { return }
        let clock = try await bed.clock(of: host)
        try clock.set(fault.parameter)
        let amount = Duration.nanoseconds(abs(fault.parameter)).components.seconds
        begin(fault, "\(names([host])): the clock is \(amount) s \(fault.parameter < 0 ? "slow" : "fast")")
        await last(fault)
        try clock.set(0)
        finish(fault, "\(names([host])): the clock is right")
    }
}
