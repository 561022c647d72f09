import Glibc

/// The hosts of a run and the processes of their nodes.
///
/// It reports what happens as ``RunEvent``s: each start and end of a node, and once a second its memory and processor
/// time. A process that ends by itself breaks the rule `runsOn`, unless its disk was damaged; then the node is
/// started again a second later, as by the supervisor of a system.
actor TestBed {
    /// How a process is to end.
    enum EndSignal: Sendable {
        /// SIGKILL.
        case kill
        /// SIGTERM. If the process has not ended after 15 seconds, this is a violation, and it is killed.
        case terminate
    }

    /// All hosts that were added, with their current addresses. The position of a host is its number.
    var hosts: [TestHost] = []
    var states: [HostState] = []

    let system: any SystemUnderTest
    let network: any TestNetwork
    let directory: String
    let report: @Sendable (RunEvent) -> Void
    /// How long a process may take to end after SIGTERM.
    private let patience: Duration
    private var sampling: Task<Void, Never>?
    private var isClosed = false

    /// Creates a test bed without hosts. `directory` exists, and gets a folder for each host with its data and the
    /// output of its node.
    init(
        _ system: any SystemUnderTest, on network: any TestNetwork, in directory: String,
        patience: Duration = .seconds(15), report: @escaping @Sendable (RunEvent) -> Void
    ) {
        self.system = system
        self.network = network
        self.directory = directory
        self.patience = patience
        self.report = report
    }

    /// The hosts that are part of the cluster: all but those whose nodes have left, and those on which a copy of
    /// another node ran for a while.
    var members: [TestHost] { hosts.filter { !states[$0.index].isRetired } }

    /// Adds a host with an empty directory, and returns its number. Its node is not started. It is to take the place of
    /// `replacedMember`, if there is one.
    func addHost(replacing replacedMember: String? = nil) async throws -> Int {
        guard !isClosed else { throw CancellationError() }
        // The number is taken now, because others may add a host while the network does.
        let index = hosts.count
        hosts.append(TestHost(index: index, address: "", port: 0, directory: "\(folder(of: index))/data"))
        hosts[index].replacedMember = replacedMember
        states.append(HostState())
        try HostDirectory(path: hosts[index].directory).clear()
        do {
            (hosts[index].address, hosts[index].port) = try await network.add(index)
        } catch {
            states[index].isRetired = true
            throw error
        }
        return index
    }

    /// Starts the node of a host, and returns when it is ready for requests. Throws if it ends before, or is not ready
    /// after `limit`; the message has the last lines of its output. Time in which a fault pauses it does not count.
    ///
    /// If a fault keeps the node down or ends it meanwhile, this returns early: the fault starts it again. So it does
    /// if the task is cancelled. A node that has left the cluster is never ready, and this returns when it has ended.
    func start(_ host: Int, within limit: Duration = .seconds(60)) async throws {
        guard !isClosed, !states[host].isRetired else { return }
        states[host].isWanted = true
        guard states[host].holds == 0 else { return }
        let process = states[host].process ?? launch(host)
        var time = Duration.zero
        let step = Duration.milliseconds(10)
        while time < limit || states[host].isLeaving {
            if process.isEndExpected || Task.isCancelled { return }
            // The start has been reported when the observation has seen it.
            if process.isReady, states[host].process !== process || reported.contains(host) { return }
            if process.hasEnded, !process.isReady {
                await states[host].observation?.value
                if states[host].isRetired { return }
                throw HostFailure("\(hosts[host].name) has ended before it was ready\(process.quotation)")
            }
            await Waiting.sleep(for: step)
            if !process.isPaused { time += step }
        }
        let what = "\(hosts[host].name) is not ready \(limit) after its start\(process.quotation)"
        await stop(host, by: .kill)
        if !states[host].isExcused { report(.broken(.starts, what: what)) }
        throw HostFailure(what)
    }

    /// Starts all nodes at once, each with the addresses of all.
    func startAll() async throws {
        for host in hosts.indices { states[host].isWanted = true }
        try await withThrowingTaskGroup { group in
            for host in hosts.indices {
                group.addTask { try await self.start(host) }
            }
            try await group.waitForAll()
        }
    }

    /// Ends the node of a host, and returns when its process has ended. Does nothing if it is not running.
    func end(_ host: Int, by signal: EndSignal) async {
        states[host].isWanted = false
        await stop(host, by: signal)
    }

    /// Ends all processes, and removes everything that faults have left, such as mounted disks.
    func close() async {
        isClosed = true
        sampling?.cancel()
        await withDiscardingTaskGroup { group in
            for host in hosts.indices {
                group.addTask { await self.end(host, by: .kill) }
            }
        }
        for host in hosts.indices {
            states[host].disk?.remove()
            states[host].disk = nil
        }
    }

    // MARK: - Faults

    /// Ends a node and keeps it down until ``release(_:)``. Several faults can do this at once.
    func hold(_ host: Int, by signal: EndSignal) async {
        states[host].holds += 1
        await stop(host, by: signal)
    }

    /// Starts the node again, unless another fault keeps it down. Throws if it does not start.
    func release(_ host: Int) async throws {
        states[host].holds -= 1
        guard states[host].isWanted else { return }
        try await startAgain(host)
    }

    /// Starts a node after a fault. If it is still joining, it may wait for the others until all faults are over.
    private func startAgain(_ host: Int) async throws {
        if states[host].hasJoined {
            try await start(host)
        } else {
            try await start(host, within: .seconds(RunOptions.longest))
        }
    }

    /// Allows the node to end by itself, or not to start, from now on, because its disk is damaged. A crash is never
    /// allowed.
    func excuse(_ host: Int) { states[host].isExcused = true }

    /// Ends a node for good. Its host is not part of the cluster any more.
    func retire(_ host: Int) async {
        states[host].isRetired = true
        await end(host, by: .kill)
    }

    /// Makes a host part of the cluster again.
    func enlist(_ host: Int) { states[host].isRetired = false }

    /// Whether a fault keeps a node down.
    func isHeld(_ host: Int) -> Bool { states[host].holds > 0 }

    /// The running process of a host.
    func process(of host: Int) -> NodeProcess? { states[host].process }

    /// Gives a host whose node is down another address: see ``TestNetwork/move(_:to:)``.
    func move(_ host: Int, to address: String?) async throws {
        hosts[host].address = try await network.move(host, to: address)
    }

    /// Restarts a node so that it can open only this many files and connections; `nil` for no special limit.
    func limitFiles(of host: Int, to limit: Int?) async {
        await hold(host, by: .terminate)
        states[host].fileLimit = limit
        try? await release(host)
    }

    /// Returns the clock of a host. A node that does not use it yet is stopped and started again.
    func clock(of host: Int) async throws -> HostClock {
        let preparation = states[host].clockPreparation ?? Task { try await prepareClock(of: host) }
        states[host].clockPreparation = preparation
        return try await preparation.value
    }

    private func prepareClock(of host: Int) async throws -> HostClock {
        let clock = try await HostClock(of: hosts[host].name, in: directory)
        await hold(host, by: .terminate)
        states[host].clock = clock
        try await release(host)
        return clock
    }

    /// Lets the syncs of a running node wait, until the gate is opened or the node is ended. The first time, the node
    /// is stopped and started again.
    func closeGate(of host: Int) async throws -> SyncGate? {
        let preparation = states[host].gatePreparation ?? Task { try await prepareGate(of: host) }
        states[host].gatePreparation = preparation
        try await preparation.value
        guard let process = states[host].process, process.isReady, !isHeld(host) else { return nil }
        try states[host].gate?.close()
        return states[host].gate
    }

    private func prepareGate(of host: Int) async throws {
        states[host].gate = try await SyncGate(of: hosts[host].name, in: directory)
        await hold(host, by: .terminate)
        try await release(host)
    }

    /// Returns the small disk of a host. If its data is still on the system's disk, the node is stopped, and started
    /// again when the data has been moved.
    func disk(of host: Int) async throws -> SmallDisk {
        let preparation = states[host].diskPreparation ?? Task { try await prepareDisk(of: host) }
        states[host].diskPreparation = preparation
        return try await preparation.value
    }

    private func prepareDisk(of host: Int) async throws -> SmallDisk {
        if let obstacle = SmallDisk.obstacle { throw HostFailure(obstacle) }
        await hold(host, by: .terminate)
        let (data, aside) = (HostDirectory(path: hosts[host].directory), "\(folder(of: host))/moved")
        let disk: SmallDisk
        do {
            try await data.copy(to: aside)
            disk = try SmallDisk(at: data.path)
            states[host].disk = disk
            try await HostDirectory(path: aside).copy(to: data.path)
            try HostDirectory(path: aside).clear()
        } catch {
            states[host].disk?.remove()
            states[host].disk = nil
            try await release(host)
            throw error
        }
        try await release(host)
        return disk
    }

    /// The folder with all that belongs to a host.
    func folder(of host: Int) -> String { "\(directory)/\(TestHost.name(of: host))" }

    // MARK: - Processes

    /// The hosts whose nodes have been reported as ready.
    private var reported: Set<Int> = []

    private func launch(_ host: Int) -> NodeProcess {
        states[host].life += 1
        let others = hosts.filter { other in
            let state = states[other.index]
            return (state.life > 0 || state.isWanted) && !state.isRetired || other.index == host
        }
        var command = system.command(for: hosts[host], among: others)
        if let clock = states[host].clock {
            command.environment.merge(clock.environment) { $1 }
        }
        command.environment.merge(states[host].gate?.environment ?? [:]) { "\($0):\($1)" }
        if let limit = states[host].fileLimit {
            command.arguments = ["prlimit", "--nofile=\(limit)", command.program] + command.arguments
            command.program = "/usr/bin/env"
        }
        let system = system
        let process = NodeProcess(
            network.command(command, on: host), log: "\(folder(of: host))/output.log", isReady: { system.isReady($0) })
        states[host].process = process
        states[host].observation = Task { await observe(process, of: host, life: states[host].life) }
        if sampling == nil {
            sampling = Task { [weak self] in
                while (try? await Task.sleep(for: .seconds(1))) != nil {
                    await self?.sample()
                }
            }
        }
        return process
    }

    private func observe(_ process: NodeProcess, of host: Int, life: UInt32) async {
        for await event in process.events {
            switch event {
            case .ready:
                reported.insert(host)
                states[host].hasJoined = true
                report(.started(host: host, life: life))
            case .ended(let ending):
                let wasReady = reported.remove(host) != nil
                states[host].process = nil
                if wasReady { report(.ended(host: host)) }
                judge(ending, of: process, on: host, wasReady: wasReady)
            }
        }
    }

    private func judge(_ ending: NodeProcess.Ending, of process: NodeProcess, on host: Int, wasReady: Bool) {
        if states[host].isLeaving, !process.isEndExpected, ending == .exit(code: 0) {
            (states[host].isRetired, states[host].isWanted) = (true, false)
            return
        }
        // A node cannot take the place of another while too few others can be reached.
        let isReplacing = hosts[host].replacedMember != nil && !states[host].hasJoined
        let isAllowed = process.isEndExpected || states[host].isExcused || isReplacing
        if !isAllowed || ending.isCrash {
            let when = process.isEndExpected ? " when it was to end" : wasReady ? " by itself" : " before it was ready"
            report(
                .broken(
                    wasReady ? .runsOn : .starts, what: "\(hosts[host].name) \(ending)\(when)\(process.quotation)"))
        } else if !process.isEndExpected, states[host].isWanted {
            Task {
                await Waiting.sleep(for: .seconds(1))
                if states[host].isWanted { try? await startAgain(host) }
            }
        }
    }

    private func stop(_ host: Int, by signal: EndSignal) async {
        states[host].gate?.open()
        guard let process = states[host].process, let observation = states[host].observation else { return }
        if reported.contains(host) { report(.ending(host: host)) }
        let isInTime = await process.end(by: signal == .kill ? SIGKILL : SIGTERM, within: patience)
        if signal == .terminate, !isInTime {
            report(
                .broken(.stops, what: "\(hosts[host].name) still runs \(patience) after SIGTERM\(process.quotation)"))
        }
        await observation.value
    }

    private func sample() {
        for host in hosts.indices {
            guard let id = states[host].process?.id, let status = ProcessStatus(of: id) else { continue }
            report(
                .usage(
                    host: host, residentBytes: status.residentBytes, processorNanoseconds: status.processorNanoseconds))
        }
    }
}
