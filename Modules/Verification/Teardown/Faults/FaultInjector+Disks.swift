import StateMachines

/// Faults of disks. Those that lose data affect the same host throughout a run.
extension FaultInjector {
    /// Leaves a disk little free space or none.
    func fillDisk(_ fault: PlannedFault) async throws {
        guard let host = fault.hosts.first else { return }
        let disk = try await bed.disk(of: host)
        // A node cannot tell others its new address if it cannot store it.
        guard !isMoving else { return }
        begin(fault, "\(names([host])): the disk is full but for \(fault.parameter) bytes for \(fault.durationText)")
        try disk.fill(leaving: Int(fault.parameter))
        await last(fault)
        try disk.empty()
        finish(fault, "\(names([host])): the disk has space again")
    }

    /// Lets the syncs of some nodes wait, while their processes and their network go on.
    func hangDisks(_ fault: PlannedFault) async throws {
        var gates: [SyncGate] = []
        defer { for gate in gates { gate.open() } }
        for host in fault.hosts where await bed.hasJoined(host) {
            if let gate = try await bed.closeGate(of: host) { gates.append(gate) }
        }
        guard !gates.isEmpty else { return }
        begin(fault, "\(names(fault.hosts)): the disk hangs for \(fault.durationText)")
        await last(fault)
        finish(fault, "\(names(fault.hosts)): the disk answers again")
    }

    /// Flips bits in the files of a node that has been killed.
    func flipBits(_ fault: PlannedFault) async throws {
        guard let host = fault.hosts.first, !isReplacingData else { return }
        isReplacingData = true
        defer { isReplacingData = false }
        var generator = SeededGenerator(seed: UInt64(fault.parameter))
        await bed.excuse(host)
        await bed.hold(host, by: .kill)
        do {
            let data = await HostDirectory(path: bed.hosts[host].directory)
            let copy = await HostDirectory(path: "\(bed.folder(of: host))/intact")
            if intactCopies[host] == nil {
                try await data.copy(to: copy.path)
                intactCopies[host] = copy
            }
            noteLoss()
            bed.report(.diskWentBack(host: host))
            let flipped = try data.flipBits(1 + Int(generator.below(8)), using: &generator)
            begin(fault, "\(names([host])): bits flip in \(flipped.joined(separator: ", "))")
        } catch {
            await release([host])
            throw error
        }
        await last(fault)
        await release([host])
        finish(fault, await started([host], "started with damaged files"))
    }

    /// Takes a copy of a node's directory, and puts it back later.
    func restoreBackup(_ fault: PlannedFault) async throws {
        guard let host = fault.hosts.first, !isReplacingData else { return }
        isReplacingData = true
        defer { isReplacingData = false }
        let data = await HostDirectory(path: bed.hosts[host].directory)
        let backup = await HostDirectory(path: "\(bed.folder(of: host))/backup")
        let isStopped = fault.parameter != 0
        if isStopped {
            await bed.hold(host, by: .terminate)
        }
        let result = await copyWhilePaused(host, to: backup.path)
        if isStopped {
            await release([host])
        }
        try result.get()
        begin(fault, "\(names([host])): a backup is taken, and restored \(fault.durationText) later")
        await last(fault)
        await bed.excuse(host)
        await bed.hold(host, by: .kill)
        noteLoss()
        do {
            try await backup.copy(to: data.path)
            bed.report(.diskWentBack(host: host))
            try backup.clear()
        } catch {
            await release([host])
            throw error
        }
        await release([host])
        finish(fault, await started([host], "started with the backup"))
    }

    /// Starts a copy of a node on another host, next to the original.
    func clone(_ fault: PlannedFault) async throws {
        guard let original = fault.hosts.first, !isReplacingData else { return }
        isReplacingData = true
        defer { isReplacingData = false }
        let host: Int
        if let cloneHost {
            host = cloneHost
            await bed.enlist(host)
        } else {
            host = try await bed.addHost()
            cloneHost = host
        }
        await applyLinks()
        let directory = await bed.hosts[host].directory
        if case .failure(let failure) = await copyWhilePaused(original, to: directory) {
            await bed.retire(host)
            throw failure
        }
        await bed.excuse(original)
        await bed.excuse(host)
        noteLoss()
        begin(
            fault, "\(names([host])): starts with a copy of the data of \(names([original])) for \(fault.durationText)")
        let start = Task { try? await bed.start(host) }
        await last(fault)
        await bed.retire(host)
        await start.value
        finish(fault, "\(names([host])): ended for good")
    }

    /// Copies the directory of a node as it is at one moment. If the node runs, it is paused meanwhile. If another
    /// fault ends or starts it during the copy, there is a new copy.
    private func copyWhilePaused(_ host: Int, to path: String) async -> Result<Void, HostFailure> {
        let data = await HostDirectory(path: bed.hosts[host].directory)
        while true {
            let life = await bed.states[host].life
            let process = await bed.process(of: host)
            process?.pause()
            defer { process?.resume() }
            do throws(HostFailure) {
                try await data.copy(to: path)
            } catch {
                return .failure(error)
            }
            let isSame = await bed.states[host].life == life
            if isSame, !(process?.isEndExpected ?? false) { return .success(()) }
        }
    }

    /// Starts a node if it does not run. If its files are damaged so that it cannot start, an operator has replaced the
    /// disk, and it starts with the copy from before.
    func startAgain(_ host: Int) async throws {
        do {
            try await bed.start(host)
        } catch {
            guard let copy = intactCopies[host] else { throw error }
            await bed.hold(host, by: .kill)
            try await copy.copy(to: bed.hosts[host].directory)
            bed.report(.diskWentBack(host: host))
            try await bed.release(host)
        }
    }
}
