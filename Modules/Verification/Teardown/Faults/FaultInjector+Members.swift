/// Members that join, leave or are replaced. Other faults may end or cut off any node meanwhile, also these.
extension FaultInjector {
    /// Adds a node to the cluster.
    func join(_ fault: PlannedFault) async throws {
        let host = try await bed.addHost()
        begin(fault, "\(names([host])): joins the cluster")
        await applyLinks()
        await join(host)
        finish(fault, await started([host], "has joined"))
    }

    /// Starts a new node, and waits until it has its share of the data, perhaps until the other faults are over.
    private func join(_ host: Int) async {
        try? await bed.start(host, within: .seconds(RunOptions.longest))
        await waitUntilJoined(host)
    }

    /// Waits until a node has joined, whatever other faults do to it, or the task is cancelled.
    private func waitUntilJoined(_ host: Int) async {
        while !(await bed.hasJoined(host)), (try? await Task.sleep(for: .milliseconds(100))) != nil {}
    }

    /// Lets a node join that has not done so by the end of the faults.
    func finishJoining(_ host: Int) async throws {
        guard await !Waiting.wait(atMost: .seconds(20), until: { await self.bed.hasJoined(host) }) else { return }
        // A new node knows only the addresses that the others had when it was started. If it has not found them, an
        // operator starts it again.
        await bed.end(host, by: .terminate)
        try await startAgain(host)
    }

    /// Kills a node, and starts a new one with an empty disk in its place.
    func replaceDisk(_ fault: PlannedFault) async throws {
        try requireSupport(of: fault.kind)
        guard let host = fault.hosts.first, !isReplacingData else { return }
        // Until the new node has its share of the data, so that nothing else happens to it that loses data.
        isReplacingData = true
        defer { isReplacingData = false }
        guard let member = await identify(host) else { return }
        await bed.hold(host, by: .kill)
        noteLostDisk()
        intactCopies[host] = nil
        do {
            try await bed.replaceDisk(of: host, replacing: member)
        } catch {
            await release([host])
            throw error
        }
        begin(fault, "\(names([host])): killed, and replaced by a node with an empty disk \(fault.durationText) later")
        await last(fault)
        await release([host])
        await waitUntilJoined(host)
        finish(fault, await started([host], "has its data again"))
    }

    /// Has a member hand over its data and leave. With a parameter other than 0, a new node takes its place.
    func leave(_ fault: PlannedFault) async throws {
        try requireSupport(of: fault.kind)
        guard let host = fault.hosts.first else { return }
        let isReplaced = fault.parameter != 0
        // If the member were down when another takes its place, it would be removed at once, and its data with it.
        if isReplaced { sparedHosts.insert(host) }
        defer { sparedHosts.remove(host) }
        // Others may have to join first, so that enough members remain.
        while await !bed.beginDeparture(of: host, besides: cloneHost) {
            guard (try? await Task.sleep(for: .milliseconds(100))) != nil else { return }
        }
        if isReplaced {
            let new = try await bed.addHost(replacing: names([host]))
            begin(fault, "\(names([host])): leaves the cluster, and \(names([new])) takes its place")
            departures[host] = fault
            await applyLinks()
            await join(new)
            sparedHosts.remove(host)
        } else {
            begin(fault, "\(names([host])): leaves the cluster")
            departures[host] = fault
        }
        try await dismiss(host)
    }

    /// Asks a member to leave, again and again, until its process has ended by itself or the task is cancelled. If that
    /// takes longer than the limit, the cluster does not come to rest, and this throws.
    func dismiss(_ host: Int, within limit: Duration = .seconds(RunOptions.longest)) async throws {
        let end = ContinuousClock.now + limit
        while let fault = departures[host], !Task.isCancelled {
            guard await !bed.hasLeft(host) else {
                departures[host] = nil
                finish(fault, "\(names([host])): has left, and its process has ended")
                return
            }
            let obstacle = await bed.system.requestDeparture(of: bed.hosts[host], among: bed.members)
            guard ContinuousClock.now < end else {
                let reason = obstacle.map { ": \($0)" } ?? ""
                bed.report(
                    .broken(.comesToRest, what: "\(names([host])) has not left \(limit) after the faults\(reason)"))
                throw CancellationError()
            }
            try? await Task.sleep(for: .milliseconds(500))
        }
    }

    /// Returns by what the cluster knows the node of a host. Tries for some time, because other faults may disturb it.
    private func identify(_ host: Int) async -> String? {
        let end = ContinuousClock.now + .seconds(20)
        repeat {
            if let member = await bed.system.member(at: bed.hosts[host], among: bed.members) { return member }
        } while (try? await Task.sleep(for: .milliseconds(500))) != nil && ContinuousClock.now < end
        return nil
    }

    private func requireSupport(of kind: FaultKind) throws(HostFailure) {
        guard !bed.system.faults.contains(kind) else { return }
        throw HostFailure("\(bed.system.name) does not support it")
    }
}
