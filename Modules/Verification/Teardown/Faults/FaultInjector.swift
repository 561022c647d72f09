/// Carries out the faults of a plan on a test bed, at their times.
///
/// Each fault has a task of its own, which takes it back when its time is over. What a machine does not allow is
/// skipped, and the first time reported.
actor FaultInjector {
    let bed: TestBed
    private let plan: [PlannedFault]
    private var tasks: [Task<Void, Never>] = []
    private var isOver = false
    /// The classes that have turned out to be impossible here.
    private var impossible: Set<FaultKind> = []
    /// Each class and host with a fault that a second one would end early, because both change the same setting.
    private var exclusive: Set<ExclusiveFault> = []
    var links: LinkFaults
    /// Whether a fault is changing the directory or the addresses of hosts, so that others of that sort must not begin.
    var isReplacingData = false
    var isMoving = false
    /// The copies that were made of directories before bits flipped in them.
    var intactCopies: [Int: HostDirectory] = [:]
    /// What the checkers have to know: how many disks have lost data that was acknowledged, and whether a node goes on
    /// answering after it has lost such data (see `Histories`).
    private(set) var losses: (disks: Int, hasLapse: Bool) = (0, false)
    /// The host on which copies of nodes run, one after another.
    var cloneHost: Int?
    /// The members that are leaving, each with the fault that has begun it.
    var departures: [Int: PlannedFault] = [:]
    /// Members that are being replaced while they run. No fault may end them before the new ones have their data.
    var sparedHosts: Set<Int> = []

    private struct ExclusiveFault: Hashable {
        var kind: FaultKind
        var host: Int?
    }

    /// Creates an injector. `plan` is sorted by time.
    init(_ plan: [PlannedFault], on bed: TestBed, sites: SiteLayout? = nil) {
        links = LinkFaults(sites: sites)
        self.plan = plan
        self.bed = bed
    }

    /// Injects all faults. Returns when the last one has begun and `length` is over, or the task is cancelled.
    func run(for length: Duration) async {
        let begin = ContinuousClock.now
        do {
            for fault in plan {
                try await Task.sleep(until: begin + .nanoseconds(fault.begin))
                tasks.append(Task { await inject(fault) })
            }
            try await Task.sleep(until: begin + length)
        } catch {
            await cancelFaults()
        }
    }

    /// Ends all faults that are in progress: restores the network, the clocks and the disks, and starts every node that
    /// is not running. Returns when new members have joined, and others have left. Throws if a node does not start
    /// although its disk works.
    func end() async throws {
        await cancelFaults()
        var (members, joining): ([Int], [Int]) = ([], [])
        for host in await bed.members where departures[host.index] == nil {
            if await bed.hasJoined(host.index) {
                members.append(host.index)
            } else {
                joining.append(host.index)
            }
        }
        try await forEach(of: members) { try await self.startAgain($0) }
        try await forEach(of: joining) { try await self.finishJoining($0) }
        try await forEach(of: departures.keys.sorted()) { try await self.dismiss($0, within: Self.departureLimit) }
    }

    /// How long members may take to leave once all faults are over.
    private static let departureLimit: Duration = .seconds(180)

    private func forEach(
        of hosts: [Int], _ body: @escaping @Sendable (Int) async throws -> Void
    ) async throws {
        try await withThrowingTaskGroup { group in
            for host in hosts {
                group.addTask { try await body(host) }
            }
            try await group.waitForAll()
        }
    }

    private func cancelFaults() async {
        isOver = true
        for task in tasks {
            task.cancel()
        }
        for task in tasks {
            await task.value
        }
        tasks = []
    }

    /// Whether the disk of a host is full, or about to be.
    func hasFullDisk(_ host: Int) -> Bool { exclusive.contains(ExclusiveFault(kind: .fullDisk, host: host)) }

    // MARK: - One fault

    private func inject(_ planned: PlannedFault) async {
        guard !isOver, !impossible.contains(planned.kind) else { return }
        var fault = planned
        fault.hosts = await bed.present(planned.hosts).filter { !sparedHosts.contains($0) }
        guard planned.hosts.isEmpty || !fault.hosts.isEmpty else { return }
        // The connections of idle clients would be too many for this process if there were several such nodes.
        let one = ExclusiveFault(kind: fault.kind, host: fault.kind == .fewDescriptors ? nil : fault.hosts.first)
        if [.fewDescriptors, .clock, .fullDisk].contains(fault.kind) {
            guard exclusive.insert(one).inserted else { return }
        }
        defer { exclusive.remove(one) }
        do {
            switch fault.kind {
            case .kill, .killAll: await restart(fault, by: .kill)
            case .stop: await restart(fault, by: .terminate)
            case .pause where fault.parameter == 1 && bed.system.faults.contains(.fullDisk): try await hangDisks(fault)
            case .pause: await pause(fault)
            case .fewDescriptors: await limitDescriptors(fault)
            case .unreadOutput: await leaveOutputUnread(fault)
            case .partition, .blockedDatagrams, .resets, .loss, .duplication, .delay: await disturbNetwork(fault)
            case .clock: try await changeClock(fault)
            case .fullDisk: try await fillDisk(fault)
            case .rot: try await flipBits(fault)
            case .restoredBackup: try await restoreBackup(fault)
            case .clone: try await clone(fault)
            case .replaceDisk: try await replaceDisk(fault)
            case .move: try await move(fault)
            case .join: try await join(fault)
            case .leave: try await leave(fault)
            }
        } catch {
            // Every fault that has begun has an end.
            if impossible.insert(fault.kind).inserted {
                report(fault, isBegin: false, "\(fault.kind) is skipped in this run: \(error)")
            }
        }
    }

    /// Reports that a fault begins, with the name by which it can be left out.
    func begin(_ fault: PlannedFault, _ text: String) {
        report(fault, isBegin: true, "\(text) (\(fault.name))")
    }

    /// Reports that a fault is over.
    func finish(_ fault: PlannedFault, _ text: String) {
        report(fault, isBegin: false, "\(text) (end of \(fault.name))")
    }

    private nonisolated func report(_ fault: PlannedFault, isBegin: Bool, _ text: String) {
        bed.report(.fault(kind: fault.kind, number: fault.number, isBegin: isBegin, text: text))
    }

    /// Waits until the time of a fault is over, or all faults end.
    func last(_ fault: PlannedFault) async {
        try? await Task.sleep(for: .nanoseconds(fault.duration))
    }

    /// Notes that a disk has lost acknowledged data, or may have. There is only one in a run.
    ///
    /// Even a node that reports damaged records counts as one that has forgotten them: it gets them back from others,
    /// and those may have older ones.
    func noteLoss() { losses = (1, true) }

    /// Notes that a disk is lost, and with it the node that had acknowledged its data.
    func noteLostDisk() { losses.disks = 1 }

    /// Names hosts in reports: "n1 and n3".
    nonisolated func names(_ hosts: [Int]) -> String {
        let names = hosts.map { TestHost.name(of: $0) }
        guard let last = names.last, names.count > 1 else { return names.first ?? "nobody" }
        return names.dropLast().joined(separator: ", ") + " and " + last
    }
}

extension PlannedFault {
    /// The name by which it can be left out: `kill:3`.
    var name: String { "\(kind.rawValue):\(number)" }

    /// The duration as text: "1.2 s".
    var durationText: String {
        let tenths = (duration + 50_000_000) / 100_000_000
        return "\(tenths / 10).\(tenths % 10) s"
    }
}
